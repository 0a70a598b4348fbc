// Each archive in testdata holds the directories of three members, as that version has left them. Their state is the
// sum of the numbers from 1 to `last`, partly in a snapshot and partly in the log. "c" has received a snapshot.
// "after-rollback" means that version 0.6.0 ran in between. Never edit these files.
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { until } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";
import { openReplica, recoverReplica } from "../src/index.js";
import { counter, loopbackMembers, temporaryDirectory } from "./support/real.js";

const sumUpTo = (last: number): number => (last * (last + 1)) / 2;

async function unpack(sample: string) {
  const directory = temporaryDirectory();
  execFileSync("tar", ["xzf", fileURLToPath(new URL(`testdata/${sample}.tar.gz`, import.meta.url)), "-C", directory]);
  const members = await loopbackMembers("a", "b", "c");
  const optionsOf = (name: string) => {
    return { directory: `${directory}/${name}`, name, members, machine: counter(), requestTimeoutMs: 60_000 };
  };
  const warnings: string[] = [];
  const open = async (name: string) => {
    const options = optionsOf(name);
    const replica = await openReplica(options);
    onTestFinished(() => replica.close());
    replica.on("warning", ({ code }) => warnings.push(code));
    return { replica, total: () => replica.read(() => options.machine.total) };
  };
  return { optionsOf, open, warnings };
}

it.each([
  ["0.2.0", 200],
  ["0.3.0", 200],
  ["0.6.0", 200],
  ["0.7.0", 200],
  ["0.2.0-after-rollback", 300],
  ["0.3.0-after-rollback", 300],
])("the files of %s open whole, and the members compare their outcomes", async (sample, last) => {
  const { open, warnings } = await unpack(sample);
  const [a, b, c] = await Promise.all([open("a"), open("b"), open("c")]);
  for (const { total } of [a, b, c]) expect(await total()).toBe(sumUpTo(last));
  expect(await c.replica.propose(last + 1)).toBe(sumUpTo(last + 1));
  await until("the members to agree", () => c.replica.status().members.every(({ agrees }) => agrees));
  expect(warnings).toEqual([]);
});

it("recovers a cluster from the files of one member of 0.2.0", async () => {
  const { optionsOf, open } = await unpack("0.2.0");
  await recoverReplica(optionsOf("c"));
  expect(await (await open("c")).total()).toBe(sumUpTo(200));
});

it("keeps the mark of divergence of 0.3.0 until a state is adopted", async () => {
  const { open } = await unpack("0.3.0-diverged");
  const c = await open("c");
  expect(c.replica.status().isDiverged).toBe(true);
  await Promise.all([open("a"), open("b")]);
  await until("c to reach the others", () => c.replica.status().members.every(({ isReachable }) => isReachable));
  await c.replica.adoptState("a");
  expect([c.replica.status().isDiverged, await c.total()]).toEqual([false, sumUpTo(301)]);
});
