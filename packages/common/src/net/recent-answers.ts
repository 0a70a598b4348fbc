import type { Clock } from "../clock.js";

type Answer = readonly string[];

/** How long to wait for a lookup before a cached result is returned instead. */
const patienceMs = 250;
const recentMs = 60_000;
const answersMax = 1_024;

/**
 * Shares DNS lookups that are in progress, and returns a recent result if a lookup is slow. A lookup can take longer
 * than the timeout of a connection attempt. Without the cache, every further attempt would then time out too.
 */
export class RecentAnswers {
  readonly #clock: Pick<Clock, "monotonicMs" | "after">;
  readonly #running = new Map<string, Promise<Answer>>();
  readonly #answers = new Map<string, Readonly<{ answer: Answer; atMs: number }>>();

  constructor(clock: Pick<Clock, "monotonicMs" | "after">) {
    this.#clock = clock;
  }

  get(key: string, lookUp: () => Promise<Answer>): Promise<Answer> {
    const fresh = this.#running.get(key) ?? this.#refresh(key, lookUp());
    this.#running.set(key, fresh);
    const recent = this.#answers.get(key);
    if (recent === undefined || this.#clock.monotonicMs() - recent.atMs > recentMs) return fresh;
    return new Promise((resolve, reject) => {
      const timer = this.#clock.after(patienceMs, () => resolve(recent.answer));
      fresh.then(resolve, reject).finally(() => timer.cancel());
    });
  }

  async #refresh(key: string, lookup: Promise<Answer>): Promise<Answer> {
    const answer = await lookup.finally(() => {
      this.#running.delete(key);
      this.#answers.delete(key);
    });
    if (answer.length > 0) this.#answers.set(key, { answer, atMs: this.#clock.monotonicMs() });
    const [oldest] = this.#answers.keys();
    if (oldest !== undefined && this.#answers.size > answersMax) this.#answers.delete(oldest);
    return answer;
  }
}
