// Sends snapshots between 0.7.0 and this version in both directions and both data formats, and takes a cluster to format 2.
import assert from "node:assert/strict";
import { test } from "node:test";
import { oldestPeerCommit, releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { Cluster, type MemberProcess, memberBinary, until } from "@quorate/tests-harness";

const released = releasedBinaryOrSkip(oldestPeerCommit, "snapshots between releases");
const flags = ["--snapshot-count=20", "--snapshot-catchup-entries=5"];
const base64 = (text: string): string => Buffer.from(text).toString("base64");
const within = { withinMs: 120_000 };

type Reply = Readonly<{ header: { member_id: string; revision: string }; leader?: string; hash?: number }>;

async function call(member: MemberProcess, path: string, body: object): Promise<Reply | undefined> {
  const request = { method: "POST", body: JSON.stringify(body), signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`${member.clientUrl}/v3/${path}`, request).catch(() => undefined);
  return response?.ok === true ? ((await response.json()) as Reply) : undefined;
}

async function mustCall(member: MemberProcess, path: string, body: object): Promise<Reply> {
  let reply: Reply | undefined;
  const hasReplied = async (): Promise<boolean> => {
    reply = await call(member, path, body);
    return reply !== undefined;
  };
  await until(`${member.name} responds to ${path}`, hasReplied, within);
  return reply as Reply;
}

let written = 0;

async function write(member: MemberProcess, transactions: number, keysEach = 1): Promise<void> {
  for (let i = 0; i < transactions; i++) {
    const success = Array.from({ length: keysEach }, () => {
      const value = Array.from({ length: 900 }, (_, n) => `"f${(n * ++written) % 977}":{},`).join("");
      return { request_put: { key: base64(`pod-${written}`), value: base64(value) } };
    });
    await mustCall(member, "kv/txn", { success });
  }
}

async function restartAs(member: MemberProcess, binary: string, meanwhile?: () => Promise<void>): Promise<void> {
  await member.stop("SIGTERM");
  await meanwhile?.();
  member.replaceBinary(binary);
  member.start();
  await mustCall(member, "kv/range", { key: base64("a") });
}

async function lead(members: readonly MemberProcess[], target: MemberProcess): Promise<void> {
  const leads = async (): Promise<boolean> => {
    const { header, leader } = await mustCall(target, "maintenance/status", {});
    if (leader === header.member_id) return true;
    for (const one of members) await call(one, "maintenance/transfer-leadership", { targetID: header.member_id });
    return false;
  };
  await until(`${target.name} leads`, leads, within);
}

async function gauge(member: MemberProcess, name: string): Promise<number> {
  const page = await fetch(`${member.clientUrl}/metrics?quorate`).then((response) => response.text(), String);
  return Number(new RegExp(`^${name} (\\d+)`, "m").exec(page)?.[1]);
}

async function assertEqualHashes(members: readonly MemberProcess[]): Promise<number | undefined> {
  const hashes: (number | undefined)[] = [];
  for (const member of members) {
    const { header } = await mustCall(member, "kv/range", { key: base64("a") });
    hashes.push((await mustCall(member, "maintenance/hashkv", { revision: header.revision })).hash);
  }
  assert.equal(new Set(hashes).size, 1, `hashes ${hashes}`);
  return hashes[0];
}

const installed = '"applied snapshot"';
const snapshotsOf = (member: MemberProcess): number => member.log.split(installed).length - 1;

const formatsOf = (members: readonly MemberProcess[]): Promise<number[]> =>
  Promise.all(members.map((member) => gauge(member, "quorate_mvcc_data_format")));

async function awaitConversion(members: readonly MemberProcess[]): Promise<void> {
  for (const member of members) {
    const isConverted = async (): Promise<boolean> => (await gauge(member, "quorate_mvcc_converted")) === 1;
    await until(`${member.name} is converted`, isConverted, within);
  }
}

/** Upgrades the first member, which receives a snapshot from the second and sends one to the third. */
async function exchangeSnapshots(members: readonly MemberProcess[]): Promise<void> {
  const [first, second, third] = members as [MemberProcess, MemberProcess, MemberProcess];
  await write(first, 4, 50);
  await lead(members, second);
  const [toFirst, toThird] = [snapshotsOf(first), snapshotsOf(third)];
  await restartAs(first, memberBinary(), () => write(second, 60));
  await first.waitForLog(installed, toFirst + 1);
  await lead(members, first);
  await restartAs(third, released, () => write(first, 60));
  await third.waitForLog(installed, toThird + 1);
  await assertEqualHashes(members);
}

test("snapshots in data format 2 go from 0.7.0 to this version, and back", async () => {
  await using cluster = await new Cluster({ size: 3, binary: released, flags }).launch();
  await awaitConversion(cluster.members);
  await exchangeSnapshots(cluster.members);
});

test("a cluster of 0.7.0 in data format 1", async (t) => {
  const environment = { ETCD_MAX_DATA_FORMAT: "1" };
  await using cluster = await new Cluster({ size: 3, binary: released, flags, environment }).launch();
  const { members } = cluster;
  const [first, second, third] = members as [MemberProcess, MemberProcess, MemberProcess];

  await t.test("exchanges snapshots with this version, and keeps its format", async () => {
    await exchangeSnapshots(members);
    assert.deepEqual(await formatsOf(members), [1, 1, 1]);
  });

  await t.test("is converted on both releases once the limit is lifted, and a kill loses nothing", async () => {
    const hash = await assertEqualHashes(members);
    environment.ETCD_MAX_DATA_FORMAT = "2";
    for (const member of [second, third]) await restartAs(member, released);
    await awaitConversion([second, third]);
    assert.deepEqual(await formatsOf(members), [1, 2, 2]);
    await restartAs(first, memberBinary());
    await first.waitForLog("upgraded the database to format 2");
    await first.stop("SIGKILL");
    first.start();
    await awaitConversion(members);
    assert.equal(await assertEqualHashes(members), hash);
  });

  await t.test("can roll back afterwards", async () => {
    await restartAs(first, released);
    await write(first, 5);
    await assertEqualHashes(members);
  });
});
