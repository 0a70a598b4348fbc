// Runs the executable for the tests beside this file.
import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { findFreePort, until } from "@quorate/tests-harness";

export const root = join(import.meta.dirname, "../../..");
export const executable = join(root, "dist/quorate");
/** For hangs. */
export const timeout = 180_000;

type Options = Readonly<{ cwd?: string; env?: Readonly<Record<string, string>> }>;

/** The environment of each command: the system's tools, and no `HOME`. */
const environment = { PATH: "/usr/sbin:/usr/bin:/sbin:/bin" };

/** Runs a command. @returns its standard output. @throws with `code` and `stderr` when it fails. */
export async function run([program = "", ...words]: readonly string[], { cwd, env }: Options = {}): Promise<string> {
  return (await promisify(execFile)(program, words, { cwd, env: { ...environment, ...env }, timeout })).stdout;
}

/** Why a test is skipped, or false. @param probe a shell command that works where the test can. */
export function skipWithoutRoot(probe: string, what: string): string | false {
  if (process.getuid?.() !== 0) return "needs root";
  return spawnSync("sh", ["-c", probe], { env: environment }).status === 0 ? false : `needs ${what}`;
}

/** A temporary directory that every user can read. */
export function temporaryDirectory(): Disposable & { path: string } {
  const path = mkdtempSync(join(tmpdir(), "binary-"));
  chmodSync(path, 0o755);
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }) };
}

/** A process in the background, with the lines of both of its outputs. Disposal kills it. */
export class Background implements AsyncDisposable {
  readonly lines: string[] = [];
  readonly pid: number;
  /** Its exit code, or the signal that ended it. */
  readonly ended: Promise<number | string>;
  readonly signal: (signal: NodeJS.Signals) => void;
  #hasEnded = false;

  constructor([program = "", ...words]: readonly string[], { cwd, env }: Options = {}) {
    const child = spawn(program, words, { cwd, env: { ...environment, ...env }, stdio: ["ignore", "pipe", "pipe"] });
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on("line", (line) => this.lines.push(line));
    }
    this.pid = child.pid ?? 0;
    this.signal = (signal) => void child.kill(signal);
    this.ended = once(child, "close").then(([code, signal]) => {
      this.#hasEnded = true;
      return code ?? signal;
    });
  }

  /** Waits for a line that contains this text. */
  async printed(text: string): Promise<void> {
    const describe = (): string => `"${text}" in:\n${this.lines.join("\n")}`;
    const isThere = (): boolean => {
      if (this.lines.some((line) => line.includes(text))) return true;
      if (this.#hasEnded) throw new Error(`no ${describe()}`);
      return false;
    };
    await until(describe, isThere, { everyMs: 20, failsOnError: true });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.signal("SIGKILL");
    await this.ended;
  }
}

/** The line of the log that says that a member serves. */
export const ready = "successfully notified init daemon";

/** Free ports for a member, and the flags that name them. */
export async function memberAddresses(): Promise<{ url: string; flags: string[] }> {
  const [url, peer] = [`http://127.0.0.1:${await findFreePort()}`, `http://127.0.0.1:${await findFreePort()}`];
  const clients = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
  const peers = [`--listen-peer-urls=${peer}`, `--initial-advertise-peer-urls=${peer}`];
  return { url, flags: [...clients, ...peers, `--initial-cluster=default=${peer}`] };
}

/** Writes enough to start the log thread and the store thread, and has the database copied in a third. */
export async function useThreads(url: string): Promise<void> {
  const large = JSON.stringify({ key: btoa("large"), value: btoa("x".repeat(500_000)) });
  const puts = Array.from({ length: 10 }, () => ["kv/put", large]);
  for (const [path, body = ""] of [...puts, ["maintenance/defragment", "{}"]]) {
    const response = await fetch(`${url}/v3/${path}`, { method: "POST", body });
    const text = await response.text();
    if (!response.ok) throw new Error(`${path}: ${text}`);
  }
}
