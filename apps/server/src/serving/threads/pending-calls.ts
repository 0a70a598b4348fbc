import { IdMap } from "@quorate/common";
import type { FromCore, ToCore } from "@quorate/core/contract";
import type { Flow, Flows } from "@quorate/core/schedule";

/** The number of pending calls of one flow. Each of those calls refers to this one object. */
type Count = { calls: number };

/**
 * The reads and writes of an API thread that wait in the core on the main thread, by request ID (`serial`) and by flow
 * (the requests of one user on one connection). They count toward the bound of the thread's queue, so it stops reading
 * from the connections that flood the core. A call stops counting with the first piece of its response: the rest may
 * need input, such as a larger HTTP/2 window.
 */
export class PendingCalls {
  readonly #flows: Flows;
  readonly #calls = new IdMap<Count>();
  readonly #counts = new WeakMap<Flow, Count>();

  constructor(flows: Flows) {
    this.#flows = flows;
  }

  get size(): number {
    return this.#calls.size;
  }

  sizeOf(flow: Flow): number {
    return this.#counts.get(flow)?.calls ?? 0;
  }

  onRequest(message: ToCore): void {
    if (message.kind === "cancel") return this.#end(message.serial);
    if (message.kind !== "propose" && message.kind !== "range" && message.kind !== "read-txn") return;
    const { connection } = message.caller;
    if (connection === undefined) return;
    const flow = this.#flows.latestOf(connection);
    const count = this.#counts.get(flow) ?? { calls: 0 };
    if (count.calls++ === 0) this.#counts.set(flow, count);
    this.#calls.set(message.serial, count);
  }

  onResponse(message: FromCore): void {
    if ("serial" in message) this.#end(message.serial);
  }

  #end(serial: number): void {
    const count = this.#calls.get(serial);
    if (count === undefined) return;
    count.calls--;
    this.#calls.delete(serial);
  }
}
