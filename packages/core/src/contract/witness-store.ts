/**
 * The object store of a witness. Objects are named `<32 hex digits>/<name>`. A call may be slow or fail, with an error
 * message that contains no credentials. An aborted call rejects with the reason of its signal.
 */
export interface WitnessStore {
  /** Undefined if there is no such object. */
  read(name: string, signal: AbortSignal): Promise<Uint8Array | undefined>;
  /** False if the name exists. After a rejection the object may exist, or may still appear. */
  create(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<boolean>;
  /**
   * Creates or overwrites an object. It is never used for a record, the immutable object that says who may continue.
   */
  replace(name: string, bytes: Uint8Array, signal: AbortSignal): Promise<void>;
  /**
   * Returns fingerprints that distinguish this store from a copy: two results for the same store share at least one.
   * Returns none if the record `name` is missing.
   */
  identify(name: string, signal: AbortSignal): Promise<readonly string[]>;
  close(): void;
}
