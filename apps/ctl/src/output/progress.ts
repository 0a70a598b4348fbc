import type { ProcessIo } from "../process-io.js";
import { isAnsiTerminal } from "./terminal-text.js";

/** More frequent updates would be unreadable, and would slow down the work. */
const showEveryMs = 200;
const clearLine = "\r\x1b[K";

/** A progress line on standard error that is updated in place. It is shown only on a terminal. */
export class Progress {
  readonly #io: ProcessIo;
  readonly #isShown: boolean;
  #lastMs = Number.NEGATIVE_INFINITY;
  #timer: { cancel(): void } | undefined;

  constructor(io: ProcessIo) {
    this.#io = io;
    this.#isShown = isAnsiTerminal(io.stderr, io);
  }

  /** @param text is called only if the line is actually updated. */
  show(text: () => string): void {
    const nowMs = this.#io.clock.nowMs();
    if (!this.#isShown || nowMs - this.#lastMs < showEveryMs) return;
    this.#lastMs = nowMs;
    this.#io.stderr.write(`${clearLine}${text()}`);
  }

  /** Refreshes the line on a timer until `end`, for work that does not report its own progress. */
  showPeriodically(text: () => string): void {
    if (!this.#isShown) return;
    this.show(text);
    this.#timer = this.#io.clock.after(showEveryMs, () => this.showPeriodically(text));
  }

  /** Clears the line, so that the next output begins in the first column. */
  end(): void {
    this.#timer?.cancel();
    if (!this.#isShown || this.#lastMs === Number.NEGATIVE_INFINITY) return;
    this.#lastMs = Number.NEGATIVE_INFINITY;
    this.#io.stderr.write(clearLine);
  }
}
