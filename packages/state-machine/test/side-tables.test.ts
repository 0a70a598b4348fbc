// Every replicated table through every kind of copy. The expectations do not come from the tables' declaration.
import { writeFile } from "node:fs/promises";
import { DatabaseSync } from "node:sqlite";
import { type ClusterId, type LogIndex, type MemberId, silentLogger } from "@quorate/common";
import { convertInThread, etcdCopy, fingerprintOf, openDatabaseFile, restoreSnapshot } from "@quorate/datadir";
import { memberPaths, restoreBuiltDatabase, type SideTable, sideTablesWhere } from "@quorate/datadir/internal";
import type { MvccOptions, StoreCopy } from "@quorate/mvcc";
import { AlarmRequest_AlarmAction as Action, AlarmType } from "@quorate/proto";
import { NamedValueChange, NamedValueChanges } from "@quorate/proto/internal";
import { assert, expect, it } from "vitest";
import {
  EntryField,
  encodeEntry,
  encodeMigrationFinish,
  loadConfState,
  type MemberState,
  reloadState,
} from "../src/index.js";
import { openScratchDatabase } from "../src/replay.js";
import { authSetup, clock, memberRecord, scratchPath, TestState } from "./support/test-state.js";

const [first, learner, removed, successor] = [1n, 2n, 3n, 9n] as [MemberId, MemberId, MemberId, MemberId];

const witness = { url: "s3://bucket/prefix", id: "5f".repeat(16) };

const quota = NamedValueChange.create({
  kind: "quota",
  name: Buffer.from("\0\xff/", "latin1"),
  value: "5 keys",
  author: "root",
  changedAtMs: 7n,
});

/** What a member knows from each table, and what that is after `populate`. */
const tables: Record<SideTable, [read: (state: MemberState) => unknown, expected: unknown]> = {
  alarm: [({ alarms }) => alarms.list(AlarmType.NONE), [{ memberID: first, alarm: AlarmType.NOSPACE }]],
  auth: [({ auth }) => [auth.isEnabled, auth.revision], [true, 7]],
  authRoles: [({ auth }) => auth.role("writer")?.grants.map(({ access }) => access), [1]],
  authUsers: [({ auth }) => [auth.user("root")?.passwordHash, auth.user("ann")?.roles], ["hash of root", ["writer"]]],
  cluster: [
    ({ membership, namedValues }) => [
      membership.clusterVersion,
      [...namedValues.all("quota")],
      namedValues.version > 0n,
    ],
    ["3.7.0", [["\0\xff/", { value: "5 keys", author: "root", changedAtMs: 7 }]], true],
  ],
  lease: [({ lessor }) => lessor.records(), [expect.objectContaining({ id: -200n, ttlSeconds: 60 })]],
  members: [({ membership }) => membership.list(), [memberRecord(first), memberRecord(learner, true)]],
  members_removed: [({ membership }) => membership.isRemoved(removed), true],
  meta: [({ mvcc }) => [loadConfState(mvcc)?.voters, loadConfState(mvcc)?.learners], [[first], [learner]]],
  migration: [({ compatibility }) => compatibility.isFinished, true],
  witness: [({ membership }) => membership.witness ?? "none", witness],
};

function withMembers(options?: Partial<MvccOptions>, hasWitness = true): TestState {
  const source = new TestState(options);
  for (const id of [first, learner, removed]) source.add(memberRecord(id, id === learner));
  if (hasWitness) source.change({ kind: "witness", witness });
  source.change({ kind: "remove", id: removed });
  return source;
}

async function populate(options?: Partial<MvccOptions>, hasWitness = true): Promise<TestState> {
  const source = withMembers(options, hasWitness);
  await source.mustApply(
    { clusterVersionSet: { ver: "3.7.0" } },
    encodeMigrationFinish([first, learner], { proposer: 1, serial: 1 }),
    { leaseGrant: { ID: -200n, TTL: 60n } },
    { put: { key: Buffer.from("a"), value: Buffer.from("value"), lease: -200n } },
    { alarm: { action: Action.ACTIVATE, memberID: first, alarm: AlarmType.NOSPACE } },
    ...authSetup,
    encodeEntry(EntryField.namedValues, NamedValueChanges.encode({ changes: [quota] }), { proposer: 1, serial: 2 }),
  );
  return source;
}

async function save(making: Promise<StoreCopy | undefined>): Promise<string> {
  const [copy, path] = [await making, scratchPath()];
  assert(copy !== undefined);
  await writeFile(path, copy.chunks(65_536));
  copy.close();
  return path;
}

async function closed({ state, path }: TestState): Promise<string> {
  await state.mvcc.close();
  return path;
}

const open = (path: string): MemberState => new TestState({ path }).state;

async function install(path: string): Promise<MemberState> {
  const { state } = new TestState();
  await state.mvcc.install(path);
  reloadState(state);
  return state;
}

async function restore(snapshot: string, isBuilt = false): Promise<MemberState> {
  const options = {
    snapshot,
    dataDir: scratchPath(),
    walDir: undefined,
    member: successor,
    cluster: 8n as ClusterId,
    members: [memberRecord(successor)],
    skipsDigest: true,
    bumpRevision: undefined,
  };
  const ports = { clock, logger: silentLogger };
  if (isBuilt) await restoreBuiltDatabase(options, { build: async () => snapshot, confirm: async () => {} }, ports);
  else await restoreSnapshot(options, ports);
  return open(memberPaths(options.dataDir).database);
}

async function replay({ log }: TestState): Promise<string> {
  const path = await save(withMembers().state.mvcc.backup());
  const replica = openScratchDatabase(path, { minLeaseTtlSeconds: 2 });
  for (const entry of log) {
    replica.apply(entry, undefined);
    await replica.settle();
  }
  await replica.close();
  return path;
}

async function throughEtcd(source: TestState): Promise<MemberState> {
  const [{ applied }, sent, to] = [source.state.mvcc, scratchPath(), scratchPath()];
  const { v2Store } = await convertInThread({
    kind: "to-etcd",
    from: await closed(source),
    to: sent,
    release: "3.7.1",
  });
  await convertInThread({ kind: "from-etcd", from: sent, to, applied, voters: [first], learners: [learner], v2Store });
  return install(to);
}

type Copy = Readonly<{
  make: (source: TestState) => Promise<MemberState>;
  options?: Partial<MvccOptions>;
  differences?: Partial<Record<SideTable, unknown>>;
}>;
const newCluster = {
  members: [memberRecord(successor)],
  members_removed: false,
  meta: [[successor], []],
  migration: false,
  witness: "none",
};
const threaded = { storeThread: true };
const copies: Record<string, Copy> = {
  "a restart": { make: (source) => closed(source).then(open) },
  "a defragmentation": {
    make: (source) =>
      source.state.mvcc
        .defragment()
        .then(() => closed(source))
        .then(open),
  },
  "a format upgrade": {
    make: (source) =>
      source.state.mvcc
        .upgradeFormat()
        .then(() => closed(source))
        .then(open),
    options: { format: 1 },
  },
  "a copy for a peer": { make: ({ state }) => save(state.mvcc.backup()).then(install) },
  "the live file for a peer": { make: ({ state }) => save(state.mvcc.liveBackup()).then(install), options: threaded },
  "the conversion to and from etcd": { make: throughEtcd, differences: { migration: false, witness: "none" } },
  "the replay of a backup": { make: (source) => replay(source).then(open) },
  "the restore of a backup": { make: async (source) => restore(await replay(source), true), differences: newCluster },
  "the restore of a database file": { make: (source) => closed(source).then(restore), differences: newCluster },
  "the restore of a snapshot": {
    make: ({ state }) => save(state.mvcc.copy(etcdCopy)).then(restore),
    differences: newCluster,
  },
  "the restore of a streamed snapshot": {
    make: ({ state }) => save(state.mvcc.stream(etcdCopy)).then(restore),
    options: threaded,
    differences: newCluster,
  },
};

it.each(Object.entries(copies))("every table passes through %s", async (_, { make, options, differences }) => {
  const copy = await make(await populate(options));
  for (const [name, [read, expected]] of Object.entries(tables))
    expect.soft(read(copy), name).toEqual(differences?.[name as SideTable] ?? expected);
});

it("apply writes exactly the declared tables, and each case above depends on it", async () => {
  using database = new DatabaseSync(await closed(await populate()));
  const written = database.prepare("SELECT DISTINCT name FROM bucket ORDER BY name").all();
  expect(written.map(({ name }) => name)).toEqual(sideTablesWhere(() => true));
  const { state } = new TestState();
  for (const [name, [read, expected]] of Object.entries(tables)) expect(read(state), name).not.toEqual(expected);
});

it("the digests have the values that 0.4.0 computes", async () => {
  // A lease records the index of its entry, so the witness comes last here.
  const source = await populate({}, false);
  const { mvcc, membership } = source.state;
  const txn = mvcc.begin({ ...mvcc.applied, index: (mvcc.applied.index + 1) as LogIndex });
  membership.setWitness(txn, witness);
  txn.commit();
  for (const path of [await save(source.state.mvcc.copy(etcdCopy)), await closed(source)]) {
    const file = openDatabaseFile(path);
    expect.soft(fingerprintOf(file)).toEqual({ digest: "d8660057898c84f28dc0fef814071c1e", revision: 2 });
    file.close();
  }
  const replica = openScratchDatabase(source.path, { minLeaseTtlSeconds: 2 });
  expect.soft(replica.tablesDigest()).toBe("6f6340a8c760a7d8220f4b84e13c8f7afc6e5ed6d8650b1ce4e159447193b004");
  await replica.close();
  using database = new DatabaseSync(source.path);
  expect(database.prepare("SELECT value FROM meta WHERE name = 'bucket_digest'").get()?.value).toBe(4_311_523);
});
