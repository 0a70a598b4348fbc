// The binary format of the requests that an API thread sends to the core on the main thread. All requests of one event
// loop iteration travel in one buffer. The frequent kinds have a compact form, because decoding uses the core's time.
// `serial` is a request's ID.
import { deserialize, serialize } from "node:v8";
import { createTraceState } from "@opentelemetry/api";
import type { LeaseId, Revision, SpanContext } from "@quorate/common";
import { ByteSlab } from "@quorate/common/internal";
import { anonymousCaller, type Caller, type ToCore } from "@quorate/core/contract";
import type { RangeQuery } from "@quorate/mvcc";
import { BytePacker, ByteUnpacker } from "./byte-packer.js";
import { StringTableDecoder, StringTableEncoder } from "./string-table.js";

/**
 * The type tag of a request. `pull` asks for the next chunk of a response, and `replicaUpdate` for the changes that the
 * thread's read replica lacks. `other` is encoded with `v8.serialize`, which costs the core a few microseconds.
 */
const Kind = { other: 0, propose: 1, range: 2, leaseRenew: 3, pull: 4, watchDrained: 5, replicaUpdate: 6 } as const;

/** Flag bits for the optional metadata of a request. `range` carries the value of `coversRange`. */
const MetadataFlag = {
  token: 1,
  certificateName: 2,
  trace: 4,
  traceState: 8,
  client: 16,
  connection: 32,
  range: 64,
} as const;

/** Flag bits for the options of a range request. */
const RangeFlag = { serializable: 1, keysOnly: 2, countOnly: 4, revision: 8, limit: 16, span: 32, end: 64 } as const;

const defaultSort = { order: "none", target: "key" } as const;

type RequestMetadata = Readonly<{
  caller?: Caller;
  trace?: SpanContext | undefined;
  /** The client's address and user agent. */
  client?: string | undefined;
  /** Whether applying the proposal may touch much more data than it holds, as a range deletion does. */
  coversRange?: boolean | undefined;
}>;

/** Encodes a batch of requests, on the API thread. */
export class RequestPacker {
  readonly #packer = new BytePacker();
  readonly #strings = new StringTableEncoder();

  get isEmpty(): boolean {
    return this.#packer.isEmpty;
  }

  take(): ArrayBuffer {
    return this.#packer.take();
  }

  add(request: ToCore): void {
    const packer = this.#packer;
    switch (request.kind) {
      case "propose":
        this.#writeHeader(Kind.propose, request);
        packer.float64(request.serial);
        return packer.bytes(request.entry);
      case "range":
        if (hasCompactForm(request.query)) return this.#addRange(request);
        return this.#addOther(request);
      case "lease-renew":
        this.#writeHeader(Kind.leaseRenew, request);
        packer.float64(request.serial);
        return packer.uint64(request.lease);
      case "pull":
        packer.byte(Kind.pull);
        return packer.float64(request.serial);
      case "watch-drained":
        packer.byte(Kind.watchDrained);
        packer.float64(request.stream);
        return packer.float64(request.bytes);
      // The request for a replica update. `replicaState` says how far the replica has got.
      case "replica-changes":
        packer.byte(Kind.replicaUpdate);
        packer.float64(request.serial);
        packer.byte(request.serializable ? 1 : 0);
        // `file` identifies the database file that the replica has open, and the row IDs are positions in its history.
        packer.float64(request.replicaState.file);
        packer.float64(request.replicaState.flushedRowId);
        return packer.float64(request.replicaState.lastRowId);
      default:
        return this.#addOther(request);
    }
  }

  #addRange({ serial, query, serializable, ...metadata }: Extract<ToCore, { kind: "range" }>): void {
    const packer = this.#packer;
    const { range, revision, limit } = query;
    const end = range.kind === "span" ? range.end : undefined;
    this.#writeHeader(Kind.range, metadata);
    packer.float64(serial);
    packer.byte(
      (serializable ? RangeFlag.serializable : 0) |
        (query.keysOnly === true ? RangeFlag.keysOnly : 0) |
        (query.countOnly === true ? RangeFlag.countOnly : 0) |
        (revision === undefined ? 0 : RangeFlag.revision) |
        (limit === undefined ? 0 : RangeFlag.limit) |
        (range.kind === "span" ? RangeFlag.span : 0) |
        (end === undefined ? 0 : RangeFlag.end),
    );
    if (revision !== undefined) packer.float64(revision);
    if (limit !== undefined) packer.float64(limit);
    packer.bytes(range.kind === "key" ? range.key : range.start);
    if (end !== undefined) packer.bytes(end);
  }

  /** A trace context is not plain data, so it is encoded separately. */
  #addOther(request: ToCore): void {
    const trace = "trace" in request ? request.trace : undefined;
    this.#writeHeader(Kind.other, { trace });
    this.#packer.bytes(serialize(trace === undefined ? request : { ...request, trace: undefined }));
  }

  #writeHeader(kind: number, { caller = anonymousCaller, trace, client, coversRange }: RequestMetadata): void {
    const packer = this.#packer;
    const { token, certificateName, connection } = caller;
    const traceState = trace?.traceState?.serialize();
    packer.byte(kind);
    packer.byte(
      (token === undefined ? 0 : MetadataFlag.token) |
        (certificateName === undefined ? 0 : MetadataFlag.certificateName) |
        (trace === undefined ? 0 : MetadataFlag.trace) |
        (traceState === undefined ? 0 : MetadataFlag.traceState) |
        (client === undefined ? 0 : MetadataFlag.client) |
        (connection === undefined ? 0 : MetadataFlag.connection) |
        (coversRange === true ? MetadataFlag.range : 0),
    );
    if (token !== undefined) packer.text(token);
    if (certificateName !== undefined) packer.text(certificateName);
    if (connection !== undefined) this.#strings.pack(connection, packer);
    if (trace !== undefined) {
      packer.text(trace.traceId);
      packer.text(trace.spanId);
      packer.byte(trace.traceFlags);
    }
    if (traceState !== undefined) packer.text(traceState);
    if (client !== undefined) this.#strings.pack(client, packer);
  }
}

/** Reads what `RequestPacker` has packed. */
export class RequestUnpacker {
  readonly #strings = new StringTableDecoder();
  /** Allocates the copies of small entries from larger shared buffers. */
  readonly #slab = new ByteSlab();

  /** Passes each request to `take`, in order. */
  read(packed: ArrayBuffer, take: (request: ToCore) => void): void {
    const unpacker = new ByteUnpacker(packed);
    while (!unpacker.isAtEnd) take(this.#next(unpacker, packed.byteLength));
  }

  #next(unpacker: ByteUnpacker, packedBytes: number): ToCore {
    const kind = unpacker.byte();
    if (kind === Kind.pull) return { kind: "pull", serial: unpacker.float64() };
    if (kind === Kind.watchDrained) {
      return { kind: "watch-drained", stream: unpacker.float64(), bytes: unpacker.float64() };
    }
    if (kind === Kind.replicaUpdate) return readReplicaUpdateRequest(unpacker);
    const metadataFlags = unpacker.byte();
    const caller =
      metadataFlags & (MetadataFlag.token | MetadataFlag.certificateName | MetadataFlag.connection)
        ? readCaller(unpacker, metadataFlags, this.#strings)
        : anonymousCaller;
    const trace = metadataFlags & MetadataFlag.trace ? readTrace(unpacker, metadataFlags) : undefined;
    const client = metadataFlags & MetadataFlag.client ? this.#strings.unpack(unpacker) : undefined;
    switch (kind) {
      case Kind.propose: {
        const serial = unpacker.float64();
        const entry = this.#detachEntry(unpacker.bytes(), packedBytes);
        return {
          kind: "propose",
          serial,
          caller,
          entry,
          trace,
          client,
          coversRange: metadataFlags & MetadataFlag.range ? true : undefined,
        };
      }
      case Kind.range:
        return readRange(unpacker, caller, trace);
      case Kind.leaseRenew:
        return { kind: "lease-renew", serial: unpacker.float64(), caller, lease: readLease(unpacker), trace };
      default: {
        const request = deserialize(unpacker.bytes()) as ToCore;
        return trace === undefined ? request : ({ ...request, trace } as ToCore);
      }
    }
  }

  /**
   * Raft keeps entries in memory for lagging followers. An entry that is a small part of its batch is copied, so that
   * it does not keep the whole buffer alive.
   */
  #detachEntry(entry: Uint8Array, packedBytes: number): Uint8Array {
    if (entry.length * 2 > packedBytes) return entry;
    const kept = this.#slab.take(entry.length);
    kept.set(entry);
    return kept;
  }
}

/** Lease IDs are signed. */
const readLease = (unpacker: ByteUnpacker): LeaseId => BigInt.asIntN(64, unpacker.uint64()) as LeaseId;

function readReplicaUpdateRequest(unpacker: ByteUnpacker): ToCore {
  const serial = unpacker.float64();
  const serializable = unpacker.byte() === 1;
  const replicaState = { file: unpacker.float64(), flushedRowId: unpacker.float64(), lastRowId: unpacker.float64() };
  return { kind: "replica-changes", serial, serializable, replicaState };
}

/** The fields that the short form of a range carries. */
const packedFields = new Set<keyof RangeQuery>(["range", "revision", "limit", "sort", "keysOnly", "countOnly"]);

/** Most ranges have neither an order nor filters. A query with any other field is serialized whole. */
function hasCompactForm(query: RangeQuery): boolean {
  let field: keyof RangeQuery;
  for (field in query) if (query[field] !== undefined && !packedFields.has(field)) return false;
  return query.sort?.order === "none" && query.sort.target === "key";
}

function readRange(unpacker: ByteUnpacker, caller: Caller, trace: SpanContext | undefined): ToCore {
  const serial = unpacker.float64();
  const flags = unpacker.byte();
  const revision = flags & RangeFlag.revision ? (unpacker.float64() as Revision) : undefined;
  const limit = flags & RangeFlag.limit ? unpacker.float64() : undefined;
  const start = unpacker.bytes();
  const end = flags & RangeFlag.end ? unpacker.bytes() : undefined;
  const query: RangeQuery = {
    range: flags & RangeFlag.span ? { kind: "span", start, end } : { kind: "key", key: start },
    revision,
    limit,
    sort: defaultSort,
    keysOnly: (flags & RangeFlag.keysOnly) !== 0,
    countOnly: (flags & RangeFlag.countOnly) !== 0,
    minMod: undefined,
    maxMod: undefined,
    minCreate: undefined,
    maxCreate: undefined,
  };
  return { kind: "range", serial, caller, query, serializable: (flags & RangeFlag.serializable) !== 0, trace };
}

function readCaller(unpacker: ByteUnpacker, metadataFlags: number, texts: StringTableDecoder): Caller {
  const token = metadataFlags & MetadataFlag.token ? unpacker.text() : undefined;
  const certificateName = metadataFlags & MetadataFlag.certificateName ? unpacker.text() : undefined;
  return {
    token,
    certificateName,
    connection: metadataFlags & MetadataFlag.connection ? texts.unpack(unpacker) : undefined,
  };
}

function readTrace(unpacker: ByteUnpacker, metadataFlags: number): SpanContext {
  const trace = { traceId: unpacker.text(), spanId: unpacker.text(), traceFlags: unpacker.byte() };
  return metadataFlags & MetadataFlag.traceState ? { ...trace, traceState: createTraceState(unpacker.text()) } : trace;
}
