import type { Clock } from "@quorate/common";

/** Counts a server's running handlers, including those that outlive their call. */
export class RunningHandlers {
  /** The number of running handlers for each name, such as a method's path. */
  readonly #counts = new Map<string, number>();
  #onIdle: (() => void) | undefined;

  async track<T>(name: string, run: () => T | Promise<T>): Promise<T> {
    this.#add(name, 1);
    try {
      return await run();
    } finally {
      this.#add(name, -1);
    }
  }

  /** Waits for all of them. @returns the names of those that still run after `timeoutMs`. */
  async wait(timeoutMs: number, clock: Clock): Promise<string[]> {
    if (this.#counts.size === 0) return [];
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = clock.after(timeoutMs, resolve);
    this.#onIdle = resolve;
    await promise;
    timer.cancel();
    return [...this.#counts.keys()];
  }

  #add(name: string, change: number): void {
    const count = (this.#counts.get(name) ?? 0) + change;
    if (count > 0) this.#counts.set(name, count);
    else this.#counts.delete(name);
    if (this.#counts.size === 0) this.#onIdle?.();
  }
}
