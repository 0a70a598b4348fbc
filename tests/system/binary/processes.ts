// Runs the executable for the tests beside this file.
import { execFile, spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { findFreePort, systemEnvironment } from "@quorate/tests-harness";

export const root = join(import.meta.dirname, "../../..");
export const executable = join(root, "dist/quorate");
/** For hangs. */
export const timeout = 180_000;

type Options = Readonly<{ cwd?: string; env?: Readonly<Record<string, string>> }>;

/** Runs a command. @returns its standard output. @throws with `code` and `stderr` when it fails. */
export async function run([program = "", ...words]: readonly string[], { cwd, env }: Options = {}): Promise<string> {
  return (await promisify(execFile)(program, words, { cwd, env: { ...systemEnvironment, ...env }, timeout })).stdout;
}

/** Why a test is skipped, or false. @param probe a shell command that works where the test can. */
export function skipWithoutRoot(probe: string, what: string): string | false {
  if (process.getuid?.() !== 0) return "needs root";
  return spawnSync("sh", ["-c", probe], { env: systemEnvironment }).status === 0 ? false : `needs ${what}`;
}

/** A temporary directory that every user can read. */
export function temporaryDirectory(): Disposable & { path: string } {
  const path = mkdtempSync(join(tmpdir(), "binary-"));
  chmodSync(path, 0o755);
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true, maxRetries: 5 }) };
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
