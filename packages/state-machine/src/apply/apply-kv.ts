// Applies puts, deletions, transactions and compactions. `WaitingSteps` are generators that yield between slices of
// work, so that a large entry does not block the thread. `state.operations.add` counts ranges, puts and deletes for
// etcd's metrics, and `context.isAwaited` says that a client of this member waits for the response.
import type { Revision, WaitingSteps } from "@quorate/common";
import { MvccError, type Write, type WriteTransaction, type Written } from "@quorate/mvcc";
import { isCorruptionError, keyRangeFromWire } from "@quorate/mvcc/internal";
import type { CompactionRequest, DeleteRangeRequest, PutRequest, TxnRequest } from "@quorate/proto";
import {
  type ApplyContext,
  headerAt,
  type KvOutcome,
  type MemberState,
  type Outcome,
  reject,
} from "../state/replicated-state.js";
import { clampedRevision, putFromWire } from "../wire/from-wire.js";
import { MessageBuilder } from "../wire/message-builder.js";
import type { DeferredResponse } from "../wire/response-writer.js";
import { countTxn, rangesOfPut } from "./count-txn.js";
import { openTxnSnapshot, planTxn, writesOf } from "./txn-plan.js";
import { AppliedTxnResponse, writeDeleteResponse } from "./txn-response.js";
import { findPlanError, findPutError } from "./txn-validate.js";

const builder = new MessageBuilder();
const emptyBytes = new Uint8Array(0);
/** Apply puts a previous value of up to this size into the response itself. */
const inlineValueBytesMax = 16_384;

/** Puts one key. */
export function applyPut(state: MemberState, request: PutRequest, context: ApplyContext): KvOutcome {
  const txn = beginTransaction(state, context);
  const fault = findPutError(state, txn, request);
  if (fault !== undefined) {
    txn.abort();
    return reject(fault);
  }
  let previous: Uint8Array | "corrupt" | undefined;
  try {
    const put = txn.put(putFromWire(request));
    if (request.prevKv && context.isAwaited) previous = previousOf(put); // read only when asked for, and only before the commit
  } catch (error) {
    txn.abort();
    throw error;
  }
  const committed = txn.commit();
  state.operations.add(rangesOfPut(request), 1, 0);
  const header = headerAt(state, committed.revision, context.term);
  if (previous === "corrupt" || (previous !== undefined && previous.length > inlineValueBytesMax)) {
    return { kind: "done", response: deferredPutResponse(state, header, request.key, context), committed };
  }
  // Without a previous value, the response is only the header. That is immutable, so responses can share it.
  const response = previous === undefined ? header : builder.raw(header).bytes(2, previous).take();
  return { kind: "done", response, committed };
}

/** A corrupt previous value fails the response. The put does not depend on it. */
function previousOf(put: Readonly<{ previous: Uint8Array | undefined }>): Uint8Array | "corrupt" | undefined {
  try {
    return put.previous;
  } catch (error) {
    if (!isCorruptionError(error)) throw error;
    return "corrupt";
  }
}

/** A response to the put that has just been applied, which reads the previous value when the client is ready for it. */
function deferredPutResponse(
  { mvcc }: MemberState,
  header: Uint8Array,
  key: Uint8Array,
  context: ApplyContext,
): DeferredResponse {
  const revision = (mvcc.revision - 1) as Revision;
  const snapshot = mvcc.openSnapshot({ oldest: revision, memory: context.memory });
  const query = { range: keyRangeFromWire(key, emptyBytes), revision };
  return {
    snapshot,
    *write(out) {
      out.raw(header);
      yield* snapshot.range(query, (records) => out.records(2, records));
      return undefined;
    },
  };
}

/** Deletes the keys of a range. */
export function* applyDeleteRange(
  state: MemberState,
  request: DeleteRangeRequest,
  context: ApplyContext,
): WaitingSteps<KvOutcome> {
  const range = keyRangeFromWire(request.key, request.rangeEnd);
  const snapshot =
    request.prevKv && context.isAwaited ? state.mvcc.openSnapshot({ memory: context.memory }) : undefined;
  let response: DeferredResponse | undefined;
  try {
    const { committed, counts } = yield* write(state, [{ kind: "delete", range }], context);
    state.operations.add(request.prevKv ? 1 : 0, 0, 1);
    const [deleted = 0] = counts;
    const header = headerAt(state, committed.revision, context.term);
    response = snapshot && {
      snapshot,
      write: (out) => writeDeleteResponse(out.raw(header), snapshot, request, deleted),
    };
    return { kind: "done", response: response ?? builder.raw(header).number(2, deleted).take(), committed };
  } finally {
    if (response === undefined) snapshot?.close();
  }
}

/** Applies a transaction: chooses its branches, validates all their operations, and only then writes. */
export function* applyTxn(state: MemberState, request: TxnRequest, context: ApplyContext): WaitingSteps<KvOutcome> {
  const snapshot = openTxnSnapshot(state.mvcc, request, context.memory);
  let response: DeferredResponse | undefined;
  try {
    const plan = yield* planTxn(request, snapshot);
    const fault = findPlanError(state, snapshot, plan);
    if (fault !== undefined) return reject(fault);
    const { committed, counts } = yield* write(state, writesOf(plan), context);
    countTxn(state.operations, plan, "write");
    // No response is built if no client waits for it, as during the replay of the log after a restart.
    if (!context.isAwaited) return { kind: "done", response: emptyBytes, committed };
    const header = headerAt(state, committed.revision, context.term);
    response = new AppliedTxnResponse(header, request, { plan, snapshot, counts });
    return { kind: "done", response, committed };
  } catch (error) {
    // An open-ended delete may have removed a key whose value or lease a later put wants to keep. etcd's members crash
    // on such an entry, at every start.
    if (!(error instanceof MvccError) || error.fault.code !== "mvcc/key-not-found") throw error;
    return reject({ code: "server/key-not-found" });
  } finally {
    if (response === undefined) snapshot.close();
  }
}

/** Forgets the values that were superseded up to a revision. Their space is freed later. */
export function applyCompaction(state: MemberState, request: CompactionRequest, context: ApplyContext): Outcome {
  const requested = clampedRevision(request.revision);
  const compacted = state.mvcc.compactedRevision ?? (0 as Revision);
  if (requested < 0) return reject({ code: "mvcc/compacted", requested, compacted });
  const txn = beginTransaction(state, context);
  try {
    txn.compact(requested);
  } catch (error) {
    txn.abort();
    // Corruption is local to this member, so it must not decide the outcome of an entry.
    if (error instanceof MvccError && error.fault.code !== "mvcc/corrupt") return reject(error.fault);
    throw error;
  }
  const committed = txn.commit();
  state.operations.add(1, 0, 0); // etcd reads the revision for its response
  return { kind: "done", response: builder.raw(headerAt(state, committed.revision, context.term)).take(), committed };
}

/**
 * Applies the writes of an entry, however many keys they change. The store writes a large entry in parts, and reports
 * each to `onPart`. The result has the commit and, in `counts`, the number of keys that each write has changed.
 */
export function write(state: MemberState, writes: readonly Write[], context: ApplyContext): WaitingSteps<Written> {
  const { index, term, trace: link, onPart } = context;
  return state.mvcc.write({ index, term }, writes, { link, onPart });
}

/** Begins the writes of an entry. The flush that brings them to disk links to the entry's trace. */
export function beginTransaction(state: MemberState, context: ApplyContext): WriteTransaction {
  return state.mvcc.begin({ index: context.index, term: context.term }, context.trace);
}
