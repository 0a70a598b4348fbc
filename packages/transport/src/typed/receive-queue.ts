import { pushable } from "it-pushable";

type FlowControl = Readonly<{ pause(): void; resume(): void }>;

/** Turns the messages that a stream pushes into an async iterator. The stream is paused while any are unread. */
export class ReceiveQueue {
  readonly #flow: FlowControl;
  // The wrapper object makes an empty message count too, because `pushable` counts a byte array by its length.
  readonly #messages = pushable<{ message: Uint8Array }>({ objectMode: true });
  /** Set once the stream has ended, with the error to throw to the reader if there is one. */
  #end: { error?: unknown } | undefined;
  #isAborted = false;

  constructor(flow: FlowControl) {
    this.#flow = flow;
  }

  push(message: Uint8Array): void {
    this.#messages.push({ message });
    this.#flow.pause();
  }

  /** The reader gets the unread messages first, and then the error if there is one. */
  end(outcome: { error?: unknown } = {}): void {
    this.#end ??= outcome;
    this.#messages.end();
  }

  /** As `end`, but unread messages are discarded. */
  abort(outcome: { error?: unknown } = {}): void {
    if (this.#isAborted) return;
    this.#isAborted = true;
    this.#end = outcome;
    this.#messages.end();
  }

  async *read<T>(decode: (message: Uint8Array) => T): AsyncGenerator<T> {
    this.#resumeIfEmpty();
    for await (const { message } of this.#messages) {
      if (this.#isAborted) break;
      yield decode(message);
      this.#resumeIfEmpty();
    }
    if (this.#end !== undefined && "error" in this.#end) throw this.#end.error;
  }

  #resumeIfEmpty(): void {
    if (this.#end === undefined && this.#messages.readableLength === 0) this.#flow.resume();
  }
}
