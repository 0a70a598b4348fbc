import type { Clock } from "@quorate/common";
import type { ToCore } from "@quorate/core/contract";

/** The fields that identify a request in the core's recorded stage timings. It holds no key or value. */
export type RequestSummary = Readonly<{
  kind: ToCore["kind"];
  /** The request ID. */
  serial?: number | undefined;
  serializable?: boolean | undefined;
}>;

/** One internal call that the member makes to itself while it serves a lock or election request. */
export type CallStep = { readonly path: string; readonly startMs: number; endMs?: number; request?: RequestSummary };

/** A call with more steps keeps the first and the latest half of this many. */
const stepsMax = 16;

/** Records the internal calls of one lock or election request, for its trace. */
export class CallSteps {
  readonly list: CallStep[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(path: string): { recordRequest(request: RequestSummary | undefined): void; end(): void } {
    const step: CallStep = { path, startMs: this.#clock.monotonicMs() };
    if (this.list.push(step) > stepsMax) this.list.splice(stepsMax / 2, 1);
    return {
      recordRequest(request) {
        if (request === undefined) return;
        step.request = { kind: request.kind, serial: request.serial, serializable: request.serializable };
      },
      end: () => {
        step.endMs ??= this.#clock.monotonicMs();
      },
    };
  }
}
