// Takes a cluster of the previous release to data format 2: snapshots in both directions, a rollback, and kills during the conversion.
import assert from "node:assert/strict";
import { test } from "node:test";
import { releasedBinaryOrSkip } from "@quorate/tests-chaos";
import { Cluster, type MemberProcess, memberBinary, until } from "@quorate/tests-harness";

const released = releasedBinaryOrSkip("ee92b513", "the upgrade to data format 2");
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

test("a cluster of the release upgrades to data format 2", async (t) => {
  await using cluster = await new Cluster({ size: 3, binary: released, flags }).launch();
  const { members } = cluster;
  const [first, second, third] = members as [MemberProcess, MemberProcess, MemberProcess];
  await write(first, 60, 100);

  await t.test("snapshots go from the release to this version, and back", async () => {
    await lead(members, second);
    const [toFirst, toThird] = [snapshotsOf(first), snapshotsOf(third)];
    await restartAs(first, memberBinary(), () => write(second, 60));
    await lead(members, first);
    await restartAs(third, released, () => write(first, 60));
    await first.waitForLog(installed, toFirst + 1);
    await third.waitForLog(installed, toThird + 1);
    await assertEqualHashes(members);
  });

  await t.test("a member can go back while another one runs the release", async () => {
    await restartAs(second, memberBinary());
    await second.waitForLog("the database keeps format 1");
    assert.equal(await gauge(first, "quorate_mvcc_data_format"), 1);
    await restartAs(first, released);
    await write(first, 5);
    await assertEqualHashes(members);
    await restartAs(first, memberBinary());
  });

  await t.test("kills during the conversion lose nothing", async () => {
    const hash = await assertEqualHashes(members);
    await restartAs(third, memberBinary());
    let interrupted = 0;
    for (let kills = 0; kills < 3; kills++) {
      await until("format 2", async () => (await gauge(first, "quorate_mvcc_data_format")) === 2, {
        ...within,
        everyMs: 5,
      });
      if ((await gauge(first, "quorate_mvcc_converted")) === 0) interrupted++;
      await first.stop("SIGKILL");
      first.start();
    }
    t.diagnostic(`${interrupted} of 3 kills came during the conversion`);
    for (const member of members) {
      await until(
        `${member.name} is converted`,
        async () => (await gauge(member, "quorate_mvcc_converted")) === 1,
        within,
      );
    }
    assert.equal(await assertEqualHashes(members), hash);
  });

  await t.test("the release refuses format 2, and leaves the data as it is", async () => {
    await third.stop("SIGTERM");
    third.replaceBinary(released);
    third.start();
    assert.notEqual((await third.exit).code, 0);
    assert.match(third.log, /newer-format|newer release/);
    await restartAs(third, memberBinary());
    await assertEqualHashes(members);
  });
});
