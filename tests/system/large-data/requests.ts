// KV requests in terms of key numbers and value stamps, and their encoding.
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RequestOp,
  TxnRequest,
} from "@quorate/proto";
import { boundOf, keyOf, type Shape, valueBoundOf, valueFor } from "./shapes.ts";

/** Keys from the first number up to the second. Absent: the whole keyspace. */
export type Span = readonly [from: number, to: number] | undefined;

export type Range = Readonly<{
  kind: "range";
  span?: Span;
  limit?: number;
  revision?: number;
  order?: keyof typeof RangeRequest_SortOrder;
  target?: keyof typeof RangeRequest_SortTarget;
  serializable?: boolean;
  keysOnly?: boolean;
  countOnly?: boolean;
  minMod?: number;
  maxMod?: number;
  minCreate?: number;
  maxCreate?: number;
}>;

export type Put = Readonly<{
  kind: "put";
  key: number;
  stamp: number | "keep";
  lease: number | "keep";
  prevKv?: boolean;
}>;
export type Delete = Readonly<{ kind: "delete"; span?: Span; prevKv?: boolean }>;

/** For the target VALUE, `operand` is a stamp, and stands for a value just before those that have it. */
export type Comparison = Readonly<{
  span?: Span;
  target: keyof typeof Compare_CompareTarget;
  result: keyof typeof Compare_CompareResult;
  operand: number;
}>;

export type Txn = Readonly<{
  kind: "txn";
  compare?: readonly Comparison[];
  success?: readonly Request[];
  failure?: readonly Request[];
}>;

export type Request = Range | Put | Delete | Txn;

export function keysOf(span: Span): { key: Uint8Array; rangeEnd: Uint8Array } {
  if (span === undefined) return { key: Buffer.of(0), rangeEnd: Buffer.of(0) };
  return { key: boundOf(span[0]), rangeEnd: boundOf(span[1]) };
}

export function encodeRequest(shape: Shape, request: Request): { method: string; message: Uint8Array } {
  switch (request.kind) {
    case "range":
      return { method: "KV/Range", message: RangeRequest.encode(rangeOf(request)) };
    case "put":
      return { method: "KV/Put", message: PutRequest.encode(putOf(shape, request)) };
    case "delete":
      return { method: "KV/DeleteRange", message: DeleteRangeRequest.encode(deleteOf(request)) };
    case "txn":
      return { method: "KV/Txn", message: TxnRequest.encode(txnOf(shape, request)) };
  }
}

function rangeOf(range: Range): RangeRequest {
  return {
    ...keysOf(range.span),
    limit: BigInt(range.limit ?? 0),
    revision: BigInt(range.revision ?? 0),
    sortOrder: RangeRequest_SortOrder[range.order ?? "NONE"],
    sortTarget: RangeRequest_SortTarget[range.target ?? "KEY"],
    serializable: range.serializable ?? false,
    keysOnly: range.keysOnly ?? false,
    countOnly: range.countOnly ?? false,
    minModRevision: BigInt(range.minMod ?? 0),
    maxModRevision: BigInt(range.maxMod ?? 0),
    minCreateRevision: BigInt(range.minCreate ?? 0),
    maxCreateRevision: BigInt(range.maxCreate ?? 0),
  };
}

const noBytes = new Uint8Array(0);

function putOf(shape: Shape, { key, stamp, lease, prevKv = false }: Put): PutRequest {
  return {
    key: keyOf(shape, key),
    value: stamp === "keep" ? noBytes : valueFor(shape, key, stamp),
    lease: lease === "keep" ? 0n : BigInt(lease),
    ignoreValue: stamp === "keep",
    ignoreLease: lease === "keep",
    prevKv,
  };
}

const deleteOf = ({ span, prevKv = false }: Delete): DeleteRangeRequest => ({ ...keysOf(span), prevKv });

const operandKinds = { VERSION: "version", CREATE: "createRevision", MOD: "modRevision", LEASE: "lease" } as const;

function txnOf(shape: Shape, { compare = [], success = [], failure = [] }: Txn): TxnRequest {
  return {
    compare: compare.map(({ span, target, result, operand }) =>
      Compare.create({
        ...keysOf(span),
        target: Compare_CompareTarget[target],
        result: Compare_CompareResult[result],
        targetUnion:
          target === "VALUE"
            ? { kind: "value", value: valueBoundOf(operand) }
            : { kind: operandKinds[target], value: BigInt(operand) },
      }),
    ),
    success: success.map((request) => operationOf(shape, request)),
    failure: failure.map((request) => operationOf(shape, request)),
  };
}

function operationOf(shape: Shape, request: Request): RequestOp {
  switch (request.kind) {
    case "range":
      return { request: { kind: "requestRange", value: rangeOf(request) } };
    case "put":
      return { request: { kind: "requestPut", value: putOf(shape, request) } };
    case "delete":
      return { request: { kind: "requestDeleteRange", value: deleteOf(request) } };
    case "txn":
      return { request: { kind: "requestTxn", value: txnOf(shape, request) } };
  }
}
