import type { World } from "../world.js";
import { isAnsiTerminal } from "./terminal-text.js";

/** More frequent updates would be unreadable, and would slow down the work. */
const showEveryMs = 200;
const clearLine = "\r\x1b[K";

/** A progress line on standard error that is updated in place. It is shown only on a terminal. */
export class Progress {
  /** The process's I/O interface, for standard error and the clock. */
  readonly #world: World;
  readonly #isShown: boolean;
  #lastMs = Number.NEGATIVE_INFINITY;
  #timer: { cancel(): void } | undefined;

  constructor(world: World) {
    this.#world = world;
    this.#isShown = isAnsiTerminal(world.stderr, world);
  }

  /** @param text is called only if the line is actually updated. */
  show(text: () => string): void {
    const nowMs = this.#world.clock.nowMs();
    if (!this.#isShown || nowMs - this.#lastMs < showEveryMs) return;
    this.#lastMs = nowMs;
    this.#world.stderr.write(`${clearLine}${text()}`);
  }

  /** Refreshes the line on a timer until `end`, for work that does not report its own progress. */
  showPeriodically(text: () => string): void {
    if (!this.#isShown) return;
    this.show(text);
    this.#timer = this.#world.clock.after(showEveryMs, () => this.showPeriodically(text));
  }

  /** Clears the line, so that the next output begins in the first column. */
  end(): void {
    this.#timer?.cancel();
    if (!this.#isShown || this.#lastMs === Number.NEGATIVE_INFINITY) return;
    this.#lastMs = Number.NEGATIVE_INFINITY;
    this.#world.stderr.write(clearLine);
  }
}
