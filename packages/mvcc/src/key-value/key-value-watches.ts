import type { Revision } from "@quorate/common";
import { interruptible } from "@quorate/common/internal";
import { decodeChange } from "./decoded.js";
import { type Codec, textCodec } from "./key-value-access.js";
import type { KeyValueEvent } from "./key-value-types.js";
import type { Change, Mvcc } from "../mvcc.js";
import type { KeyRange } from "../record/key-range.js";

const batchLimits = { revisionsMax: 1000, bytesMax: 1 << 20 };
/** A watch takes no further batch ahead of its consumer once it holds this much. */
const bufferedBytesMax = 1 << 20;
const eventOverheadBytes = 100;

type Watch<Value> = {
  readonly range: KeyRange;
  /** The first revision that has not been read from the store. */
  next: Revision;
  buffered: KeyValueEvent<Value>[];
  bufferedBytes: number;
  /** Resumes the consumer if it is waiting for a change. */
  wake: (() => void) | undefined;
  readonly stop: () => void;
};

/** The watches of a KeyValueStore. Each reads the history at its consumer's pace, so a slow one needs little memory. */
export class KeyValueWatches<Value extends string | Uint8Array> {
  readonly #store: Mvcc;
  readonly #codec: Codec<Value>;
  readonly #active = new Set<Watch<Value>>();
  #error: Error | undefined;

  constructor(store: Mvcc, codec: Codec<Value>) {
    this.#store = store;
    this.#codec = codec;
  }

  watch(range: KeyRange, from: Revision, signal?: AbortSignal): AsyncGenerator<KeyValueEvent<Value>> {
    const stop = (): void => {
      this.#active.delete(watch);
      signal?.removeEventListener("abort", stop);
      watch.wake?.();
    };
    const watch: Watch<Value> = { range, next: from, buffered: [], bufferedBytes: 0, wake: undefined, stop };
    this.#active.add(watch);
    if (signal?.aborted === true) stop();
    else signal?.addEventListener("abort", stop);
    return interruptible(this.#events(watch), stop);
  }

  /** Continues the watches that wait for a change. */
  wake(): void {
    for (const watch of this.#active) watch.wake?.();
  }

  /** Moves each watch past the history that a compaction is about to discard, unless its events overflow its buffer. */
  readAhead(revision: number): void {
    if (revision > this.#store.revision) return;
    for (const watch of this.#active) {
      try {
        while (watch.next <= revision) if (!this.#read(watch)) break;
      } catch {
        // The watch has not moved, so its consumer gets an error when it reaches this revision.
      }
    }
  }

  /** Ends all watches, with the error if there is one. */
  end(error?: Error): void {
    this.#error ??= error;
    for (const watch of this.#active) watch.stop();
  }

  async *#events(watch: Watch<Value>): AsyncGenerator<KeyValueEvent<Value>> {
    try {
      while (this.#active.has(watch)) {
        if (watch.buffered.length > 0) {
          watch.bufferedBytes = 0;
          for (const event of watch.buffered.splice(0)) if (this.#active.has(watch)) yield event;
        } else if (watch.next <= this.#store.revision) this.#read(watch);
        else {
          await new Promise<void>((resolve) => {
            watch.wake = resolve;
          });
        }
      }
      if (this.#error !== undefined) throw this.#error;
    } finally {
      watch.stop();
    }
  }

  /** Buffers the next batch. @returns false if it has events and the buffer is full. */
  #read(watch: Watch<Value>): boolean {
    const { changes, next } = this.#store.history(watch.next, { ...batchLimits, range: watch.range });
    if (changes.length > 0 && watch.bufferedBytes >= bufferedBytesMax) return false;
    // A change is valid only until the store changes, so the whole batch is decoded at once.
    const events = changes.map((change) => this.#eventOf(change));
    for (const event of events) {
      watch.buffered.push(event);
      watch.bufferedBytes +=
        eventOverheadBytes + event.key.length + (event.value?.length ?? 0) + (event.previous?.length ?? 0);
    }
    watch.next = next;
    return true;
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
