import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { Cluster, MemberProcess } from "@quorate/tests-harness";
import { expect, it, vi } from "vitest";
import { programPath, run } from "../src/backup/tools.js";
import { ChaosCluster } from "../src/index.js";

const put = (key: string, value: string) => [{ key, value, lease: "0" }];

it("goes on with three of five members", async () => {
  await using cluster = await ChaosCluster.start({ size: 5 });
  const { leader } = await cluster.waitForLeader();
  const other = cluster.members.find((member) => member !== leader);
  const survivors = cluster.members.filter((member) => member !== leader && member !== other);
  const before = cluster.clientOf(leader);
  const revision = await before.put(put("a", "before"));
  before.close();
  await Promise.all([leader, other].map((member) => (member === undefined ? undefined : cluster.kill(member))));
  await cluster.waitForLeader();
  for (const member of survivors) {
    await cluster.waitUntilServing(member);
    const client = cluster.clientOf(member);
    expect((await client.get("a")).state).toMatchObject({ value: "before", modRevision: revision });
    expect(await client.put(put(member.name, "after"))).toBeGreaterThan(revision);
    client.close();
  }
  await cluster.heal();
  const hashes = await Promise.all(
    cluster.members.map(async (member) => {
      const client = cluster.clientOf(member);
      await client.get("a");
      const hash = await client.hashKv(revision + 3);
      client.close();
      return hash;
    }),
  );
  expect(new Set(hashes).size).toBe(1);
});

it("refuses writes without a majority, reads what it has, and goes on when one member returns", async () => {
  await using cluster = await ChaosCluster.start({ size: 3 });
  const [one, two, three] = cluster.members;
  if (one === undefined || two === undefined || three === undefined) throw new Error("three members were asked for");
  const client = cluster.clientOf(one);
  const revision = await client.put(put("a", "before"));
  await Promise.all([cluster.kill(two), cluster.kill(three)]);

  // A write that arrives before the member has lost its leader gets another error.
  await vi.waitFor(async () => expect((await client.status()).leader).toBe("0"), { timeout: 30_000 });

  // One request of each kind, while nobody leads; the deadline of this client is later than that of the member.
  await expect(client.put(put("a", "lost"))).rejects.toThrow("4 DEADLINE_EXCEEDED: context deadline exceeded");
  await expect(client.get("a")).rejects.toThrow(/etcdserver: (request timed out|leader changed|no leader)/);
  expect(await client.get("a", { isSerializable: true })).toMatchObject({ revision, state: { value: "before" } });

  two.process.start();
  await cluster.waitUntilServing(two);
  await cluster.waitUntilServing(one);
  expect(await client.put(put("b", "after"))).toBeGreaterThan(revision);
  expect((await client.get("a")).state?.modRevision).toBeGreaterThanOrEqual(revision);
  client.close();
});

it("gets the data of a restarted survivor by the procedure that its error names", async () => {
  const ctl = (member: MemberProcess, ...words: string[]) =>
    run(programPath("quoratectl"), [`--endpoints=${member.clientUrl}`, ...words]);
  await using cluster = await new Cluster({
    size: 2,
    flags: ["--heartbeat-interval=30", "--election-timeout=300"],
  }).launch();
  const [survivor] = cluster.members as [MemberProcess];
  expect(await ctl(survivor, "put", "colour", "crimson")).toMatchObject({ code: 0 });
  for (const member of cluster.members) await member.stop("SIGKILL");
  survivor.start();
  await survivor.waitForLog("no leader is reachable");
  const snapshot = join(survivor.directory, "saved.db");
  const procedure = "stop the member, copy its data directory, start the copy on unused ports with --force-new-cluster";
  for (const words of [
    ["get", "colour", "--consistency=s", "--command-timeout=1s"],
    ["snapshot", "save", snapshot],
  ]) {
    expect(await ctl(survivor, ...words)).toMatchObject({ stdout: "", stderr: expect.stringContaining(procedure) });
  }

  await survivor.stop();
  await using copy = await MemberProcess.prepare({ flags: ["--force-new-cluster"] });
  cpSync(join(survivor.directory, "data"), join(copy.directory, "data"), { recursive: true });
  copy.start();
  await copy.waitForLog("ready to serve client requests");
  expect(await ctl(copy, "snapshot", "save", snapshot)).toMatchObject({ code: 0 });
  // After the kill, this write may be only in the WAL, and not known to be committed.
  expect(readFileSync(snapshot).includes("crimson")).toBe(true);
});
