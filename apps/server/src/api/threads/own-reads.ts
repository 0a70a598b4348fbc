import { AssertionError, type Clock, type Logger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";
import { Mirror, type MirrorPlace, MvccError } from "@quorate/mvcc";
import { recordsNeeded } from "@quorate/mvcc/internal";
import { encodeRangeResponse, lengthOf } from "@quorate/state-machine";
import type { FromCore, ToCore } from "../../core/contract/core-link.js";
import { isSampled } from "../../core/tracing/sampled.js";
import { ReadDemand } from "./read-demand.js";

type Range = Extract<ToCore, { kind: "range" }>;

export type OwnReadsPorts = Readonly<{
  clock: Clock;
  logger: Logger;
  /** Allocates request IDs. */
  ids: { next(): number };
  /** Sends a request to the core at the end of this event loop iteration. */
  ask(message: ToCore): void;
  /** Schedules a call of `leave` at the end of this iteration. */
  wake(): void;
  answer(message: FromCore): void;
  /** Whether authentication is disabled. Only the core can check permissions. */
  isOpenToAll(): boolean;
  /** Whether the client has asked for the stage timings of this request, which only the core records. */
  isTraced(serial: number): boolean;
  /** False while the thread's unsent responses fill its share of the memory. */
  hasMemory(): boolean;
  ranged(seconds: number, isDone: boolean): void;
  served(range: Range, sentBytes: number, ms: number): void;
}>;

/** A range that is probably larger is left to the core, which reads it in steps. Here it would block other clients. */
const rangeBytesMax = 4_194_304;
/**
 * The minimum of keys per iteration. With fewer, producing a replica update costs the core as much as the reads would.
 */
const keysMin = 8;
/** A key span is counted as this many keys, whatever it contains. */
const spanKeys = 64;
/** The time and response bytes that one batch may use. The core serves the rest in fair order. */
const batchMax = { ms: 4, bytes: 4_194_304 };
/** After an error, all reads go to the core for this long. */
const pauseMs = 60_000;

/**
 * The serializable or the linearizable ranges. Those of one iteration share a request for a replica update. Ranges that
 * arrive while it is in flight wait for the next, because an update must be requested after the reads that it serves.
 */
type Line = {
  readonly isSerializable: boolean;
  coming: Map<number, Range>;
  asked: { readonly serial: number; readonly ranges: Map<number, Range> } | undefined;
};

/**
 * Serves range requests on an API thread from a read replica of the store, to take load off the main thread.
 *
 * For each batch of reads, the core only sends the changes that the replica lacks. For linearizable reads it does so
 * after a ReadIndex. Any unusual request is forwarded to the core unchanged. The replica is open only while the read
 * rate is high.
 */
export class OwnReads {
  readonly #cacheBytes: number;
  readonly #place: MirrorPlace;
  readonly #ports: OwnReadsPorts;
  readonly #demand: ReadDemand;
  /** Two queues, so that serializable reads never wait for a leader behind linearizable ones. */
  readonly #lines: readonly Line[] = [true, false].map((isSerializable) => ({
    isSerializable,
    coming: new Map(),
    asked: undefined,
  }));
  #mirror: Mirror | undefined;
  #pausedUntilMs = 0;
  #answered = 0;

  constructor(place: MirrorPlace, ports: OwnReadsPorts, cacheBytes = 67_108_864) {
    this.#cacheBytes = cacheBytes;
    this.#place = place;
    this.#ports = ports;
    this.#demand = new ReadDemand(ports.clock, () => this.close());
  }

  /** The number of ranges that this thread has served. */
  get answered(): number {
    return this.#answered;
  }

  /** Inspects a request to the core. @returns true if it is handled here and must not be sent. */
  take(message: ToCore): boolean {
    if (message.kind === "range") return this.#takeRange(message);
    if (message.kind !== "cancel" && message.kind !== "give-up") return false;
    const range = this.#remove(message.serial);
    if (range === undefined) return false;
    if (message.kind === "cancel") return true;
    this.#ports.ask(range); // Only the core can give the reason for a timeout.
    return false;
  }

  /**
   * Runs at the end of an iteration. It requests a replica update for the queued ranges, or forwards them to the core.
   */
  leave(): void {
    const isOpenToAll = this.#ports.isOpenToAll();
    for (const line of this.#lines) {
      const keys = keysIn(line.coming);
      if (keys === 0) continue;
      if (keys >= keysMin) this.#demand.note(keys);
      if (keys < keysMin || !isOpenToAll || !this.#demand.isHigh || !this.#openMirror()) this.#passOn(line);
      else if (line.asked === undefined) this.#askForNews(line);
    }
  }

  /** Inspects a message from the core. @returns true if it was the response to an update request, and is consumed. */
  receive(message: FromCore): boolean {
    if (message.kind !== "reply" && message.kind !== "fail") return false;
    const line = this.#lines.find(({ asked }) => asked?.serial === message.serial);
    if (line?.asked === undefined) return false;
    const ranges = [...line.asked.ranges.values()];
    line.asked = undefined;
    if (message.kind === "reply") this.#answer(ranges, message.parts[0] as Uint8Array);
    else for (const range of ranges) this.#ports.ask(range);
    if (line.coming.size > 0) this.#ports.wake();
    return true;
  }

  /** Closes the replica. Reads go to the core until the read rate is high again. */
  close(): void {
    this.#mirror?.close();
    this.#mirror = undefined;
    for (const line of this.#lines) this.#passOn(line);
  }

  /** Forwards the waiting ranges to the core. */
  #passOn({ coming }: Line): void {
    for (const range of coming.values()) this.#ports.ask(range);
    coming.clear();
  }

  #takeRange(range: Range): boolean {
    const { isTraced, wake } = this.#ports;
    if (isTraced(range.serial) || (range.trace !== undefined && isSampled(range.trace))) return false;
    const line = this.#lines[range.serializable ? 0 : 1] as Line;
    line.coming.set(range.serial, range);
    wake();
    return true;
  }

  #openMirror(): boolean {
    const { clock } = this.#ports;
    if (this.#mirror === undefined && clock.monotonicMs() >= this.#pausedUntilMs) {
      this.#mirror = new Mirror(this.#place, { cacheBytes: this.#cacheBytes }, { clock });
    }
    return this.#mirror !== undefined;
  }

  #askForNews(line: Line): void {
    const { ids, ask } = this.#ports;
    const { state: seen } = this.#mirror as Mirror;
    const serial = ids.next();
    line.asked = { serial, ranges: line.coming };
    line.coming = new Map();
    ask({ kind: "store-news", serial, serializable: line.isSerializable, replicaState: seen });
  }

  #remove(serial: number): Range | undefined {
    for (const { coming, asked } of this.#lines) {
      for (const ranges of [coming, asked?.ranges]) {
        const range = ranges?.get(serial);
        if (range === undefined) continue;
        ranges?.delete(serial);
        return range;
      }
    }
    return undefined;
  }

  /** @param news a length byte, the encoded response header, and then the update for the replica. */
  #answer(ranges: readonly Range[], news: Uint8Array): void {
    const headerEnd = 1 + (news[0] as number);
    const header = news.subarray(1, headerEnd);
    let answered = 0;
    try {
      if (this.#mirror?.applyUpdate(news.subarray(headerEnd)) === true && this.#ports.hasMemory()) {
        const { clock } = this.#ports;
        const untilMs = clock.monotonicMs() + batchMax.ms;
        for (let bytes = 0; answered < ranges.length && bytes < batchMax.bytes; answered++) {
          const startMs = clock.monotonicMs();
          if (startMs >= untilMs) break;
          const range = ranges[answered] as Range;
          const sentBytes = this.#read(this.#mirror, range, header, startMs);
          if (sentBytes === undefined) this.#ports.ask(range);
          else bytes += sentBytes;
        }
      }
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#pause(error);
    }
    this.#mirror?.releaseSnapshot();
    for (const range of ranges.slice(answered)) this.#ports.ask(range);
  }

  /** @returns the bytes of the response; undefined if the core has to serve the range. */
  #read(mirror: Mirror, range: Range, header: Uint8Array, startMs: number): number | undefined {
    const { clock, answer, ranged, served } = this.#ports;
    const { serial, query } = range;
    // Filters and sorts scan the whole range, and how large the newest values are is not known before they are read.
    const scansAll = query.range.kind === "span" && recordsNeeded({ ...query, limit: 0 }) > 1;
    if (scansAll || mirror.isLargerThan(query, rangeBytesMax)) return undefined;
    let parts: Uint8Array[];
    try {
      parts = encodeRangeResponse(
        header,
        mirror.range(query.range.kind === "key" ? query : { ...query, bytesMax: rangeBytesMax }),
      );
      if (lengthOf(parts) >= rangeBytesMax) return undefined;
    } catch (error) {
      if (error instanceof MvccError) return undefined; // For example, the replica lacks the revision.
      throw error;
    }
    const tookMs = clock.monotonicMs() - startMs;
    ranged(tookMs / 1000, true);
    served(range, lengthOf(parts), tookMs);
    this.#answered++;
    answer({ kind: "reply", serial, parts });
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
function keysIn(ranges: ReadonlyMap<number, Range>): number {
  let keys = 0;
  for (const { query } of ranges.values()) keys += query.range.kind === "key" ? 1 : spanKeys;
  return keys;
}
