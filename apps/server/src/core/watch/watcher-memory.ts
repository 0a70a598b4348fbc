import type { KeyRange } from "@quorate/mvcc";
import type { CorePorts, Limits, MemoryGauge } from "../contract/core-options.js";
import type { Flow } from "../schedule/flows.js";

/** What a watcher takes in the heap beside its keys. */
const watcherBytes = 800;
/** What a range takes in the interval tree, and what a stream takes here and in the transport. */
const spanBytes = 200;
const streamBytes = 4000;
/** The size of the reserve, as a fraction of the share. */
const reserveFraction = 1 / 8;
/** A connection may use this fraction of what is left of the reserve for its client. */
const connectionFraction = 1 / 32;

/** The memory of one watcher. */
export type Allotment = Readonly<{ bytes: number; isFromReserve: boolean }>;

/**
 * Decides whether the member has memory for another watcher. Anybody may use the watchers' share, or half of it under
 * memory pressure. Beyond that, each client and connection gets only a part of what is left of a reserve. So one that
 * leaks watchers is refused while others are still served.
 */
export class WatcherMemory {
  readonly #shareBytes: number;
  readonly #countMax: number;
  readonly #reserveBytes: number;
  readonly #gauge: MemoryGauge | undefined;
  #sharedCount = 0;
  #sharedBytes = 0;
  #reservedBytes = 0;
  /** Bytes of the reserve by client, and by connection. */
  readonly #byClient = new Map<string, number>();
  readonly #byConnection = new Map<string, number>();

  constructor(limits: Pick<Limits, "watchersMax" | "heapShareBytes">, ports: Pick<CorePorts, "memoryGauge">) {
    const { watchersMax = Number.POSITIVE_INFINITY, heapShareBytes = Number.POSITIVE_INFINITY } = limits;
    this.#shareBytes = heapShareBytes;
    this.#countMax = watchersMax;
    this.#reserveBytes = Math.min(heapShareBytes, watchersMax * watcherBytes) * reserveFraction;
    this.#gauge = ports.memoryGauge;
  }

  /** The first watcher of a stream also pays for the stream. @returns undefined when the watcher is refused. */
  take(flow: Flow, range: KeyRange, { isFirst }: { isFirst: boolean }): Allotment | undefined {
    const keyBytes =
      range.kind === "key" ? range.key.length : spanBytes + range.start.length + (range.end?.length ?? 0);
    const bytes = watcherBytes + keyBytes + (isFirst ? streamBytes : 0);
    const hasPressure = (this.#gauge?.pressure() ?? "none") !== "none";
    const shareBytes = hasPressure ? this.#shareBytes / 2 : this.#shareBytes;
    const isFromReserve = this.#sharedBytes >= shareBytes || this.#sharedCount >= this.#countMax;
    if (isFromReserve && bytes > this.#reserveLeftFor(flow)) return undefined;
    this.#count(flow, bytes, isFromReserve);
    return { bytes, isFromReserve };
  }

  release(flow: Flow, { bytes, isFromReserve }: Allotment): void {
    this.#count(flow, -bytes, isFromReserve);
  }

  #reserveLeftFor(flow: Flow): number {
    const left = this.#reserveBytes - this.#reservedBytes;
    const leftForClient = left - (this.#byClient.get(flow.client) ?? 0);
    return leftForClient - (this.#byConnection.get(connectionOf(flow)) ?? 0) / connectionFraction;
  }

  #count(flow: Flow, bytes: number, isFromReserve: boolean): void {
    if (isFromReserve) {
      this.#reservedBytes += bytes;
      addTo(this.#byClient, flow.client, bytes);
      addTo(this.#byConnection, connectionOf(flow), bytes);
    } else {
      this.#sharedBytes += bytes;
      this.#sharedCount += Math.sign(bytes);
    }
  }
}

function connectionOf({ connection, client }: Flow): string {
  return `${connection.id} ${client}`;
}

function addTo(totals: Map<string, number>, key: string, bytes: number): void {
  const total = (totals.get(key) ?? 0) + bytes;
  if (total === 0) totals.delete(key);
  else totals.set(key, total);
}
