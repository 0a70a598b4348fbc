// One member with client certificates in a cgroup, and the program that connects to it.
import { execFileSync, spawn } from "node:child_process";
import { globSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import {
  ControlGroup,
  findFreePort,
  type Limits,
  makeCertificates,
  MemberProcess,
  until,
} from "@quorate/tests-harness";
import { machineFacts, ownVersion, versionOf } from "../machine.mjs";
import type { Conditions } from "../report/runs.ts";

type Stage = Readonly<{
  member: MemberProcess;
  /** Runs a command of go/main.go. @returns how many of `count` succeeded. */
  run(command: "hold" | "reconnect" | "write" | "write-large" | "visit", count: number): Promise<number>;
}>;

export function conditions(peer?: string): Conditions {
  const own = { date: new Date().toISOString(), machine: machineFacts(), version: ownVersion };
  return peer === undefined ? own : { ...own, peer: versionOf(peer) };
}

export function save(path: string | undefined, result: object): void {
  if (path !== undefined) writeFileSync(path, `${JSON.stringify(result, undefined, 2)}\n`);
}

/** @returns a temporary folder with the clients' program and ECDSA certificates. */
export function prepareTools(): string {
  const folder = mkdtempSync(join(tmpdir(), "quorate-connections-"));
  process.on("exit", () => rmSync(folder, { recursive: true }));
  execFileSync("go", ["build", "-o", join(folder, "clients"), ...globSync(join(import.meta.dirname, "go/*.go"))]);
  makeCertificates(folder);
  return folder;
}

export async function onStage<Result>(
  { binary, tools, limits }: Readonly<{ binary: string; tools: string; limits: Limits }>,
  measure: (stage: Stage) => Promise<Result>,
): Promise<Result> {
  const [securePort, clientPort] = [await findFreePort(), await findFreePort()];
  const flags = [
    `--listen-client-urls=https://127.0.0.1:${securePort},http://127.0.0.1:${clientPort}`,
    `--cert-file=${tools}/member.crt`,
    `--key-file=${tools}/member.key`,
    `--trusted-ca-file=${tools}/authority.crt`,
    "--client-cert-auth",
  ];
  const group = new ControlGroup(limits);
  const member = await MemberProcess.prepare({ clientPort, flags });
  const clients = spawn(`${tools}/clients`, [`${securePort}`, `${clientPort}`, tools], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  const lines = createInterface({ input: clients.stdout })[Symbol.asyncIterator]();
  try {
    member.replaceBinary(group.launcher(binary, join(member.directory, "launch")));
    member.start();
    await until("the member to serve", async () => (await fetch(`${member.clientUrl}/health`)).ok, { everyMs: 200 });
    return await measure({
      member,
      run: async (command, count) => {
        clients.stdin.write(`${command} ${count}\n`);
        return Number((await lines.next()).value);
      },
    });
  } finally {
    clients.kill();
    await member.dispose().finally(() => group.remove());
  }
}
