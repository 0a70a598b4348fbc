// Writes the responses of transactions and deletions after they have been applied. `Steps` are generators that yield
// between slices of work, so that other work can run.
import type { Revision, SpanContext, Steps } from "@quorate/common";
import { varintLength } from "@quorate/common/internal";
import type { Snapshot } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import type { DeleteRangeRequest, PutRequest, RangeRequest, TxnRequest } from "@quorate/proto";
import { putFromWire, rangeQueryFromWire } from "../wire/from-wire.js";
import { txnOpHeader } from "../wire/message-builder.js";
import { writeRange } from "../wire/range-response.js";
import type { DeferredResponse, ResponseWriter } from "../wire/response-writer.js";
import { RetainedTxn } from "./retained-txn.js";
import { revisionInsideTxn, type TxnPlan } from "./txn-plan.js";

const responseField = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;
const succeededField = 2;
const responsesField = 3;
const kvsField = 2;
const countField = 4;
const emptyHeader = new Uint8Array([10, 0]);

/** A transaction that has been carried out. */
export type ExecutedTxn = Readonly<{
  plan: TxnPlan;
  /** The store as it was before the transaction. */
  snapshot: Snapshot;
  /** For each of its writes, how many keys it has changed. */
  counts: readonly number[];
  trace?: SpanContext | undefined;
}>;

/**
 * Writes a `TxnResponse` without its header. The operations are repeated on the snapshot, so that
 * each one reads what it would have read in its place in the transaction.
 */
export function writeTxnResponse(out: ResponseWriter, txn: ExecutedTxn): Steps<undefined> {
  txn.snapshot.discardWrites();
  return new TxnResponseWriter(out, txn).write(txn.plan);
}

/** The response to a transaction that has been applied. */
export class AppliedTxnResponse extends RetainedTxn implements DeferredResponse {
  readonly #header: Uint8Array;
  readonly #counts: readonly number[];
  #trace: SpanContext | undefined;

  constructor(header: Uint8Array, request: TxnRequest, { plan, snapshot, counts }: ExecutedTxn) {
    super(request, snapshot, plan);
    this.#header = header;
    this.#counts = counts;
  }

  write(out: ResponseWriter): Steps<undefined> {
    const { plan, snapshot } = this;
    if (plan === undefined) return this.#chooseAndWrite(out);
    const trace = this.#trace;
    this.#trace = undefined;
    return writeTxnResponse(out.raw(this.#header), { plan, snapshot, counts: this.#counts, trace });
  }

  /** Traces the ranges of the next `write` as children of `parent`. */
  traceNext(parent: SpanContext): void {
    this.#trace = parent;
  }

  *#chooseAndWrite(out: ResponseWriter): Steps<undefined> {
    yield* this.chooseBranches();
    return yield* this.write(out);
  }
}

/** Writes a `DeleteRangeResponse` without its header. @param snapshot the store before the deletion. */
export function* writeDeleteResponse(
  out: ResponseWriter,
  snapshot: Snapshot,
  request: DeleteRangeRequest,
  deleted: number,
): Steps<undefined> {
  out.number(2, deleted);
  if (!request.prevKv || deleted === 0) return;
  yield* snapshot.range({ range: keyRangeFromWire(request.key, request.rangeEnd) }, (records) =>
    out.records(3, records),
  );
}

class TxnResponseWriter {
  readonly #out: ResponseWriter;
  readonly #txn: ExecutedTxn;
  /** Writes that are not yet replayed on the snapshot. That is done lazily, since usually no read follows them. */
  #pendingWrites: (PutRequest | DeleteRangeRequest)[] = [];
  #writeCount = 0;
  #hasChanged = false;

  constructor(out: ResponseWriter, txn: ExecutedTxn) {
    this.#out = out;
    this.#txn = txn;
  }

  *write(plan: TxnPlan): Steps<undefined> {
    const out = this.#out;
    out.number(succeededField, plan.succeeded ? 1 : 0);
    for (const { operation, nested } of plan.steps) {
      const { request } = operation;
      if (this.#txn.snapshot.isStepOver()) yield;
      if (request?.kind === "requestPut") {
        this.#put(request.value);
        continue;
      }
      out.open(responsesField);
      if (nested !== undefined) {
        out.open(responseField.txn).raw(emptyHeader);
        yield* this.write(nested);
      } else if (request?.kind === "requestRange") {
        if (this.#txn.trace === undefined && isPlainGet(request.value)) this.#get(request.value.key);
        else yield* this.#range(request.value);
      } else if (request?.kind === "requestDeleteRange") yield* this.#delete(request.value);
      out.close().close();
    }
  }

  #range(request: RangeRequest): Steps<undefined> {
    this.#out.open(responseField.range).raw(txnOpHeader(this.#revision));
    return writeRange(this.#out, this.#updatedSnapshot(), rangeQueryFromWire(request), this.#txn.trace);
  }

  /** The fast path for a read of one key, which needs no generator. */
  #get(key: Uint8Array): void {
    const out = this.#out.open(responseField.range).raw(txnOpHeader(this.#revision));
    const record = this.#updatedSnapshot().get(key);
    if (record === undefined) return;
    out.records(kvsField, [record]);
    out.number(countField, 1);
  }

  #put(request: PutRequest): void {
    const previous = request.prevKv ? this.#updatedSnapshot().get(request.key) : undefined;
    this.#recordWrite(request);
    const header = txnOpHeader(this.#revision);
    const length = header.length + (previous === undefined ? 0 : fieldBytes(previous.length));
    this.#out.prefix(responsesField, fieldBytes(length)).prefix(responseField.put, length).raw(header);
    if (previous !== undefined) this.#out.records(2, [previous]);
  }

  #delete(request: DeleteRangeRequest): Steps<undefined> {
    const snapshot = request.prevKv ? this.#updatedSnapshot() : this.#txn.snapshot;
    const deleted = this.#recordWrite(request);
    this.#out.open(responseField.deleteRange).raw(txnOpHeader(this.#revision));
    return writeDeleteResponse(this.#out, snapshot, request, deleted);
  }

  /** Notes the next write for replay on the snapshot. @returns how many keys that write has changed. */
  #recordWrite(request: PutRequest | DeleteRangeRequest): number {
    const count = this.#txn.counts[this.#writeCount++] as number;
    this.#pendingWrites.push(request);
    this.#hasChanged ||= count > 0;
    return count;
  }

  /** The snapshot, with all writes so far. */
  #updatedSnapshot(): Snapshot {
    const { snapshot, counts } = this.#txn;
    if (this.#pendingWrites.length === 0) return snapshot;
    // After the last write, the store's next revision is exactly this state, and is cached, so nothing is replayed.
    if (this.#writeCount === counts.length && this.#hasChanged) {
      this.#pendingWrites = [];
      snapshot.readNextRevision();
    }
    for (const request of this.#pendingWrites) {
      if ("rangeEnd" in request) snapshot.deleteRange(keyRangeFromWire(request.key, request.rangeEnd));
      else snapshot.put(putFromWire(request));
    }
    this.#pendingWrites = [];
    return snapshot;
  }

  get #revision(): Revision {
    return revisionInsideTxn(this.#txn.snapshot.revision, this.#hasChanged);
  }
}

/** Whether a range reads the current key and value of a single key. A limit or a sort order does not affect that. */
function isPlainGet(request: RangeRequest): boolean {
  const { rangeEnd, revision, keysOnly, countOnly } = request;
  const isFiltered =
    request.minModRevision !== 0n ||
    request.maxModRevision !== 0n ||
    request.minCreateRevision !== 0n ||
    request.maxCreateRevision !== 0n;
  return rangeEnd.length === 0 && revision === 0n && !keysOnly && !countOnly && !isFiltered;
}

function fieldBytes(length: number): number {
  return 1 + varintLength(length) + length;
}
