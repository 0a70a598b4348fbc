import type { MvccOptions } from "../mvcc.js";

/** Options of `openKeyValueStore`. */
export type KeyValueOptions = Omit<MvccOptions, "path"> &
  Readonly<{
    /** Whether values are strings (the default) or `Uint8Array`s. Keys are always strings. */
    values?: "text" | "bytes";
  }>;

/** One version of a key. */
export type KeyValueEntry<Value = string> = Readonly<{
  key: string;
  value: Value;
  /** The revision that created the key. */
  createRevision: number;
  /** The revision that wrote this value. */
  modRevision: number;
  /** The number of puts since the key was created. */
  version: number;
}>;

/** A change that a watch reports. */
export type KeyValueEvent<Value = string> = Readonly<{
  kind: "put" | "delete";
  key: string;
  revision: number;
  /** The new value; undefined for a deletion. */
  value: Value | undefined;
  /** The value before the change; undefined if there was none, or if it has been compacted. */
  previous: Value | undefined;
}>;

/** Synchronous reads. One at a past `revision` throws `mvcc/compacted` or `mvcc/future-revision` if the store does not have it. */
export interface KeyValueReader<Value = string> {
  /** The value of a key, or undefined if the key does not exist. */
  get(key: string, options?: Readonly<{ revision?: number }>): Value | undefined;
  /**
   * The keys that begin with `prefix`, in the order of their UTF-8 bytes. Without a prefix, all keys.
   * For the next page, pass the last key as `after`. Pages with the same `revision` are consistent.
   */
  list(
    prefix?: string,
    options?: Readonly<{ revision?: number; limit?: number; after?: string | undefined }>,
  ): KeyValueEntry<Value>[];
}

/** The operations inside `KeyValueStore.transaction`. Reads see the transaction's own writes. */
export interface KeyValueTransaction<Value = string> extends KeyValueReader<Value> {
  put(key: string, value: Value): void;
  /** @returns whether the key existed. */
  delete(key: string): boolean;
  /** @returns the number of deleted keys. */
  deletePrefix(prefix: string): number;
}

/**
 * A versioned store with string keys, which needs no log of its own.
 *
 * Reads and watches see a write as soon as its method returns. Its promise resolves, to the store's
 * revision after the write, once it is on disk. Concurrent writes share one sync.
 *
 * A write that rejects with `mvcc/no-space` or `mvcc/locked` stays visible, and is saved when that
 * becomes possible. `mvcc/too-much-pending` means that unsaved writes fill the write buffer; that write has no effect.
 */
export interface KeyValueStore<Value = string> extends KeyValueReader<Value>, AsyncDisposable {
  /** The current revision: 1 in a new store, and one more after each write that changes a key. */
  readonly revision: number;
  put(key: string, value: Value): Promise<number>;
  delete(key: string): Promise<number>;
  deletePrefix(prefix: string): Promise<number>;
  /** Applies the writes of a synchronous function atomically, as one revision. If the function throws, nothing changes. */
  transaction(run: (transaction: KeyValueTransaction<Value>) => void): Promise<number>;
  /** Discards the history before `revision`. Does nothing if that is gone already. */
  compact(revision: number): Promise<number>;
  /**
   * Reports the changes of keys that begin with `prefix`, in order, from `startRevision` or else from now on.
   * It ends when the loop is left, the signal is aborted or the store is closed. It throws `mvcc/compacted` if it starts in
   * discarded history, or if its consumer is more than about 1 MiB of events behind a compaction.
   */
  watch(
    prefix?: string,
    options?: Readonly<{ startRevision?: number; signal?: AbortSignal }>,
  ): AsyncIterableIterator<KeyValueEvent<Value>>;
  /** Saves all writes and closes the store. Later calls fail with `mvcc/closed`. */
  close(): Promise<void>;
}
