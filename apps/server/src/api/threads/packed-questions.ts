// The binary format of the requests that an API thread sends to the core on the main thread. All requests of one event
// loop iteration travel in one buffer. The frequent kinds have a compact form, because decoding uses the core's time.
import { deserialize, serialize } from "node:v8";
import { createTraceState } from "@opentelemetry/api";
import type { LeaseId, Revision, SpanContext } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import type { RangeQuery } from "@quorate/mvcc";
import { anonymousCaller, type Caller, type ToCore } from "../../core/contract/core-link.js";
import { BytePacker, ByteUnpacker } from "./byte-packer.js";
import { NumberedTexts, TextNumbers } from "./repeated-texts.js";

/**
 * The type tag of a request. `pull` asks for the next chunk of a response, and `storeNews` for the changes that the
 * thread's read replica lacks. `other` is encoded with `v8.serialize`, which costs the core a few microseconds.
 */
const Kind = { other: 0, propose: 1, range: 2, leaseRenew: 3, pull: 4, watchDrained: 5, storeNews: 6 } as const;

/** Flag bits for the optional metadata of a request. `range` carries the value of `coversRange`. */
const Has = { token: 1, certifiedName: 2, trace: 4, traceState: 8, client: 16, connection: 32, range: 64 } as const;

/** Flag bits for the options of a range request. */
const Range = { serializable: 1, keysOnly: 2, countOnly: 4, revision: 8, limit: 16, span: 32, end: 64 } as const;

const byKey = { order: "none", target: "key" } as const;

type Asked = Readonly<{
  caller?: Caller;
  trace?: SpanContext | undefined;
  /** The client's address and user agent. */
  client?: string | undefined;
  /** Whether applying the proposal may touch much more data than it holds, as a range deletion does. */
  coversRange?: boolean | undefined;
}>;

/** Encodes a batch of requests, on the API thread. */
export class QuestionPacker {
  readonly #packer = new BytePacker();
  readonly #clients = new TextNumbers();

  get isEmpty(): boolean {
    return this.#packer.isEmpty;
  }

  take(): ArrayBuffer {
    return this.#packer.take();
  }

  add(message: ToCore): void {
    const packer = this.#packer;
    switch (message.kind) {
      case "propose":
        this.#begin(Kind.propose, message);
        packer.number(message.serial);
        return packer.bytes(message.entry);
      case "range":
        if (isPlain(message.query)) return this.#addRange(message);
        return this.#addOther(message);
      case "lease-renew":
        this.#begin(Kind.leaseRenew, message);
        packer.number(message.serial);
        return packer.identity(message.lease);
      case "pull":
        packer.byte(Kind.pull);
        return packer.number(message.serial);
      case "watch-drained":
        packer.byte(Kind.watchDrained);
        packer.number(message.stream);
        return packer.number(message.bytes);
      case "store-news":
        packer.byte(Kind.storeNews);
        packer.number(message.serial);
        packer.byte(message.serializable ? 1 : 0);
        packer.number(message.replicaState.file);
        packer.number(message.replicaState.flushedRowId);
        return packer.number(message.replicaState.lastRowId);
      default:
        return this.#addOther(message);
    }
  }

  #addRange({ serial, query, serializable, ...asked }: Extract<ToCore, { kind: "range" }>): void {
    const packer = this.#packer;
    const { range, revision, limit } = query;
    const end = range.kind === "span" ? range.end : undefined;
    this.#begin(Kind.range, asked);
    packer.number(serial);
    packer.byte(
      (serializable ? Range.serializable : 0) |
        (query.keysOnly === true ? Range.keysOnly : 0) |
        (query.countOnly === true ? Range.countOnly : 0) |
        (revision === undefined ? 0 : Range.revision) |
        (limit === undefined ? 0 : Range.limit) |
        (range.kind === "span" ? Range.span : 0) |
        (end === undefined ? 0 : Range.end),
    );
    if (revision !== undefined) packer.number(revision);
    if (limit !== undefined) packer.number(limit);
    packer.bytes(range.kind === "key" ? range.key : range.start);
    if (end !== undefined) packer.bytes(end);
  }

  /** A trace context is not plain data, so it is encoded separately. */
  #addOther(message: ToCore): void {
    const trace = "trace" in message ? message.trace : undefined;
    this.#begin(Kind.other, { trace });
    this.#packer.bytes(serialize(trace === undefined ? message : { ...message, trace: undefined }));
  }

  #begin(kind: number, { caller = anonymousCaller, trace, client, coversRange }: Asked): void {
    const packer = this.#packer;
    const { token, certificateName: certifiedName, connection } = caller;
    const traceState = trace?.traceState?.serialize();
    packer.byte(kind);
    packer.byte(
      (token === undefined ? 0 : Has.token) |
        (certifiedName === undefined ? 0 : Has.certifiedName) |
        (trace === undefined ? 0 : Has.trace) |
        (traceState === undefined ? 0 : Has.traceState) |
        (client === undefined ? 0 : Has.client) |
        (connection === undefined ? 0 : Has.connection) |
        (coversRange === true ? Has.range : 0),
    );
    if (token !== undefined) packer.text(token);
    if (certifiedName !== undefined) packer.text(certifiedName);
    if (connection !== undefined) this.#clients.pack(connection, packer);
    if (trace !== undefined) {
      packer.text(trace.traceId);
      packer.text(trace.spanId);
      packer.byte(trace.traceFlags);
    }
    if (traceState !== undefined) packer.text(traceState);
    if (client !== undefined) this.#clients.pack(client, packer);
  }
}

/** Reads what `QuestionPacker` has packed. */
export class QuestionUnpacker {
  readonly #clients = new NumberedTexts();
  readonly #slab = new ByteSlab();

  /** Passes each request to `take`, in order. */
  read(packed: ArrayBuffer, take: (message: ToCore) => void): void {
    const unpacker = new ByteUnpacker(packed);
    while (!unpacker.isAtEnd) take(this.#next(unpacker, packed.byteLength));
  }

  #next(unpacker: ByteUnpacker, packedBytes: number): ToCore {
    const kind = unpacker.byte();
    if (kind === Kind.pull) return { kind: "pull", serial: unpacker.number() };
    if (kind === Kind.watchDrained) {
      return { kind: "watch-drained", stream: unpacker.number(), bytes: unpacker.number() };
    }
    if (kind === Kind.storeNews) return readStoreNews(unpacker);
    const has = unpacker.byte();
    const caller =
      has & (Has.token | Has.certifiedName | Has.connection)
        ? readCaller(unpacker, has, this.#clients)
        : anonymousCaller;
    const trace = has & Has.trace ? readTrace(unpacker, has) : undefined;
    const client = has & Has.client ? this.#clients.unpack(unpacker) : undefined;
    switch (kind) {
      case Kind.propose: {
        const serial = unpacker.number();
        const entry = this.#keep(unpacker.bytes(), packedBytes);
        return {
          kind: "propose",
          serial,
          caller,
          entry,
          trace,
          client,
          coversRange: has & Has.range ? true : undefined,
        };
      }
      case Kind.range:
        return readRange(unpacker, caller, trace);
      case Kind.leaseRenew:
        return { kind: "lease-renew", serial: unpacker.number(), caller, lease: readLease(unpacker), trace };
      default: {
        const message = deserialize(unpacker.bytes()) as ToCore;
        return trace === undefined ? message : ({ ...message, trace } as ToCore);
      }
    }
  }

  /**
   * Raft keeps entries in memory for lagging followers. An entry that is a small part of its batch is copied, so that
   * it does not keep the whole buffer alive.
   */
  #keep(entry: Uint8Array, packedBytes: number): Uint8Array {
    if (entry.length * 2 > packedBytes) return entry;
    const kept = this.#slab.take(entry.length);
    kept.set(entry);
    return kept;
  }
}

/** Lease IDs are signed. */
const readLease = (unpacker: ByteUnpacker): LeaseId => BigInt.asIntN(64, unpacker.identity()) as LeaseId;

function readStoreNews(unpacker: ByteUnpacker): ToCore {
  const serial = unpacker.number();
  const serializable = unpacker.byte() === 1;
  const seen = { file: unpacker.number(), flushedRowId: unpacker.number(), lastRowId: unpacker.number() };
  return { kind: "store-news", serial, serializable, replicaState: seen };
}

/** The fields that the short form of a range carries. */
const packedFields = new Set<keyof RangeQuery>(["range", "revision", "limit", "sort", "keysOnly", "countOnly"]);

/** Most ranges have neither an order nor filters. A query with any other field is serialized whole. */
function isPlain(query: RangeQuery): boolean {
  let field: keyof RangeQuery;
  for (field in query) if (query[field] !== undefined && !packedFields.has(field)) return false;
  return query.sort?.order === "none" && query.sort.target === "key";
}

function readRange(unpacker: ByteUnpacker, caller: Caller, trace: SpanContext | undefined): ToCore {
  const serial = unpacker.number();
  const says = unpacker.byte();
  const revision = says & Range.revision ? (unpacker.number() as Revision) : undefined;
  const limit = says & Range.limit ? unpacker.number() : undefined;
  const start = unpacker.bytes();
  const end = says & Range.end ? unpacker.bytes() : undefined;
  const query: RangeQuery = {
    range: says & Range.span ? { kind: "span", start, end } : { kind: "key", key: start },
    revision,
    limit,
    sort: byKey,
    keysOnly: (says & Range.keysOnly) !== 0,
    countOnly: (says & Range.countOnly) !== 0,
    minMod: undefined,
    maxMod: undefined,
    minCreate: undefined,
    maxCreate: undefined,
  };
  return { kind: "range", serial, caller, query, serializable: (says & Range.serializable) !== 0, trace };
}

function readCaller(unpacker: ByteUnpacker, has: number, texts: NumberedTexts): Caller {
  const token = has & Has.token ? unpacker.text() : undefined;
  const certifiedName = has & Has.certifiedName ? unpacker.text() : undefined;
  return {
    token,
    certificateName: certifiedName,
    connection: has & Has.connection ? texts.unpack(unpacker) : undefined,
  };
}

function readTrace(unpacker: ByteUnpacker, has: number): SpanContext {
  const trace = { traceId: unpacker.text(), spanId: unpacker.text(), traceFlags: unpacker.byte() };
  return has & Has.traceState ? { ...trace, traceState: createTraceState(unpacker.text()) } : trace;
}
