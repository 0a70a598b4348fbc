import type { Revision } from "@quorate/common";
import { decodeChange } from "./decoded.js";
import { type Codec, textCodec } from "./key-value-access.js";
import type { KeyValueEvent } from "./key-value-types.js";
import type { Change, Mvcc } from "./mvcc.js";
import type { KeyRange } from "./record/key-range.js";

const batchLimits = { revisionsMax: 1000, bytesMax: 1 << 20 };

/** The watches of a KeyValueStore. Each reads the history at its consumer's pace, so a slow one holds only one batch. */
export class KeyValueWatches<Value> {
  readonly #store: Mvcc;
  readonly #codec: Codec<Value>;
  readonly #waiting = new Set<() => void>();
  #end: { error: Error | undefined } | undefined;

  constructor(store: Mvcc, codec: Codec<Value>) {
    this.#store = store;
    this.#codec = codec;
  }

  async *watch(range: KeyRange, from: Revision, signal?: AbortSignal): AsyncGenerator<KeyValueEvent<Value>> {
    const isActive = (): boolean => this.#end === undefined && signal?.aborted !== true;
    let next = from;
    while (isActive()) {
      if (next > this.#store.revision) {
        await this.#nextChange(signal);
        continue;
      }
      const batch = this.#store.history(next, { ...batchLimits, range });
      next = batch.next;
      // A change is valid only until the store changes, so the whole batch is decoded first.
      for (const event of batch.changes.map((change) => this.#eventOf(change))) {
        if (!isActive()) break;
        yield event;
      }
    }
    if (this.#end?.error !== undefined) throw this.#end.error;
  }

  /** Continues the watches that wait for a change. */
  wake(): void {
    for (const resume of this.#waiting) resume();
  }

  /** Ends all watches, with the error if there is one. */
  end(error?: Error): void {
    this.#end ??= { error };
    this.wake();
  }

  #nextChange(signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const resume = (): void => {
        this.#waiting.delete(resume);
        signal?.removeEventListener("abort", resume);
        resolve();
      };
      this.#waiting.add(resume);
      signal?.addEventListener("abort", resume);
    });
  }

  #eventOf(change: Change): KeyValueEvent<Value> {
    const event = decodeChange(change);
    return {
      kind: event.kind,
      key: textCodec.decode(event.key),
      revision: event.revision,
      value: event.kind === "put" ? this.#codec.decode(event.entry.value) : undefined,
      previous: event.previous && this.#codec.decode(event.previous.value),
    };
  }
}
