import type { ReplayProgress } from "@quorate/backup";
import { formatGoBytes } from "@quorate/common/internal";
import { Progress } from "../../output/progress.js";
import { isAnsiTerminal } from "../../output/terminal-text.js";
import type { ProcessIo } from "../../process-io.js";

const lineEveryMs = 2000;
const barColumns = 20;

const barOf = (fraction: number): string =>
  `[${"#".repeat(Math.floor(fraction * barColumns)).padEnd(barColumns, ".")}] ${String(Math.floor(fraction * 100)).padStart(3)}%`;

export const replayText = (progress: ReplayProgress): string =>
  progress.kind === "base"
    ? `reading a base: ${formatGoBytes(progress.bytes)}`
    : `replaying the log: revision ${progress.revision}`;

/**
 * Shows the progress of a restore or verification on standard error: one changing line on a terminal, otherwise a line
 * for each step and every two seconds. A step is a phase, such as reading a base (a full copy of the database) or
 * replaying the log.
 */
export class StepProgress {
  readonly #io: ProcessIo;
  readonly #terminal: Progress;
  /** The steps for which a line has been printed. `#lastMs` is the time of the last line. */
  readonly #steps = new Set<string>();
  #lastMs = 0;

  constructor(io: ProcessIo) {
    this.#io = io;
    this.#terminal = new Progress(io);
  }

  /** @param fraction the completed fraction of the work, from 0 to 1. If it is given, a progress bar is shown. */
  readonly onReplayProgress = (progress: ReplayProgress, fraction?: number): void => {
    const text = replayText(progress);
    this.show(progress.kind, fraction === undefined ? text : `${barOf(fraction)} ${text}`);
  };

  show(step: string, text: string): void {
    const io = this.#io;
    if (isAnsiTerminal(io.stderr, io)) return this.#terminal.show(() => text);
    if (this.#steps.has(step) && io.clock.nowMs() - this.#lastMs < lineEveryMs) return;
    this.#steps.add(step);
    this.#lastMs = io.clock.nowMs();
    io.stderr.write(`${text}\n`);
  }

  end(): void {
    this.#terminal.end();
  }
}
