// Two members with a directory for their witness, and the commands of an operator.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient, rpcs } from "@quorate/client";
import {
  Cluster,
  type ClusterOptions,
  eventually,
  type MemberProcess,
  memberBinary,
  until,
} from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";

export type Ended = Readonly<{ succeeded: boolean; output: string }>;

/** Runs `quoratectl` or `quorateutl`. */
export function runTool(name: string, ...words: readonly string[]): Promise<Ended> {
  return new Promise((resolve) => {
    execFile(join(dirname(memberBinary()), name), words, { timeout: 120_000 }, (error, stdout, stderr) =>
      resolve({ succeeded: error === null, output: stdout + stderr }),
    );
  });
}

export const tryCtl = ({ clientUrl }: MemberProcess, ...words: readonly string[]): Promise<Ended> =>
  runTool("quoratectl", `--endpoints=${clientUrl}`, "--command-timeout=30s", ...words);

/** @returns its output. */
export async function ctl(member: MemberProcess, ...words: readonly string[]): Promise<string> {
  const { succeeded, output } = await tryCtl(member, ...words);
  assert.ok(succeeded, `${words.join(" ")}: ${output}`);
  return output;
}

export async function assertRefused(member: MemberProcess, reason: RegExp, ...words: readonly string[]): Promise<void> {
  const { succeeded, output } = await tryCtl(member, ...words);
  assert.ok(!succeeded, `${words.join(" ")} has succeeded: ${output}`);
  assert.match(output, reason);
}

/** With a new client each time, which has no backoff from an earlier failure. */
export async function ask<T>({ clientUrl }: MemberProcess, request: (client: Client) => Promise<T>): Promise<T> {
  await using client = createClient({ endpoints: clientUrl });
  return await request(client);
}

export const statusOf = (member: MemberProcess) => ask(member, (client) => client.call(rpcs.witnessStatus, {}));
export const idOf = async (member: MemberProcess): Promise<bigint> =>
  (await ask(member, (client) => client.maintenance.status())).header.memberId;
export const valueAt = (member: MemberProcess, key: string): Promise<string | undefined> =>
  eventually(() => ask(member, async (client) => (await client.text.get(key))?.value));
export const write = (member: MemberProcess, key: string, value: string): Promise<unknown> =>
  eventually(() => ask(member, (client) => client.text.put(key, value)));

export async function awaitRedundancy(member: MemberProcess): Promise<void> {
  await eventually(async () => {
    const { redundant, findings } = await statusOf(member);
    assert.deepEqual({ redundant, findings }, { redundant: true, findings: [] });
  });
}

export async function restart(member: MemberProcess, binary?: string): Promise<void> {
  await member.stop("SIGTERM");
  if (binary !== undefined) member.replaceBinary(binary);
  member.start();
  assert.equal(await valueAt(member, "first"), "written together");
}

/** Kills one member, and writes at the other, which must then be the only one in the record. */
export async function failOver(victim: MemberProcess, survivor: MemberProcess, key: string): Promise<void> {
  await awaitRedundancy(survivor);
  await victim.stop("SIGKILL");
  await write(survivor, key, "written alone");
  assert.deepEqual((await statusOf(survivor)).record?.memberIds, [await idOf(survivor)]);
}

/** No put and no linearizable get succeeds, for longer than a member waits after its start. */
export async function assertWaits(member: MemberProcess): Promise<void> {
  await until("the member to report its state", () => statusOf(member));
  for (const endMs = performance.now() + 8000; performance.now() < endMs; await sleep(100)) {
    const options = { timeoutMs: 500 };
    await ask(member, (client) =>
      Promise.all([
        assert.rejects(client.text.get("refused", options)),
        assert.rejects(client.text.put("refused", "", options)),
      ]),
    );
  }
}

export type Members = Readonly<{ cluster: Cluster; m1: MemberProcess; m2: MemberProcess; directory: string }>;

/** Starts members that serve. `directory` is empty. */
export async function startMembers(
  stack: AsyncDisposableStack,
  options: Partial<ClusterOptions> = {},
): Promise<Members> {
  const { path: directory } = stack.use(temporaryDirectory());
  const cluster = stack.use(await new Cluster({ size: 2, ...options }).launch());
  const [m1, m2] = cluster.members as [MemberProcess, MemberProcess];
  await write(m1, "first", "written together");
  for (const member of cluster.members) await valueAt(member, "first");
  return { cluster, m1, m2, directory };
}

/** Creates the directory, and makes it the witness. */
export async function addWitness(member: MemberProcess, directory: string): Promise<void> {
  mkdirSync(directory, { recursive: true });
  await ctl(member, "witness", "add", `file://${directory}`);
  await awaitRedundancy(member);
}

export async function startPair(
  stack: AsyncDisposableStack,
  options: Partial<ClusterOptions> = {},
): Promise<Members & { witness: string }> {
  const members = await startMembers(stack, options);
  const witness = join(members.directory, "witness");
  await addWitness(members.m1, witness);
  return { ...members, witness };
}
