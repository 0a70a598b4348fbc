import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import { Cluster, type MemberOptions, MemberProcess } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";

const ready = "ready to serve client requests";
const dataOf = (member: MemberProcess, path = ""): string => join(member.directory, "data", path);
type Three = [MemberProcess, MemberProcess, MemberProcess];

async function clusterOf(size: number): Promise<Three> {
  const cluster = await new Cluster({ size }).launch();
  onTestFinished(() => cluster.dispose());
  for (const member of cluster.members) await member.waitForLog(ready);
  await using client = createClient({ endpoints: cluster.members.map(({ clientUrl }) => clientUrl) });
  for (const value of ["precious", "later"]) await client.text.put(value, value);
  return cluster.members as Three;
}

/** Another process on the data of a stopped member. */
async function successorOf(member: MemberProcess, options: MemberOptions): Promise<MemberProcess> {
  const flags = [`--data-dir=${dataOf(member)}`, ...(options.flags ?? [])];
  const successor = await MemberProcess.prepare({ name: member.name, ...options, flags });
  onTestFinished(() => successor.dispose());
  return successor;
}

async function expectExit(member: MemberProcess, text: string): Promise<void> {
  const from = member.log.length;
  member.start();
  expect((await member.exit).code).toBeGreaterThan(0);
  expect(member.log.slice(from)).toContain(text);
  expect(member.log.slice(from)).not.toContain("cast MsgVote");
}

it("never lets an emptied member vote under its old ID", async () => {
  const members = await clusterOf(3);
  const [first, emptied, third] = members;
  await using client = createClient({ endpoints: third.clientUrl });
  await client.text.get("later");
  await Promise.all([first.stop("SIGKILL"), emptied.stop("SIGKILL")]);
  rmSync(dataOf(emptied), { recursive: true });
  const list = `--initial-cluster=${members.map(({ name, peerUrl }) => `${name}=${peerUrl}`)}`;
  const flags = [list, "--initial-cluster-state=existing"];
  await expectExit(await successorOf(emptied, { peerPort: emptied.peerPort, flags }), "has already been bootstrapped");

  // While nobody can be asked it begins a new log, and finds out when a peer returns.
  await third.stop();
  const starts = emptied.log.split("now serving peer/client/metrics").length;
  emptied.start();
  await emptied.waitForLog("now serving peer/client/metrics", starts);
  third.start();
  expect(await emptied.exit).toMatchObject({ code: 2 });
  expect(emptied.log).toContain("recover/log-lost");
  await third.stop();
  await expectExit(emptied, "recover/log-lost");
});

it("keeps a member with an unusable log out of another cluster", async () => {
  const [[member], [other]] = await Promise.all([clusterOf(1), clusterOf(1)]);
  await member.stop();
  const [segment] = globSync(dataOf(member, "member/wal/*.wal")) as [string];
  writeFileSync(segment, readFileSync(segment, "latin1").replace("precious", "PRECIOUS"), "latin1");
  const joiner = await successorOf(member, { flags: [`--join=${other.clientUrl}`], explained: ["corruption"] });
  await expectExit(joiner, "but this member's files belong to cluster");
  rmSync(segment);
  await expectExit(joiner, "but this member's files belong to one with other members");
  await using client = createClient({ endpoints: other.clientUrl });
  expect((await client.cluster.members()).members).toHaveLength(1);
  expect(existsSync(dataOf(member, "member/snap/db"))).toBe(true);
});

it("names the listed peer URL when all members have moved", async () => {
  const members = await clusterOf(2);
  await Promise.all(members.map((member) => member.stop()));
  const moved = await successorOf(members[0], {});
  moved.start();
  await moved.waitForLog("quoratectl member update");
  expect(moved.log.split("\n").find((line) => line.includes("member update"))).toContain(members[0].peerUrl);
});

it("ends at a SIGTERM that arrives while it restarts for a repair", async () => {
  const [, member] = await clusterOf(2);
  member.explain("corruption");
  await using client = createClient({ endpoints: member.clientUrl });
  const { header } = await client.cluster.members();
  // The restart follows the response by one heartbeat interval of 100 ms.
  for (const [round, delayMs] of [90, 100, 104, 110, 125].entries()) {
    await client.call(rpcs.repair, { memberId: header.memberId });
    await new Promise((resolve) => setTimeout(resolve, delayMs));
    expect(await member.stop("SIGTERM")).not.toMatchObject({ signal: "SIGKILL" });
    member.start();
    await member.waitForLog(ready, round + 2);
  }
});
