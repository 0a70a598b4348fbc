type FlowControl = Readonly<{ pause(): void; resume(): void }>;

/** Turns the messages that a stream pushes into an async iterator. The stream is paused while any are unread. */
export class Inbox {
  readonly #flow: FlowControl;
  readonly #messages: Uint8Array[] = [];
  #end: { error?: unknown } | undefined;
  #isAborted = false;
  #wake: (() => void) | undefined;

  constructor(flow: FlowControl) {
    this.#flow = flow;
  }

  push(message: Uint8Array): void {
    this.#messages.push(message);
    this.#flow.pause();
    this.#wake?.();
  }

  /** The reader gets the unread messages first, and then the error if there is one. */
  end(outcome: { error?: unknown } = {}): void {
    this.#end ??= outcome;
    this.#wake?.();
  }

  /** As `end`, but unread messages are discarded. */
  abort(outcome: { error?: unknown } = {}): void {
    if (this.#isAborted) return;
    this.#isAborted = true;
    this.#end = outcome;
    this.#wake?.();
  }

  async *read<T>(decode: (message: Uint8Array) => T): AsyncGenerator<T> {
    while (this.#end === undefined || this.#messages.length > 0) {
      if (this.#messages.length === 0) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
          this.#flow.resume();
        });
      }
      for (const message of this.#messages.splice(0)) if (!this.#isAborted) yield decode(message);
    }
    if ("error" in this.#end) throw this.#end.error;
  }
}
