import { setFlagsFromString } from "node:v8";
import { measureMemory } from "node:vm";
import type { Clock, Timer } from "@quorate/common";
import { readMemoryUsage } from "@quorate/telemetry";
import { anonymousBytes } from "./process-memory.js";
import { loadSystemCalls } from "./system-calls.js";

const mebibyte = 1024 * 1024;
const everyMs = 5000;
/** Memory is returned this often after it has grown, since V8 frees its part only at later collections. */
const rounds = 8;
/** A start leaves as much garbage as a heavy load. It is collected at this look, when clients have reconnected. */
const lookAfterStart = 12;
const grownBytesMin = 2 * mebibyte;
/** Fewer unused buffers are not worth a collection. */
const garbageBytesMin = 64 * mebibyte;

/** The memory of a process. */
export type MemoryView = Readonly<{
  usedBytes(): number;
  /** Of buffers, including unused ones that V8 has not collected yet. In a quiet process that can take long. */
  bufferBytes(): number;
  releaseCaches(): void;
  collect(): Promise<unknown>;
  giveBack(): Promise<void>;
}>;

/**
 * Returns memory to the system while the load is light: the caches that only a heavy load gains from,
 * and what the C library keeps after it has been freed.
 */
export class SpareMemory {
  readonly #ports: Readonly<{ clock: Clock; isLight(): boolean }>;
  readonly #view: MemoryView;
  #timer: Timer | undefined;
  #isStopped = false;
  /** The lowest use since memory last grew, and the fewest buffers since the last collection. */
  #restingBytes = 0;
  #neededBufferBytes = 0;
  #roundsLeft = 0;
  #looks = 0;
  #isHeavy = false;

  constructor(ports: { clock: Clock; isLight(): boolean }, view: MemoryView) {
    this.#ports = ports;
    this.#view = view;
    this.#lookLater();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #lookLater(): void {
    if (!this.#isStopped) this.#timer = this.#ports.clock.after(everyMs, () => void this.#look(), "coarse");
  }

  async #look(): Promise<void> {
    const wasHeavy = ++this.#looks === lookAfterStart || this.#isHeavy;
    this.#isHeavy = !this.#ports.isLight();
    if (!this.#isHeavy) await this.#release({ wasHeavy });
    this.#lookLater();
  }

  async #release({ wasHeavy }: { wasHeavy: boolean }): Promise<void> {
    // The caches that a heavy load has filled become garbage only now.
    if (wasHeavy) this.#view.releaseCaches();
    const [usedBytes, bufferBytes] = [this.#view.usedBytes(), this.#view.bufferBytes()];
    const hasGarbage = wasHeavy || bufferBytes - this.#neededBufferBytes >= garbageBytesMin;
    const hasGrown = usedBytes - this.#restingBytes >= grownBytesMin;
    if (hasGarbage) await this.#view.collect();
    if (hasGarbage || hasGrown) this.#roundsLeft = rounds;
    this.#neededBufferBytes = hasGarbage ? this.#view.bufferBytes() : Math.min(this.#neededBufferBytes, bufferBytes);
    this.#restingBytes = hasGrown ? usedBytes : Math.min(this.#restingBytes, usedBytes);
    if (this.#roundsLeft === 0 || this.#isStopped) return;
    this.#roundsLeft--;
    await this.#view.giveBack();
  }
}

/**
 * The memory of this process.
 * @param releaseCaches frees what is kept only to be quicker.
 */
export function ownMemory(releaseCaches: () => void): MemoryView {
  let trim: ((keptBytes: number) => Promise<void>) | undefined;
  return {
    usedBytes: anonymousBytes,
    bufferBytes: () => readMemoryUsage().arrayBuffers,
    releaseCaches,
    collect: collectAndShrink,
    giveBack: async () => {
      releaseCaches();
      try {
        trim ??= loadSystemCalls().callAside("int malloc_trim(size_t kept)");
        await trim(0);
      } catch {
        trim = async () => {}; // Only glibc has the function, and needs it.
      }
    },
  };
}

let collecting: Promise<unknown> | undefined;
let collections = 0;

/** Runs a full collection in steps, which also shrinks the young generation. Node has no call for that. */
export function collectAndShrink(): Promise<unknown> {
  // This resolves after the next full collection that begins. Its eager form would start one that does not shrink.
  collecting ??= measureMemory().finally(() => {
    collecting = undefined;
  });
  // With these flags, a large allocation in the old generation starts one. A new property name is allocated there.
  const name = String(collections++).padEnd(300_000);
  setFlagsFromString("--optimize-for-size --stress-incremental-marking");
  Object.create(null)[name] = true;
  setFlagsFromString("--no-optimize-for-size --no-stress-incremental-marking");
  return collecting;
}
