import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { type Client, createClient } from "@quorate/client";
import { RaftpbMessage, RaftpbMessageType } from "@quorate/proto";
import { eventually, findFreePort, isInstalled, memberBinary, MemberProcess } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";

const etcdProgram = process.env.PEER_ETCD ?? "etcd";
const hasV2Api = /Version: 3\.[45]\./.test(spawnSync(etcdProgram, ["--version"], { encoding: "utf8" }).stdout ?? "");

type Member = Readonly<{ name: string; process: MemberProcess; client: Client; environment: Record<string, string> }>;

/** Starts a member. With `others`, the first of them adds it as a learner. */
async function start(
  name: string,
  binary: string,
  others: readonly Member[] = [],
  more: string[] = [],
): Promise<Member> {
  const peerPort = await findFreePort();
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const cluster = [...others.map((one) => `${one.name}=${one.process.peerUrl}`), `${name}=${peerUrl}`];
  const flags = [`--initial-cluster=${cluster}`, `--initial-cluster-state=${others.length > 0 ? "existing" : "new"}`];
  const environment = { ETCD_MIGRATE_FROM_ETCD: "true" };
  const process = await MemberProcess.prepare({ name, peerPort, binary, flags: [...flags, ...more], environment });
  const client = createClient({ endpoints: process.clientUrl });
  onTestFinished(async ({ task }) => {
    client.close();
    await process.dispose();
    if (task.result?.state === "fail") console.log(`log of ${name}:\n${process.log.slice(-3000)}`);
  });
  await eventually(() => others[0]?.client.cluster.add([peerUrl], { isLearner: true }));
  for (const other of others) await eventually(() => other.client.text.get("any"));
  process.start();
  return { name, process, client, environment };
}

const status = ({ client }: Member) => eventually(() => client.maintenance.status());
const page = async ({ process }: Member, path: string) => (await fetch(process.clientUrl + path)).text();

async function promote(learner: Member, leader: Member): Promise<void> {
  const { memberId } = (await status(learner)).header;
  await eventually(() => leader.client.cluster.promote(memberId));
}

async function expectSameData(leader: Member, other: Member, lease: bigint): Promise<void> {
  const { revision } = (await eventually(() => leader.client.text.put("compared", ""))).header;
  const { hash, compactRevision } = await leader.client.maintenance.hashKv(revision);
  await eventually(async () => {
    expect(await other.client.maintenance.hashKv(revision)).toMatchObject({ hash, compactRevision });
  });
  expect(await eventually(() => other.client.leases.list())).toEqual([lease]);
}

/** Uploads a snapshot whose file is no database. */
async function uploadGarbage(from: Member, to: Member): Promise<Response> {
  const [{ header, raftTerm: term }, receiver] = [await status(from), (await status(to)).header.memberId];
  const voters = [header.memberId, receiver];
  const confState = { voters, learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const snapshot = { data: new Uint8Array(0), metadata: { index: 1_000_000n, term, confState } };
  const type = RaftpbMessageType.MsgSnap;
  const message = RaftpbMessage.encode({ type, from: header.memberId, to: receiver, term, snapshot });
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(message.length));
  const headers = {
    "x-server-from": header.memberId.toString(16),
    "x-etcd-cluster-id": header.clusterId.toString(16),
    "x-server-version": "3.4.0",
    "x-min-cluster-version": "3.0.0",
  };
  const body = Buffer.concat([length, message, Buffer.alloc(100_000, 7)]);
  return fetch(`${to.process.peerUrl}/raft/snapshot`, { method: "POST", headers, body });
}

// It needs an installed etcd.
describe.skipIf(!isInstalled(etcdProgram))("conversions with a real etcd (skipped when etcd is not installed)", () => {
  it("swaps a killed member in place, then passes its data to etcd and back by snapshot", async () => {
    const first = await start("first", etcdProgram);
    await eventually(async () => expect(await page(first, "/version")).toMatch(/"etcdcluster":"3\.[4-9]/));
    const { id: lease } = await first.client.leases.grant(3600);
    await first.client.text.put("leased", "1", { lease });
    await first.client.text.put("gone", "1");
    const { header } = await first.client.text.delete("gone");
    await first.client.maintenance.compact(header.revision, { isPhysical: true });
    await first.client.text.put("last", "acknowledged");
    await first.process.stop("SIGKILL");

    first.process.replaceBinary(memberBinary());
    first.environment.ETCD_MIGRATE_FROM_ETCD = "false";
    first.process.start();
    expect(await first.process.exit).toMatchObject({ code: 1 });
    expect(first.process.log).toContain("--migrate-from-etcd is not set");
    first.environment.ETCD_MIGRATE_FROM_ETCD = "true";
    first.process.start();
    expect(await eventually(() => first.client.text.get("last"))).toMatchObject({ value: "acknowledged" });
    expect((await status(first)).header).toMatchObject({ memberId: header.memberId, clusterId: header.clusterId });

    // The converted log begins after the first entries, so each further member needs a snapshot.
    const second = await start("second", etcdProgram, [first]);
    await promote(second, first);
    await expectSameData(first, second, lease);
    await second.process.stop("SIGKILL");
    second.process.start();
    await expectSameData(first, second, lease);

    const secondId = (await status(second)).header.memberId;
    await eventually(async () => {
      if ((await status(first)).leader !== secondId) await first.client.maintenance.moveLeader(secondId);
    });
    const third = await start("third", memberBinary(), [second, first]);
    await promote(third, second);
    await expectSameData(second, third, lease);
    expect(third.process.log).toContain("converted a snapshot from etcd");

    const refused = await uploadGarbage(second, third);
    expect([refused.status, await refused.text()]).toEqual([500, expect.stringContaining("not-a-database")]);
    await expectSameData(second, third, lease);
    for (const { process } of [first, third]) {
      expect(readdirSync(join(process.directory, "data/member/snap")).join()).not.toContain(".part");
    }
  });

  // etcd 3.6 has removed that API.
  it.skipIf(!hasV2Api)("swaps a member exactly when its v2 keys are gone", async () => {
    // Quorate refuses this flag, so only etcd gets it.
    const directory = mkdtempSync(`${tmpdir()}/quorate-v2-`);
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const etcdWithV2 = `${directory}/etcd`;
    writeFileSync(etcdWithV2, `#!/bin/sh\nexec '${etcdProgram}' --enable-v2=true "$@"\n`, { mode: 0o755 });
    const member = await start("only", etcdWithV2);
    await eventually(async () => expect(await page(member, "/version")).toMatch(/"etcdcluster":"3\.[45]/));
    const v2 = async (method: string, path: string) => {
      const response = await fetch(`${member.process.clientUrl}/v2/keys${path}`, { method });
      return ((await response.json()) as { node?: { key: string; modifiedIndex: number } }).node;
    };
    // Changes of the members move the index that conditions and appended keys refer to.
    const { member: learner } = await eventually(() =>
      member.client.cluster.add(["http://127.0.0.1:1"], { isLearner: true }),
    );
    await member.client.cluster.remove(learner.id);
    await v2("PUT", "/heartbeat?value=up&ttl=1");
    await eventually(async () => expect(await v2("GET", "/heartbeat")).toBeUndefined());
    await v2("DELETE", `${(await v2("POST", "/queue?value=job"))?.key}`);
    await v2("PUT", "/absent?value=x&prevExist=true");
    const lock = await v2("PUT", "/lock?value=mine");
    await v2("DELETE", "/lock?prevValue=other");
    const restartAs = async (binary: string): Promise<void> => {
      await member.process.stop("SIGTERM");
      member.process.replaceBinary(binary);
      member.process.start();
    };
    await restartAs(memberBinary());
    expect(await member.process.exit).toMatchObject({ code: 1 });
    expect(member.process.log).toContain("1 key(s) of the v2 API (/lock)");
    await restartAs(etcdWithV2);
    await eventually(() => member.client.text.put("k", "v"));
    await v2("DELETE", `/lock?prevIndex=${lock?.modifiedIndex}`);
    await restartAs(memberBinary());
    expect(await eventually(() => member.client.text.get("k"))).toMatchObject({ value: "v" });
  });
});
