import type { Clock } from "@quorate/common";
import { decodeConnection, type ToCore } from "@quorate/core/contract";
import { createFlow, type Flow } from "@quorate/core/schedule";
import { bytesOf, LoadCounter } from "./load-counter.js";
import { type LoadPeriod, keepHeaviestRows } from "./load-period.js";

const reportMs = 500;

/**
 * Counts the ranges that an API thread (`--front-threads`) serves without the main thread. Authentication is off then,
 * so there are no users, and a flow (the requests of one user on one connection) is simply a connection.
 */
export class ThreadLoad {
  readonly #clock: Clock;
  readonly #report: (period: LoadPeriod) => void;
  readonly #counter = new LoadCounter();
  readonly #flows = new Map<string, Flow>();

  constructor(clock: Clock, report: (period: LoadPeriod) => void) {
    this.#clock = clock;
    this.#report = report;
  }

  /** Counts a range that this thread has served in `ms` milliseconds. */
  readonly served = (range: Extract<ToCore, { kind: "range" }>, sentBytes: number, ms: number): void => {
    const { connection } = range.caller;
    if (connection === undefined) return;
    let flow = this.#flows.get(connection);
    if (flow === undefined) {
      if (this.#flows.size === 0) this.#clock.after(reportMs, () => this.#flush());
      flow = createFlow(decodeConnection(connection));
      this.#flows.set(connection, flow);
    }
    this.#counter.add(flow, range, 1, bytesOf(range), sentBytes, ms);
  };

  #flush(): void {
    this.#flows.clear();
    this.#report(keepHeaviestRows(this.#counter.take()));
  }
}
