import { getHeapSpaceStatistics } from "node:v8";
import { type Clock, collectGarbage, type Timer } from "@quorate/common";
import { readMemoryUsage } from "@quorate/telemetry";
import { loadSystemCalls } from "./system-calls.js";

const everyMs = 5000;
/** So often memory is given back after it has grown: V8 keeps some of it until eight seconds after its last collection. */
const rounds = 5;
/** Less than this is not worth the work. */
const grownBytesMin = 64 * 1_048_576;
/** A member that is busier than this would take its memory again at once, and have to wait for it meanwhile. */
const busyShareMax = 0.1;
/** One that does less than this only keeps its cluster together. */
const silentShareMax = 0.01;
/** Work that comes in bursts takes the same memory again each time. So it takes a minute with little work, or ten seconds without any, before it goes. */
const quietMsMin = 60_000;
const silentLookMs = quietMsMin / 2;

/** A collection stops the thread for about a millisecond for each megabyte in use. Larger heaps wait for V8, which does most of it in steps. */
const oldBytesMax = 64 * 1_048_576;

/** What this process has taken of the machine so far. */
export type MemoryView = Readonly<{
  residentBytes(): number;
  activeMs(): number;
  /** Of buffers, those included that nobody needs any more and V8 has not found yet. */
  bufferBytes(): number;
  /** Buffers that nobody needs any more are memory in use until V8 finds them, and in a quiet process it may not look for long. */
  collect(): void;
  giveBack(): Promise<void>;
}>;

/**
 * Gives memory back to the system in quiet times. What a busy time has taken, the C library keeps when it is free again: a member that has
 * answered large ranges would stay twice as large as it needs to be.
 */
export class SpareMemory {
  readonly #clock: Clock;
  readonly #view: MemoryView;
  #timer: Timer | undefined;
  #isStopped = false;
  #activeMs: number;
  /** How long it has been quiet while there was something to give back. What the start has taken need not wait. */
  #quietMs = quietMsMin;
  /** After what could be given back was. */
  #restingBytes = 0;
  /** The least that there was of buffers since the last collection. */
  #neededBufferBytes = 0;
  #roundsLeft = 0;

  constructor(ports: { clock: Clock }, view: MemoryView) {
    this.#clock = ports.clock;
    this.#view = view;
    this.#activeMs = view.activeMs();
    this.#lookLater();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #lookLater(): void {
    if (!this.#isStopped) this.#timer = this.#clock.after(everyMs, () => void this.#look());
  }

  async #look(): Promise<void> {
    const activeMs = this.#view.activeMs();
    const busyShare = (activeMs - this.#activeMs) / everyMs;
    this.#activeMs = activeMs;
    const residentBytes = this.#view.residentBytes();
    const bufferBytes = this.#view.bufferBytes();
    const hasGarbage = bufferBytes - this.#neededBufferBytes >= grownBytesMin;
    if (hasGarbage || residentBytes - this.#restingBytes >= grownBytesMin) this.#roundsLeft = rounds;
    this.#neededBufferBytes = Math.min(this.#neededBufferBytes, bufferBytes);
    this.#restingBytes = Math.min(this.#restingBytes, residentBytes);
    if (this.#roundsLeft === 0 || busyShare > busyShareMax) this.#quietMs = 0;
    else this.#quietMs = Math.min(this.#quietMs + (busyShare > silentShareMax ? everyMs : silentLookMs), quietMsMin);
    if (this.#quietMs === quietMsMin) {
      // Not in each round: V8 lets go of the space for young objects only when no collection has run for a while.
      if (hasGarbage) this.#view.collect();
      this.#roundsLeft--;
      // Only silence allows the next round at once.
      this.#quietMs -= silentLookMs;
      // Where the C library has no such call, or it cannot be reached, all stays as it is.
      const isDone = await this.#view.giveBack().then(
        () => true,
        () => false,
      );
      if (!isDone) return;
      this.#restingBytes = this.#view.residentBytes();
      if (hasGarbage) this.#neededBufferBytes = this.#view.bufferBytes();
    }
    this.#lookLater();
  }
}

/**
 * The memory of this process.
 * @param releaseCaches frees what is kept only to be quicker.
 */
export function ownMemory(releaseCaches: () => void): MemoryView {
  return {
    residentBytes: () => readMemoryUsage().rss,
    activeMs: () => performance.eventLoopUtilization().active,
    bufferBytes: () => readMemoryUsage().arrayBuffers,
    collect: collectSmallHeap,
    giveBack: async () => {
      releaseCaches();
      await loadSystemCalls().callAside("int malloc_trim(size_t kept)")(0);
    },
  };
}

function collectSmallHeap(): void {
  const old = getHeapSpaceStatistics().find((space) => space.space_name === "old_space");
  if (old !== undefined && old.space_used_size <= oldBytesMax) collectGarbage("all");
}
