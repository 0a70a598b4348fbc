// Corruption and bugs over which a member must not leave.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { MemberId } from "@quorate/common";
import { inspectDatabase } from "@quorate/mvcc";
import { changeBuckets } from "@quorate/mvcc/internal";
import { WatchRequest, WatchResponse } from "@quorate/proto";
import { DataGenerator, makeUndecodable } from "@quorate/tests-data";
import { describe, expect, it, vi } from "vitest";
import type { ClusterHarness } from "../../support/cluster-harness.js";
import {
  conditionOf,
  databaseOf,
  expectRepaired,
  filledClusters,
  integrity,
  m1,
  m2,
  m3,
  makeLeader,
  restartCorrupted,
  scrub,
  stop,
  value,
} from "./support.js";

const startFilled = filledClusters();
const unavailable = { error: { code: 14 } };
const comparing = (key: string, text: string) => ({
  compare: [{ key, target: 3, result: 0, targetUnion: { kind: "value", value: text } }],
  success: [{ request: { kind: "requestPut", value: { key: "branch", value: "success" } } }],
});

/** Lets time pass, and fails if one of these members restarts meanwhile. */
async function expectStaying(harness: ClusterHarness, ...members: readonly MemberId[]): Promise<void> {
  const before = members.map((id) => harness.member(id));
  await harness.cluster.advance(15_000);
  expect(members.filter((id, at) => harness.cluster.find(id)?.member !== before[at])).toEqual([]);
}

function failNextWrite(harness: ClusterHarness, id: MemberId): void {
  const malformed = Object.assign(new Error("database disk image is malformed"), { code: "SQLITE_CORRUPT" });
  vi.spyOn(harness.cluster.machine(id).databaseDisk, "schedule").mockImplementationOnce((_, fail) => fail(malformed));
}

async function compact(harness: ClusterHarness, at: MemberId): Promise<void> {
  await harness.must(at, "KV/Compact", { revision: BigInt(harness.member(at).state.mvcc.revision), physical: true });
}

describe("a record that does not decode on any member", () => {
  const text = new DataGenerator(1).token(500).repeat(8);
  async function startWithBug() {
    const started = await startFilled();
    const { harness } = started;
    await harness.must(m1, "KV/Put", { key: "bad", value: text });
    await harness.level();
    await stop(harness, m1, m2, m3);
    for (const id of [m1, m2, m3]) expect(makeUndecodable(databaseOf(harness, id), "bad")).toBe(true);
    await harness.start(m1, m2, m3);
    return started;
  }

  it("fails its reads, is reported as a probable bug, and goes away with the key", async () => {
    const { harness, lines } = await startWithBug();
    for (const id of [m1, m2]) expect(await harness.ask(id, "KV/Range", { key: "bad" })).toMatchObject(unavailable);
    await scrub(harness, m3);
    await expectStaying(harness, m1, m2, m3);
    expect(lines.filter(({ message }) => /probable bug/.test(message))).toHaveLength(3);
    const { findings } = await harness.must(m1, "Insight/Diagnose", {});
    expect(findings).toMatchObject([m1, m2, m3].map(() => ({ kind: "probable-bug" })));
    expect(await harness.must(m1, "KV/Range", { key: "c", rangeEnd: "z" })).toMatchObject({ count: 61n });

    const createRequest = { key: Buffer.from("bad"), prevKv: true };
    const watch = harness.stream(m2, "/etcdserverpb.Watch/Watch");
    watch.receive(WatchRequest.encode({ requestUnion: { kind: "createRequest", value: createRequest } } as never));
    await harness.cluster.advance(100);
    expect(await harness.ask(m1, "KV/Put", { key: "bad", value: "new", prevKv: true })).toHaveProperty("error");
    for (const id of [m1, m2, m3]) {
      expect(await harness.must(id, "KV/Range", { key: "bad" })).toMatchObject({ kvs: [{ value: "new" }] });
    }
    expect(
      watch
        .take()
        .map((message) => WatchResponse.decode(message).cancelReason)
        .join(),
    ).toMatch(/probably a bug/);
    await compact(harness, m1);
    await scrub(harness, m1);
    expect(conditionOf(harness, m1)).toMatchObject({ probableBug: "", scrubError: "", repairs: 0n });
  });

  it("decides no transaction", async () => {
    const { harness } = await startWithBug();
    harness.begin(m1, "KV/Txn", comparing("bad", text));
    await expectStaying(harness, m1, m2, m3);
    expect([...harness.diverting]).toEqual([]);
    for (const id of [m1, m2, m3]) {
      expect(conditionOf(harness, id)).toMatchObject({ halted: true, corruption: "" });
      expect(await harness.must(id, "KV/Range", { key: "branch", serializable: true })).not.toHaveProperty("kvs.0");
    }
  });

  it("does not keep a member from repairing real corruption", async () => {
    const { harness } = await startWithBug();
    await restartCorrupted(harness, m2);
    await scrub(harness, m2);
    await harness.cluster.until(() => conditionOf(harness, m2)?.repairs === 1n);
    await harness.cluster.finished(harness.member(m2).ready);
    expect(await harness.must(m2, "KV/Range", { key: "precious" })).toMatchObject({ kvs: [{ value }] });
  });
});

it("starts a scrub again that has given way to a peer's copy, but only ten times", async () => {
  const { harness } = await startFilled();
  const cancelled = Object.assign(new Error("cancelled"), { code: "mvcc/copy-cancelled" });
  const scrubs = vi.spyOn(harness.member(m1).state.mvcc, "scrub").mockRejectedValueOnce(cancelled);
  await scrub(harness, m1);
  expect([scrubs.mock.calls.length, conditionOf(harness, m1)?.scrubError]).toEqual([2, ""]);
  scrubs.mockClear().mockRejectedValue(cancelled);
  await scrub(harness, m1);
  expect([scrubs.mock.calls.length, conditionOf(harness, m1)?.scrubError]).toEqual([10, "cancelled"]);
});

describe("a corrupt member", () => {
  it("is not repaired again when its fresh copy fails at the same record", async () => {
    const { harness } = await startFilled();
    await restartCorrupted(harness, m2);
    await harness.ask(m2, "KV/Range", { key: "precious" });
    await expectRepaired(harness, m2);
    await restartCorrupted(harness, m2);
    expect(await harness.ask(m2, "KV/Range", { key: "precious" })).toMatchObject(unavailable);
    await expectStaying(harness, m2);
    expect(conditionOf(harness, m2)).toMatchObject({ repairs: 1n, probableBug: expect.stringContaining("precious") });
  });

  it.each(["a read", "an entry"])("keeps voting until the quorum can spare it, after %s has failed", async (what) => {
    const { harness } = await startFilled();
    await restartCorrupted(harness, m2);
    await makeLeader(harness, m2);
    await stop(harness, m3);
    if (what === "a read") await harness.ask(m2, "KV/Range", { key: "precious" });
    else await harness.must(m1, "KV/Txn", comparing("precious", value));
    await expectStaying(harness, m2);
    expect(conditionOf(harness, m2)).toMatchObject({ halted: what === "an entry" });
    await harness.must(m1, "KV/Put", { key: "meanwhile", value: "1" });
    await harness.start(m3);
    await expectRepaired(harness, m2);
    expect(await harness.must(m2, "KV/Range", { key: "meanwhile" })).toMatchObject({ count: 1n });
  });

  it.each([1, 3])("stays after a read of a zeroed page, if the quorum of %i depends on it", async (members) => {
    const { harness } = await startFilled({}, members);
    await stop(harness, m1, ...(members > 1 ? [m3] : []));
    const file = readFileSync(databaseOf(harness, m1));
    const page = file.indexOf(value) - (file.indexOf(value) % 4096);
    writeFileSync(databaseOf(harness, m1), file.fill(0, page, page + 4096));
    await harness.start(m1);
    await harness.led();
    expect(await harness.ask(m1, "KV/Range", { key: "precious" })).toMatchObject(unavailable);
    await expectStaying(harness, m1);
    expect(conditionOf(harness, m1)).toMatchObject({ corruption: expect.stringContaining("malformed") });
    await harness.must(m1, "KV/Put", { key: "meanwhile", value: "1" });
    expect(await harness.must(m1, "KV/Range", { key: "k59" })).toMatchObject({ count: 1n });
  });

  it("diverts its clients while it applies nothing and another member does", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, isAutoRepairOn: false } });
    await restartCorrupted(harness, m2);
    await harness.must(m1, "KV/Txn", comparing("precious", value));
    await harness.cluster.until(() => harness.diverting.has(m2));
    await stop(harness, m1, m3);
    await harness.cluster.until(() => harness.diverting.size === 0);
  });

  it("leaves although the quorum depends on it, once it applies nothing and has no memory for entries", async () => {
    const { harness } = await startFilled({ catchUpBytes: 50_000 });
    await restartCorrupted(harness, m2);
    await makeLeader(harness, m1);
    await stop(harness, m3);
    await harness.must(m1, "KV/Txn", comparing("precious", value));
    await expectStaying(harness, m2);
    const data = new DataGenerator(3);
    for (let i = 0; i < 20; i++) await harness.ask(m1, "KV/Put", { key: "large", value: data.token(5000) });
    await harness.must(await harness.led(), "KV/Put", { key: "later", value: "1" });
    await expectRepaired(harness, m2);
  });

  it("keeps voting until the quorum can spare it, after a write to its database has failed", async () => {
    const { harness } = await startFilled();
    await makeLeader(harness, m2);
    await stop(harness, m3);
    failNextWrite(harness, m2);
    await harness.must(m1, "KV/Put", { key: "unwritten", value: "1" });
    await expectStaying(harness, m2);
    expect(await harness.ask(m2, "KV/Range", { key: "k1", serializable: true })).toMatchObject(unavailable);
    await harness.must(m1, "KV/Put", { key: "meanwhile", value: "1" });
    await expectStaying(harness, m2);
    expect(harness.leader).toBe(m1);
    await harness.start(m3);
    await expectRepaired(harness, m2);
    expect(await harness.must(m2, "KV/Range", { key: "meanwhile", rangeEnd: "v" })).toMatchObject({ count: 3n });
  });

  it("can be stopped after a write to its database has failed", async () => {
    const { harness } = await startFilled({}, 2);
    failNextWrite(harness, m2);
    await harness.must(m1, "KV/Put", { key: "unwritten", value: "1" });
    await harness.cluster.until(() => conditionOf(harness, m2)?.halted === true);
    await stop(harness, m2);
    await harness.start(m2);
    expect(await harness.must(m2, "KV/Range", { key: "unwritten" })).toMatchObject({ count: 1n });
  });

  it.each([
    ["two", [m1, m2], 1n],
    ["all", [m1, m2, m3], 0n],
  ])("never costs the quorum when %s members find corruption at once", async (_, corrupted, repairs) => {
    const { harness } = await startFilled();
    await restartCorrupted(harness, ...corrupted);
    for (const id of corrupted) harness.begin(id, "KV/Range", { key: "precious", serializable: true });
    for (let step = 0; step < 1000; step++) {
      await harness.cluster.advance(20);
      expect(harness.cluster.running.length).toBeGreaterThan(1);
    }
    for (const id of corrupted) expect(conditionOf(harness, id)).toMatchObject({ repairs });
    await harness.must(m1, "KV/Put", { key: "later", value: "1" });
  });

  it("comes back and stays when its sources turn out to be corrupt too, and deletes nothing", async () => {
    const { harness, lines } = await startFilled();
    await restartCorrupted(harness, m1, m2, m3);
    await harness.must(m1, "Insight/Scrub", {});
    await harness.cluster.advance(25_000);
    await expectStaying(harness, m1, m2, m3);
    expect(lines.filter(({ message }) => message === "restarting to repair the database")).toHaveLength(1);
    for (const id of [m1, m2, m3]) {
      expect(readFileSync(databaseOf(harness, id), "latin1")).toContain(value.toUpperCase());
      expect(await harness.must(id, "KV/Range", { key: "k", rangeEnd: "l" })).toMatchObject({ count: 60n });
      const line = lines.findLast(({ member, message }) => member === id && /not repaired automatically/.test(message));
      expect(line?.fields).toMatchObject({
        error: expect.stringContaining("precious"),
        advice: expect.stringContaining("restore a backup"),
      });
    }
  });

  it("serves on as the only voter beside a learner that never started", async () => {
    const { harness } = await startFilled({}, 1);
    await harness.must(m1, "Cluster/MemberAdd", { peerURLs: ["http://10.0.0.9:2380"], isLearner: true });
    await restartCorrupted(harness, m1);
    expect(await harness.ask(m1, "KV/Range", { key: "precious" })).toMatchObject(unavailable);
    await expectStaying(harness, m1);
    await harness.must(m1, "KV/Put", { key: "later", value: "1" });
  });

  it("outlives a hash and a compaction that meet an overwritten record, and is then intact", async () => {
    const { harness } = await startFilled({}, 1);
    await harness.must(m1, "KV/Put", { key: "precious", value: "newer" });
    await restartCorrupted(harness, m1);
    expect(await harness.ask(m1, "Maintenance/HashKV", {})).toMatchObject(unavailable);
    await compact(harness, m1);
    await expectStaying(harness, m1);
    await scrub(harness, m1);
    expect(conditionOf(harness, m1)).toMatchObject({ corruption: "", scrubError: "" });
    await harness.must(m1, "Maintenance/HashKV", {});
  });

  it("learns of corruption that the store meets in the background", async () => {
    const { harness } = await startFilled({}, 1);
    await restartCorrupted(harness, m1);
    await compact(harness, m1);
    await harness.cluster.advance(1000);
    expect(conditionOf(harness, m1)?.corruption).toMatch(/./);
  });

  it("counts as absent in the check of a removal while it is repaired", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, repairsMax: 100 } });
    await stop(harness, m3);
    rmSync(databaseOf(harness, m3));
    for (const id of [m1, m2])
      Object.defineProperty(harness.member(id).core.integrity.corruptionHandler, "isCorrupt", { value: true });
    harness.launch(m3);
    await harness.cluster.advance(6000);
    expect(await harness.ask(m1, "Cluster/MemberRemove", { ID: m2 })).toMatchObject({
      error: { message: "etcdserver: unhealthy cluster" },
    });
    await harness.must(m1, "Cluster/MemberRemove", { ID: m3 });
  });
});

describe("a lost write", () => {
  /** Gives a page the content that it had before `change`. */
  async function loseWrite(
    harness: ClusterHarness,
    id: MemberId,
    isPage: (page: Buffer) => boolean,
    change: () => Promise<unknown>,
  ) {
    const path = databaseOf(harness, id);
    await harness.level();
    await stop(harness, id);
    const before = readFileSync(path);
    await harness.start(id);
    await change();
    await harness.level();
    await stop(harness, id);
    const after = readFileSync(path);
    const pages = Array.from({ length: before.length / 4096 }, (_, page) => page * 4096);
    const at = pages.find((start) => isPage(before.subarray(start, start + 4096))) as number;
    expect(after.subarray(at, at + 4096).equals(before.subarray(at, at + 4096))).toBe(false);
    before.copy(after, at, at, at + 4096);
    writeFileSync(path, after);
    await harness.start(id);
  }

  it("of the key index keeps a single member from serving the overwritten value", async () => {
    const { harness } = await startFilled({}, 1);
    // An index page begins with 10, a page of the history with 13.
    const isIndex = (page: Buffer) => page[0] === 10 && page.includes("precious");
    await loseWrite(harness, m1, isIndex, () => harness.must(m1, "KV/Put", { key: "precious", value: "newer" }));
    await scrub(harness, m1);
    expect(await harness.ask(m1, "KV/Range", { key: "precious", serializable: true })).toMatchObject(unavailable);
    expect(await harness.ask(m1, "KV/Put", { key: "precious", value: "3" })).toMatchObject(unavailable);
    await harness.cluster.until(() => existsSync(`${databaseOf(harness, m1)}.suspect`));
  });

  /** The same for the role "auditor" at m3, with a valid digest, as after a loss under a release that kept none. */
  async function loseRoleWrite(harness: ClusterHarness, change: () => Promise<unknown>) {
    const path = databaseOf(harness, m3);
    await harness.level();
    const value = harness.member(m3).state.mvcc.bucket("authRoles").get("auditor");
    await change();
    await harness.level();
    await stop(harness, m3);
    expect(inspectDatabase(path).bucket("authRoles").get("auditor")).not.toHaveLength(value?.length ?? 0);
    changeBuckets(path, [{ bucket: "authRoles", key: "auditor", value }]);
    await harness.start(m3);
  }

  it("of a side table keeps a single member from starting with a revoked permission", async () => {
    const { harness } = await startFilled({}, 1);
    await harness.must(m1, "Auth/RoleAdd", { name: "auditor" });
    await harness.must(m1, "Auth/RoleGrantPermission", { name: "auditor", perm: { key: "secret" } });
    const revoke = () => harness.must(m1, "Auth/RoleRevokePermission", { role: "auditor", key: "secret" });
    await expect(loseWrite(harness, m1, (page) => page.includes("auditor"), revoke)).rejects.toThrow("was lost");
  });

  it("of a side table is found by comparison with the others, and repaired", async () => {
    const { harness } = await startFilled();
    await harness.must(m1, "Auth/RoleAdd", { name: "auditor" });
    const grant = { name: "auditor", perm: { permType: 0, key: "secret" } };
    await harness.must(m1, "Auth/RoleGrantPermission", grant);
    const revoke = () => harness.must(m1, "Auth/RoleRevokePermission", { role: "auditor", key: "secret" });
    await loseRoleWrite(harness, revoke);
    expect(await harness.must(m3, "Auth/RoleGet", { role: "auditor" })).toHaveProperty("perm.0");
    await scrub(harness, m1);
    expect(conditionOf(harness, m1)).toMatchObject({ scrubError: "", corruption: "" });
    await scrub(harness, m3);
    await expectRepaired(harness, m3);
    expect(conditionOf(harness, m3)?.repairReason).toBe("a majority of the members has different users and roles");
    expect(await harness.must(m3, "Auth/RoleGet", { role: "auditor" })).not.toHaveProperty("perm.0");
  });

  it("of a side table is not forgotten in a restart", async () => {
    const { harness } = await startFilled({ integrity: { ...integrity, isAutoRepairOn: false } });
    await harness.must(m1, "Auth/RoleAdd", { name: "auditor" });
    const grant = () => harness.must(m1, "Auth/RoleGrantPermission", { name: "auditor", perm: { key: "secret" } });
    await loseRoleWrite(harness, grant);
    await scrub(harness, m3);
    await stop(harness, m3);
    await harness.cluster.finished(harness.cluster.start(m3));
    await harness.cluster.advance(3000);
    expect(await harness.ask(m3, "KV/Range", { key: "k1", serializable: true })).toMatchObject(unavailable);
    await harness.must(m1, "Insight/Repair", { memberId: m3 });
    await expectRepaired(harness, m3);
    expect(conditionOf(harness, m3)).toMatchObject({ halted: false });
  });

  it("is never reported by intact members that lag behind each other", async () => {
    const { harness, lines } = await startFilled();
    const data = new DataGenerator(2);
    for (let round = 1; round <= 40; round++) {
      const at = data.pick([m1, m2, m3]);
      harness.begin(at, "Lease/LeaseGrant", { ID: BigInt(round), TTL: 60n });
      harness.begin(at, "KV/Put", { key: `k${round % 7}`, value: data.token(20), lease: BigInt(round - 1) });
      harness.begin(at, "Lease/LeaseRevoke", { ID: BigInt(round - 2) });
      harness.begin(
        at,
        round % 2 === 0 ? "Auth/RoleAdd" : "Auth/RoleDelete",
        round % 2 === 0 ? { name: "r" } : { role: "r" },
      );
      if (round % 3 === 0)
        harness.begin(at, "KV/Compact", { revision: BigInt(harness.member(at).state.mvcc.revision) });
      for (const id of [m1, m2, m3]) harness.begin(id, "Insight/Scrub", {});
      await harness.cluster.advance(data.int(1, 40));
    }
    await harness.cluster.advance(2000);
    expect(lines.filter(({ message }) => /corrupt|scrub failed/.test(message))).toEqual([]);
    expect(lines.filter(({ message }) => message === "finished scrub").length).toBeGreaterThan(20);
  });
});
