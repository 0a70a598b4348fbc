import type { Clock, Logger } from "@quorate/common";
import type { RaftEvent } from "../raft-event.js";
import { lineOf } from "./event-line.js";

const windowMs = 10_000;
/** Lines for one kind of event in a window: enough for both rounds of votes of seven members. */
const linesMax = 16;

/** The rate limit of one kind of event: when its window ends, and how many lines were written and left out. */
type Window = { endMs: number; written: number; suppressed: number };

/**
 * Logs the events of a `Ready`. Of each kind at most 16 are written in ten seconds; the next line of that kind has the
 * number left out in `suppressed`.
 */
export class RaftEventLog {
  readonly #ports: Readonly<{ clock: Pick<Clock, "monotonicMs">; logger: Logger }>;
  readonly #windows = new Map<RaftEvent["kind"], Window>();

  constructor(ports: { clock: Pick<Clock, "monotonicMs">; logger: Logger }) {
    this.#ports = ports;
  }

  write(event: RaftEvent): void {
    const nowMs = this.#ports.clock.monotonicMs();
    let window = this.#windows.get(event.kind);
    if (window === undefined || nowMs >= window.endMs) {
      window = { endMs: nowMs + windowMs, written: 0, suppressed: window?.suppressed ?? 0 };
      this.#windows.set(event.kind, window);
    }
    if (window.written >= linesMax) {
      window.suppressed++;
      return;
    }
    const { level, message, fields } = lineOf(event);
    const { suppressed } = window;
    this.#ports.logger[level](message, suppressed === 0 ? fields : { ...fields, suppressed });
    window.written++;
    window.suppressed = 0;
  }
}
