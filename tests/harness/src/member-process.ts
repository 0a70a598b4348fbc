import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { findFreePort } from "./free-port.js";
import { type Explanation, Incidents } from "./incidents.js";
import { killPrograms, type ProgramExit, ProgramProcess } from "./program-process.js";

/** Settings of one process; what is left out gets a free port, a fresh directory, or the checkout's `bin/quorate`. */
export type MemberOptions = {
  /** Program to run. Default: `$QUORATE_BINARY`, else `bin/quorate` of this checkout. */
  readonly binary?: string | undefined;
  /** Value of `--name`. Default "default". */
  readonly name?: string | undefined;
  /** Flags after the defaults; a flag given here replaces the default of that name. */
  readonly flags?: readonly string[] | undefined;
  readonly environment?: Readonly<Record<string, string>> | undefined;
  readonly clientPort?: number | undefined;
  readonly peerPort?: number | undefined;
  /** Scheme of the client URLs. */
  readonly scheme?: "http" | "https" | undefined;
  /** Scheme of the peer URLs. */
  readonly peerScheme?: "http" | "https" | undefined;
  /** The port at which other members reach this one, when a proxy is in front of `peerPort`. */
  readonly advertisedPeerPort?: number | undefined;
  /** A file to which all output and the cause of each exit are appended. */
  readonly logFile?: string | undefined;
  /** As `MemberProcess.explain`, from the start. */
  readonly explained?: readonly Explanation[] | undefined;
};

/** How a process ended. Exactly one of the two is set. */
export type MemberExit = ProgramExit;

/** Members whose incidents have not been checked yet. */
const undisposed = new Set<MemberProcess>();

/**
 * Ends every member that this process has started and that still runs: for the end of a test file, whatever became of its tests.
 * @throws as `MemberProcess.checkIncidents`.
 */
export function killMembers(): void {
  killPrograms();
  const members = [...undisposed];
  undisposed.clear();
  for (const member of members) member.checkIncidents();
}

/** `bin/quorate` of this checkout, for a test that loads code into a member, which the single executable does not allow. */
export const checkoutLauncher: string = fileURLToPath(new URL("../../../bin/quorate", import.meta.url));

/** The program under test: `$QUORATE_BINARY`, else `bin/quorate` of this checkout. */
export function memberBinary(): string {
  return process.env.QUORATE_BINARY ?? checkoutLauncher;
}

/**
 * One real member on free ports with a data directory of its own. `dispose` (or `await using`) kills it and removes the
 * directory; a process that is forgotten dies with this one.
 */
export class MemberProcess {
  readonly name: string;
  readonly directory: string;
  readonly clientUrl: string;
  readonly peerUrl: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly advertisedPeerPort: number;
  readonly advertisedPeerUrl: string;
  readonly #process: ProgramProcess;
  readonly #incidents = new Incidents();

  private constructor(options: MemberOptions, directory: string, ports: { client: number; peer: number }) {
    this.directory = directory;
    this.clientPort = ports.client;
    this.peerPort = ports.peer;
    this.clientUrl = `${options.scheme ?? "http"}://127.0.0.1:${ports.client}`;
    const peerScheme = options.peerScheme ?? "http";
    this.peerUrl = `${peerScheme}://127.0.0.1:${ports.peer}`;
    this.advertisedPeerPort = options.advertisedPeerPort ?? ports.peer;
    this.advertisedPeerUrl = `${peerScheme}://127.0.0.1:${this.advertisedPeerPort}`;
    this.name = options.name ?? "default";
    const defaults = [
      `--name=${this.name}`,
      `--data-dir=${join(directory, "data")}`,
      `--listen-client-urls=${this.clientUrl}`,
      `--advertise-client-urls=${this.clientUrl}`,
      `--listen-peer-urls=${this.peerUrl}`,
      `--initial-advertise-peer-urls=${this.advertisedPeerUrl}`,
      `--initial-cluster=${this.name}=${this.advertisedPeerUrl}`,
    ];
    const flags = options.flags ?? [];
    const flagName = (flag: string) => flag.split("=", 1)[0];
    const given = new Set(flags.map(flagName));
    this.#process = new ProgramProcess({
      program: options.binary ?? memberBinary(),
      words: [...defaults.filter((flag) => !given.has(flagName(flag))), ...flags],
      directory,
      environment: options.environment,
      logFile: options.logFile,
      incidents: this.#incidents,
    });
    this.explain(...(options.explained ?? []));
    undisposed.add(this);
  }

  /** Makes the directory and picks the ports; the process is not started yet. */
  static async prepare(options: MemberOptions = {}): Promise<MemberProcess> {
    const ports = {
      client: options.clientPort ?? (await findFreePort()),
      peer: options.peerPort ?? (await findFreePort()),
    };
    return new MemberProcess(options, mkdtempSync(join(tmpdir(), "quorate-member-")), ports);
  }

  /** `prepare`, `start` and `waitForPort` in one; cleans up when the start fails. */
  static async launch(options: MemberOptions = {}): Promise<MemberProcess> {
    const member = await MemberProcess.prepare(options);
    try {
      member.start();
      await member.waitForPort(member.clientPort);
      return member;
    } catch (error) {
      member.explain(/^/); // The error has the end of its log.
      await member.dispose();
      throw error;
    }
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  get isRunning(): boolean {
    return this.#process.isRunning;
  }

  /** What the process has printed since the first start, standard output and error together, the last megabyte. */
  get log(): string {
    return this.#process.log;
  }

  /** Resolves when the process that runs now (or ran last) has ended. A test that asks for it expects that exit. */
  get exit(): Promise<MemberExit> {
    this.explain("exit");
    return this.#process.exit;
  }

  /** The first exit that `stop` did not ask for. A later start does not clear it. */
  get unexpectedExit(): MemberExit | undefined {
    return this.#process.unexpectedExit;
  }

  /** Names the incidents that follow from a fault which the test injects into this member. Any other one fails the test. */
  explain(...explanations: readonly Explanation[]): void {
    this.#incidents.explain(explanations);
  }

  /** @throws if the member has reported corruption, repaired or restarted itself, logged an error or exited, and nothing explains it. */
  checkIncidents(): void {
    const found = this.#incidents.take();
    if (found.length === 0) return;
    throw new Error(`no injected fault explains what member ${this.name} did:\n${found.join("\n")}`);
  }

  /** Later starts run this program with the same flags and data, as after an upgrade. */
  replaceBinary(binary: string): void {
    this.#process.replaceProgram(binary);
  }

  /** Runs the program, with the same flags and data each time. */
  start(): void {
    this.#process.start();
  }

  /** Waits until something accepts connections on the port. @throws when the process ends first, or after `withinMs`. */
  async waitForPort(port: number, withinMs?: number): Promise<void> {
    await this.#process.waitForPort(port, withinMs);
  }

  /** Waits until the log has `text` at least `times` times. @throws when the process ends first. */
  async waitForLog(text: string, times?: number): Promise<void> {
    await this.#process.waitForLog(text, times);
  }

  /** Sends a signal and waits for the end. @throws after `withinMs` (the process is then killed by SIGKILL). */
  async stop(signal?: "SIGTERM" | "SIGKILL" | "SIGINT", withinMs?: number): Promise<MemberExit> {
    return this.#process.stop(signal, withinMs);
  }

  /** Ends the process at once if it still runs and removes its directory. @throws as `checkIncidents`, afterwards. */
  async dispose(): Promise<void> {
    await this.stop("SIGKILL");
    rmSync(this.directory, { recursive: true, force: true });
    undisposed.delete(this);
    this.checkIncidents();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.dispose();
  }
}
