import type { FromCore } from "../../core/contract/core-link.js";
import type { RequestIds } from "../../core/wire/request-ids.js";

type Receive = (message: FromCore) => void;

/**
 * Routes each response of the core to the thread whose API layer sent the request, and state updates to all threads.
 */
export class FrontRouter {
  readonly #ids: RequestIds;
  readonly #fronts: (Receive | undefined)[] = [];
  #state: FromCore | undefined;

  constructor(ids: RequestIds) {
    this.#ids = ids;
  }

  /** @param front 0 for the main thread, or the number of an API thread. Each request ID encodes it. */
  join(front: number, receive: Receive): void {
    this.#fronts[front] = receive;
    if (this.#state !== undefined) receive(this.#state);
  }

  receive(message: FromCore): void {
    if (message.kind === "state") {
      this.#state = message;
      for (const receive of this.#fronts) receive?.(message);
      return;
    }
    if (this.#fronts.length === 1) return this.#fronts[0]?.(message);
    const id = message.kind === "watch" ? message.stream : message.serial;
    this.#fronts[this.#ids.threadIndexOf(id)]?.(message);
  }
}
