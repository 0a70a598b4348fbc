/** Sends a member a read without credentials. @returns the store's revision, or undefined if the read fails. */
export type AnonymousRead = () => Promise<bigint | undefined>;

/**
 * Checks that authentication is still disabled, before the proxy serves a cached read to a client without credentials.
 * Only a member can confirm that, since authentication can be enabled through any of them. Checks are batched: one
 * request serves all callers that arrived before it was sent, and at most one is in flight.
 */
export class AnonymousAccessCheck {
  readonly #read: AnonymousRead;
  /** The read in flight, and the one that follows it, which the callers that arrive meanwhile share. */
  #running: Promise<unknown> = Promise.resolve();
  #next: Promise<bigint | undefined> | undefined;

  constructor(read: AnonymousRead) {
    this.#read = read;
  }

  /**
   * @returns the store's revision at some time after this call; undefined if authentication is on, or no member
   * responds.
   */
  check(): Promise<bigint | undefined> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      const response = this.#read();
      this.#running = response;
      return response;
    });
    return this.#next;
  }
}
