const writeEveryMs = 10;
const requestMsMax = 2000;

/** Writes to members in turn at a fixed rate, so that a lost request holds up no other, and times the responses. */
export class WriteGaps {
  readonly #timer: NodeJS.Timeout;
  readonly #first = Promise.withResolvers<void>();
  #lastMs: number | undefined;
  #longestMs = 0;

  constructor(urls: readonly string[]) {
    let turn = 0;
    this.#timer = setInterval(() => void this.#write(urls[turn++ % urls.length] as string), writeEveryMs);
  }

  /** Resolves with the first acknowledged write. */
  async begin(): Promise<void> {
    const limit = setTimeout(() => this.#first.reject(new Error("no write within a minute")), 60_000);
    await this.#first.promise.finally(() => clearTimeout(limit));
  }

  /** The longest time without an acknowledged write, up to now. */
  get longestMs(): number {
    return Math.max(this.#longestMs, performance.now() - (this.#lastMs ?? performance.now()));
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  async #write(url: string): Promise<void> {
    const body = JSON.stringify({ key: btoa("gap"), value: btoa("gap") });
    try {
      const response = await fetch(`${url}/v3/kv/put`, {
        method: "POST",
        body,
        signal: AbortSignal.timeout(requestMsMax),
      });
      await response.arrayBuffer();
      if (!response.ok) return;
    } catch {
      return; // it counts towards the gap
    }
    this.#longestMs = this.longestMs;
    this.#lastMs = performance.now();
    this.#first.resolve();
  }
}
