import { type ChildProcess, type SpawnOptions, spawn } from "node:child_process";
import { appendFileSync } from "node:fs";
import { connect } from "node:net";
import type { Incidents } from "./incidents.js";
import { until } from "./until.js";

/** What to run, and where; the environment is added to that of this process. */
export type ProgramOptions = {
  readonly program: string;
  readonly words: readonly string[];
  readonly directory: string;
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Runs it as another user; only root may ask for that. */
  readonly user?: { readonly uid: number; readonly gid: number } | undefined;
  /** A file to which all output and the cause of each exit are appended. */
  readonly logFile?: string | undefined;
  /** Is told of each start, all output, and each exit that `stop` did not ask for. */
  readonly incidents?: Incidents | undefined;
};

/** How a process ended. Exactly one of the two is set. */
export type ProgramExit = { readonly code: number | undefined; readonly signal: string | undefined };

const logBytesMax = 1_000_000;
/** Waiting ends here when nothing else ends it: far more than a busy machine needs. */
const hangMs = 300_000;
const running = new Set<ChildProcess>();
const killed = new WeakSet<ChildProcess>();
let isGuarded = false;

/** Called at the first start and not on import, so that a test which only needs a port keeps its own signal handling. */
function killProgramsAtExit(): void {
  if (isGuarded) return;
  isGuarded = true;
  process.once("exit", killPrograms);
  for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"] as const) {
    process.prependOnceListener(signal, () => {
      killPrograms();
      // Another listener ends the process after its own clean-up.
      if (process.listenerCount(signal) === 0) process.kill(process.pid, signal);
    });
  }
}

/** Ends every program that this process has started and that still runs. */
export function killPrograms(): void {
  for (const child of running) {
    killed.add(child);
    child.kill("SIGKILL");
  }
}

/** Starts a process that dies with this one. */
export function spawnOwned(program: string, words: readonly string[], options: SpawnOptions) {
  killProgramsAtExit();
  const child = spawn(program, words, { ...options, stdio: ["ignore", "pipe", "pipe"] });
  running.add(child);
  return child.once("close", () => running.delete(child));
}

/** A program that goes on until it is stopped, and can be started again. One that is forgotten dies with this process. */
export class ProgramProcess {
  #options: ProgramOptions;
  #child: ChildProcess | undefined;
  #exit: Promise<ProgramExit> = Promise.resolve({ code: undefined, signal: "never started" });
  #log = "";
  #isStopping = false;
  #unexpectedExit: ProgramExit | undefined;

  constructor(options: ProgramOptions) {
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** What it has printed since the first start, standard output and error together, the last megabyte. */
  get log(): string {
    return this.#log;
  }

  /** Resolves when the process that runs now (or ran last) has ended. */
  get exit(): Promise<ProgramExit> {
    return this.#exit;
  }

  /** The first exit that `stop` did not ask for. A later start does not clear it. */
  get unexpectedExit(): ProgramExit | undefined {
    return this.#unexpectedExit;
  }

  /** Later starts run this program with the same arguments, as after an upgrade. */
  replaceProgram(program: string): void {
    this.#options = { ...this.#options, program };
  }

  start(): void {
    if (this.#child !== undefined) throw new Error("it runs already");
    this.#isStopping = false;
    const { program, words, directory, environment, user, logFile, incidents } = this.#options;
    incidents?.started();
    const child = spawnOwned(program, words, { cwd: directory, env: { ...process.env, ...environment }, ...user });
    this.#child = child;
    const keep = (chunk: Buffer) => {
      this.#log = (this.#log + chunk.toString("utf8")).slice(-logBytesMax);
      if (logFile !== undefined) appendFileSync(logFile, chunk);
    };
    for (const output of [child.stdout, child.stderr]) {
      output.on("data", keep);
      const read = incidents?.reader();
      if (read !== undefined) output.on("data", (chunk: Buffer) => read(chunk.toString("utf8")));
    }
    this.#exit = new Promise((resolve) => {
      const ended = (exit: ProgramExit) => {
        if (!this.#isStopping) this.#unexpectedExit ??= exit;
        if (!this.#isStopping && !killed.has(child)) incidents?.exited(exit.signal ?? `status ${exit.code}`);
        const record = { ts: new Date(), msg: "process exited", ...exit, requested: this.#isStopping };
        if (logFile !== undefined) appendFileSync(logFile, `${JSON.stringify(record)}\n`);
        if (this.#child === child) this.#child = undefined;
        resolve(exit);
      };
      child.once("error", (error) => {
        this.#log += `cannot start ${program}: ${error.message}\n`;
        ended({ code: -1, signal: undefined });
      });
      child.once("exit", (code, signal) => ended({ code: code ?? undefined, signal: signal ?? undefined }));
    });
  }

  /** Waits until something accepts connections on the port. @throws when the process ends first, or after `withinMs`. */
  async waitForPort(port: number, withinMs = hangMs): Promise<void> {
    await this.#waitFor(`a listener on port ${port}`, () => accepts(port), withinMs);
  }

  /** Waits until the log has `text` at least `times` times. @throws when the process ends first. */
  async waitForLog(text: string, times = 1): Promise<void> {
    await this.#waitFor(`"${text}" in the log`, () => this.#log.split(text).length > times, hangMs);
  }

  async #waitFor(what: string, isSo: () => boolean | Promise<boolean>, withinMs: number): Promise<void> {
    const describe = () => `${what}:\n${this.#log.slice(-4000)}`;
    const check = async () => {
      if (await isSo()) return true;
      if (!this.isRunning) throw new Error(`it ended while starting, before ${describe()}`);
      return false;
    };
    await until(describe, check, { withinMs, everyMs: 10, failsOnError: true });
  }

  /** Sends a signal and waits for the end. @throws after `withinMs` (the process is then killed by SIGKILL). */
  async stop(signal: "SIGTERM" | "SIGKILL" | "SIGINT" = "SIGTERM", withinMs = hangMs): Promise<ProgramExit> {
    const child = this.#child;
    if (child === undefined) return this.#exit;
    this.#isStopping = true;
    child.kill(signal);
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<"late">((resolve) => {
      timer = setTimeout(() => resolve("late"), withinMs);
    });
    const end = await Promise.race([this.#exit, late]);
    clearTimeout(timer);
    if (end !== "late") return end;
    child.kill("SIGKILL");
    await this.#exit;
    throw new Error(`it did not end within ${withinMs} ms of ${signal}:\n${this.#log.slice(-4000)}`);
  }
}

export function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, "127.0.0.1");
    socket.once("connect", () => {
      socket.destroy();
      resolve(true);
    });
    socket.once("error", () => resolve(false));
  });
}
