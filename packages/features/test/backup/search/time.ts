import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";
import type { Clock, Timer } from "@quorate/common";
import { SimulatedClock, type SimulatedRandom } from "@quorate/testkit";

export const [secondMs, minuteMs, hourMs] = [1000, 60_000, 3_600_000];
const fineMs = 500;

/** Simulated time whose timers ring late by a chosen grain, so that a quiet day takes a few dozen steps. */
export class Time implements Clock {
  /** Real requests that are in progress. Time stands still for them. */
  readonly pending = new Set<Promise<unknown>>();
  readonly #clock = new SimulatedClock();
  #grainMs = fineMs;

  get isCoarse(): boolean {
    return this.#grainMs > fineMs;
  }

  monotonicMs = (): number => this.#clock.monotonicMs();
  wallMs = (): number => this.#clock.wallMs();
  jumpWall = (byMs: number): void => this.#clock.jumpWall(byMs);

  after(delayMs: number, run: () => void): Timer {
    return this.#clock.after(delayMs > 0 ? Math.max(delayMs, this.#grainMs) : 0, run);
  }

  async pass(ms: number): Promise<void> {
    for (let left = ms; left > 0; left -= this.#grainMs) {
      await this.#clock.advance(this.#grainMs);
      while (this.pending.size > 0) await Promise.allSettled(this.pending).then(() => this.#clock.advance(0));
    }
  }

  /** Calls `each` before each of `count` long steps. */
  async leap(count: number, grainMs: number, each?: () => void): Promise<void> {
    this.#grainMs = grainMs;
    for (let n = 0; n < count; n++) {
      each?.();
      await this.pass(grainMs);
    }
    this.#grainMs = fineMs;
    await this.#clock.advance(grainMs);
    await this.pass(fineMs);
  }
}

/**
 * The archive's format takes random bytes and the thread pool from Node, so a run repeats only if the seed decides the former
 * and compression takes no time. @returns what undoes it.
 */
export function makeRepeatable(random: SimulatedRandom): () => void {
  const { randomBytes } = crypto;
  const { zstdCompress, zstdDecompress } = zlib;
  const atOnce =
    (work: typeof zlib.zstdCompressSync) =>
    (bytes: Buffer, options: zlib.ZstdOptions, done: (error: null, result: Buffer) => void) =>
      done(null, work(bytes, options));
  Object.assign(crypto, { randomBytes: (count: number) => Buffer.from(random.bytes(count)) });
  Object.assign(zlib, { zstdCompress: atOnce(zlib.zstdCompressSync), zstdDecompress: atOnce(zlib.zstdDecompressSync) });
  syncBuiltinESMExports();
  return () => {
    Object.assign(crypto, { randomBytes });
    Object.assign(zlib, { zstdCompress, zstdDecompress });
    syncBuiltinESMExports();
  };
}
