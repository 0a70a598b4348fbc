import type { MemberId, Revision } from "@quorate/common";
import { PeerRequestKind, PeerRequests, unknownRequestMessage } from "@quorate/core/peers";
import { Proposals } from "@quorate/core/propose";
import { DivergenceCheck } from "@quorate/features/migration";
import { MigrationMember_Hash as Hash } from "@quorate/proto";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { first, migratingCluster, second, third } from "../support/migrating-cluster.js";

const mustStart = clusters();
const failure = (text: string) => ({ error: { message: expect.stringContaining(text) } });
const besideEtcd = (release = "3.5.33") => migratingCluster(mustStart, release, { keepsEtcd: true });

/** The next entry writes one more key at this member. */
function diverge(harness: ClusterHarness, id: MemberId): void {
  const { mvcc } = harness.member(id).state;
  const begin = mvcc.begin.bind(mvcc);
  vi.spyOn(mvcc, "begin").mockImplementationOnce((entry) => {
    const txn = begin(entry);
    txn.put({ key: Buffer.from("stray"), value: Buffer.from("x"), lease: undefined });
    return txn;
  });
}

/** Writes a key and compacts at its revision, which it returns. */
async function compact(harness: ClusterHarness): Promise<number> {
  await harness.must(second, "KV/Put", { key: "compacted" });
  const { revision } = harness.member(second).state.mvcc;
  await harness.must(second, "KV/Compact", { revision: BigInt(revision) });
  await harness.cluster.advance(3000);
  return revision;
}

/** Lists the requests for a hash that would make etcd scan if it had not recorded that hash. */
function watchScans(harness: ClusterHarness, id: MemberId): number[] {
  const { mvcc } = harness.member(id).state;
  const hashKv = mvcc.hashKv.bind(mvcc);
  const scans: number[] = [];
  vi.spyOn(mvcc, "hashKv").mockImplementation((revision) => {
    if (!revision || revision >= (mvcc.compactedRevision ?? 0)) scans.push(revision ?? 0);
    return hashKv(revision);
  });
  return scans;
}

/** The stand-in for etcd is not migrating, so it does not know the question that etcd's peer port answers. */
function confirmCatchUp(confirm = async () => new Uint8Array(0)): void {
  const { handle: response } = PeerRequests.prototype;
  const spy = vi.spyOn(PeerRequests.prototype, "handle").mockImplementation(function (
    this: PeerRequests,
    from,
    request,
  ) {
    const responding = response.call(this, from, request);
    if (request[0] !== PeerRequestKind.catchUp) return responding;
    return responding.catch((error: Error) =>
      error.message === unknownRequestMessage ? confirm() : Promise.reject(error),
    );
  });
  onTestFinished(() => spy.mockRestore());
}

async function hashesAt(harness: ClusterHarness, id: MemberId, compareHashes = false): Promise<Hash[]> {
  const { members } = await harness.must(id, "Migration/Status", { compareHashes });
  return (members as { hash: Hash }[]).map(({ hash }) => hash);
}

describe("without an operator's command", () => {
  it("no member scans its store, and the status says since when the data is unchecked", async () => {
    const { harness } = await besideEtcd();
    confirmCatchUp();
    const scans = harness.founders.map((id) => watchScans(harness, id));
    const before = await harness.must(first, "Migration/Status", {});
    await harness.must(second, "KV/Compact", { revision: 0n });
    await harness.cluster.advance(3000);
    const revision = await compact(harness);
    await harness.cluster.advance(60_000);
    expect(await harness.must(first, "Migration/Status", {})).toMatchObject({
      hashRevision: 0n,
      uncheckedSince: before.uncheckedSince,
    });
    await compact(harness);
    const after = await harness.must(first, "Migration/Status", {});
    expect(after.hashRevision).toBe(BigInt(revision));
    expect(after.uncheckedSince).toBeGreaterThan((before.uncheckedSince as bigint) + 60n);
    expect(await hashesAt(harness, first)).toEqual([Hash.EQUAL, Hash.EQUAL, Hash.EQUAL]);
    expect(scans).toEqual([[], [], []]);
  });

  it("the check at the start leaves etcd out", async () => {
    const { harness } = await besideEtcd();
    const [ofQuorate, ofEtcd] = [watchScans(harness, second), watchScans(harness, third)];
    await harness.cluster.finished(harness.member(first).core.corruptionCheck.findDifferences());
    expect([ofQuorate, ofEtcd]).toEqual([[1], []]);
  });

  it.each([
    ["3.4.23", true, Hash.UNCHECKED],
    ["3.5.15", true, Hash.UNCHECKED],
    ["3.5.16", true, Hash.EQUAL],
    ["3.7.1", false, Hash.UNCHECKED],
  ])("etcd %s (caught up: %s) is asked only if that is safe", async (release, isCaughtUp, hash) => {
    const { harness } = await besideEtcd(release);
    confirmCatchUp(isCaughtUp ? undefined : () => new Promise(() => {}));
    const hashKv = vi.spyOn(harness.member(third).state.mvcc, "hashKv");
    for (let count = 0; count < 2; count++) await compact(harness);
    await harness.cluster.advance(6000);
    expect(await hashesAt(harness, first)).toEqual([Hash.EQUAL, Hash.EQUAL, hash]);
    expect(hashKv.mock.calls.length > 0).toBe(hash === Hash.EQUAL);
  });

  it("etcd gets the recorded hash of a compaction if its leader has the same, and no other hash", async () => {
    const { harness } = await besideEtcd();
    const leader = await harness.led();
    if (leader !== third) await harness.must(leader, "Maintenance/MoveLeader", { targetID: third });
    await harness.level();
    const vouches = (revision: number) =>
      harness.cluster.finished(harness.member(second).core.migration.mayRevealHash(revision));
    const [older, newest] = [await compact(harness), await compact(harness)];
    expect([await vouches(older), await vouches(newest)]).toEqual([true, true]);
    await harness.must(second, "KV/Put", { key: "later" });
    const scans = harness.founders.map((id) => watchScans(harness, id));
    expect([await vouches(0), await vouches(newest + 1)]).toEqual([false, false]);
    expect(scans).toEqual([[], [], []]);
    diverge(harness, third);
    expect(await vouches(await compact(harness))).toBe(false);
  });

  it("a known difference of etcd stays in the status while only the others are compared", async () => {
    const { harness } = await besideEtcd("3.4.23");
    diverge(harness, third);
    await harness.must(second, "KV/Put", { key: "a" });
    await harness.level();
    const { uncheckedSince } = await harness.must(first, "Migration/Status", { compareHashes: true });
    for (let count = 0; count < 3; count++) await compact(harness);
    expect(await hashesAt(harness, first)).toEqual([Hash.EQUAL, Hash.EQUAL, Hash.DIFFERENT]);
    expect(await harness.must(first, "Migration/Status", {})).toMatchObject({ uncheckedSince });
  });
});

describe("a member that has diverged", () => {
  it.each([true, false])("stops after two compactions and raises no alarm (beside etcd: %s)", async (keepsEtcd) => {
    const maintenance = {
      autoCompaction: { mode: "off" },
      corruptCheckMs: 500,
      compactHashCheckMs: 500,
      downgradeCheckMs: 0,
    } as const;
    const { harness, stopped } = await migratingCluster(mustStart, "3.5.33", { keepsEtcd, options: { maintenance } });
    if (keepsEtcd) confirmCatchUp();
    const leader = await harness.led();
    if (leader !== first) await harness.must(leader, "Maintenance/MoveLeader", { targetID: first });
    await harness.must(first, "KV/Put", { key: "before" });
    diverge(harness, first);
    for (let count = 0; count < 2; count++) await compact(harness);
    await harness.cluster.advance(10_000);
    expect([...stopped]).toEqual([[first, expect.stringContaining("its data differs from that of")]]);
    expect(await harness.must(second, "Maintenance/Alarm", { action: 0 })).toMatchObject({ alarms: [] });
    await expect(harness.start(first)).rejects.toThrow(stopped.get(first));
  });

  it.each([
    ["agrees with a majority", [third]],
    ["has no majority against it", [first, third]],
  ])("keeps running if it %s, although it differs from etcd", async (_, diverging) => {
    const { harness, stopped } = await besideEtcd();
    confirmCatchUp();
    for (const id of diverging) {
      diverge(harness, id);
      await harness.must(second, "KV/Put", { key: `a${id}` });
      await harness.level();
    }
    for (let count = 0; count < 2; count++) await compact(harness);
    expect((await hashesAt(harness, second))[2]).toBe(Hash.DIFFERENT);
    expect((await hashesAt(harness, second, true))[2]).toBe(Hash.DIFFERENT);
    expect(stopped.size).toBe(0);
  });

  it("is found by a full comparison, also if only the others report a compaction at revision 0", async () => {
    const { harness, stopped } = await besideEtcd("3.4.23");
    const { mvcc } = harness.member(first).state;
    const hashKv = mvcc.hashKv.bind(mvcc);
    vi.spyOn(mvcc, "hashKv").mockImplementation(async (at) => ({ ...(await hashKv(at)), compactRevision: undefined }));
    await harness.must(second, "KV/Compact", { revision: 0n });
    await harness.level();
    diverge(harness, first);
    await harness.must(second, "KV/Put", { key: "a" });
    await harness.level();
    harness.begin(first, "Migration/Status", { compareHashes: true });
    await harness.cluster.advance(3000);
    expect([...stopped.keys()]).toEqual([first]);
  });
});

describe("a full comparison", () => {
  /** The second and the third member are taken for etcd, and the second leads. Their scans end when the test says so. */
  async function slowEtcd() {
    const { harness } = await besideEtcd();
    harness.member(first).state.compatibility.recordPeer(second, { kind: "etcd", version: "3.5.33" });
    const leader = await harness.led();
    if (leader !== second) await harness.must(leader, "Maintenance/MoveLeader", { targetID: second });
    await harness.level();
    const scans: { id: MemberId; end(): void }[] = [];
    for (const id of [second, third]) {
      const { mvcc } = harness.member(id).state;
      const hashKv = mvcc.hashKv.bind(mvcc);
      vi.spyOn(mvcc, "hashKv").mockImplementation(
        (revision) => new Promise((resolve) => scans.push({ id, end: () => resolve(hashKv(revision)) })),
      );
    }
    const calls = [1, 2].map(() => harness.begin(first, "Migration/Status", { compareHashes: true }));
    await harness.cluster.advance(20_000);
    return { harness, scans, calls };
  }

  it("asks one etcd member at a time, the leader last, and once for concurrent callers", async () => {
    const { harness, scans, calls } = await slowEtcd();
    expect(scans.map(({ id }) => id)).toEqual([third]);
    scans[0]?.end();
    await harness.cluster.advance(1000);
    scans[1]?.end();
    await harness.cluster.until(() => calls.every(({ isOver }) => isOver));
    expect(scans.map(({ id }) => id)).toEqual([third, second]);
    expect(await hashesAt(harness, first)).toEqual([Hash.EQUAL, Hash.EQUAL, Hash.EQUAL]);
  });

  it("asks no further etcd member once its callers have gone", async () => {
    const { harness, scans, calls } = await slowEtcd();
    for (const call of calls) harness.cluster.enter(first, ({ member }) => member.api.abandon(call));
    await harness.cluster.advance(100);
    scans[0]?.end();
    await harness.cluster.advance(10_000);
    expect(scans.map(({ id }) => id)).toEqual([third]);
  });

  it("asks no etcd member again after a timeout", async () => {
    const { harness, scans, calls } = await slowEtcd();
    await harness.cluster.advance(300_000);
    expect(calls.map(({ isOver }) => isOver)).toEqual([true, true]);
    expect(scans.map(({ id }) => id)).toEqual([third]);
  });
});

describe("a full comparison stops no member", () => {
  it("if a remembered compaction at revision 0 makes the hashes incomparable", async () => {
    const { harness, stopped } = await migratingCluster(mustStart, "3.4.23");
    await harness.must(first, "KV/Put", { key: "a" });
    await harness.must(first, "KV/Compact", { revision: 0n });
    await compact(harness);
    expect(await harness.ask(first, "Migration/Finish", {})).toMatchObject(failure("could not be compared"));
    await harness.must(first, "KV/Put", { key: "b" });
    await harness.level();
    await harness.must(first, "Migration/Finish", {});
    expect(stopped.size).toBe(0);
  });

  it("if the confirmation would ask an etcd member that may still be scanning", async () => {
    const [asked, stopMember] = [[] as MemberId[], vi.fn()];
    const ids = [first, second, third];
    const learner = 4n as MemberId;
    const requestAll = async (kind: number, _body: unknown, _codec: unknown, { members }: { members: MemberId[] }) => {
      if (kind === PeerRequestKind.hashKv) asked.push(...members);
      const response = { hash: 2, compactRevision: -1n, hashRevision: 5n, header: { revision: 5n } };
      return kind === PeerRequestKind.hashKv && members[0] === third ? [] : [{ member: members[0], response }];
    };
    const state = {
      member: learner,
      mvcc: { revision: 5, size: () => ({ inUseBytes: 0 }), hashKv: async () => ({ hash: 1 }) },
      membership: { get: (id: MemberId) => ({ isLearner: id === learner }), voters: () => ids },
      compatibility: { peer: () => ({ kind: "etcd", version: "3.7.1" }) },
    };
    const parts = {
      state,
      otherMembers: { ids, requestAll, nameOf: String },
      peerRequests: new PeerRequests(),
      stopMember,
    };
    const check = new DivergenceCheck(
      { ...parts, leader: () => third, isConnected: () => true, caughtUp: async () => true } as never,
      { clock: { wallMs: () => 0, after: (_: number, run: () => void) => run() }, logger: { error() {} } } as never,
    );
    expect([...(await check.compareAll(() => true)).members.keys()]).toEqual([first, second]);
    expect(asked).toEqual(ids);
    expect(stopMember).not.toHaveBeenCalled();
  });
});

describe("finishing", () => {
  it.each([
    ["another value", "KV/Put", [third], first],
    ["one more write", "Lease/LeaseGrant", [third], first],
    ["one more write", "Lease/LeaseGrant", [third], third],
    ["one write less", "Lease/LeaseGrant", [first, second], first],
    ["one write less", "Lease/LeaseGrant", [first, second], third],
  ])("is refused, and stops a member with %s (%s, diverging: %s, asked: %s)", async (_, method, diverging, asked) => {
    const { harness, stopped } = await migratingCluster(mustStart, "3.4.23");
    for (const id of diverging) diverge(harness, id);
    await harness.must(first, method, method === "KV/Put" ? { key: "a" } : { TTL: 600n });
    await harness.level();
    const call = harness.begin(asked, "Migration/Finish", {});
    await harness.cluster.advance(5000);
    expect([...stopped]).toEqual([[third, expect.stringContaining("differs from that of quorate1, quorate2")]]);
    if (asked === first) expect(call.status?.message).toContain("different data: quorate3");
    expect(harness.member(first).state.compatibility.isMigrating).toBe(true);
  });

  it("is refused at a member that lacks the last write of members that do not state their revision", async () => {
    const { harness, stopped } = await migratingCluster(mustStart, "3.4.23");
    for (const id of [first, second]) {
      diverge(harness, id);
      const { mvcc } = harness.member(id).state;
      const hashKv = mvcc.hashKv.bind(mvcc);
      vi.spyOn(mvcc, "hashKv").mockImplementation(async (at) => ({ ...(await hashKv(at)), revision: 0 as Revision }));
    }
    await harness.must(first, "Lease/LeaseGrant", { TTL: 600n });
    await harness.level();
    harness.begin(third, "Migration/Finish", {});
    await harness.cluster.advance(5000);
    expect([...stopped.keys()]).toEqual([third]);
    expect(harness.member(first).state.compatibility.isMigrating).toBe(true);
  });

  it("succeeds on a store that is compacted at its newest revision, after one member's restart", async () => {
    const { harness } = await migratingCluster(mustStart, "3.4.23");
    await compact(harness);
    await harness.cluster.finished(harness.cluster.stop(third));
    await harness.start(third);
    await harness.level();
    expect(await harness.must(first, "Migration/Finish", {})).toMatchObject({ alreadyFinished: false });
  });

  it.each([true, false])("outlasts the request timeout, and needs its caller (who stays: %s)", async (stays) => {
    const { harness } = await migratingCluster(mustStart, "3.4.23");
    const { mvcc } = harness.member(third).state;
    const hashKv = mvcc.hashKv.bind(mvcc);
    const scan = Promise.withResolvers<void>();
    vi.spyOn(mvcc, "hashKv").mockImplementation((revision) => scan.promise.then(() => hashKv(revision)));
    const call = harness.begin(first, "Migration/Finish", {});
    await harness.cluster.advance(30_000);
    if (!stays) harness.cluster.enter(first, ({ member }) => member.api.abandon(call));
    await harness.cluster.advance(100);
    scan.resolve();
    await harness.cluster.advance(3000);
    expect(harness.member(first).state.compatibility.isMigrating).toBe(!stays);
  });

  it("times out if its entry is lost", async () => {
    const { harness } = await migratingCluster(mustStart, "3.4.23");
    const propose = vi.spyOn(Proposals.prototype, "propose").mockImplementationOnce(() => {});
    onTestFinished(() => propose.mockRestore());
    expect(await harness.ask(first, "Migration/Finish", {})).toMatchObject(failure("timed out"));
  });
});
