// Upgrades a cluster of @quorate/replica 0.7.0 member by member, on real files and ports, and takes it back.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as current from "@quorate/replica";
import { oldestPeerCommit, releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { findFreePort, report, until } from "@quorate/tests-harness";

const checkout = join(releasedBinaryOrSkip(oldestPeerCommit, "the upgrade of replicas"), "../..");
const entry = join(checkout, "packages/replica/dist/index.js");
if (!existsSync(entry)) execFileSync("pnpm", ["run", "build", "--filter=@quorate/replica"], { cwd: checkout });
const released: typeof current = await import(entry);

const directory = mkdtempSync(join(tmpdir(), "replica-released-"));
process.once("exit", () => rmSync(directory, { recursive: true, force: true }));
const names = ["a", "b", "c"];
const members: Record<string, string> = {};
for (const name of names) members[name] = `127.0.0.1:${await findFreePort()}`;
const replicas = new Map<string, current.Replica<number, number>>();
const totals = new Map<string, number>();
const warnings: string[] = [];
const get = (name: string) => replicas.get(name) ?? assert.fail(`${name} is not running`);
let expected = 0;

function optionsOf(name: string) {
  const snapshot = () => totals.get(name) ?? 0;
  const restore = (total: number) => totals.set(name, total);
  const apply = (amount: number) => restore(snapshot() + amount).get(name) as number;
  const machine = { apply, snapshot, restore };
  return {
    directory: join(directory, name),
    name,
    members,
    machine,
    snapshotAfterBytes: 2000,
    requestTimeoutMs: 60_000,
  };
}

async function add(name: string, count: number): Promise<void> {
  for (let n = 0; n < count; n++) assert.equal(await get(name).propose(1), ++expected);
}

async function open(name: string, library: typeof current): Promise<void> {
  totals.delete(name);
  const replica = await library.openReplica(optionsOf(name));
  replicas.set(
    name,
    replica.on("warning", ({ code }) => warnings.push(`${name} ${code}`)),
  );
}

async function checkAll(): Promise<void> {
  for (const name of names) {
    assert.equal(await get(name).read(() => totals.get(name)), expected);
    await add(name, 7);
  }
  assert.deepEqual(warnings, []);
}

/** @param meanwhile runs while the member is down. */
async function restart(name: string, library: typeof current, meanwhile?: () => Promise<void>): Promise<void> {
  await get(name).close();
  await meanwhile?.();
  await open(name, library);
  await checkAll();
}

async function compared(name: string, count: number): Promise<void> {
  await until(
    `${name} to agree with ${count} members`,
    () =>
      get(name)
        .status()
        .members.filter(({ agrees }) => agrees).length === count,
  );
}

for (const name of names) await open(name, released);
await checkAll();
await restart("a", current);
// An old leader sends a snapshot to a new member, and the reverse.
await get("a").transferLeadership("c");
await restart("b", current, () => add("c", 60));
await compared("b", 3);
await get("a").transferLeadership("a");
await restart("c", released, async () => {
  for (let snapshots = 0; snapshots < 3; snapshots++) {
    const { snapshotIndex } = get("a").status();
    while (get("a").status().snapshotIndex === snapshotIndex) await add("a", 1);
  }
});
await restart("c", current);
for (const name of names) await compared(name, 3);

// The upgraded members find a difference, and resolve it.
totals.set("c", -1);
await add("a", 1);
await until("the warnings", () => names.every((name) => warnings.includes(`${name} replica/members-differ`)));
await get("c").adoptState("a");
for (const name of names) await compared(name, 3);
warnings.length = 0;

for (const name of names) await restart(name, released);
for (const name of names) await get(name).close();
await current.recoverReplica(optionsOf("c"));
await open("c", current);
await add("c", 1);
await get("c").close();
report("replicas upgrade from 0.7.0 and roll back");
