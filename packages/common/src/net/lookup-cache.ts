import type { Clock } from "../clock.js";

type LookupResult = readonly string[];

/** How long to wait for a lookup before a cached result is returned instead. */
const staleFallbackMs = 250;
const resultAgeMsMax = 60_000;
const resultsMax = 1_024;

/**
 * Shares DNS lookups that are in progress, and returns a recent result if a lookup is slow. A lookup can take longer
 * than the timeout of a connection attempt. Without the cache, every further attempt would then time out too.
 */
export class LookupCache {
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  readonly #running = new Map<string, Promise<LookupResult>>();
  readonly #results = new Map<string, Readonly<{ result: LookupResult; atMs: number }>>();

  constructor(clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#clock = clock;
  }

  get(key: string, lookUp: () => Promise<LookupResult>): Promise<LookupResult> {
    const fresh = this.#running.get(key) ?? this.#refresh(key, lookUp());
    this.#running.set(key, fresh);
    const recent = this.#results.get(key);
    if (recent === undefined || this.#clock.monotonicMs() - recent.atMs > resultAgeMsMax) return fresh;
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(staleFallbackMs, () => resolve(recent.result));
      fresh.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  async #refresh(key: string, lookup: Promise<LookupResult>): Promise<LookupResult> {
    const result = await lookup.finally(() => {
      this.#running.delete(key);
      this.#results.delete(key);
    });
    if (result.length > 0) this.#results.set(key, { result, atMs: this.#clock.monotonicMs() });
    const [oldest] = this.#results.keys();
    if (oldest !== undefined && this.#results.size > resultsMax) this.#results.delete(oldest);
    return result;
  }
}
