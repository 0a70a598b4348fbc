import type { LogFields } from "@quorate/common";
import { formatGoDuration, joinHostPort, quoteGoBytes, VarintReader } from "@quorate/common/internal";
import type { ToCore } from "@quorate/core/contract";
import { ifSampled, traceField } from "@quorate/core/tracing";
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  RequestOp,
  TxnRequest,
} from "@quorate/proto";
import { lengthOf, viewEntry } from "@quorate/state-machine";
import type { AppLogger } from "@quorate/telemetry";
import { logTime } from "@quorate/telemetry/internal";
import type { CallInfo } from "@quorate/transport/internal";

/** A unary call that has ended, and when. */
export type EndedCall = Readonly<{
  /** Its `context` is the request that was sent to the core, if any. */
  call: Pick<CallInfo, "path" | "peer" | "context"> & Partial<Pick<CallInfo, "span">>;
  /** The reply in parts; undefined when the call has failed. */
  response: readonly Uint8Array[] | undefined;
  tookMs: number;
  /** Milliseconds since the Unix epoch. */
  endedWallMs: number;
}>;

/** The fields of the log line. Sizes are in bytes, and -1 means not counted. `content` describes the request. */
type Stats = Readonly<{
  requests: number;
  requestBytes: number;
  responses: number;
  responseBytes: number;
  content: string;
}>;

type StatsOfRequest = Omit<Stats, "responseBytes"> & Partial<Stats>;

/** For each response that was sent in chunks: its first bytes, its last bytes, and its total size. */
const chunkedResponses = new WeakMap<object, { ends: Uint8Array[]; bytes: number }>();

/** Keeps the parts of a response chunk that the log line needs. */
export function recordResponseChunk(call: object, parts: readonly Uint8Array[], remainingBytes: number): void {
  const [first] = parts;
  if (first === undefined || first.length === 0) return;
  const recorded = chunkedResponses.get(call) ?? {
    ends: [first.slice(0, leadingBytes)],
    bytes: lengthOf(parts) + remainingBytes,
  };
  chunkedResponses.set(call, recorded);
  // A copy: the part is freed once it has been sent.
  if (remainingBytes === 0) recorded.ends.push(Uint8Array.from((parts.at(-1) as Uint8Array).subarray(-trailingBytes)));
}

/** The header of a response and the field after it fit into this. */
const leadingBytes = 64;
/** The fields that follow the keys of a range response fit into this. */
const trailingBytes = 64;

/**
 * The log line quotes at most this much of a request. Quoting all of a large one would block the member for seconds.
 */
const describedItemsMax = 32;
const describedKeyBytesMax = 256;

const uncounted: Stats = { requests: -1, requestBytes: -1, responses: -1, responseBytes: -1, content: "" };

/**
 * Writes etcd's `request stats` line for a slow call, or for any call at debug level. Only the sizes of values are
 * logged.
 */
export function logRequestStats(
  ended: EndedCall,
  { logger, level }: { logger: Pick<AppLogger, "write">; level: "warn" | "debug" },
): void {
  // The fields are built lazily: under overload all requests are slow, and log sampling drops nearly all their lines.
  logger.write(level, "request stats", () => fieldsOf(ended));
}

function fieldsOf({ call, response, tookMs, endedWallMs }: EndedCall): LogFields {
  const chunks = chunkedResponses.get(call);
  const stats = statsOf(call, chunks?.ends ?? response ?? [], chunks?.bytes ?? lengthOf(response ?? []));
  return {
    "start time": logTime(endedWallMs - tookMs),
    "time spent": formatGoDuration(tookMs),
    remote: joinHostPort(call.peer.remoteAddress, call.peer.remotePort),
    "response type": call.path,
    "request count": stats.requests,
    "request size": stats.requestBytes,
    "response count": stats.responses,
    "response size": stats.responseBytes,
    "request content": stats.content,
    ...traceField(ifSampled(call.span?.spanContext())?.traceId),
  };
}

function statsOf({ path, context }: EndedCall["call"], response: readonly Uint8Array[], responseBytes: number): Stats {
  const query = context as ToCore | undefined;
  const [first = new Uint8Array()] = response;
  switch (query?.kind) {
    case "range": {
      const request = rangeRequestOf(query);
      const requestBytes = RangeRequest.encode(request).length;
      const responses = trailingCount(response.at(-1) ?? first);
      return { requests: 0, requestBytes, responses, responseBytes, content: describe(request) };
    }
    case "read-txn":
      return { responseBytes, ...txnStats(query.request, first) };
    case "propose": {
      const { start, end } = viewEntry(query.entry);
      return { responseBytes, ...writeStats(path, query.entry.subarray(start, end), first) };
    }
    default:
      return uncounted;
  }
}

function writeStats(path: string, request: Uint8Array, response: Uint8Array): StatsOfRequest {
  const requestBytes = request.length;
  switch (path) {
    case "/etcdserverpb.KV/Put":
      return { requests: 1, requestBytes, responses: 0, content: describe(PutRequest.decode(request)) };
    case "/etcdserverpb.KV/DeleteRange": {
      const responses = secondField(response);
      return { requests: 0, requestBytes, responses, content: describe(DeleteRangeRequest.decode(request)) };
    }
    case "/etcdserverpb.KV/Txn":
      return txnStats(request, response);
    default:
      return uncounted;
  }
}

function txnStats(request: Uint8Array, response: Uint8Array): StatsOfRequest {
  const txn = TxnRequest.decode(request);
  const operations = secondField(response) !== 0 ? txn.success : txn.failure;
  const requestBytes = operations.reduce((sum, operation) => sum + RequestOp.encode(operation).length, 0);
  return { requests: operations.length, requestBytes, responses: 0, content: describeTxn(txn) };
}

/** Field 2 of a response, a number that follows its header. The rest of the response may be missing. */
function secondField(start: Uint8Array): number {
  const at = start[0] === 0x0a ? 2 + (start[1] as number) : 0;
  return start[at] === 0x10 ? varintAt(start, at + 1) : 0;
}

/** The count with which a `RangeResponse` ends, unless it is 0 and the response has only its header. */
function trailingCount(end: Uint8Array): number {
  if (end[0] === 0x0a && end.length === 2 + (end[1] as number)) return 0;
  let at = end.length - 1;
  while (at > 0 && (end[at - 1] as number) > 127) at--;
  return end[at - 1] === 0x20 ? varintAt(end, at) : 0;
}

function varintAt(bytes: Uint8Array, from: number): number {
  return new VarintReader(bytes, from).next() || 0;
}

/** Formats a transaction as etcd does, which has a special format in order to omit the values. */
function describeTxn({ compare, success, failure }: TxnRequest, budget = { items: describedItemsMax }): string {
  // `budget.items` counts the items that may still be described, across all nested transactions.
  const listed = <Item>(items: readonly Item[], describeItem: (item: Item) => string): string => {
    const texts: string[] = [];
    for (const item of items) if (budget.items-- > 0) texts.push(describeItem(item));
    if (texts.length < items.length) texts.push(`(${items.length - texts.length} more)`);
    return texts.join(" ");
  };
  const describeOperation = (operation: RequestOp): string => {
    const { request } = operation;
    if (request?.kind === "requestTxn") return `request_txn:<${describeTxn(request.value, budget)}>`;
    return request?.kind === "requestPut" ? `request_put:<${describe(request.value)}>` : describe(operation);
  };
  const conditions = listed(compare, describe);
  return `compare:<${conditions}> success:<${listed(success, describeOperation)}> failure:<${listed(failure, describeOperation)}>`;
}

// The values of `SortOrder` and `SortTarget` in etcd's protobuf.
const orders = { none: 0, ascend: 1, descend: 2 } as const;
const targets = { key: 0, version: 1, create: 2, mod: 3, value: 4 } as const;

/** Reconstructs the request that a query came from, except for numbers that were out of range. */
function rangeRequestOf({ query, serializable }: Extract<ToCore, { kind: "range" }>): RangeRequest {
  const { range, sort } = query;
  const number = (value: number | undefined): bigint => BigInt(value ?? 0);
  return RangeRequest.create({
    key: range.kind === "key" ? range.key : range.start,
    rangeEnd: range.kind === "key" ? new Uint8Array() : (range.end ?? new Uint8Array(1)),
    limit: number(query.limit),
    revision: number(query.revision),
    sortOrder: orders[sort?.order ?? "none"],
    sortTarget: targets[sort?.target ?? "key"],
    serializable,
    keysOnly: query.keysOnly === true,
    countOnly: query.countOnly === true,
    minModRevision: number(query.minMod),
    maxModRevision: number(query.maxMod),
    minCreateRevision: number(query.minCreate),
    maxCreateRevision: number(query.maxCreate),
  });
}

/** The enum of each enum-valued field, to print names instead of numbers. */
const enumsByField: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  sortOrder: RangeRequest_SortOrder,
  sortTarget: RangeRequest_SortTarget,
  result: Compare_CompareResult,
  target: Compare_CompareTarget,
};

/**
 * Formats a message like Go's single-line protobuf text. Default fields are omitted, and values appear as their size.
 */
function describe(message: object): string {
  return Object.entries(message)
    .flatMap(([name, value]) => (Array.isArray(value) ? value : [value]).map((one) => describeField(name, one)))
    .filter((text) => text !== "")
    .join(" ");
}

function describeField(name: string, value: unknown): string {
  const snakeCaseName = name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  if (value instanceof Uint8Array) {
    if (value.length === 0) return "";
    if (name === "value") return `value_size:${value.length}`;
    const rest = value.length > describedKeyBytesMax ? `...(${value.length} bytes)` : "";
    return `${snakeCaseName}:${quoteGoBytes(value.subarray(0, describedKeyBytesMax))}${rest}`;
  }
  if (typeof value !== "object" || value === null) {
    const enumName = Object.entries(enumsByField[name] ?? {}).find(([, number]) => number === value)?.[0];
    return value ? `${snakeCaseName}:${enumName ?? String(value)}` : "";
  }
  // A `oneof` field, which carries its own name.
  if ("kind" in value && "value" in value) return describeField(String(value.kind), value.value);
  return `${snakeCaseName}:{${describe(value)}}`;
}
