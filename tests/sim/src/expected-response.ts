import {
  type Compare,
  Compare_CompareResult,
  type DeleteRangeRequest,
  type KeyValue,
  type PutRequest,
  type RangeRequest,
  RangeRequest_SortOrder,
  type RequestOp,
  ResponseHeader,
  type ResponseOp,
  type TxnRequest,
} from "@quorate/proto";
import type { KeySpace, KeyState } from "@quorate/testkit/internal";
import type { PastStates } from "./past-states.js";
import { latin1 } from "./truth.js";
import { bytesOf } from "./wire.js";

type Span = Readonly<{ key: Uint8Array; rangeEnd: Uint8Array }>;

/** By the number of the sort target. */
const sortFields = ["key", "version", "createRevision", "modRevision", "value"] as const;

const signOf = <Value>(a: Value, b: Value): number => (a < b ? -1 : a > b ? 1 : 0);
const statesIn = (space: KeySpace, span: Span): KeyState[] =>
  space.range({ key: latin1(span.key), end: latin1(span.rangeEnd) });

/**
 * What etcd answers to a request that finds the store at revision `base`. Headers have only their
 * revision. Keys that sort equally stay in key order.
 */
export function expectedResponse(operation: RequestOp, base: number, past: PastStates): ResponseOp {
  return new Execution(base, past).run(operation, { isOutermost: true });
}

export function keyValueOf({ key, value, createRevision, modRevision, version, lease }: KeyState): KeyValue {
  return {
    key: bytesOf(key),
    value: bytesOf(value),
    createRevision: BigInt(createRevision),
    modRevision: BigInt(modRevision),
    version: BigInt(version),
    lease,
  };
}

class Execution {
  readonly #base: number;
  readonly #past: PastStates;
  readonly #space: KeySpace;
  #revision: number;

  constructor(base: number, past: PastStates) {
    this.#base = base;
    this.#past = past;
    this.#space = past.at(base).copy();
    this.#revision = base;
  }

  run({ request }: RequestOp, { isOutermost } = { isOutermost: false }): ResponseOp {
    switch (request?.kind) {
      case "requestRange":
        return { response: { kind: "responseRange", value: this.#headed(this.#range(request.value)) } };
      case "requestPut":
        return { response: { kind: "responsePut", value: this.#headed(this.#put(request.value)) } };
      case "requestDeleteRange":
        return { response: { kind: "responseDeleteRange", value: this.#headed(this.#delete(request.value)) } };
      case "requestTxn": {
        const fields = this.#txn(request.value);
        const value = isOutermost ? this.#headed(fields) : { ...fields, header: ResponseHeader.create() };
        return { response: { kind: "responseTxn", value } };
      }
      case undefined:
        throw new Error("an operation without a request");
    }
  }

  #headed<Fields>(fields: Fields): Fields & { header: ResponseHeader } {
    return { ...fields, header: ResponseHeader.create({ revision: BigInt(this.#revision) }) };
  }

  #txn({ compare, success, failure }: TxnRequest) {
    const succeeded = compare.every((one) => this.#holds(one));
    return { succeeded, responses: (succeeded ? success : failure).map((inner) => this.run(inner)) };
  }

  /** Even a nested comparison sees the state before the request. */
  #holds(compare: Compare): boolean {
    const { result, targetUnion: operand } = compare;
    if (operand === undefined) throw new Error("a comparison without an operand");
    const states = statesIn(this.#past.at(this.#base), compare);
    const signs = states.map((state) =>
      operand.kind === "value"
        ? signOf(state.value, latin1(operand.value))
        : signOf(BigInt(state[operand.kind]), operand.value),
    );
    if (states.length === 0) {
      if (operand.kind === "value") return false;
      signs.push(signOf(0n, operand.value));
    }
    const { EQUAL, GREATER, NOT_EQUAL } = Compare_CompareResult;
    if (result === NOT_EQUAL) return !signs.includes(0);
    return signs.every((sign) => sign === (result === EQUAL ? 0 : result === GREATER ? 1 : -1));
  }

  #put(put: PutRequest) {
    const key = latin1(put.key);
    const previous = this.#space.get(key);
    this.#revision = this.#base + 1;
    this.#space.apply({ kind: "put", key, value: latin1(put.value), lease: put.lease }, this.#revision);
    return { prevKv: put.prevKv && previous !== undefined ? keyValueOf(previous) : undefined };
  }

  #delete(request: DeleteRangeRequest) {
    const states = statesIn(this.#space, request);
    if (states.length > 0) this.#revision = this.#base + 1;
    for (const { key } of states) this.#space.apply({ kind: "delete", key }, this.#revision);
    return { deleted: BigInt(states.length), prevKvs: request.prevKv ? states.map(keyValueOf) : [] };
  }

  #range(range: RangeRequest) {
    const { sortOrder, sortTarget, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = range;
    let states = statesIn(range.revision === 0n ? this.#space : this.#past.at(Number(range.revision)), range);
    const count = BigInt(states.length);
    if (range.countOnly) return { count, more: false, kvs: [] };
    const limit = Number(range.limit) || Number.POSITIVE_INFINITY;
    if (minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0n) {
      const isWithin = (value: number, min: bigint, max: bigint) => value >= min && (max === 0n || value <= max);
      states = states.filter(
        ({ modRevision, createRevision }) =>
          isWithin(modRevision, minModRevision, maxModRevision) &&
          isWithin(createRevision, minCreateRevision, maxCreateRevision),
      );
    } else if (sortOrder === RangeRequest_SortOrder.NONE) {
      // Without an order, etcd reads one key more than the limit and sorts only those.
      states = states.slice(0, limit + 1);
    }
    const field = sortFields[sortTarget] ?? "key";
    const direction = sortOrder === RangeRequest_SortOrder.DESCEND ? -1 : 1;
    states.sort((a, b) => direction * signOf(a[field], b[field]));
    const kvs = states.slice(0, limit).map((state) => keyValueOf(range.keysOnly ? { ...state, value: "" } : state));
    return { count, more: states.length > limit, kvs };
  }
}
