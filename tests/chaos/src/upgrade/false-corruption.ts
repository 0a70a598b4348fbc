// Version 0.2.0 takes some intact values for corrupt, repairs itself three times and then refuses to start.
// This brings every member of a real 0.2.0 cluster into that state, and checks that an upgrade alone ends it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Cluster, type MemberProcess, memberBinary, until } from "@quorate/tests-harness";
import { releasedBinaryOrSkip } from "./build-release.js";

const released = releasedBinaryOrSkip("a478c781", "the upgrade after a false report of corruption");
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const services = { key: base64("service/"), range_end: base64("service0") };

type Reply = Readonly<{ ID?: string; hash?: number; kvs?: readonly Readonly<{ value: string; lease: string }>[] }>;

async function call(member: MemberProcess, path: string, body: object): Promise<Reply> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`${member.clientUrl}/v3/${path}`, request);
  assert.ok(response.ok, await response.clone().text());
  return (await response.json()) as Reply;
}

/** This test expects corruption reports and exits, so the harness does not show them. A timeout has to. */
async function stateOf(member: MemberProcess): Promise<string> {
  const state = member.isRunning ? "is running" : `has exited with ${JSON.stringify(await member.exit)}`;
  const lines = member.log.trimEnd().split("\n").slice(-30);
  // The CI summary cuts long lines.
  const log = lines.map((line) => line.replace(/"ts":"[^"]*","caller":"[^"]*",/, "")).join("\n");
  return `${member.name} ${state}. Its log ends with:\n${log}`;
}

function waitFor<T>(member: MemberProcess, what: string, check: () => T | false | Promise<T | false>): Promise<T> {
  return until(what, check).catch(async (cause: Error) => {
    throw new Error(`${cause.message}. ${await stateOf(member)}`, { cause });
  });
}

const mustCall = (member: MemberProcess, path: string, body: object): Promise<Reply> =>
  waitFor(member, `a response to ${path}`, () => call(member, path, body));

function registration(index: number): string {
  const endpoints = Array.from({ length: 60 }, (_, n) => ({
    host: `10.0.${(n * 37) % 251}.${(n * index) % 241}`,
    port: 8080,
    zone: "eu-west-1a",
  }));
  return JSON.stringify({ endpoints, note: "qwertyuiopasdfghjklzxcvbnm0987654321QWERTY".slice(0, index) });
}

/** Only format 2 compresses values. In 0.2.0, a new or rebuilt database begins in format 1. */
async function waitForFormat2(members: readonly MemberProcess[]): Promise<void> {
  for (const member of members) {
    const metrics = async () => await (await fetch(`${member.clientUrl}/metrics?quorate`)).text();
    await waitFor(member, "data format 2", async () => /^quorate_mvcc_converted 1/m.test(await metrics()));
  }
}

/** A member with peers rebuilds its database, or copies it if it has caught up from a snapshot. One without checks the file, and keeps it. */
const repairsOf = (member: MemberProcess): number =>
  member.log.match(/was set aside|"repaired the database"|the database is sound/g)?.length ?? 0;

const hasStopped = (member: MemberProcess): boolean =>
  !member.isRunning && member.log.includes("recover/repeated-repairs");

/** 0.2.0 sometimes reads the values by itself, and then reaches its limit a round sooner. @returns false in that case. */
async function areServing(members: readonly MemberProcess[]): Promise<boolean> {
  const read = (member: MemberProcess) => call(member, "kv/range", { key: base64("a") });
  for (const member of members)
    await waitFor<unknown>(member, "a response to kv/range", () => members.every(hasStopped) || read(member));
  return !members.every(hasStopped);
}

/** All members read the values from their files at once, so that they reach the limit of repairs together. */
async function stopByReading(members: readonly MemberProcess[]): Promise<void> {
  for (let repairs = 1; repairs <= 4; repairs++) {
    if (!(await areServing(members))) return;
    await waitForFormat2(members);
    await Promise.all(members.map((member) => member.stop()));
    for (const member of members) member.start();
    if (!(await areServing(members))) return;
    const read = (member: MemberProcess) => call(member, "kv/range", { ...services, serializable: true });
    await Promise.all(members.map((member) => assert.rejects(read(member))));
    if (repairs === 4) return;
    for (const member of members) {
      await waitFor(member, `repair ${repairs}`, () => repairsOf(member) >= repairs);
    }
  }
}

for (const size of [1, 3]) {
  test(`${size} of ${size} members that 0.2.0 has stopped start with all their data after the upgrade`, async () => {
    await using cluster = await new Cluster({ size, binary: released, explained: ["corruption", "exit"] }).launch();
    const { members } = cluster;
    const first = members[0] as MemberProcess;
    await waitForFormat2(members);
    const { ID: lease } = await mustCall(first, "lease/grant", { TTL: 3600 });
    const values = Array.from({ length: 40 }, (_, index) => base64(registration(index)));
    for (const [index, value] of values.entries()) {
      await mustCall(first, "kv/put", { key: base64(`service/${100 + index}`), value, lease });
    }
    await stopByReading(members);
    for (const member of members) {
      await waitFor(member, "the exit", () => !member.isRunning);
      await waitFor(member, "the reason for the exit", () => member.log.includes("recover/repeated-repairs"));
    }

    const logged = members.map((member) => member.log.length);
    for (const member of members) {
      member.replaceBinary(memberBinary());
      member.start();
    }
    const hashes = new Set<number | undefined>();
    for (const [index, member] of members.entries()) {
      const { kvs } = await mustCall(member, "kv/range", services);
      assert.deepEqual(
        kvs?.map((one) => [one.value, one.lease]),
        values.map((value) => [value, lease]),
      );
      hashes.add((await mustCall(member, "maintenance/hashkv", {})).hash);
      assert.doesNotMatch(member.log.slice(logged[index]), /repairing the database|set aside|"level":"error"/);
    }
    assert.equal(hashes.size, 1);
    await mustCall(first, "kv/put", { key: base64("after"), value: base64("the upgrade") });
  });
}
