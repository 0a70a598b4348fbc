import { type ChildProcessWithoutNullStreams, spawn } from "node:child_process";
import { createInterface } from "node:readline";

/** A running program that watches and holds a lease. It has its own process group, so that a signal reaches its children too. */
export class Session {
  /** The revision and value size of each event. */
  readonly events: string[] = [];
  /** The end of its error output. */
  errors = "";
  readonly #child: ChildProcessWithoutNullStreams;

  constructor([program = "", ...words]: readonly string[]) {
    // The program ends by itself if the test is killed.
    this.#child = spawn("timeout", ["--signal=KILL", "900", program, ...words], { detached: true });
    createInterface({ input: this.#child.stdout }).on("line", (line) => this.events.push(line));
    this.#child.stderr.on("data", (chunk: Buffer) => {
      this.errors = `${this.errors}${chunk}`.slice(-600);
    });
  }

  signal(signal: NodeJS.Signals): void {
    const { pid, exitCode, signalCode } = this.#child;
    if (pid !== undefined && exitCode === null && signalCode === null) process.kill(-pid, signal);
  }
}
