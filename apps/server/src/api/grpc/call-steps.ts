import type { Clock } from "@quorate/common";
import type { ToCore } from "../../core/contract/core-link.js";

/** What identifies a request to the core in its recorded stages. It holds no key or value. */
export type RequestMark = Readonly<{
  kind: ToCore["kind"];
  serial?: number | undefined;
  serializable?: boolean | undefined;
}>;

/** A call that the member has made to itself for a lock or an election. */
export type CallStep = { readonly path: string; readonly startMs: number; endMs?: number; question?: RequestMark };

/** A call with more steps keeps the first and the latest half of this many. */
const stepsMax = 16;

export class CallSteps {
  readonly list: CallStep[] = [];
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  begin(path: string): { asked(question: RequestMark | undefined): void; end(): void } {
    const step: CallStep = { path, startMs: this.#clock.monotonicMs() };
    if (this.list.push(step) > stepsMax) this.list.splice(stepsMax / 2, 1);
    return {
      asked(question) {
        if (question === undefined) return;
        step.question = { kind: question.kind, serial: question.serial, serializable: question.serializable };
      },
      end: () => {
        step.endMs ??= this.#clock.monotonicMs();
      },
    };
  }
}
