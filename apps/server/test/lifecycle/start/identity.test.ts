// Real members whose volumes are emptied, rolled back or restored.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import { readMemberLog } from "@quorate/datadir/internal";
import { until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { expectHealthy, launchHosts, prepareHosts, restoreAll, startAll, stopAll } from "./site.js";

const open = "now serving peer/client/metrics";

it("keeps a member that was restored again from voting, and lets it rejoin with --join", async () => {
  const hosts = await launchHosts(3);
  const [first, second, third] = hosts;
  const snapshot = await restoreAll(hosts);
  await third.stop();
  await first.put("acknowledged");
  await stopAll(hosts);
  await second.restore(snapshot);
  await (await second.start()).waitForLog(open); // Nobody answers its question yet.
  await third.start();
  expect((await second.failure()).error).toMatch(/^recover\/log-lost reason=member m3 .* has seen this member run/);
  await second.restore(snapshot);
  expect((await second.rejection()).error).toContain("has run since then");
  await startAll([first, second], second.joinFlag);
  await expectHealthy(hosts, "acknowledged");
});

it("uses an outdated log again once all members were rolled back, and no earlier", async () => {
  const hosts = await launchHosts(3);
  const [first, second, third] = hosts;
  await stopAll(hosts);
  const rollBacks = hosts.map((host) => host.copy());
  await startAll([first, second]);
  // It must not lead, because only a leader remembers what it has acknowledged.
  await startAll([third], "--election-timeout=30000");
  await third.put("later");
  await third.stop();
  rollBacks.pop()?.();
  expect((await third.rejection()).error).toContain("raft/log-lost");
  await startAll([first, second]);
  expect((await third.rejection()).error).toMatch(/^recover\/log-lost reason=a leader has seen/);
  await stopAll(hosts);
  for (const rollBack of rollBacks) rollBack();
  await startAll([first, second]);
  for (let writes = 0; writes < 10; writes++) await first.put("red"); // Their logs pass the lost entry.
  await third.start();
  await expectHealthy(hosts);
});

it("keeps an outdated log out while a member that it knows as a learner is silent", async () => {
  const [first, second, third] = await prepareHosts(3);
  await startAll([first, second], `--initial-cluster=m1=${first.peerUrl},m2=${second.peerUrl}`);
  await second.ctl("member", "add", "m3", "--learner", `--peer-urls=${third.peerUrl}`);
  await startAll([third], "--initial-cluster-state=existing");
  await second.stop();
  const rollBack = second.copy();
  await startAll([second], "--election-timeout=30000");
  await first.ctl("member", "promote", await first.idOf(third));
  await third.lead();
  await first.stop();
  await second.put("acknowledged");
  await stopAll([second, third]);
  const { hardState } = readMemberLog(join(second.data, "member/wal"));
  rollBack();
  writeFileSync(join(second.data, "member/snap/log-outdated"), `raft/log-lost acknowledged=${hardState?.commit}`);
  await (await first.start()).waitForLog(open);
  expect((await second.rejection()).error).toContain("recover/log-lost");
  expect(second.process?.log).toMatch(/"answers":.*: no/);
});

it("lets emptied members begin again once the old cluster was wiped", async () => {
  const hosts = await launchHosts(3);
  const [first, second, third] = hosts;
  for (const emptied of [first, second]) {
    await stopAll(hosts);
    emptied.remove();
    await (await emptied.start()).waitForLog(open);
    await third.start();
    await emptied.failure();
  }
  expect((await first.rejection()).error.match(/recover\/log-lost/g)).toHaveLength(1);
  await third.stop();
  third.remove();
  await startAll(hosts);
  await first.put("new");
  await expectHealthy(hosts, "new");
});

it.each([true, false])(
  "keeps the only real data when two wiped members have formed a new cluster (generation on record: %s)",
  async (isRecorded) => {
    const hosts = await launchHosts(3);
    const [first, second, third] = hosts;
    await stopAll(hosts);
    if (!isRecorded) third.remove("member/wal/owner.generation");
    for (const host of [first, second]) host.remove();
    await startAll([first, second]);
    await first.put("of the second cluster");
    if (!isRecorded) {
      // The leader restarts with an entry that it cannot commit.
      const states = await first.ctl("endpoint", "status", "-w", "json");
      const [{ Status }] = JSON.parse(states);
      const [leader, follower] = Status.leader === Status.header.member_id ? [first, second] : [second, first];
      await using client = createClient({ endpoints: leader.clientUrl, timeoutMs: 500 });
      await follower.process?.stop("SIGKILL");
      await expect(client.text.put("in flight", "")).rejects.toThrow();
      await leader.process?.stop("SIGKILL");
      await leader.start();
      await (await third.start()).waitForLog("were bootstrapped again");
      await third.stop();
      await startAll([follower]);
    }
    const { error, advice } = await third.rejection(third.joinFlag);
    expect(error).toContain("members that had lost their data were bootstrapped again");
    expect(advice).toMatch(
      /Stop all members.*--force-new-cluster.*move the data directories of all others away.*--join/,
    );
    await stopAll(hosts);
    await startAll([third], "--force-new-cluster");
    for (const host of [first, second]) host.remove();
    await startAll([first, second], first.joinFlag);
    await expectHealthy(hosts);
  },
);

it("repairs a member that still runs with --force-new-cluster, without forcing another cluster", async () => {
  const hosts = await launchHosts(2);
  const [first, second] = hosts;
  await stopAll(hosts);
  second.remove();
  await startAll([first], "--force-new-cluster");
  await startAll([second], second.joinFlag);
  const id = await first.idOf(first);
  for (const _ of [1, 2]) expect(await second.ctl("member", "repair", id)).toContain("repaired from member");
  expect(first.process?.log.match(/forcing a new cluster/g)).toHaveLength(1);
  await expectHealthy(hosts);

  // The flag is ignored while the other member runs, so it does not excuse an outdated log.
  await first.stop();
  writeFileSync(join(first.data, "member/snap/log-outdated"), "");
  for (const _ of [1, 2]) expect((await first.rejection("--force-new-cluster")).error).toContain("recover/log-lost");
});

it.each([2, 3])("lets at most one of %i members leave when all are asked at once", async (size) => {
  const hosts = await launchHosts(size);
  const clients = hosts.map(({ clientUrl }) => createClient({ endpoints: clientUrl }));
  const lists = await Promise.all(clients.map((client) => client.cluster.members()));
  const ends = await Promise.allSettled(
    clients.map((client, at) => client.call(rpcs.repair, { memberId: lists[at]?.header.memberId ?? 0n })),
  );
  for (const client of clients) client.close();
  const rejections = ends.flatMap((end) => (end.status === "rejected" ? [String(end.reason)] : []));
  expect(rejections.length).toBeGreaterThanOrEqual(size - 1);
  for (const rejection of rejections) expect(rejection).toMatch(/the quorum depends on it|no other member can provide/);
});

it("ends a removed member with status 0 only if it certainly has no successor", async () => {
  const [first, second, third] = await launchHosts(3);
  await third.stop();
  await first.ctl("member", "remove", await first.idOf(third));
  await second.stop();
  expect(await third.rejection(third.joinFlag)).toMatchObject({
    error: expect.stringContaining("cannot find out"),
    advice: expect.stringContaining("Start member m3 again when a quorum is reachable"),
  });
  await startAll([second]);
  const process = await third.start(third.joinFlag);
  await until("its exit", () => !process.isRunning);
  expect(await process.exit).toMatchObject({ code: 0 });
  await expectHealthy([first, second]);
});
