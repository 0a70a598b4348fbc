import { once } from "node:events";
import { createInterface } from "node:readline";
import { accepts, spawnOwned } from "./program-process.js";
import { until } from "./until.js";

/** The system's tools, without the project's Node and without `HOME`. */
export const systemEnvironment = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };

type Options = Readonly<{ cwd?: string; env?: NodeJS.ProcessEnv }>;

/** One run of a command, which starts at once. It gets only `systemEnvironment` and `env`. Disposal kills it. */
export class Background implements AsyncDisposable {
  /** Both outputs, as they arrived. */
  log = "";
  /** Their complete lines. */
  readonly lines: string[] = [];
  readonly pid: number;
  /** Its exit code or signal, once all output has been read, including that of its children. */
  readonly ended: Promise<number | string>;
  readonly signal: (signal: NodeJS.Signals) => void;
  #hasEnded = false;

  constructor([program = "", ...words]: readonly string[], { cwd, env }: Options = {}) {
    const child = spawnOwned(program, words, { cwd, env: { ...systemEnvironment, ...env } });
    for (const input of [child.stdout, child.stderr]) {
      input.setEncoding("utf8").on("data", (text) => (this.log += text));
      createInterface({ input }).on("line", (line) => this.lines.push(line));
    }
    this.pid = child.pid ?? 0;
    this.signal = (signal) => void child.kill(signal);
    this.ended = once(child, "close").then(([code, signal]) => {
      this.#hasEnded = true;
      return code ?? signal;
    });
  }

  /** Waits for a line that contains this text. @throws when the command ends first. */
  printed(text: string): Promise<void> {
    return this.#waitFor(`"${text}"`, () => this.lines.some((line) => line.includes(text)));
  }

  waitForPort(port: number): Promise<void> {
    return this.#waitFor(`listener on port ${port}`, () => accepts(port));
  }

  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | string> {
    this.signal(signal);
    return this.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop("SIGKILL");
  }

  async #waitFor(what: string, isSo: () => boolean | Promise<boolean>): Promise<void> {
    const describe = (): string => `${what} in:\n${this.log}`;
    const check = async (): Promise<boolean> => {
      if (await isSo()) return true;
      if (this.#hasEnded) throw new Error(`it ended with ${await this.ended}, and no ${describe()}`);
      return false;
    };
    await until(describe, check, { everyMs: 20, failsOnError: true });
  }
}
