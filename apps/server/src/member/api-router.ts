import type { FromCore } from "@quorate/core/contract";
import type { RequestIds } from "@quorate/core/wire";

type Receive = (message: FromCore) => void;

/**
 * Routes each response of the core to the thread whose API layer sent the request, and state updates to all threads.
 */
export class ApiRouter {
  readonly #ids: RequestIds;
  readonly #receivers: (Receive | undefined)[] = [];
  /** The latest state update, which a thread receives when it attaches. */
  #state: FromCore | undefined;

  constructor(ids: RequestIds) {
    this.#ids = ids;
  }

  /** @param threadIndex 0 for the main thread, or the number of an API thread. Each request ID encodes it. */
  attach(threadIndex: number, receive: Receive): void {
    this.#receivers[threadIndex] = receive;
    if (this.#state !== undefined) receive(this.#state);
  }

  receive(message: FromCore): void {
    if (message.kind === "state") {
      this.#state = message;
      for (const receive of this.#receivers) receive?.(message);
      return;
    }
    if (this.#receivers.length === 1) return this.#receivers[0]?.(message);
    // `serial` is the ID of the request that the message responds to. Stream IDs encode the thread in the same way.
    const id = message.kind === "watch" ? message.stream : message.serial;
    this.#receivers[this.#ids.threadIndexOf(id)]?.(message);
  }
}
