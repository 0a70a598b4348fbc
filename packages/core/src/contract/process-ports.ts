// The ports through which the core learns about its process. The server implements them, and so does the simulation.

/**
 * Runs a callback at the end of the current event loop iteration, after all readable sockets have been read. That is
 * how requests are batched. A simulation runs it as the next event at the same virtual time.
 * @param after with "read", it runs right after the current read, without waiting for other sockets.
 */
export type Turn = (run: () => void, after?: "read") => void;

/** Given the elapsed time of work that has just ended, returns the part in which the thread was able to run. */
export type WorkTime = (elapsedMs: number) => number;

/** The CPU time of the calling thread, and the blocks that the whole process has read from disk. */
export type CpuUsage = Readonly<{ cpuMs: number; blocksRead: number }>;

/** Totals since the start of the calling thread. */
export type ThreadUsage = CpuUsage &
  Readonly<{
    /** The time in which its event loop had work, and the time in which it waited for a CPU. */
    activeMs: number;
    queuedMs: number;
  }>;

/** The CPU quota of this process, and how much the kernel has throttled it. */
export interface CpuLimit {
  /** 0 while there is no quota. */
  readonly millicores: number;
  /** Whether the quota has run out repeatedly within the last half second or so. */
  readonly isThrottled: boolean;
  /** The fraction of the scheduling periods of the last minute in which the quota ran out. */
  throttledShare(): number;
}

/** `high`: large reads run one at a time. `critical`: requests that need more memory are refused. */
export type MemoryPressure = "none" | "high" | "critical";

/** An append-only file of bounded size, for metadata that the member can do without. Every method may throw. */
export interface RotatingFile {
  /** Appends a block asynchronously. Old blocks are dropped by rotation. Calls must not overlap. */
  append(block: Uint8Array): Promise<void>;
  /** Appends a block synchronously, for the last one before the member stops. */
  appendSync(block: Uint8Array): void;
  /** Returns the contents of the rotated file and then of the current one. Each begins at a block boundary. */
  read(): readonly Uint8Array[];
}
