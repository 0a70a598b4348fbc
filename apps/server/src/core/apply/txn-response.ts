import type { Revision } from "@quorate/common";
import { keyRangeFromWire, type RangeQuery, type RangeResult, type WriteTransaction } from "@quorate/mvcc";
import type { DeleteRangeRequest, PutRequest } from "@quorate/proto";
import type { Fault } from "../../public-errors.js";
import type { ApplyContext, MemberState } from "../state/replicated-state.js";
import { rangeQueryFromWire, requestedLease } from "../wire/from-wire.js";
import { innerHeader, MessageBuilder } from "../wire/message-builder.js";
import { encodeRangeReply, lengthOf } from "../wire/range-reply.js";
import { LeaseAttachments } from "./lease-attachments.js";
import { revisionInside, type TxnPlan, type TxnStep } from "./txn-plan.js";

const responseField = { range: 1, put: 2, deleteRange: 3, txn: 4 } as const;
const succeededField = 2;
const responsesField = 3;
const emptyHeader = new Uint8Array([10, 0]);

/**
 * The result of a plan: the response without its header, and the keys to attach to leases and
 * detach from them. `body` is undefined when the response is too large.
 */
export type Executed =
  | { fault: undefined; body: Uint8Array | undefined; attachments: LeaseAttachments }
  | { fault: Fault };

/**
 * Bytes of records that one transaction may gather. A hundred thousand ranges fit into a request,
 * and each may name every key: no memory holds that. What a larger transaction writes is written
 * all the same, since members that do not read for it cannot know.
 */
export const answerBytesMax = 536_870_912;

/** The error for a response above its bound, which is lower than `answerBytesMax` under a small memory limit. */
export function tooLargeFault({ txnBytesMax = answerBytesMax }: Pick<MemberState, "txnBytesMax">): Fault {
  return { code: txnBytesMax < answerBytesMax ? "server/answer-exceeds-memory" : "server/answer-too-large" };
}

/** Where the operations of a plan read and write. A plan that only reads has no transaction. */
type Execution = {
  readonly begin: Revision;
  readonly read: (query: RangeQuery) => RangeResult;
  readonly txn: WriteTransaction | undefined;
  readonly attachments: LeaseAttachments;
  readonly isAwaited: boolean;
  /** Bytes that may still be gathered; below zero when there was too much. */
  bytesLeft: number;
  hasChanged: boolean;
};

/** Builders that nobody writes into: an answer in parts takes several at a time, and new ones would cost more than what they write. */
const idleBuilders: MessageBuilder[] = [];
const idleBuildersMax = 16;

function beginMessage(): MessageBuilder {
  return idleBuilders.pop() ?? new MessageBuilder();
}

function endMessage(message: MessageBuilder): Uint8Array {
  const bytes = message.take();
  if (idleBuilders.length < idleBuildersMax) idleBuilders.push(message);
  return bytes;
}

const notRead: RangeResult = { revision: 0 as Revision, count: 0, more: false, records: [] };

/** Signals a refusal out of nested operations; it never leaves this file. */
class Refusal extends Error {
  readonly fault: Fault;
  constructor(fault: Fault) {
    super(fault.code);
    this.fault = fault;
  }
}

/**
 * Carries out the operations of a plan in order, later ones seeing earlier ones.
 * @returns a fault when a key to be kept was deleted by an earlier operation: the caller then gives
 *   the transaction up.
 */
export function executePlan(
  state: MemberState,
  txn: WriteTransaction,
  plan: TxnPlan,
  {
    isAwaited,
    bytesMax = state.txnBytesMax ?? answerBytesMax,
  }: Pick<ApplyContext, "isAwaited"> & { bytesMax?: number },
): Executed {
  const begin = state.mvcc.revision;
  const attachments = new LeaseAttachments();
  // If no caller waits, nothing is read: a start that applies the log again does not gather its
  // answers.
  const read = isAwaited ? (query: RangeQuery): RangeResult => txn.range(query) : (): RangeResult => notRead;
  const execution: Execution = { begin, read, txn, attachments, isAwaited, bytesLeft: bytesMax, hasChanged: false };
  try {
    const body = encodePlan(execution, plan);
    return { fault: undefined, body: execution.bytesLeft < 0 ? undefined : body, attachments };
  } catch (error) {
    if (error instanceof Refusal) return { fault: error.fault };
    throw error;
  }
}

/**
 * Carries out a plan that only reads, on the newest state.
 * @returns the response without its header; undefined when it is too large.
 */
export function readPlan(
  mvcc: Pick<MemberState["mvcc"], "revision" | "range">,
  plan: TxnPlan,
  bytesMax = answerBytesMax,
): Uint8Array | undefined {
  const read = (query: RangeQuery): RangeResult => mvcc.range(query);
  const attachments = new LeaseAttachments();
  const common = { begin: mvcc.revision, txn: undefined, attachments, isAwaited: true, hasChanged: false };
  const execution: Execution = { ...common, read, bytesLeft: bytesMax };
  const body = encodePlan(execution, plan);
  return execution.bytesLeft < 0 ? undefined : body;
}

function encodePlan(execution: Execution, plan: TxnPlan): Uint8Array {
  const responses = plan.steps.map((step) => encodeStep(execution, step));
  const message = beginMessage().flag(succeededField, plan.succeeded);
  for (const response of responses) message.bytes(responsesField, response);
  return endMessage(message);
}

/** One `ResponseOp`. */
function encodeStep(execution: Execution, { operation, nested }: TxnStep): Uint8Array {
  const request = operation.request;
  if (nested !== undefined) {
    const body = encodePlan(execution, nested);
    const message = beginMessage().prefix(responseField.txn, emptyHeader.length + body.length);
    return endMessage(message.raw(emptyHeader).raw(body));
  }
  switch (request?.kind) {
    case "requestRange": {
      const result = readRange(execution, rangeQueryFromWire(request.value));
      const header = innerHeader(revisionInside(execution.begin, execution.hasChanged));
      const parts = encodeRangeReply(header, result);
      const message = beginMessage().prefix(responseField.range, lengthOf(parts));
      for (const part of parts) message.raw(part);
      return endMessage(message);
    }
    case "requestPut":
      return encodeField(responseField.put, executePut(execution, request.value));
    case "requestDeleteRange":
      return encodeField(responseField.deleteRange, executeDelete(execution, request.value));
    default: // the front refuses an operation without a request, and a nested one has its plan
      throw new Refusal({ code: "server/key-not-found" });
  }
}

const encodeField = (field: number, bytes: Uint8Array): Uint8Array => endMessage(beginMessage().bytes(field, bytes));

/** Reads nothing more once there is too much. */
function readRange(execution: Execution, query: RangeQuery): RangeResult {
  if (execution.bytesLeft < 0) return notRead;
  const result = execution.read({ ...query, bytesMax: execution.bytesLeft + 1 });
  count(execution, result.records);
  return execution.bytesLeft < 0 ? notRead : result;
}

function executePut(execution: Execution, request: PutRequest): Uint8Array {
  const txn = writer(execution);
  // A delete "from a key on" may have taken the key since the plan was checked. etcd's members
  // crash on that entry, at each start.
  if ((request.ignoreValue || request.ignoreLease) && txn.get(request.key) === undefined) {
    throw new Refusal({ code: "server/key-not-found" });
  }
  const lease = request.ignoreLease ? "keep" : requestedLease(request.lease);
  const put = txn.put({ key: request.key, value: request.ignoreValue ? "keep" : request.value, lease });
  if (lease !== "keep") execution.attachments.moved(request.key, put.previousLease, lease);
  execution.hasChanged = true;
  const header = innerHeader(revisionInside(execution.begin, true));
  const previous = request.prevKv && execution.isAwaited && execution.bytesLeft >= 0 ? put.previous : undefined;
  if (previous === undefined) return header;
  count(execution, [previous]);
  return endMessage(beginMessage().raw(header).bytes(2, previous));
}

function executeDelete(execution: Execution, request: DeleteRangeRequest): Uint8Array {
  const range = keyRangeFromWire(request.key, request.rangeEnd);
  const result = writer(execution).deleteRange(range, {
    wantPrevious: request.prevKv && execution.isAwaited && execution.bytesLeft >= 0,
    previousBytesMax: execution.bytesLeft + 1,
  });
  count(execution, result.previous);
  execution.attachments.deleted(result.leases);
  if (result.deleted > 0) execution.hasChanged = true;
  const header = innerHeader(revisionInside(execution.begin, execution.hasChanged));
  const message = beginMessage().raw(header).number(2, result.deleted);
  if (execution.bytesLeft >= 0) for (const record of result.previous) message.bytes(3, record);
  return endMessage(message);
}

/** Takes note of records that go into the answer. */
function count(execution: Execution, records: readonly Uint8Array[]): void {
  for (const record of records) execution.bytesLeft -= record.length;
}

function writer(execution: Execution): WriteTransaction {
  if (execution.txn === undefined) throw new Refusal({ code: "server/key-not-found" });
  return execution.txn;
}
