import type { MemberId } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import {
  DeleteRangeRequest,
  DeleteRangeResponse,
  LeaseTimeToLiveRequest,
  LeaseTimeToLiveResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RangeStreamResponse,
  type RequestOp,
  ResponseHeader,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import type { KeyRequest, KeyResult } from "@quorate/testkit/internal";
import { Code, type Status } from "@quorate/transport";
import { isRefused, leaseId } from "./client-work.js";
import { expectedResponse } from "./expected-response.js";
import type { MixedAction, MixedRange, MixedRequest } from "./mixed-plan.js";
import { type Moment, operationOf, rangeOf } from "./mixed-wire.js";
import type { OperationLog } from "./operation-log.js";
import type { PastStates } from "./past-states.js";
import { SimFailure } from "./sim-failure.js";
import type { CallEnd, SimWorld } from "./sim-world.js";
import type { Pace } from "./slow-reader.js";
import { latin1 } from "./truth.js";
import { resultOf, showMessage } from "./wire.js";

type Response = NonNullable<ResponseOp["response"]>;

/** Leaves time for a client that pauses. */
const timeoutMs = 9000;

/**
 * Sends requests whose responses or changes exceed a member's limits, and accepts exactly the right
 * response or an error. The writes also go into the operation log, whose checker finds a refused
 * write that has had an effect, and a stale read.
 */
export class MixedWork {
  readonly #world: SimWorld;
  readonly #log: OperationLog;
  /** They run at the end, when all revisions are known. */
  readonly #checks: ((past: PastStates) => void)[] = [];
  /** Responses that were compared, and requests that were refused with ResourceExhausted. */
  readonly counts = { exactResponses: 0, refusals: 0 };

  constructor(world: SimWorld, log: OperationLog) {
    this.#world = world;
    this.#log = log;
  }

  run(at: MemberId, action: MixedAction): void {
    const moment = { id: this.#log.nextId(), revision: this.#world.truth.revision };
    this.#world.note(`${moment.id} at ${at}, after revision ${moment.revision}: ${JSON.stringify(action)}`);
    if (action.kind === "mixed-request") this.#ask(at, action.request, moment, action.pace);
    else if (action.kind === "range-stream") this.#stream(at, action.request, moment, action.pace);
    else this.#listKeys(at, leaseId(action.lease), moment, action.pace);
  }

  /** @throws SimFailure for the first response that is not exactly right. */
  check(past: PastStates): void {
    for (const check of this.#checks) {
      check(past);
      this.counts.exactResponses += 1;
    }
  }

  #ask(at: MemberId, request: MixedRequest, { id, revision }: Moment, pace: Pace | undefined): void {
    const operation = operationOf(request, { id, revision });
    const { method, message, decode } = callOf(operation);
    const end = this.#begin(id, operation, isSerializable(request));
    const ended = (ending: CallEnd): void => end("message" in ending ? decode(ending.message) : ending);
    this.#world.unary(at, `/etcdserverpb.KV/${method}`, message, ended, { timeoutMs, pace });
  }

  #stream(at: MemberId, request: MixedRange, moment: Moment, pace: Pace | undefined): void {
    const range = rangeOf(request, moment);
    const end = this.#begin(moment.id, { request: { kind: "requestRange", value: range } }, range.serializable);
    let merged = RangeResponse.create();
    const message = (bytes: Uint8Array): void => {
      const chunk = RangeStreamResponse.decode(bytes).rangeResponse ?? RangeResponse.create();
      merged = { ...chunk, kvs: [...merged.kvs, ...chunk.kvs] };
    };
    const ended = (status: Status | undefined): void => {
      if (status?.code === Code.OK) end({ kind: "responseRange", value: merged });
      else end(status === undefined ? { silence: "lost" } : { status });
    };
    this.#world.stream(at, "/etcdserverpb.KV/RangeStream", {
      request: RangeRequest.encode(range),
      message,
      ended,
      pace,
    });
  }

  /** The leader answers from whatever it has applied, so the keys have to be those of some revision. */
  #listKeys(at: MemberId, lease: bigint, { id }: Moment, pace: Pace | undefined): void {
    const ended = (end: CallEnd): void => {
      if (!("message" in end)) return this.#noteFailure(id, end);
      const keys = LeaseTimeToLiveResponse.decode(end.message).keys.map(latin1).sort().join();
      this.#checks.push((past) => {
        if (
          past.all.some(
            (space) =>
              space
                .attached(lease)
                .map(({ key }) => key)
                .join() === keys,
          )
        )
          return;
        throw new SimFailure(
          "exact responses",
          `operation ${id}: lease ${lease} never had the keys ${showMessage(keys)}`,
        );
      });
    };
    const message = LeaseTimeToLiveRequest.encode({ ID: lease, keys: true });
    this.#world.unary(at, "/etcdserverpb.Lease/LeaseTimeToLive", message, ended, { timeoutMs, pace });
  }

  /**
   * Logs the writes of each branch as an operation of its own, because the log's checker knows no
   * range comparisons. The branch that was not taken counts as refused.
   * @returns what to call when the request has ended.
   */
  #begin(id: number, operation: RequestOp, isSerializable: boolean): (end: Response | CallEnd) => void {
    const { request } = operation;
    const branches = request?.kind === "requestTxn" ? [request.value.success, request.value.failure] : [[operation]];
    const ids = branches.map((branch, at) => {
      const branchId = at === 0 ? id : this.#log.nextId();
      const success = branch.flatMap(writesOf);
      this.#log.begin(branchId, { kind: "txn", guards: [], success, failure: [] }, { isSerializable });
      return branchId;
    });
    return (end) => {
      if ("kind" in end) this.#answered(ids, operation, end);
      else this.#noteFailure(id, end);
      for (const other of ids) this.#log.end(other, { kind: "kind" in end || isRefused(end) ? "refused" : "unknown" });
    };
  }

  #answered(ids: readonly number[], operation: RequestOp, response: Response): void {
    const revision = Number(response.value.header?.revision);
    const isTxn = response.kind === "responseTxn";
    const results = (isTxn ? response.value.responses : [{ response }]).flatMap(writeResultsOf);
    const taken = ids[isTxn && !response.value.succeeded ? 1 : 0] as number;
    this.#world.note(`${ids[0]} done at ${revision}`);
    this.#log.end(taken, { kind: "done", revision, result: { kind: "txn", succeeded: true, results } });
    const hasWritten = results.some((result) => result.kind !== "delete" || result.deleted > 0);
    // The rest of the header differs from member to member.
    response.value.header = ResponseHeader.create({ revision: BigInt(revision) });
    this.#checks.push((past) => {
      const expected = expectedResponse(operation, hasWritten ? revision - 1 : revision, past);
      if (equalBytes(ResponseOp.encode({ response }), ResponseOp.encode(expected))) return;
      const text = `operation ${ids[0]} got ${showMessage(response)}, not ${showMessage(expected.response)}`;
      throw new SimFailure("exact responses", text);
    });
  }

  #noteFailure(id: number, end: CallEnd): void {
    if ("status" in end && end.status.code === Code.ResourceExhausted) this.counts.refusals += 1;
    this.#world.note(`${id} ${isRefused(end) ? "refused" : "unknown"}: ${JSON.stringify(end)}`);
  }
}

function isSerializable(request: MixedRequest): boolean {
  const parts = request.kind === "txn" ? [...request.success, ...request.failure] : [request];
  return parts.every((part) => part.kind === "range" && part.isSerializable === true);
}

function callOf({ request }: RequestOp): { method: string; message: Uint8Array; decode(bytes: Uint8Array): Response } {
  switch (request?.kind) {
    case "requestRange":
      return {
        method: "Range",
        message: RangeRequest.encode(request.value),
        decode: (bytes) => ({ kind: "responseRange", value: RangeResponse.decode(bytes) }),
      };
    case "requestPut":
      return {
        method: "Put",
        message: PutRequest.encode(request.value),
        decode: (bytes) => ({ kind: "responsePut", value: PutResponse.decode(bytes) }),
      };
    case "requestDeleteRange":
      return {
        method: "DeleteRange",
        message: DeleteRangeRequest.encode(request.value),
        decode: (bytes) => ({ kind: "responseDeleteRange", value: DeleteRangeResponse.decode(bytes) }),
      };
    case "requestTxn":
      return {
        method: "Txn",
        message: TxnRequest.encode(request.value),
        decode: (bytes) => ({ kind: "responseTxn", value: TxnResponse.decode(bytes) }),
      };
    case undefined:
      throw new Error("an operation without a request");
  }
}

function writesOf({ request }: RequestOp): KeyRequest[] {
  if (request?.kind === "requestPut") {
    const { key, value, lease } = request.value;
    return [{ kind: "put", key: latin1(key), value: latin1(value), lease }];
  }
  if (request?.kind !== "requestDeleteRange") return [];
  return [{ kind: "delete", key: latin1(request.value.key), end: latin1(request.value.rangeEnd) }];
}

function writeResultsOf(operation: ResponseOp): KeyResult[] {
  const kind = operation.response?.kind;
  return kind === "responsePut" || kind === "responseDeleteRange" ? [resultOf(operation)] : [];
}
