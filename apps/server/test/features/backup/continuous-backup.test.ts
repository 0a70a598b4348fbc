import { ArchiveWriter, parseKey, writeVerification } from "@quorate/backup";
import type { ClusterId, MemberId } from "@quorate/common";
import { isModelWrite } from "@quorate/tests-harness";
import { describe, expect, it, vi } from "vitest";
import { backedUpCluster, FakeTarget } from "./backed-up-cluster.js";

const large = "x".repeat(4000);
/** Entries leave memory at once, so an uploader that is behind has to read the WAL. */
const shortMemory = {
  options: { catchUpBytes: 1, catchUpEntries: 4, segmentsKept: 50 },
  settings: { retainedBytesMax: 1 },
};

describe("continuous backup", () => {
  it("archives a write within the allowed lag, from one member", async () => {
    const { harness, target, put, pass, condition, findings } = await backedUpCluster();
    const revision = await put(3);
    await pass(2500);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
    expect(harness.founders.filter((id) => condition(id).uploader)).toEqual([harness.leader]);
    expect(condition()).toMatchObject({ archivedRevision: BigInt(revision), lagUs: 0n, error: "", basePending: false });
    expect(await findings()).toEqual([]);
  });

  it("uploads a steady stream of writes in at most 27 segments a minute, within the allowed lag", async () => {
    const { target, put, pass, condition } = await backedUpCluster({ members: 1 });
    const before = target.count("log");
    for (let ms = 0; ms < 60_000; ms += 100) {
      await put().then(() => pass(100));
      expect(condition().lagUs).toBeLessThan(2_500_000n);
    }
    expect(target.count("log") - before).toBeLessThanOrEqual(27);
  });

  it("reports the last verification, and replaces a base that it has found unusable", async () => {
    const { target, pass, condition } = await backedUpCluster({ members: 1 });
    expect(condition()).toMatchObject({ verifiedTimeUs: 0n, verificationFailure: "" });
    const basesToReplace = [...target.objects.keys()].filter((name) => name.includes("/base/"));
    await writeVerification({ store: target, key: undefined }, { timeMs: 7, failure: "corrupt", basesToReplace });
    await pass(20_000);
    expect(condition()).toMatchObject({ verifiedTimeUs: 7000n, verificationFailure: "corrupt", error: "" });
    expect(target.count("base")).toBe(2);
  });

  it("forgets the failure of a base that a wrong clock has made due", async () => {
    const { harness, target, put, pass, condition } = await backedUpCluster({ members: 1 });
    await put().then(() => pass(3000));
    target.fault = (request) => (isModelWrite(request) ? "full" : undefined);
    harness.cluster.clock.jumpWall(7_200_000);
    await pass(1000);
    expect(condition().error).toContain("/base/");
    harness.cluster.clock.jumpWall(-7_200_000);
    await pass(1000);
    expect(condition()).toMatchObject({ error: "", basePending: false });
  });

  it("waits for a listing that lags, without an error or a second upload", async () => {
    const { harness, target, put, pass, condition } = await backedUpCluster({ members: 1 });
    await put().then(() => pass(3000));
    const { list } = target;
    const listed = new Set(target.objects.keys());
    const lagging = vi.spyOn(target, "list").mockImplementation(async function* (prefix) {
      for await (const object of list.call(target, prefix)) if (listed.has(object.name)) yield object;
    });
    await harness.must(await harness.led(), "Insight/BackupNow", {});
    for (let second = 0; second < 8; second++) {
      await pass(1000);
      expect(condition()).toMatchObject({ basePending: true, error: "" });
    }
    lagging.mockRestore();
    await pass(2000);
    expect([condition().basePending, condition().error, target.count("base")]).toEqual([false, "", 2]);
  });

  it("uploads nothing while the cluster only elects, restarts and checkpoints leases", async () => {
    const { harness, target, pass, stop, condition } = await backedUpCluster({ settings: { baseEveryMs: 1000 } });
    await harness.must(await harness.led(), "Lease/LeaseGrant", { TTL: "1000" });
    await pass(4000);
    const before = [...target.objects.keys()];
    harness.cluster.crash(await harness.led(), "process");
    await pass(6000);
    await stop(...harness.cluster.running);
    await harness.start(...harness.founders);
    await pass(4000);
    expect([...target.objects.keys()]).toEqual(before);
    expect(condition()).toMatchObject({ lagUs: 0n, error: "" });
  });

  it("archives the expiry of a lease", async () => {
    const { harness, target, pass } = await backedUpCluster({ members: 1 });
    await harness.must(await harness.led(), "Lease/LeaseGrant", { ID: "7", TTL: "3" });
    await harness.must(await harness.led(), "KV/Put", { key: "k", lease: "7" });
    await pass(6000);
    expect(await target.ranges()).toEqual([[[1, 3]]]);
  });

  it("takes over from the WAL within the allowed lag, without listing the archive", async () => {
    const { harness, target, put, pass } = await backedUpCluster(shortMemory);
    const revision = await put(40, large);
    const listings = target.fullListings;
    harness.cluster.crash(await harness.led(), "power");
    await pass(4000);
    expect(target.fullListings).toBe(listings);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
  });

  it("archives no entry that a later leader has replaced in the WAL", async () => {
    const { harness, target, put, pass, stop } = await backedUpCluster({
      options: { segmentsKept: 50, masksFaults: false },
    });
    const first = await harness.led();
    target.fault = () => "full";
    harness.cluster.network.partition([[first], harness.founders.filter((id) => id !== first)]);
    for (let n = 0; n < 10; n++) harness.begin(first, "KV/Put", { key: "lost", value: "never committed" });
    await pass(4000);
    await put(20, large);
    harness.cluster.network.heal();
    await pass(2000);
    await stop(first); // afterwards only its WAL has the entries
    await harness.start(first);
    await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID: String(first) });
    await pass(500);
    const revision = await put(5, large);
    target.fault = () => undefined;
    await pass(3000);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
    const batches = vi.mocked(ArchiveWriter.prototype.append).mock.calls.flatMap(([{ entries }]) => entries);
    expect(batches.filter(({ data }) => Buffer.from(data).includes("never committed"))).toEqual([]);
  });

  it("archives no entry that a snapshot has replaced in the WAL", async () => {
    const options = { ...shortMemory.options, snapshotCount: 10 };
    const { harness, target, put, pass } = await backedUpCluster({ ...shortMemory, options });
    const before = await put();
    await pass(2500);
    const first = await harness.led();
    target.fault = () => "full";
    harness.cluster.network.partition([[first], harness.founders.filter((id) => id !== first)]);
    // These reach beyond the snapshot's index, so the WAL has no hole that would reveal the snapshot.
    for (let n = 0; n < 60; n++) harness.begin(first, "KV/Put", { key: "lost", value: "never committed" });
    await pass(4000);
    await put(30, large);
    await pass(5100);
    harness.cluster.network.heal();
    await pass(3000);
    await harness.must(await harness.led(), "Maintenance/MoveLeader", { targetID: String(first) });
    await pass(500);
    const after = await put(5, large);
    target.fault = () => undefined;
    await pass(5000);
    const batches = vi.mocked(ArchiveWriter.prototype.append).mock.calls.flatMap(([{ entries }]) => entries);
    expect(batches.filter(({ data }) => Buffer.from(data).includes("never committed")).length).toBe(0);
    expect(await target.ranges()).toEqual([
      [
        [1, before],
        [after, after],
      ],
    ]);
  });

  it("continues its timeline without a gap after a single member is killed", async () => {
    const { harness, target, put, pass } = await backedUpCluster({ ...shortMemory, members: 1 });
    target.fault = () => "full";
    const revision = await put(40, large);
    await pass(4000);
    harness.cluster.crash(1n as MemberId, "process");
    target.fault = () => undefined;
    await harness.start(1n as MemberId);
    await pass(3000);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
  });

  it("archives writes while a base snapshot hangs", async () => {
    const { harness, target, put, pass, condition } = await backedUpCluster();
    target.fault = (request) => (isModelWrite(request) && request.name.includes("/base/") ? "hangs" : undefined);
    const follower = harness.founders.find((id) => id !== harness.leader) as MemberId;
    await harness.must(follower, "Insight/BackupNow", {});
    await pass(500);
    const revision = await put();
    await pass(2000);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
    expect([target.hanging, condition().basePending]).toEqual([1, true]);
  });

  for (const members of [1, 3]) {
    it(`uploads the rest when all ${members} members stop`, async () => {
      const { harness, target, put, stop } = await backedUpCluster({ members, settings: { lagMaxMs: 600_000 } });
      const revision = await put(3);
      await stop(...harness.founders);
      expect(await target.ranges()).toEqual([[[1, revision]]]);
    });
  }

  describe("with a backlog of several segments", () => {
    async function behind() {
      const made = await backedUpCluster({ members: 1, settings: { retainedBytesMax: 64 << 20 } });
      made.target.fault = () => "full";
      let revision = 0;
      for (let n = 0; n < 16; n++) {
        revision = await made.put(1, "v".repeat(1_000_000));
        await made.pass(100);
      }
      made.target.fault = () => undefined;
      return { ...made, revision };
    }

    it("uploads one segment after the other without a pause", async () => {
      const { target, pass, revision } = await behind();
      const before = target.count("log");
      while (target.count("log") === before) await pass(100);
      expect(target.count("log") - before).toBeGreaterThan(2);
      expect(await target.ranges()).toEqual([[[1, revision]]]);
    });

    it("delays a stop for as long as a slow target makes progress", async () => {
      const { harness, target, stop, revision } = await behind();
      target.delay = (request) =>
        isModelWrite(request) ? new Promise((resolve) => harness.cluster.clock.after(3000, resolve)) : undefined;
      expect(await stop(...harness.founders)).toBeGreaterThan(9000);
      expect(await target.ranges()).toEqual([[[1, revision]]]);
    });
  });

  it("serves and stops while the target hangs, and reports the lag", async () => {
    const { harness, target, put, pass, stop, condition, findings } = await backedUpCluster({ members: 1 });
    target.fault = (request) => (isModelWrite(request) ? "hangs" : undefined);
    await put();
    await pass(7000);
    expect(await put()).toBe(3);
    expect(condition().lagUs).toBeGreaterThan(6_000_000n);
    expect(await findings()).toEqual(["backup-lag"]);
    await pass(26_000);
    expect(condition().error).toBe("the backup target has not responded for 30s");
    expect(await stop(...harness.founders)).toBeLessThan(6000);
  });

  it("lets the WAL go during a long outage, records the gap, and closes it with a base", async () => {
    const options = { ...shortMemory.options, segmentsKept: 1, snapshotCount: 10 };
    const { harness, target, put, pass, condition, findings } = await backedUpCluster({
      ...shortMemory,
      options,
      members: 1,
    });
    const before = await put();
    await pass(2500);
    target.fault = () => "full";
    for (let round = 0; round < 3; round++) {
      await put(30, large);
      await pass(5100);
    }
    const after = await put();
    expect(harness.cluster.machine(1n as MemberId).disk.list("/wal").length).toBeLessThan(5);
    expect(condition().error).toContain("disk full");
    expect(await findings()).toEqual(["backup-failing"]);
    target.fault = () => undefined;
    await pass(3000);
    expect(await target.ranges()).toEqual([
      [
        [1, before],
        [after, after],
      ],
    ]);
    expect(condition()).toMatchObject({
      gapAfterRevision: BigInt(before),
      gapBeforeRevision: BigInt(after),
      lagUs: 0n,
    });
    expect(await findings()).toEqual(["backup-gap"]);
  });

  it.each(["stopped", "killed"])("keeps its timeline if it is %s in an outage that outlasts the WAL", async (end) => {
    const options = { ...shortMemory.options, segmentsKept: 1, snapshotCount: 10 };
    const given = { ...shortMemory, options, members: 1 };
    const { harness, target, put, pass, stop, condition } = await backedUpCluster(given);
    const before = await put();
    await pass(2500);
    target.fault = () => "full";
    for (let round = 0; round < 3; round++) await put(30, large).then(() => pass(5100));
    if (end === "stopped") await stop(1n as MemberId);
    else await pass(15_000).then(() => harness.cluster.crash(1n as MemberId, "process"));
    await harness.start(1n as MemberId);
    const after = await put();
    target.fault = () => undefined;
    await pass(8000);
    expect(condition().error).toBe("");
    expect((await target.ranges()).map(String)).toEqual([`1,${before},${after},${after}`]);
  });

  it("does not fail for a record of a verification that it cannot read", async () => {
    const { target, pass, condition } = await backedUpCluster({ members: 1 });
    const key = parseKey(Buffer.from("0123456789abcdef".repeat(4)));
    await writeVerification({ store: target, key }, { timeMs: 7, basesToReplace: [] });
    await pass(6000);
    expect(condition()).toMatchObject({ verifiedTimeUs: 0n, error: "" });
  });

  it("uploads bases at the interval and applies the retention limits", async () => {
    const settings = { baseEveryMs: 2000, retention: { ageMs: 0, count: 2 } };
    const { target, put, pass } = await backedUpCluster({ members: 1, settings });
    for (let round = 0; round < 4; round++) {
      await put();
      await pass(3000);
    }
    expect(target.count("base")).toBe(2);
    expect(await target.ranges()).toEqual([[[4, 5]]]);
  });

  it("starts again when the archive has been emptied", async () => {
    const { target, put, pass } = await backedUpCluster({ members: 1 });
    const revision = await put();
    await pass(2000);
    target.objects.clear();
    await pass(31_000);
    expect(await target.ranges()).toEqual([[[revision, revision]]]);
  });

  it("refuses the archive of another cluster, and serves", async () => {
    const other = await backedUpCluster({ members: 1 });
    await other.stop(1n as MemberId);
    const before = [...other.target.objects.keys()];
    const identity = { member: 1n as MemberId, cluster: 99n as ClusterId };
    const { target, put, pass, condition } = await backedUpCluster({ members: 1, options: { identity } }, other.target);
    expect(await put()).toBe(2);
    await pass(2000);
    expect(condition().error).toMatch(/cluster/);
    expect([...target.objects.keys()]).toEqual(before);
  });

  it("starts a timeline after --force-new-cluster", async () => {
    let forcesNewCluster = false;
    const { harness, target, put, pass, stop } = await backedUpCluster({ options: () => ({ forcesNewCluster }) });
    const before = await put();
    await stop(...harness.founders);
    forcesNewCluster = true;
    await harness.start(1n as MemberId);
    await pass(1000);
    const after = await put();
    await pass(2000);
    expect(await target.ranges()).toEqual([[[1, before]], [[before, after]]]);
  });

  it("reports a directory that the members do not share", async () => {
    const { harness, pass, condition, findings } = await backedUpCluster({ targetOf: () => new FakeTarget() });
    await pass(2000);
    const follower = harness.founders.find((id) => id !== harness.leader);
    expect(condition(follower).error).toContain("must be a directory that all members share");
    expect(await findings()).toEqual(["backup-standby", "backup-standby"]);
  });

  it.each([
    ["has another key", "wrong key"],
    ["may not write", "disk full"],
  ])("reports a follower that %s", async (problem, error) => {
    const keyOf = (id: MemberId) => parseKey(Buffer.alloc(32, id === 3n && problem === "has another key" ? 1 : 2));
    const readOnly = (shared: FakeTarget) =>
      Object.assign(new FakeTarget(), { objects: shared.objects, fault: () => "full" as const });
    const { harness, pass, condition } = await backedUpCluster({
      settingsOf: (id) => ({ key: keyOf(id) }),
      targetOf: (id, shared) => (id === 3n && problem === "may not write" ? readOnly(shared) : shared),
    });
    expect(harness.leader).not.toBe(3n);
    const errors = () => pass(500).then(() => harness.founders.map((id) => condition(id).error));
    await expect.poll(errors).toEqual(["", "", expect.stringContaining(error)]);
  });

  it("fails while its volume is unmounted, writes nothing into the mount point, and catches up", async () => {
    const { target, put, pass, condition } = await backedUpCluster({ members: 1 });
    await pass(1000);
    const volume = new Map(target.objects);
    target.objects.clear();
    const revision = await put();
    await pass(3000);
    expect([condition().error, target.objects.size]).toEqual([expect.stringContaining("has disappeared"), 0]);
    for (const [name, bytes] of volume) target.objects.set(name, bytes);
    await pass(6000);
    expect([condition().error, await target.ranges()]).toEqual(["", [[[1, revision]]]]);
  });

  it("keeps its timeline if the leader changes while the volume is unmounted", async () => {
    const { harness, target, put, pass } = await backedUpCluster();
    await pass(3000);
    const volume = new Map(target.objects);
    target.objects.clear();
    harness.cluster.crash(await harness.led(), "power");
    const revision = await pass(3000).then(() => put());
    await pass(2000);
    expect(target.objects.size).toBe(0);
    for (const [name, bytes] of volume) target.objects.set(name, bytes);
    await pass(4000);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
  });

  it("finds a segment that was lost earlier, reports the gap, and closes it with a base", async () => {
    const { target, put, pass, condition } = await backedUpCluster({ members: 1 });
    for (let round = 0; round < 3; round++) await put().then(() => pass(2500));
    target.objects.delete([...target.objects.keys()].find((name) => /log.*-r3-/.test(name)) as string);
    await pass(12_000);
    expect(condition()).toMatchObject({ oldestRevision: 1n, gapAfterRevision: 2n, gapBeforeRevision: 4n });
  });

  it("applies the age limit to a quiet cluster", async () => {
    const settings = { baseEveryMs: 1000, retention: { ageMs: 10_000, count: 0 } };
    const { target, put, pass } = await backedUpCluster({ members: 1, settings });
    const revision = await put();
    await pass(9000);
    expect(await target.ranges()).toEqual([[[1, revision]]]);
    await pass(7000);
    expect(await target.ranges()).toEqual([[[revision, revision]]]);
  });

  it("reports a member without a backup URL", async () => {
    const { harness, findings } = await backedUpCluster({ targetOf: (id, shared) => (id === 3n ? undefined : shared) });
    expect(await findings()).toEqual(["backup-not-configured"]);
    expect(await harness.ask(3n as MemberId, "Insight/BackupNow", {})).toMatchObject({
      error: { code: 9, message: expect.stringContaining("without --backup-url") },
    });
  });
});
