import type { Clock, Logger, Timer } from "@quorate/common";
import type { Mvcc } from "@quorate/mvcc";
import { type GuardedMemory, growthBytesPerMs, MemoryGuard } from "../../ports/memory-guard.js";
import {
  type Decision,
  decideRuntime,
  type LoadSample,
  type RuntimeLimits,
  type RuntimeSettings,
} from "./runtime-policy.js";

/** The measurements and controls of the process that runtime tuning needs. */
export type RuntimeHost = Omit<GuardedMemory, "evict"> &
  Readonly<{
    limits(): RuntimeLimits;
    cpuMs(): number;
    /** The total time for which the main thread has waited for a CPU. */
    cpuWaitMs(): number;
    wasThrottled(): boolean;
    apply(settings: RuntimeSettings): void;
    /** Returns the allocator's free memory to the system, without stopping the thread. */
    release(): void;
    /** Runs a minor collection if the main thread's buffers have outgrown their budget. @returns its unused bytes. */
    boundBuffers(): number;
  }>;

type Store = Pick<Mvcc, "applied" | "uncompressedBytes" | "keyCount" | "releasePages" | "evictCaches">;
type CpuShortage = Pick<LoadSample, "isStarved" | "wasPaused">;

const sampleEveryMs = 500;
/** Counting keys reads the database, so it is repeated only when the store's size has changed by this much. */
const recountAfterBytes = 64 * 1024 * 1024;

/**
 * Samples the load, applies `decideRuntime` to V8, and owns the memory guard, which frees memory when the process nears
 * its limit. Create it before the member's threads start.
 */
export class Runtime {
  readonly guard: MemoryGuard;
  /** Whether the main thread has waited for a CPU for much of the last sample. */
  isShortOfCpu = false;
  readonly #host: RuntimeHost;
  readonly #clock: Clock;
  #store: Store | undefined;
  #cpuShortage: CpuShortage = {};
  #policyState: Decision["state"] | undefined;
  #timer: Timer | undefined;
  #isReceivingSnapshot = false;
  #boundAtActiveMs = 0;
  #lastKeyCount = { bytes: 0, bytesPerKey: 0 };

  constructor(host: RuntimeHost, ports: { clock: Clock; logger: Logger }) {
    this.#host = host;
    this.#clock = ports.clock;
    this.guard = new MemoryGuard({ ...host, evict: () => this.#store?.evictCaches() }, ports);
    this.#decide();
  }

  /** Reports that the member is open. `cpuShortage` is read again at each sample. */
  opened(store: Store, cpuShortage: CpuShortage = {}): void {
    this.#cpuShortage = cpuShortage;
    this.#store = store;
    this.#policyState = undefined; // The work of the start says nothing about the load.
    this.#decide();
  }

  /** Reports that a snapshot is being received. That holds until the next sample. */
  receivingSnapshot(): void {
    this.#isReceivingSnapshot = true;
  }

  /** To be called after each batch of work. */
  afterWork(): void {
    // Measuring the buffers is costly next to a small batch, so it waits until the work could have used up their budget.
    const activeMs = this.#host.activeMs();
    if (activeMs >= this.#boundAtActiveMs)
      this.#boundAtActiveMs = activeMs + this.#host.boundBuffers() / growthBytesPerMs;
    this.guard.afterWork();
  }

  stop(): void {
    this.#timer?.cancel();
    this.guard.stop();
  }

  #bytesPerKey(store: Store): number {
    const bytes = store.uncompressedBytes();
    if (Math.abs(bytes - this.#lastKeyCount.bytes) >= recountAfterBytes)
      this.#lastKeyCount = { bytes, bytesPerKey: bytes < recountAfterBytes ? 0 : bytes / store.keyCount() };
    return this.#lastKeyCount.bytesPerKey;
  }

  #decide(): void {
    const [host, store, limits] = [this.#host, this.#store, this.#host.limits()];
    this.#timer?.cancel();
    this.#timer = this.#clock.after(sampleEveryMs, () => this.#decide(), "coarse");
    const phase = this.#isReceivingSnapshot ? "receiving-snapshot" : store === undefined ? "opening" : "running";
    this.#isReceivingSnapshot = false;
    const sample = {
      atMs: this.#clock.monotonicMs(),
      entries: store?.applied.index ?? 0,
      cpuMs: host.cpuMs(),
      activeMs: host.activeMs(),
      cpuWaitMs: host.cpuWaitMs(),
      wasThrottled: host.wasThrottled(),
      isStarved: this.#cpuShortage.isStarved === true,
      wasPaused: this.#cpuShortage.wasPaused === true,
      usedBytes: host.usedBytes(),
      bufferBytes: host.bufferBytes,
      bytesPerKey: store === undefined ? 0 : this.#bytesPerKey(store),
    };
    const { settings, action, isShortOfCpu, state } = decideRuntime(limits, phase, sample, this.#policyState);
    this.#policyState = state;
    this.isShortOfCpu = isShortOfCpu;
    host.apply(settings);
    this.guard.configure(limits.memoryBytes, {
      collectsInSteps: settings.collectsInSteps,
      usedBytes: sample.usedBytes,
    });
    if (action !== "none") store?.releasePages();
    if (action === "collect") host.shrinkInSteps();
    if (action === "release") host.release();
  }
}
