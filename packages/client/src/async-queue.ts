import { pushable } from "it-pushable";

/**
 * Turns callbacks into an async iterable, and keeps the items that arrive while nobody reads. The producer limits
 * `length`. After a failure, the reader gets the earlier items first and then the error.
 */
export class AsyncQueue<T> implements AsyncIterable<T> {
  // The wrapper makes each item count as one, because `pushable` counts an array of bytes by its length.
  readonly #items = pushable<{ item: T }>({ objectMode: true });
  readonly #reader: AsyncGenerator<T>;
  /** Set by `finish`. Its `error` is undefined after a normal end. */
  #end: { readonly error: unknown } | undefined;

  /** @param hooks.onReturn is called when the reader leaves its loop before the end. */
  constructor(hooks: { onRead(item: T): void; onReturn(): void }) {
    this.#reader = this.#read(hooks);
  }

  get length(): number {
    return this.#items.readableLength;
  }

  get isEnded(): boolean {
    return this.#end !== undefined;
  }

  push(item: T): void {
    this.#items.push({ item });
  }

  finish(error?: unknown): void {
    this.#end ??= { error };
    this.#items.end();
  }

  [Symbol.asyncIterator](): AsyncGenerator<T> {
    return this.#reader;
  }

  async *#read(hooks: { onRead(item: T): void; onReturn(): void }): AsyncGenerator<T> {
    try {
      for await (const { item } of this.#items) {
        hooks.onRead(item);
        yield item;
      }
    } finally {
      if (!this.isEnded) {
        this.finish();
        hooks.onReturn();
      }
    }
    if (this.#end?.error !== undefined) throw this.#end.error;
  }
}
