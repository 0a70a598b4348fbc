import { join } from "node:path";
import { FakeUnary } from "@quorate/api/test/fake-call";
import type { LeaseId, MemberId } from "@quorate/common";
import { anonymousCaller } from "@quorate/core/contract";
import { entryFromEtcd, entryToEtcd, readMigration, writeMigration } from "@quorate/datadir";
import { whyUnsafeProposal } from "@quorate/datadir/internal";
import {
  InternalRaftRequest,
  MigrationMember_Kind as Kind,
  MigrationStatusResponse_Phase as Phase,
  RaftpbEntry,
  Writer,
} from "@quorate/proto";
import { encodeMigrationFinish, EntryField, viewEntry } from "@quorate/state-machine";
import { describe, expect, it, vi } from "vitest";
import type { ClusterHarness } from "../support/cluster-harness.js";
import { clusters } from "../support/clusters.js";
import { pathOf } from "../support/method-codec.js";
import { type Ask, guard, logIn, READ, READWRITE, WRITE, withToken } from "../support/guarded.js";
import { entryOf, first, migratingCluster, putWith, second, third } from "../support/migrating-cluster.js";
import type { PlainMessage } from "../support/plain.js";

const mustStart = clusters();
const at =
  (harness: ClusterHarness, member: MemberId): Ask =>
  (method, request, options) =>
    harness.must(member, method, request, options);
const failure = (text: string) => ({ error: { message: expect.stringContaining(text) } });
const op = (kind: string, value: PlainMessage): PlainMessage => ({ request: { kind, value } });
const put = (key: string, more: PlainMessage = {}) => op("requestPut", { key, ...more });
const nested = (...success: PlainMessage[]) => op("requestTxn", { success });
const ann = {
  name: "ann",
  rights: [
    { permType: READWRITE, key: "mine/", rangeEnd: "mine0" },
    { permType: WRITE, key: "blind" },
  ],
};
const alarm = (action: number, type: number) => ({ action, memberID: 1n, alarm: type });
const revisionAt = (harness: ClusterHarness, id: MemberId): number => harness.member(id).state.mvcc.revision;

describe("a migrating cluster", () => {
  it.each(["3.4.23", "3.5.33", "3.6.14", "3.7.1"])("logs only what etcd %s can apply", async (release) => {
    const minor = Number(release.split(".")[1]);
    const maintenance = {
      autoCompaction: { mode: "periodic", retentionMs: 3000 },
      corruptCheckMs: 2000,
      compactHashCheckMs: 2000,
      downgradeCheckMs: 2000,
    } as const;
    const { harness, committed } = await migratingCluster(mustStart, release, { options: { maintenance } });
    const ask = at(harness, second);
    await guard(ask, [ann]);
    const root = await logIn(ask, "root");
    await ask("Auth/UserChangePassword", { name: "ann", password: "annann" }, root);
    expect(await ask("Auth/AuthStatus", {})).toMatchObject({ enabled: true });
    for (const method of ["UserList", "RoleList", "UserGet", "RoleGet"]) {
      await ask(`Auth/${method}`, { name: "ann", role: "ann" }, root);
    }
    for (const [ID, TTL] of [
      [1n, 2n],
      [2n, 2n],
      [3n, 600n],
      [4n, 600n],
    ]) {
      await ask("Lease/LeaseGrant", { ID, TTL }, root);
      await ask("KV/Put", { key: `leased${ID}`, lease: ID }, root);
    }
    await ask("Lease/LeaseRevoke", { ID: 4n }, root);
    await ask("KV/Txn", { success: [nested(put("mine/1"))] }, await logIn(ask, "ann"));
    await ask("KV/DeleteRange", { key: "mine/1" }, root);
    for (const action of [1, 0, 2]) await ask("Maintenance/Alarm", alarm(action, 1), root);
    const before = revisionAt(harness, second);
    await harness.cluster.advance(8000);
    const { member } = await ask("Cluster/MemberAdd", { peerURLs: ["http://a:1"], isLearner: true }, root);
    await ask("Cluster/MemberRemove", { ID: (member as PlainMessage).ID }, root);
    await ask("Cluster/MemberUpdate", { ID: third, peerURLs: ["http://b:1"] }, root);
    const leader = await harness.led();
    await harness.cluster.finished(harness.cluster.stop(leader));
    await harness.start(leader);
    await harness.level();

    const { state } = harness.member(first);
    expect([state.lessor.list(), state.mvcc.revision]).toEqual([[3n], before + 2]);
    expect(state.membership.clusterVersion).toBe(`3.${minor}.0`);
    expect(state.membership.list().map(({ name }) => name)).toEqual(["quorate1", "quorate2", "quorate3"]);
    for (const entry of committed) {
      const sent = entryToEtcd(entry);
      expect(RaftpbEntry.encode(entryToEtcd(entryFromEtcd(sent)))).toEqual(RaftpbEntry.encode(sent));
      if (entry.kind === "normal") expect(whyUnsafeProposal(entry.data, minor)).toBeUndefined();
    }
    const normal = committed.filter(({ kind }) => kind === "normal").map(({ data }) => data);
    const withField = (field: number) => normal.filter((data) => viewEntry(data).field === field);
    expect(withField(minor === 4 ? EntryField.v2 : EntryField.clusterMemberAttrSet).length).toBeGreaterThanOrEqual(3);
    expect(withField(EntryField.compaction)).not.toEqual([]);
    expect(withField(EntryField.leaseCheckpoint)).toEqual([]);
    expect(withField(EntryField.leaseRevoke)).toHaveLength(3);
    const passwords = withField(EntryField.userAdd).map(
      (data) => InternalRaftRequest.decode(data).authUserAdd?.password,
    );
    expect(passwords).toEqual(minor === 4 ? ["annann", "rootroot"] : ["", ""]);
  });

  it("keeps out of the log what etcd would apply differently or exit on", async () => {
    const { harness, committed } = await migratingCluster(mustStart, "3.4.23");
    const ask = at(harness, first);
    await ask("KV/Put", { key: "k" });
    await guard(ask, [ann]);
    const [root, user] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    await harness.cluster.advance(5000);
    const { member } = await ask("Cluster/MemberAdd", { peerURLs: ["http://a:1"], isLearner: true }, root);
    const refuses = async (text: string, method: string, request: PlainMessage, caller = root): Promise<void> => {
      const entries = committed.length;
      expect(await harness.ask(first, method, request, caller)).toMatchObject(failure(text));
      expect(committed).toHaveLength(entries);
    };
    const read = (revision: bigint) => op("requestRange", { key: "k", revision });
    await refuses("future revision", "KV/Txn", { success: [read(99n), put("a")] });
    await refuses("reads at a given revision", "KV/Txn", { failure: [read(2n), put("a")] });
    await refuses("permission denied", "KV/Txn", { success: [read(0n), put("mine/1")] }, user);
    await refuses("permission denied", "KV/Txn", { success: [nested(put("other"))] }, user);
    // An earlier entry may still make the comparison true.
    const compare = [{ key: "mine/flag", target: 3, targetUnion: { kind: "value", value: "on" } }];
    await refuses("permission denied", "KV/Txn", { compare, success: [put("mine/1")], failure: [read(0n)] }, user);
    await refuses("permission denied", "KV/Txn", { success: [put("blind", { prevKv: true })] }, user);
    const reversed = { permType: READ, key: "b", rangeEnd: "a" };
    await refuses("invalid auth management", "Auth/RoleGrantPermission", { name: "ann", perm: reversed });
    await refuses("permission not given", "Auth/RoleGrantPermission", { name: "ann" });
    const deleteAll = op("requestDeleteRange", { key: "a", rangeEnd: "\0" });
    await refuses("ignore_value", "KV/Txn", { success: [deleteAll, put("k", { ignoreValue: true })] });
    await refuses("alarm of type 7", "Maintenance/Alarm", alarm(1, 7));
    await refuses("too many learner", "Cluster/MemberAdd", { peerURLs: ["http://b:1"], isLearner: true });
    await refuses("learner's peer URLs", "Cluster/MemberUpdate", {
      ID: (member as PlainMessage).ID,
      peerURLs: ["http://b:1"],
    });
    for (const peerURLs of [[], ["no URL"]])
      await refuses("URLs are invalid", "Cluster/MemberUpdate", { ID: third, peerURLs });
    await ask("Maintenance/Alarm", alarm(1, 1), root);
    await refuses("database space exceeded", "KV/Txn", { success: [nested(put("a"))] });
    await refuses("permission denied", "KV/DeleteRange", { key: "k" }, user);
    await ask("Maintenance/Alarm", alarm(1, 2), root);
    await ask("Maintenance/Alarm", alarm(2, 2), root);
    await refuses("database space exceeded", "KV/Put", { key: "a" });
  });

  it("refuses a downgrade", async () => {
    const { harness } = await migratingCluster(mustStart, "3.6.14");
    const call = new FakeUnary(pathOf("Maintenance/Downgrade"), {});
    harness.cluster.enter(first, ({ member: { api } }) => {
      api.link.send({
        kind: "downgrade",
        serial: api.register(call),
        caller: anonymousCaller,
        action: 1,
        version: "3.5",
      });
    });
    await harness.cluster.until(() => call.isOver);
    expect(call.status?.message).toBe("quorate: not supported until the migration from etcd is finished: a downgrade");
  });

  it.each([
    ["3.4.23", 0],
    ["3.5.2", 0],
    ["3.5.33", 1],
  ])("issues simple tokens as etcd %s does, and accepts both numbers", async (release, offset) => {
    const { harness, committed } = await migratingCluster(mustStart, release);
    await guard(at(harness, first));
    const { token } = await harness.must(first, "Auth/Authenticate", { name: "root", password: "rootroot" });
    const [nonce, number] = (token as string).split(".");
    const index = committed.at(-1)?.index ?? 0;
    expect(Number(number)).toBe(index - offset);
    for (const one of [index, index - 1])
      await harness.must(second, "KV/Put", { key: "k" }, withToken(`${nonce}.${one}`));
  });
});

describe("an entry proposed through etcd", () => {
  const sneak = { txn: { success: [nested(put("other"))] } };
  const guarded = async (release: string) => {
    const migrating = await migratingCluster(mustStart, release, { keepsEtcd: true });
    await guard(at(migrating.harness, first), [ann]);
    return { ...migrating, authRevision: migrating.harness.member(first).state.auth.revision };
  };

  type Row = [name: string, older: string, newer: string, request: PlainMessage, alarms?: [number, number][]];
  const [activate, clear, noSpace, corrupt] = [1, 2, 1, 2];
  const full: Row[4] = [[activate, noSpace]];
  const damaged: Row[4] = [[activate, corrupt]];
  const halfCleared: Row[4] = [...full, [activate, corrupt], [clear, corrupt]];
  const overridden: Row[4] = [...damaged, ...full];
  const txn = (...success: PlainMessage[]) => ({ txn: { success } });
  const read = (key: string, revision = 0n) => op("requestRange", { key, revision });
  /** How many changes the first member makes for ann's request. The stand-in for etcd applies as 3.7.1. */
  const changesOf = async (release: string, request: PlainMessage, alarms: Row[4] = []) => {
    const migrating = await guarded(release);
    const { harness, proposeAsEtcd, authRevision } = migrating;
    const root = await logIn(at(harness, first), "root");
    await harness.must(first, "KV/Put", { key: "k" }, root);
    for (const [action, type] of alarms) await harness.must(first, "Maintenance/Alarm", alarm(action, type), root);
    await proposeAsEtcd(entryOf(request, { username: "ann", authRevision }));
    const { mvcc, auth } = harness.member(first).state;
    return { ...migrating, changes: mvcc.revision - 2 + auth.revision - authRevision };
  };

  describe.each<Row>([
    ["a nested put without permission", "3.5.27", "3.5.28", sneak],
    ["a put without permission for the previous value", "3.6.10", "3.6.11", txn(put("blind", { prevKv: true }))],
    ["a nested put during NOSPACE", "3.7.0", "3.7.1", txn(nested(put("mine/1"))), full],
    ["a deletion without permission during NOSPACE", "3.5.35", "3.5.36", { deleteRange: { key: "k" } }, full],
    ["a new role without permission during NOSPACE", "3.5.33", "3.6.0", { authRoleAdd: { name: "r" } }, full],
    ["a new role without permission during CORRUPT", "3.5.35", "3.5.36", { authRoleAdd: { name: "r" } }, damaged],
    ["a put after one of two alarms is cleared", "3.5.33", "3.6.0", { put: { key: "mine/1" } }, halfCleared],
    ["a deletion after CORRUPT and then NOSPACE", "3.5.35", "3.6.0", { deleteRange: { key: "k" } }, overridden],
  ])("%s", (_, older, newer, request, alarms) => {
    it.each([
      [older, 1],
      [newer, 0],
    ])("is applied as by etcd %s", async (release, expected) => {
      const { changes, stopped } = await changesOf(release, request, alarms);
      expect([changes, stopped.size]).toEqual([expected, 0]);
    });
  });

  it.each<[string, PlainMessage, Row[4]]>([
    ["reads a future revision", txn(read("mine/1", 99n), put("mine/1")), []],
    ["reads a key without permission", txn(read("k"), put("mine/1")), []],
    ["does so beside a nested put without permission", txn(read("k"), nested(put("other"))), []],
    ["lacks a permission after one of two alarms is cleared", txn(put("other")), halfCleared],
    ["needs space after CORRUPT and then NOSPACE", txn(put("mine/1")), overridden],
    ["deletes after NOSPACE and then CORRUPT", { deleteRange: { key: "k" } }, [...full, ...damaged]],
  ])("is refused as by its etcd member, and stops nobody, if it %s", async (_, request, alarms) => {
    const { harness, stopped, changes } = await changesOf("3.5.16", request, alarms);
    await harness.cluster.advance(12_000);
    expect([changes, stopped.size]).toEqual([0, 0]);
  });

  it("needs a permission during an alarm if its etcd member has restarted since", async () => {
    const { harness, proposeAsEtcd, authRevision } = await changesOf("3.5.16", txn(), full);
    // etcd proposes this at every start. The first member must remember it across its own restart.
    await proposeAsEtcd(entryOf({ clusterMemberAttrSet: { memberID: third, memberAttributes: { name: "etcd" } } }));
    await harness.cluster.finished(harness.cluster.stop(first));
    await harness.start(first);
    await harness.level();
    const addRole = (name: string, through: MemberId) =>
      proposeAsEtcd(entryOf({ authRoleAdd: { name } }, { username: "ann", authRevision, through }));
    await addRole("refused", third);
    await addRole("unchecked", 9n as MemberId);
    for (const id of [first, second]) {
      expect([...harness.member(id).state.auth.roleNames()]).toEqual(["ann", "unchecked"]);
    }
  });

  it("is applied as by 3.7.1 if the etcd members' releases disagree", async () => {
    const { harness, stopped, proposeAsEtcd, authRevision } = await guarded("3.5.27");
    const { compatibility } = harness.member(first).state;
    compatibility.recordPeer(second, { kind: "etcd", version: "3.5.28" });
    await proposeAsEtcd(entryOf(sneak, { username: "ann", authRevision }));
    expect([revisionAt(harness, first), stopped.size]).toEqual([1, 0]);
  });

  it("leaves a majority running when only the etcd member has other data afterwards", async () => {
    const { harness, stopped } = await changesOf("3.5.16", sneak);
    await harness.cluster.advance(12_000);
    expect([revisionAt(harness, first), revisionAt(harness, third), stopped.size]).toEqual([3, 2, 0]);
  });

  it("grants an invalid range as etcd 3.4.23 does, without any right", async () => {
    const { harness, proposeAsEtcd, authRevision } = await guarded("3.4.23");
    const authRoleGrantPermission = { name: "ann", perm: { permType: READ, key: "", rangeEnd: "z" } };
    await proposeAsEtcd(entryOf({ authRoleGrantPermission }, { username: "root", authRevision }));
    expect(harness.member(first).state.auth.revision).toBe(authRevision + 1);
    const user = await logIn(at(harness, first), "ann");
    expect(await harness.ask(first, "KV/Range", { key: "k" }, user)).toMatchObject(failure("permission denied"));
  });

  it("is applied alike by a member that has never met an etcd", async () => {
    const { harness } = await migratingCluster(mustStart, "3.4.23");
    await harness.cluster.finished(harness.cluster.stop(third));
    writeMigration(join(harness.cluster.machine(third).directory, "db"), { etcdReleases: [] });
    await harness.start(third);
    await harness.cluster.advance(2000);
    expect(harness.member(third).state.compatibility.etcdReleases).toEqual(["3.4.23"]);
  });

  it("waits at a swapped member until that knows the release", async () => {
    const { harness, proposeAsEtcd, authRevision } = await guarded("3.5.16");
    const leader = await harness.led();
    const root = await logIn(at(harness, leader), "root");
    if (leader !== second) await harness.must(leader, "Maintenance/MoveLeader", { targetID: second }, root);
    await harness.cluster.finished(harness.cluster.stop(first));
    writeMigration(join(harness.cluster.machine(first).directory, "db"), { etcdReleases: [] });
    await proposeAsEtcd(entryOf(sneak, { username: "ann", authRevision }));
    const facts = vi.spyOn(harness.member(second).state.compatibility, "etcdFacts", "get");
    facts.mockReturnValue({ etcdReleases: [] });
    harness.cluster.clock.after(2000, () => facts.mockRestore());
    await harness.start(first);
    await harness.cluster.advance(3500);
    expect([revisionAt(harness, first), revisionAt(harness, second)]).toEqual([2, 2]);
  });

  it("stops no member if the release has the present behaviour, or all releases refuse it", async () => {
    const { harness, stopped, proposeAsEtcd, authRevision } = await guarded("3.4.45");
    await proposeAsEtcd(entryOf(sneak, { username: "ann", authRevision }));
    const update = {
      txn: { compare: [{ key: "mine/1" }], success: [put("mine/1")], failure: [op("requestRange", { key: "mine/1" })] },
    };
    await proposeAsEtcd(entryOf(update, { username: "ann", authRevision: authRevision - 1 }));
    await proposeAsEtcd(entryOf({ txn: { success: [put("other")] } }, { username: "ann", authRevision }));
    await proposeAsEtcd(entryOf(update, { username: "ann", authRevision }));
    await harness.cluster.advance(6000);
    expect([stopped.size, revisionAt(harness, first)]).toEqual([0, 2]);
  });

  it.each([
    ["3.4.23", true],
    ["3.4.27", false],
  ])("expires a lease under an old auth revision as etcd %s does", async (release, isKept) => {
    const { harness, proposeAsEtcd, authRevision } = await guarded(release);
    const root = await logIn(at(harness, first), "root");
    await harness.must(first, "Lease/LeaseGrant", { ID: 5n, TTL: 60n }, root);
    await harness.must(first, "KV/Put", { key: "k", lease: 5n }, root);
    await proposeAsEtcd(entryOf({ leaseRevoke: { ID: 5n } }, { username: "root", authRevision: authRevision - 1 }));
    const { lessor, compatibility } = harness.member(first).state;
    expect([lessor.has(5n as LeaseId), compatibility.unreplayableIndex > 0]).toEqual([isKept, isKept]);
  });

  it("stops the member if it leaves v2 data behind, unless that costs the quorum", async () => {
    const { harness, stopped, proposeAsEtcd } = await migratingCluster(mustStart, "3.4.23", { keepsEtcd: true });
    const v2 = (method: string) =>
      Buffer.from(`\x08\x01\x12${String.fromCharCode(method.length)}${method}\x1a\x04/1/a`);
    void proposeAsEtcd(v2("PUT"));
    await proposeAsEtcd(v2("DELETE"));
    await harness.cluster.advance(2000);
    expect(stopped.size).toBe(0);
    await proposeAsEtcd(v2("PUT"));
    await harness.cluster.advance(2000);
    expect(stopped.size).toBe(0);
    harness.member(first).state.compatibility.recordPeer(second, { kind: "etcd", version: "3.4.23" });
    await harness.cluster.until(() => stopped.has(first));
    expect(stopped.get(first)).toContain("the key /a of etcd's v2 API");
  });
});

describe("an entry that only etcd's decoder accepts", () => {
  const revisionsAfter = async (entry: Uint8Array) => {
    const { harness, stopped, proposeAsEtcd } = await migratingCluster(mustStart, "3.5.33");
    await proposeAsEtcd(entry);
    await harness.cluster.advance(6000);
    expect(stopped.size).toBe(0);
    expect(harness.member(first).state.compatibility.unreplayableIndex).toBeGreaterThan(0);
    return harness.founders.map((id) => revisionAt(harness, id));
  };
  const groups = (depth: number): string => "a306".repeat(depth) + "a406".repeat(depth);
  const deepTxn = (depth: number): Uint8Array => {
    const writer = new Writer();
    writer.raw(entryOf({}));
    const marks = [6, ...Array.from({ length: depth - 1 }, () => [2, 4]).flat(), 2, 2].map((one) => writer.begin(one));
    writer.raw(Buffer.from("0a016b", "hex"));
    for (const mark of marks.reverse()) writer.end(mark);
    return writer.finish();
  };
  const latin1 = (entry: Uint8Array): Uint8Array =>
    Buffer.from(Buffer.from(entry).toString("latin1").replaceAll("j?rg", "j\xf6rg"), "latin1");

  it.each([
    ["305 nested unknown groups", putWith("k", groups(305))],
    ["50,000 nested unknown groups", putWith("k", groups(50_000))],
    ["a tag of more than 32 bits", putWith("k", "a0868080800100")],
    ["a group that ends with another number", putWith("k", "a306ac06")],
    ["a group that holds another key", putWith("k", "a3060a00ac06")],
    ["152 nested transactions", deepTxn(152)],
    ["1,024 nested transactions", deepTxn(1024)],
  ])("is applied with %s", async (_, entry) => {
    expect(await revisionsAfter(entry)).toEqual([2, 2, 2]);
  });

  it.each([
    ["a group that does not end", putWith("k", "a306")],
    ["5,000 nested transactions", deepTxn(5000)],
  ])("is skipped with %s", async (_, entry) => {
    expect(await revisionsAfter(entry)).toEqual([1, 1, 1]);
  });

  it("is applied with names and passwords that are not UTF-8", async () => {
    const { harness, stopped, proposeAsEtcd } = await migratingCluster(mustStart, "3.4.23");
    await guard(at(harness, first), [ann]);
    const { auth } = harness.member(first).state;
    const send = (username: string, request: PlainMessage) =>
      proposeAsEtcd(latin1(entryOf(request, { username, authRevision: auth.revision })));
    await send("ann", { authRoleAdd: { name: "j?rg" } });
    await send("root", { authUserAdd: { name: "j?rg", password: "j?rg" } });
    await send("root", { authUserGrantRole: { user: "j?rg", role: "ann" } });
    for (const key of ["mine/1", "other"]) await send("j?rg", { put: { key } });
    expect([stopped.size, revisionAt(harness, first), [...auth.roleNames()]]).toEqual([0, 2, ["ann"]]);
    const guess = { name: "j\ufffdrg", password: "j\ufffdrg" };
    expect(await harness.ask(first, "Auth/Authenticate", guess)).toMatchObject(failure("authentication failed"));
  });
});

describe("a member that has joined empty", () => {
  it.each([
    { quotaBytes: 1000, voters: 3, stops: true },
    { quotaBytes: 1000, voters: 2, stops: false },
    { quotaBytes: 10_000_000, voters: 3, stops: false },
  ])("with a quota of $quotaBytes and $voters voters stops: $stops", async ({ quotaBytes, voters, stops }) => {
    const options = { quotaBytes, reportedQuotaBytes: quotaBytes };
    const { harness, stopped } = await migratingCluster(mustStart, "3.5.33", { keepsEtcd: true, options });
    const { cluster } = harness;
    if (voters === 2) {
      await cluster.advance(6000);
      await harness.must(third, "Cluster/MemberRemove", { ID: second });
      await cluster.finished(cluster.stop(second));
    }
    await cluster.finished(cluster.stop(first));
    const database = (): string => join(cluster.machine(first).directory, "db");
    writeMigration(database(), { etcdReleases: ["3.5.33"], isQuotaUnchecked: true });
    await cluster.finished(cluster.start(first));
    await cluster.until(() => stopped.size > 0 || readMigration(database())?.isQuotaUnchecked === undefined);
    await cluster.advance(2000);
    expect([...stopped]).toEqual(stops ? [[first, expect.stringContaining("migration/over-quota")]] : []);
    // A member that has stopped checks again at its next start.
    expect(readMigration(database())?.isQuotaUnchecked).toBe(stops ? true : undefined);
    expect(await harness.must(third, "Maintenance/Alarm", { action: 0 })).toMatchObject({ alarms: [] });
  });
});

describe("finishing a migration", () => {
  it("is refused while a member is etcd or unknown", async () => {
    const { harness } = await migratingCluster(mustStart, "3.4.23");
    await harness.cluster.finished(harness.cluster.stop(third));
    await harness.must(first, "KV/Put", { key: "k" });
    expect(await harness.ask(first, "Migration/Finish", {})).toMatchObject(failure("members do not respond: quorate3"));
    harness.member(first).state.compatibility.recordPeer(third, { kind: "etcd", version: "3.4.23" });
    expect(await harness.ask(first, "Migration/Finish", {})).toMatchObject(failure("etcd members remain: quorate3"));
    expect(await harness.must(first, "Migration/Status", { compareHashes: true })).toMatchObject({
      phase: Phase.MIGRATING,
      canFinish: false,
      hashRevision: 2n,
      nextStep: expect.stringContaining("Stop the etcd member quorate3"),
      members: [
        { kind: Kind.QUORATE, hash: 1 },
        { kind: Kind.QUORATE, hash: 1 },
        { kind: Kind.ETCD, version: "3.4.23", hash: 0 },
      ],
    });
  });

  it("has no effect after a concurrent member add, and its entry does not harm etcd", async () => {
    const { harness, committed } = await migratingCluster(mustStart, "3.4.23");
    await harness.cluster.advance(5000);
    const leader = await harness.led();
    const finish = harness.begin(leader, "Migration/Finish", {});
    await harness.must(leader, "Cluster/MemberAdd", { peerURLs: ["http://a:1"], isLearner: true });
    await harness.cluster.until(() => finish.isOver);
    expect(finish.status?.code).toBe(9);
    const entry = encodeMigrationFinish(harness.founders, { proposer: 9, serial: 9 });
    expect(InternalRaftRequest.decode(entry).alarm).toMatchObject({ action: 0 });
    expect(committed.map(entryToEtcd)).toHaveLength(committed.length);
    expect(harness.member(leader).state.compatibility.isMigrating).toBe(true);
  });

  it("is refused at apply if the entry does not name every member", async () => {
    const { harness, proposeAsEtcd } = await migratingCluster(mustStart, "3.4.23", { keepsEtcd: true });
    await proposeAsEtcd(encodeMigrationFinish([first, second], { proposer: 9, serial: 9 }));
    expect(harness.member(first).state.compatibility.isMigrating).toBe(true);
    await proposeAsEtcd(encodeMigrationFinish(harness.founders, { proposer: 9, serial: 10 }));
    expect(harness.member(first).state.compatibility.isMigrating).toBe(false);
  });

  it("needs root, is idempotent and durable, and brings back Quorate's version and entries", async () => {
    const { harness, committed } = await migratingCluster(mustStart, "3.4.23");
    const ask = at(harness, second);
    await guard(ask, [ann]);
    const [root, user] = [await logIn(ask, "root"), await logIn(ask, "ann")];
    for (const method of ["Migration/Status", "Migration/Finish"]) {
      expect(await harness.ask(second, method, {}, user)).toMatchObject(failure("permission denied"));
    }
    expect(await ask("Migration/Status", {}, root)).toMatchObject({ canFinish: true });
    expect(await ask("Migration/Finish", {}, root)).toMatchObject({ alreadyFinished: false });
    expect(await harness.must(third, "Migration/Finish", {}, root)).toMatchObject({ alreadyFinished: true });
    await ask("Lease/LeaseGrant", { TTL: 2n }, root);
    await harness.cluster.advance(4000);
    expect(await ask("Migration/Status", {}, root)).toMatchObject({ phase: Phase.FINISHED, clusterVersion: "3.7.0" });
    expect(committed.map(({ data }) => viewEntry(data).field)).toContain(EntryField.leaseWork);
    harness.cluster.crash(first, "process");
    await harness.start(first);
    expect(harness.member(first).state.compatibility.isMigrating).toBe(false);
  });

  it("is refused in a cluster that never migrated", async () => {
    const harness = await mustStart({ members: 1 });
    expect(await harness.must(first, "Migration/Status", {})).toMatchObject({ phase: Phase.NONE });
    expect(await harness.ask(first, "Migration/Finish", {})).toMatchObject(failure("no migration is in progress"));
  });
});
