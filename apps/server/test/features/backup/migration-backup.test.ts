import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readCatalog, type Timeline, verifyTimeline } from "@quorate/backup";
import type { LogIndex, Term } from "@quorate/common";
import { EtcdDeviationLog } from "@quorate/state-machine";
import { openScratchDatabase } from "@quorate/state-machine/replay";
import { describe, expect, it, onTestFinished } from "vitest";
import { guard, logIn } from "../../support/guarded.js";
import { entryOf, first, migratingCluster, putWith, second, third } from "../../support/migrating-cluster.js";
import { backedUpCluster } from "./backed-up-cluster.js";

/** The first member uploads, beside a stand-in for etcd 3.4.23. */
async function migrating() {
  let made: Awaited<ReturnType<typeof backedUpCluster>> | undefined;
  const { harness, proposeAsEtcd } = await migratingCluster(
    async (given) => {
      made = await backedUpCluster({ ...given, targetOf: (id, shared) => (id === first ? shared : undefined) });
      return made.harness;
    },
    "3.4.23",
    { keepsEtcd: true },
  );
  const { target, pass, stop } = made as NonNullable<typeof made>;
  const ask: Parameters<typeof guard>[0] = (method, request, options) => harness.must(second, method, request, options);
  await guard(ask, [{ name: "ann", rights: [] }]);
  const root = await logIn(ask, "root");
  await ask("Lease/LeaseGrant", { ID: 5n, TTL: 600n }, root);
  await ask("KV/Put", { key: "leased", lease: 5n }, root);
  const lead = async (): Promise<void> => {
    const leader = await harness.led();
    if (leader !== first) await harness.must(leader, "Maintenance/MoveLeader", { targetID: first }, root);
    await pass(3000);
  };
  await lead();
  const authRevision = harness.member(first).state.auth.revision;
  return {
    harness,
    target,
    pass,
    stop,
    lead,
    /** etcd 3.4.23 applies the first and refuses the second. 3.7.1 does the opposite. */
    async sendThroughEtcd(): Promise<void> {
      const inner = { success: [{ request: { kind: "requestPut", value: { key: "other" } } }] };
      const txn = { success: [{ request: { kind: "requestTxn", value: inner } }] };
      await proposeAsEtcd(entryOf({ txn }, { username: "ann", authRevision }));
      await proposeAsEtcd(entryOf({ leaseRevoke: { ID: 5n } }, { username: "root", authRevision: authRevision - 1 }));
      const { mvcc, lessor } = harness.member(first).state;
      expect([mvcc.revision, lessor.list(), harness.member(third).state.lessor.list()]).toEqual([3, [5n], []]);
    },
    async expectRestored(): Promise<void> {
      const directory = mkdtempSync(join(tmpdir(), "quorate-verify-"));
      onTestFinished(() => rmSync(directory, { recursive: true }));
      const archive = { store: target, key: undefined };
      const [timeline] = (await readCatalog(archive)) as [Timeline];
      const { hash } = await harness.cluster.finished(harness.member(first).state.mvcc.hashKv(undefined));
      const verified = await verifyTimeline(archive, { timeline, directory }, { openReplica: openScratchDatabase });
      expect(verified).toMatchObject({ problems: [], latest: { revision: 3, hash } });
    },
  };
}

describe("a backup of entries that are applied as by an older etcd", () => {
  it("restores them in the same way, without a gap or another base", async () => {
    const { target, pass, sendThroughEtcd, expectRestored } = await migrating();
    const bases = target.count("base");
    await sendThroughEtcd();
    await pass(2000);
    expect([await target.ranges(), target.count("base")]).toEqual([[[[expect.any(Number), 3]]], bases]);
    await expectRestored();
  });

  it("has a gap and a new base if the uploader has restarted since", async () => {
    const { harness, target, pass, stop, lead, sendThroughEtcd, expectRestored } = await migrating();
    target.fault = () => "full";
    await sendThroughEtcd();
    await stop(first);
    target.fault = () => undefined;
    await harness.start(first);
    await lead();
    await pass(3000);
    expect(await target.ranges()).toEqual([
      [
        [expect.any(Number), 2],
        [3, 3],
      ],
    ]);
    await expectRestored();
  });
});

it("a restore applies a put that only etcd's decoder accepts", async () => {
  const directory = mkdtempSync(join(tmpdir(), "quorate-replica-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const replica = openScratchDatabase(join(directory, "db"), { minLeaseTtlSeconds: 2 });
  replica.apply({ kind: "normal", index: 1 as LogIndex, term: 1 as Term, data: putWith("k", "a306ac06") }, undefined);
  await replica.settle();
  expect(replica.revision).toBe(2);
  await replica.close();
});

it("a full log of departures says which it has forgotten", () => {
  const log = new EtcdDeviationLog(0);
  for (let index = 1; index <= 65_537; index++) log.record(index, { rejection: { code: "auth/old-revision" } });
  expect([log.unknownThrough, log.between(1, 32_769)]).toEqual([32_768, [[32_769, ["refused"]]]]);
});
