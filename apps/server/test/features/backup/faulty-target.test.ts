// The backup against the model of a misbehaving store. A good status must mean that the latest write can be restored.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { readCatalog, verifyTimeline } from "@quorate/backup";
import { openScratchDatabase } from "@quorate/state-machine/replay";
import { DataGenerator } from "@quorate/tests-data";
import { isModelWrite, type ModelFault } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished } from "vitest";
import { backedUpCluster, FakeTarget } from "./backed-up-cluster.js";

type Cluster = Awaited<ReturnType<typeof backedUpCluster>>;

const single = { members: 1 };
const isBase = (name: string): boolean => name.includes("/base/");

/** Waits for a good status, and then restores the latest timeline. */
async function expectRecovery({ target, pass, condition }: Cluster, revision: number): Promise<void> {
  const isGood = () => condition().error === "" && condition().lagUs === 0n && !condition().basePending;
  await pass(100);
  for (let waited = 0; !isGood() && waited < 200; waited++) await pass(1000);
  expect(condition()).toMatchObject({ error: "", lagUs: 0n, archivedRevision: BigInt(revision) });
  const directory = mkdtempSync(join(tmpdir(), "quorate-verify-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const archive = { store: target, key: undefined };
  const timeline = (await readCatalog(archive)).find(({ id }) => id === condition().timeline);
  const { problems, latest } = await verifyTimeline(
    archive,
    { timeline: timeline as never, directory },
    { openReplica: openScratchDatabase },
  );
  expect([problems, latest?.revision]).toEqual([[], revision]);
}

/** Counts the uploads of base snapshots, and has `fault` decide the rest. */
function countBases(target: FakeTarget, fault: FakeTarget["fault"] = () => undefined): { count: number } {
  const bases = { count: 0 };
  target.fault = (request) => {
    if (isModelWrite(request) && isBase(request.name)) bases.count++;
    return fault(request);
  };
  return bases;
}

const reasons: [ModelFault, string][] = [
  ["unreachable", "no route"],
  ["denied", "denied"],
  ["unknown-key", "access key"],
  ["throttled", "too many requests"],
  ["unavailable", "request rate"],
  ["full", "disk full"],
  ["loses-response", "no route"],
  ["late", "no route"],
  ["discards", "does not return it"],
  ["alters", "returns other content"],
  ["unlisted", "list"],
  ["web-page", "returns other content"],
];

describe.each(reasons)("a target with the fault %s", (fault, reason) => {
  it("never counts as a backup, gets no copy of the database, and works once it is repaired", async () => {
    const target = new FakeTarget();
    const bases = countBases(target, () => fault);
    const made = await backedUpCluster(single, target);
    const revision = await made.put();
    // A listing may lag by 15 seconds.
    await made.pass(fault === "unlisted" ? 16_000 : 6000);
    expect(made.condition()).toMatchObject({ error: expect.stringContaining(reason), archivedRevision: 0n });
    expect([await made.findings(), bases.count]).toEqual([["backup-failing"], 0]);
    target.fault = () => undefined;
    target.deliverLate();
    await expectRecovery(made, revision);
  });

  it("is reported when it begins later, and the backup recovers", async () => {
    const made = await backedUpCluster(single);
    made.target.fault = () => fault;
    const revision = await made.put();
    await made.pass(6000);
    expect(made.condition().error).not.toBe("");
    made.target.fault = () => undefined;
    made.target.deliverLate();
    await expectRecovery(made, revision);
  });
});

describe("a target that takes uploads without keeping them", () => {
  it.each([100, 400_000])("is found out if it truncates a segment of %d bytes", async (bytes) => {
    const made = await backedUpCluster(single);
    made.target.fault = () => "truncates";
    const revision = await made.put(1, new DataGenerator(1).token(bytes));
    await made.pass(3000);
    expect(made.condition()).toMatchObject({
      error: expect.stringContaining("accepted it, but"),
      archivedRevision: 1n,
    });
    made.target.fault = () => undefined;
    await expectRecovery(made, revision);
  });

  it("keeps no truncated segment that the next leader would leave in the archive", async () => {
    const made = await backedUpCluster();
    made.target.fault = () => "truncates";
    const revision = await made.put(1, new DataGenerator(1).token(400_000));
    await made.pass(3000);
    made.harness.cluster.crash(await made.harness.led(), "power");
    made.target.fault = () => undefined;
    await made.pass(3000);
    await expectRecovery(made, revision);
  });

  it("keeps no truncated base that would count after a restart", async () => {
    const { harness, target, put, pass, stop, condition } = await backedUpCluster({
      ...single,
      options: { segmentsKept: 50 },
    });
    for (let n = 0; n < 4; n++) await put(1, new DataGenerator(n).token(1_000_000));
    await pass(2000);
    target.fault = ({ name }) => (isBase(name) ? "truncates" : undefined);
    await harness.must(await harness.led(), "Insight/BackupNow", {});
    await pass(4000);
    expect(condition().error).toContain("has only a part of it");
    const { timeline } = condition();
    await stop(...harness.founders);
    await harness.start(...harness.founders);
    for (let waited = 0; condition().timeline === "" && waited < 20; waited++) await pass(500);
    expect(condition()).toMatchObject({ timeline, error: "", baseRevision: 1n });
    expect(target.count("base")).toBe(1);
  });

  it("gets a segment again only after growing pauses", async () => {
    const { target, put, pass, condition } = await backedUpCluster(single);
    target.fault = () => "discards";
    const before = target.requests.put;
    await put();
    await pass(60_000);
    expect(target.requests.put - before).toBe(6);
    expect(condition().error).toContain("repeated after growing pauses");
  });

  it.each(["discards", "truncates", "unlisted"] as const)(
    "gets few copies of the database if it %s them",
    async (fault) => {
      const target = new FakeTarget();
      const bases = countBases(target, ({ name }) => (isBase(name) ? fault : undefined));
      const made = await backedUpCluster(single, target);
      await made.pass(60_000);
      expect(bases.count).toBeLessThanOrEqual(4);
      expect(made.condition()).toMatchObject({ error: expect.stringContaining("growing pauses"), baseRevision: 0n });
      target.fault = () => undefined;
      await made.harness.must(await made.harness.led(), "Insight/BackupNow", {});
      await made.pass(1000);
      expect(made.condition()).toMatchObject({ error: "", baseRevision: 1n });
    },
  );

  it("gets few copies of the database if something deletes each one, and says why", async () => {
    const made = await backedUpCluster(single);
    const bases = countBases(made.target);
    let failingSeconds = 0;
    for (let second = 0; second < 240; second++) {
      for (const name of made.target.objects.keys()) if (isBase(name)) made.target.objects.delete(name);
      await made.pass(1000);
      if (/has lost objects|has disappeared/.test(made.condition().error)) failingSeconds++;
    }
    expect(bases.count).toBeLessThanOrEqual(5);
    expect(failingSeconds).toBeGreaterThan(200);
    await expectRecovery(made, await made.put());
  });
});

describe("a target that is slow to show new objects", () => {
  it("gets its base snapshot once", async () => {
    const target = new FakeTarget();
    let listings = 0;
    const bases = countBases(target, ({ operation, name }) =>
      bases.count > 0 && operation === "list" && isBase(name) && listings++ === 0 ? "unlisted" : undefined,
    );
    const made = await backedUpCluster(single, target);
    await expectRecovery(made, await made.put());
    expect([bases.count, listings > 1]).toEqual([1, true]);
  });

  it("is diagnosed until it has a base snapshot, also without a lag", async () => {
    const target = new FakeTarget();
    target.fault = (request) => (isModelWrite(request) && isBase(request.name) ? "hangs" : undefined);
    const { findings } = await backedUpCluster({ ...single, settings: { lagMaxMs: 600_000 } }, target);
    expect(await findings()).toEqual(["backup-lag"]);
  });

  it("is usable behind a cache", async () => {
    const made = await backedUpCluster(single, Object.assign(new FakeTarget(), { fault: () => "stale" }));
    await expectRecovery(made, await made.put(3));
  });
});

describe("the archive of an idle cluster", () => {
  it("is reported within a minute once it cannot be read", async () => {
    const { target, pass, condition } = await backedUpCluster(single);
    await pass(6000);
    target.fault = ({ operation }) => (operation === "get" ? "denied" : undefined);
    await pass(65_000);
    expect(condition().error).toContain("access was denied");
  });

  it("is replaced once its last segment is corrupt", async () => {
    const made = await backedUpCluster(single);
    const revision = await made.put();
    await made.pass(6000);
    const last = [...made.target.objects.keys()].findLast((name) => name.includes("/log/")) as string;
    made.target.objects.set(last, Buffer.from("<html>"));
    await made.pass(65_000);
    await expectRecovery(made, revision);
  });
});
