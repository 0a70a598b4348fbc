import { systemError } from "./simulated-disk.js";

type Write = Readonly<{ run: () => void; fail: (error: Error) => void }>;

/**
 * The disk under a database that opens its own files. It cannot see their contents: it only decides
 * whether a write runs now, waits, or fails for lack of space.
 */
export class SimulatedDatabaseDisk {
  readonly #enter: (run: () => void) => void;
  #state: "healthy" | "stalled" | "full" = "healthy";
  #waiting: Write[] = [];
  /** The last write has failed. A database then waits for a timer before it writes again, also to close. */
  hasFailed = false;

  /** @param enter runs a function in the machine's process, later if that is paused. */
  constructor(enter: (run: () => void) => void) {
    this.#enter = enter;
  }

  /** "stalled": writes wait until the state changes. "full": they fail with ENOSPC. */
  set(state: "healthy" | "stalled" | "full"): void {
    this.#state = state;
    if (this.#waiting.length === 0) return;
    this.#enter(() => {
      for (const { run, fail } of this.#waiting.splice(0)) this.schedule(run, fail);
    });
  }

  schedule(run: () => void, fail: (error: Error) => void): void {
    this.hasFailed = this.#state === "full";
    if (this.#state === "healthy") run();
    else if (this.#state === "stalled") this.#waiting.push({ run, fail });
    else fail(systemError("ENOSPC", "db"));
  }

  /** The process is dead. Its waiting writes go to files that no later process opens, so that it can close them. */
  abandon(): void {
    for (const { run } of this.#waiting.splice(0)) run();
  }
}
