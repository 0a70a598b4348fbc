import { AssertionError, type Clock, type Logger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import type { FromCore, ToCore } from "@quorate/core/contract";
import { isSampled } from "@quorate/core/tracing";
import { Mirror, type MirrorPlace, MvccError } from "@quorate/mvcc";
import { recordsNeeded } from "@quorate/mvcc/internal";
import { encodeRangeResponse, lengthOf } from "@quorate/state-machine";
import { ReadDemand } from "./read-demand.js";

type RangeRequest = Extract<ToCore, { kind: "range" }>;

export type LocalReadsPorts = Readonly<{
  clock: Clock;
  logger: Logger;
  /** Allocates request IDs, which messages carry as `serial`. */
  ids: { next(): number };
  /** Sends a request to the core at the end of this event loop iteration. */
  sendToCore(message: ToCore): void;
  /** Schedules a call of `flush` at the end of this iteration. */
  scheduleFlush(): void;
  respond(message: FromCore): void;
  /** Whether authentication is disabled. Only the core can check permissions. */
  isAuthDisabled(): boolean;
  /** Whether the client has asked for the stage timings of this request, which only the core records. */
  isTraced(serial: number): boolean;
  /** False while the thread's unsent responses fill its share of the memory. */
  hasMemory(): boolean;
  /** Counts a range in the metrics. */
  rangeServed(seconds: number, succeeded: boolean): void;
  /** Adds a range to the statistics of which clients and keys cause the load. */
  recordLoad(range: RangeRequest, sentBytes: number, ms: number): void;
}>;

/** A range that is probably larger is left to the core, which reads it in steps. Here it would block other clients. */
const rangeBytesMax = 4_194_304;
/**
 * The minimum of keys per iteration. With fewer, producing a replica update costs the core as much as the reads would.
 */
const keysMin = 8;
/** A key span is counted as this many keys, whatever it contains. */
const keysPerSpanEstimate = 64;
/** The time and response bytes that one batch may use. The core serves the rest in fair order. */
const batchMax = { ms: 4, bytes: 4_194_304 };
/** After an error, all reads go to the core for this long. */
const pauseMs = 60_000;

/**
 * The serializable or the linearizable ranges. Those of one iteration share a request for a replica update. Ranges that
 * arrive while it is in flight wait for the next, because an update must be requested after the reads that it serves.
 */
type ReadQueue = {
  readonly isSerializable: boolean;
  waiting: Map<number, RangeRequest>;
  inFlight: { readonly serial: number; readonly ranges: Map<number, RangeRequest> } | undefined;
};

/**
 * Serves range requests on an API thread from a read replica of the store (`Mirror`), to take load off the core on the
 * main thread.
 *
 * For each batch of reads, the core only sends the changes that the replica lacks. For linearizable reads it does so
 * after a ReadIndex. Any unusual request is forwarded to the core unchanged. The replica is open only while the read
 * rate is high.
 */
export class LocalReads {
  readonly #cacheBytes: number;
  readonly #replicaSource: MirrorPlace;
  readonly #ports: LocalReadsPorts;
  /** Tracks the read rate, which decides whether the replica is open. */
  readonly #demand: ReadDemand;
  /** Two queues, so that serializable reads never wait for a leader behind linearizable ones. */
  readonly #queues: readonly ReadQueue[] = [true, false].map((isSerializable) => ({
    isSerializable,
    waiting: new Map(),
    inFlight: undefined,
  }));
  #replica: Mirror | undefined;
  #pausedUntilMs = 0;
  #servedCount = 0;

  constructor(replicaSource: MirrorPlace, ports: LocalReadsPorts, cacheBytes = 67_108_864) {
    this.#cacheBytes = cacheBytes;
    this.#replicaSource = replicaSource;
    this.#ports = ports;
    this.#demand = new ReadDemand(ports.clock, () => this.close());
  }

  /** The number of ranges that this thread has served. */
  get servedCount(): number {
    return this.#servedCount;
  }

  /** Inspects a request to the core. @returns true if it is handled here and must not be sent. */
  intercept(message: ToCore): boolean {
    if (message.kind === "range") return this.#queueRange(message);
    if (message.kind !== "cancel" && message.kind !== "give-up") return false;
    const range = this.#remove(message.serial);
    if (range === undefined) return false;
    if (message.kind === "cancel") return true;
    this.#ports.sendToCore(range); // Only the core can give the reason for a timeout.
    return false;
  }

  /**
   * Runs at the end of an iteration. It requests a replica update for the queued ranges, or forwards them to the core.
   */
  flush(): void {
    const isAuthDisabled = this.#ports.isAuthDisabled();
    for (const queue of this.#queues) {
      const keys = keysIn(queue.waiting);
      if (keys === 0) continue;
      if (keys >= keysMin) this.#demand.record(keys);
      if (keys < keysMin || !isAuthDisabled || !this.#demand.isHigh || !this.#openReplica()) this.#forwardToCore(queue);
      else if (queue.inFlight === undefined) this.#requestUpdate(queue);
    }
  }

  /** Inspects a message from the core. @returns true if it was the response to an update request, and is consumed. */
  receive(message: FromCore): boolean {
    if (message.kind !== "reply" && message.kind !== "fail") return false;
    const queue = this.#queues.find(({ inFlight }) => inFlight?.serial === message.serial);
    if (queue?.inFlight === undefined) return false;
    const ranges = [...queue.inFlight.ranges.values()];
    queue.inFlight = undefined;
    if (message.kind === "reply") this.#serveBatch(ranges, message.parts[0] as Uint8Array);
    else for (const range of ranges) this.#ports.sendToCore(range);
    if (queue.waiting.size > 0) this.#ports.scheduleFlush();
    return true;
  }

  /** Closes the replica. Reads go to the core until the read rate is high again. */
  close(): void {
    this.#replica?.close();
    this.#replica = undefined;
    for (const queue of this.#queues) this.#forwardToCore(queue);
  }

  /** Forwards the waiting ranges to the core. */
  #forwardToCore({ waiting }: ReadQueue): void {
    for (const range of waiting.values()) this.#ports.sendToCore(range);
    waiting.clear();
  }

  #queueRange(range: RangeRequest): boolean {
    const { isTraced, scheduleFlush } = this.#ports;
    if (isTraced(range.serial) || (range.trace !== undefined && isSampled(range.trace))) return false;
    const queue = this.#queues[range.serializable ? 0 : 1] as ReadQueue;
    queue.waiting.set(range.serial, range);
    scheduleFlush();
    return true;
  }

  #openReplica(): boolean {
    const { clock } = this.#ports;
    if (this.#replica === undefined && clock.monotonicMs() >= this.#pausedUntilMs) {
      this.#replica = new Mirror(this.#replicaSource, { cacheBytes: this.#cacheBytes }, { clock });
    }
    return this.#replica !== undefined;
  }

  #requestUpdate(queue: ReadQueue): void {
    const { ids, sendToCore } = this.#ports;
    const { state: replicaState } = this.#replica as Mirror;
    const serial = ids.next();
    queue.inFlight = { serial, ranges: queue.waiting };
    queue.waiting = new Map();
    // "replica-changes" asks for the changes that the replica lacks.
    sendToCore({ kind: "replica-changes", serial, serializable: queue.isSerializable, replicaState });
  }

  #remove(serial: number): RangeRequest | undefined {
    for (const { waiting, inFlight } of this.#queues) {
      for (const ranges of [waiting, inFlight?.ranges]) {
        const range = ranges?.get(serial);
        if (range === undefined) continue;
        ranges?.delete(serial);
        return range;
      }
    }
    return undefined;
  }

  /** @param update a length byte, the encoded response header, and then the update for the replica. */
  #serveBatch(ranges: readonly RangeRequest[], update: Uint8Array): void {
    const headerEnd = 1 + (update[0] as number);
    const header = update.subarray(1, headerEnd);
    let servedCount = 0;
    try {
      if (this.#replica?.applyUpdate(update.subarray(headerEnd)) === true && this.#ports.hasMemory()) {
        const { clock } = this.#ports;
        const untilMs = clock.monotonicMs() + batchMax.ms;
        for (let bytes = 0; servedCount < ranges.length && bytes < batchMax.bytes; servedCount++) {
          const startMs = clock.monotonicMs();
          if (startMs >= untilMs) break;
          const range = ranges[servedCount] as RangeRequest;
          const sentBytes = this.#read(this.#replica, range, header, startMs);
          if (sentBytes === undefined) this.#ports.sendToCore(range);
          else bytes += sentBytes;
        }
      }
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#pause(error);
    }
    this.#replica?.releaseSnapshot();
    for (const range of ranges.slice(servedCount)) this.#ports.sendToCore(range);
  }

  /** @returns the bytes of the response; undefined if the core has to serve the range. */
  #read(replica: Mirror, range: RangeRequest, header: Uint8Array, startMs: number): number | undefined {
    const { clock, respond, rangeServed, recordLoad } = this.#ports;
    const { serial, query } = range;
    // Filters and sorts scan the whole range, and how large the newest values are is not known before they are read.
    const scansAll = query.range.kind === "span" && recordsNeeded({ ...query, limit: 0 }) > 1;
    if (scansAll || replica.isLargerThan(query, rangeBytesMax)) return undefined;
    let parts: Uint8Array[];
    try {
      parts = encodeRangeResponse(
        header,
        replica.range(query.range.kind === "key" ? query : { ...query, bytesMax: rangeBytesMax }),
      );
      if (lengthOf(parts) >= rangeBytesMax) return undefined;
    } catch (error) {
      if (error instanceof MvccError) return undefined; // For example, the replica lacks the revision.
      throw error;
    }
    const tookMs = clock.monotonicMs() - startMs;
    rangeServed(tookMs / 1000, true);
    recordLoad(range, lengthOf(parts), tookMs);
    this.#servedCount++;
    respond({ kind: "reply", serial, parts });
    return lengthOf(parts);
  }

  #pause(error: unknown): void {
    const { clock, logger } = this.#ports;
    logger.warn("a front thread cannot read the database; the main thread answers all reads for a while", {
      error: messageOf(error),
    });
    this.#pausedUntilMs = clock.monotonicMs() + pauseMs;
    this.close();
  }
}

/** Estimates the number of keys that these ranges read. */
function keysIn(ranges: ReadonlyMap<number, RangeRequest>): number {
  let keys = 0;
  for (const { query } of ranges.values()) keys += query.range.kind === "key" ? 1 : keysPerSpanEstimate;
  return keys;
}
