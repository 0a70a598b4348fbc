import type { FromCore } from "../../core/contract/core-link.js";
import type { RequestIds } from "../../core/wire/request-ids.js";

type Receive = (message: FromCore) => void;

/** Brings each answer of the core to the front that has asked, and news of the member's state to all. */
export class FrontRouter {
  readonly #ids: RequestIds;
  readonly #fronts: (Receive | undefined)[] = [];
  #state: FromCore | undefined;

  constructor(ids: RequestIds) {
    this.#ids = ids;
  }

  /** @param front its place among the fronts, which its request ids tell. */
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
    this.#fronts[this.#ids.frontOf(id)]?.(message);
  }
}
