/** What a store is for. Messages name the purpose, and the directory of a witness must already exist. */
export type StorePurpose = "backup" | "witness";

export type ObjectInfo = Readonly<{ name: string; bytes: number }>;

/**
 * Named objects that are written and read whole. A name consists of parts separated by `/`; no part
 * is empty or begins with a dot.
 *
 * Every call may be slow or fail with a `StoreError`, and a failed `put` or `delete` may have taken
 * effect. An aborted call rejects at once with the reason of its signal.
 */
export interface ObjectStore {
  /**
   * Creates or replaces an object, atomically and durably. An error of `body` is passed on, and no
   * object is created. The caller must not change a chunk after handing it over.
   */
  put(name: string, body: Uint8Array | AsyncIterable<Uint8Array>, signal?: AbortSignal): Promise<void>;
  /** @throws StoreError "store/not-found", when iterated. */
  get(name: string, signal?: AbortSignal): AsyncIterable<Uint8Array>;
  /** Whether the object exists. */
  has(name: string, signal?: AbortSignal): Promise<boolean>;
  /** The size of an object, or undefined if it is missing. */
  sizeOf(name: string, signal?: AbortSignal): Promise<number | undefined>;
  /**
   * The objects whose names begin with `prefix`. Those of one folder come in ascending order of their names.
   * A listing has every object that exists throughout it, or it fails. Its memory does not grow with its length.
   * @param after a store may leave out the names up to this one.
   */
  list(prefix: string, signal?: AbortSignal, after?: string): AsyncIterable<ObjectInfo>;
  /** Succeeds also if there is no such object. */
  delete(name: string, signal?: AbortSignal): Promise<void>;
  /** Closes open connections. */
  close?(): void;
}

/** What a witness needs in addition. Both kinds of store provide it. */
export interface ConditionalStore extends ObjectStore {
  /**
   * Creates an object unless its name exists, atomically and durably.
   * @returns false if the name exists; nothing has changed then. After a rejection the outcome is unknown.
   * If a request had to be repeated, an object with exactly these bytes counts as created, so rivals need different bytes.
   */
  create(name: string, body: Uint8Array, signal?: AbortSignal): Promise<boolean>;
  /**
   * Identifiers that distinguish this store from a copy of it, as far as possible. Two results for one store have one
   * in common.
   * @param name a small object that is never replaced. If it is missing, the result may be empty.
   */
  identify(name: string, signal?: AbortSignal): Promise<readonly string[]>;
}
