import { execFile, spawnSync } from "node:child_process";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "@quorate/client";
import { eventually, findFreePort, MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { expect, onTestFinished } from "vitest";
import { scratchDirectory } from "../process/scratch.js";

export type Rejection = Readonly<{ error: string; advice: string }>;

export async function runTool(name: "quoratectl" | "quorateutl", ...words: string[]): Promise<string> {
  return (await promisify(execFile)(join(import.meta.dirname, "../../../../../bin", name), words)).stdout;
}

export const etcdBinary = process.env.PEER_ETCD ?? "etcd";
export const hasEtcd = (): boolean => spawnSync(etcdBinary, ["--version"]).status === 0;
export const hasNamespaces = (): boolean => spawnSync("unshare", ["-rnpf", "--mount-proc", "ip", "link"]).status === 0;

/** Writes a script that runs a member under a shell command, such as `nohup`. @returns its path. */
export function under(command: string, binary = memberBinary()): string {
  const path = join(scratchDirectory(), "start");
  writeFileSync(path, `#!/bin/sh\nexec ${command} '${binary}' "$@"\n`, { mode: 0o755 });
  return path;
}

/** A machine with fixed ports and a data directory. Each start may have other flags. */
export class Host {
  readonly name: string;
  readonly data = join(scratchDirectory(), "data");
  readonly clientUrl: string;
  readonly peerUrl: string;
  /** All hosts of its cluster. */
  readonly all: readonly Host[];
  process: MemberProcess | undefined;
  /** The program of the next start. Default: Quorate. */
  binary: string | undefined;
  /** The bootstrap flags of every start. Default: an --initial-cluster of all hosts. */
  firstFlags: string[] | undefined;

  constructor(all: readonly Host[], clientPort: number, peerPort: number) {
    this.all = all;
    this.name = `m${all.length + 1}`;
    this.clientUrl = `http://127.0.0.1:${clientPort}`;
    this.peerUrl = `http://127.0.0.1:${peerPort}`;
  }

  /** The path of a file in the member directory. */
  path(name: string): string {
    return join(this.data, "member", name);
  }

  get joinFlag(): string {
    return `--join=${this.all.map(({ clientUrl }) => clientUrl)}`;
  }

  #identity(flags?: string[]): string[] {
    const cluster = `--initial-cluster=${this.all.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`;
    return [
      `--name=${this.name}`,
      `--data-dir=${this.data}`,
      `--initial-advertise-peer-urls=${this.peerUrl}`,
      ...(flags ?? [cluster]),
    ];
  }

  async start(...flags: string[]): Promise<MemberProcess> {
    await this.stop();
    const [clientPort, peerPort] = [this.clientUrl, this.peerUrl].map((url) => Number(new URL(url).port));
    const process = await MemberProcess.prepare({
      binary: this.binary,
      clientPort,
      peerPort,
      flags: [...this.#identity(this.firstFlags), ...flags],
    });
    process.explain(/^/); // These tests assert what their faults lead to.
    onTestFinished(() => process.dispose());
    process.start();
    this.process = process;
    return process;
  }

  async stop(): Promise<void> {
    await this.process?.stop();
  }

  /** Waits until the process has failed. @returns its last line with advice. */
  async failure(): Promise<Rejection> {
    const process = this.process as MemberProcess;
    await until(
      () => `${this.name} to exit:\n${process.log.slice(-1500)}`,
      () => !process.isRunning,
      { everyMs: 20 },
    );
    expect((await process.exit).code).toBeGreaterThan(0);
    return JSON.parse(
      process.log.split("\n").findLast((line) => line.includes('"advice":')) ?? expect.fail(process.log),
    );
  }

  async rejection(...flags: string[]): Promise<Rejection> {
    await this.start(...flags);
    return this.failure();
  }

  remove(path = ""): void {
    rmSync(join(this.data, path), { recursive: true, force: true });
  }

  /** Copies the directory of the stopped member. @returns a function that puts the copy back. */
  copy(): () => void {
    const copy = scratchDirectory();
    cpSync(this.data, copy, { recursive: true });
    return () => {
      this.remove();
      cpSync(copy, this.data, { recursive: true });
    };
  }

  async restore(snapshot: string, ...flags: string[]): Promise<void> {
    this.remove();
    await this.restoreInPlace(snapshot, ...flags);
  }

  async restoreInPlace(snapshot: string, ...flags: string[]): Promise<void> {
    await runTool("quorateutl", "snapshot", "restore", snapshot, ...this.#identity(), ...flags);
  }

  /** Repeats the command while the cluster refuses it, as it does for some seconds after a change. */
  async ctl(...words: string[]): Promise<string> {
    const run = () => runTool("quoratectl", `--endpoints=${this.clientUrl}`, "--command-timeout=20s", ...words);
    return until(words.join(" "), () =>
      run().catch((error: unknown) => new Promise<never>((_, fail) => setTimeout(fail, 1000, error))),
    );
  }

  async idOf({ peerUrl }: Host): Promise<string> {
    const lines = (await this.ctl("member", "list", "--consistency=s")).split("\n");
    return lines.find((line) => line.includes(peerUrl))?.split(",")[0] ?? "";
  }

  async lead(): Promise<void> {
    await this.ctl("move-leader", await this.idOf(this), `--endpoints=${this.all.map(({ clientUrl }) => clientUrl)}`);
  }

  async put(colour: string): Promise<void> {
    await using client = createClient({ endpoints: this.clientUrl });
    await eventually(() => client.text.put("colour", colour));
  }
}

export type Hosts = readonly [Host, Host, Host];

export async function prepareHosts(size: number): Promise<Hosts> {
  const all: Host[] = [];
  while (all.length < size) all.push(new Host(all, await findFreePort(), await findFreePort()));
  return all as unknown as Hosts;
}

async function untilReady(hosts: readonly Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => host.process?.waitForLog("ready to serve client requests")));
}

export async function startAll(hosts: readonly Host[], ...flags: string[]): Promise<void> {
  for (const host of hosts) await host.start(...flags);
  await untilReady(hosts);
}

export async function stopAll(hosts: readonly Host[]): Promise<void> {
  await Promise.all(hosts.map((host) => host.stop()));
}

/** A running cluster in which the key "colour" is "red". */
export async function launchHosts(size: number, binary?: string, ...flags: string[]): Promise<Hosts> {
  const hosts = await prepareHosts(size);
  for (const host of hosts) host.binary = binary;
  await startAll(hosts, ...flags);
  await hosts[0].put("red");
  await expectHealthy(hosts);
  return hosts;
}

/** Replaces a running cluster by a restore of its snapshot. @returns the snapshot's path. */
export async function restoreAll(hosts: Hosts): Promise<string> {
  const snapshot = join(scratchDirectory(), "snapshot");
  await hosts[0].ctl("snapshot", "save", snapshot);
  await stopAll(hosts);
  await Promise.all(hosts.map((host) => host.restore(snapshot)));
  await startAll(hosts);
  await expectHealthy(hosts);
  return snapshot;
}

/** Exactly these hosts vote, and each takes a write and has this colour. */
export async function expectHealthy(hosts: readonly Host[], colour = "red"): Promise<void> {
  await untilReady(hosts);
  for (const { clientUrl } of hosts) {
    await using client = createClient({ endpoints: clientUrl });
    await eventually(() => client.text.put("probe", ""));
    expect(await client.text.get("colour")).toMatchObject({ value: colour });
    const { members } = await client.cluster.members();
    expect(members.map(({ name, isLearner }) => [name, isLearner]).sort()).toEqual(
      hosts.map(({ name }) => [name, false]),
    );
  }
}
