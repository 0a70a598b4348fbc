import { createHash } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import {
  InternalRaftRequest,
  RaftpbConfChange,
  type RaftpbEntry,
  RaftpbEntryType,
  RaftpbSnapshot,
  SnappbSnapshot,
} from "@quorate/proto";
import { crc32c } from "@node-rs/crc32";
import { decodeConfChange, decodeEntry } from "@quorate/raft";
import { readLog, RealDisk } from "@quorate/wal";
import { afterEach, describe, expect, it } from "vitest";
import {
  type EtcdDatabase,
  hashKvOf,
  importEtcd,
  type ImportOptions,
  openDatabaseFile,
  readMeta,
  writeEtcdFile,
  writeEtcdLog,
} from "../src/index.js";
import { golden } from "./golden.js";
import { ports, removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

const member = 0xb368905cc7f4b74cn as MemberId;
const cluster = 0x1234n as ClusterId;
/** The last entry of the recorded database. */
const applied = 620;

const request = (content: Partial<InternalRaftRequest>): Partial<RaftpbEntry> => ({
  Type: RaftpbEntryType.EntryNormal,
  Data: InternalRaftRequest.encode({ header: { ID: 1n, username: "", authRevision: 0n }, ...content }),
});
const put = request({ put: { key: Buffer.from("k"), value: Buffer.from("v") } as never });
const addLearner: Partial<RaftpbEntry> = {
  Type: RaftpbEntryType.EntryConfChange,
  Data: RaftpbConfChange.encode({ type: 3, nodeId: 9n, context: Buffer.from('{"id":9,"peerURLs":["http://x:1"]}') }),
};

const confChange = (type: number, id: number, context?: object): Partial<RaftpbEntry> => ({
  Type: RaftpbEntryType.EntryConfChange,
  Data: RaftpbConfChange.encode({
    type,
    nodeId: BigInt(id),
    context: Buffer.from(context ? JSON.stringify(context) : ""),
  }),
});
const urls = (host: string) => ({ peerURLs: [`http://${host}:1`] });
const [add, remove, update, learn] = [0, 1, 2, 3];

/** A request of the v2 API. @param more further fields, encoded. */
function v2(method: string, path: string, more: readonly number[] = []): Partial<RaftpbEntry> {
  const text = (tag: number, value: string) => [tag, value.length, ...Buffer.from(value)];
  return {
    Type: RaftpbEntryType.EntryNormal,
    Data: Uint8Array.from([0x08, 1, ...text(0x12, method), ...text(0x1a, path), ...more]),
  };
}
const [isRecursive, ifPreviousIndex] = [
  [0x60, 1],
  [0x38, 5],
];

type Changes = Readonly<{
  /** Entries of bucket `meta`, in hexadecimal; undefined takes one away. */
  meta?: Record<string, string | undefined>;
  clusterVersion?: string;
  first?: number;
  /** The first entries of the log; puts fill it up to the database. */
  begin?: readonly Partial<RaftpbEntry>[];
  later?: readonly Partial<RaftpbEntry>[];
  snapshot?: EntryId;
}>;

/** The directory of a stopped etcd: the recorded database, and a log that has a little more. */
function buildEtcd({
  meta = {},
  clusterVersion = "3.7.0",
  first = applied - 5,
  begin = [],
  later = [put, addLearner],
  snapshot,
}: Changes = {}): ImportOptions {
  const dataDir = `${scratchDirectory()}/old`;
  mkdirSync(`${dataDir}/member/snap`, { recursive: true });
  const buckets = {
    ...golden.buckets,
    cluster: [[hex("clusterVersion"), hex(clusterVersion)]],
    meta: golden.buckets.meta?.flatMap(([key, value]) => {
      const changed = key in meta ? meta[key] : value;
      return changed === undefined ? [] : [[key, changed]];
    }),
  };
  const database: EtcdDatabase = {
    names: Object.keys(buckets).sort(),
    entries: (name) =>
      (buckets[name as "meta"] ?? []).map(([key = "", value = ""]) => [
        Buffer.from(key, "hex"),
        Buffer.from(value, "hex"),
      ]),
  };
  writeFileSync(`${dataDir}/member/snap/db`, "");
  writeEtcdFile(database, `${dataDir}/member/snap/db`);
  const earlier = Array.from({ length: Math.max(0, applied - first + 1) }, (_, at) => begin[at] ?? put);
  const entries = [...earlier, ...later].map((entry, i) => ({
    ...entry,
    Index: BigInt(Math.min(first, applied + 99) + i),
    Term: 2n,
  })) as RaftpbEntry[];
  const hardState = { term: 3 as Term, vote: member, commit: (applied + 1) as LogIndex };
  const log = { kind: "etcd", member, cluster, hardState, snapshot, entries, tornBytes: 0 } as const;
  writeEtcdLog(`${dataDir}/member/wal`, log);
  return { from: { dataDir, walDir: undefined }, to: { dataDir: `${scratchDirectory()}/new`, walDir: undefined } };
}

const fingerprint = (directory: string): string =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map(
      (one) =>
        `${one.name} ${createHash("sha256")
          .update(readFileSync(`${one.parentPath}/${one.name}`))
          .digest("hex")}`,
    )
    .sort()
    .join("\n");

describe("importEtcd", () => {
  it("takes over the database, and what the log has beyond it", async () => {
    const options = buildEtcd();
    const before = fingerprint(options.from.dataDir);
    const result = await importEtcd(options, ports);
    expect(result).toEqual({ member, cluster, revision: golden.current_revision, entriesInLog: 2 });
    expect(fingerprint(options.from.dataDir), "the old directory is as it was").toBe(before);

    const database = openDatabaseFile(`${options.to.dataDir}/member/snap/db`);
    expect(readMeta(database)).toMatchObject({ appliedIndex: applied, appliedTerm: 2 });
    for (const { revision, hash } of golden.hashkv_after_restore) {
      expect(hashKvOf(database, revision)).toMatchObject({ hash });
    }
    database.close();

    const log = readLog(
      { directory: `${options.to.dataDir}/member/wal` },
      { disk: new RealDisk(), logger: ports.logger },
    );
    const [first, second] = (log?.entries ?? []).map(({ data }) => decodeEntry(data));
    expect(first).toMatchObject({ index: applied + 1, term: 2, kind: "normal", data: Uint8Array.from(put.Data ?? []) });
    const change = decodeConfChange("conf-change", second?.data ?? new Uint8Array(0));
    expect(change).toMatchObject({ change: { kind: "add-learner", member: 9n } });
    expect(JSON.parse(Buffer.from(change.context).toString())).toMatchObject({ id: "9", peerURLs: ["http://x:1"] });
  });

  it.each<[string, Changes]>([
    ["that began empty", { meta: { [hex("term")]: undefined } }],
    ["that began with the snapshot of a later version", { clusterVersion: "3.4.0" }],
    ["that was made of such a snapshot and never ran", { meta: { [hex("term")]: "0000000000000007" } }],
  ])("asks log and snapshot, not the database, for the members of an etcd 3.4 %s", async (_, changes) => {
    const snapshot = { index: (applied - 3) as LogIndex, term: 2 as Term };
    const options = buildEtcd({ ...changes, first: applied - 2, snapshot });
    const node = (value: object) => ({ Value: JSON.stringify(value) });
    const one = { raftAttributes: node({ peerURLs: ["http://one:1"] }), attributes: node({ name: "one" }) };
    const tree = { members: { Children: { a: { Children: one } } }, removed_members: { Children: { b: {} } } };
    const data = RaftpbSnapshot.encode({
      data: Buffer.from(JSON.stringify({ Root: { Children: { 0: { Children: tree } } } })),
    });
    const path = `${options.from.dataDir}/member/snap/0000000000000002-${(applied - 3).toString(16).padStart(16, "0")}.snap`;
    await expect(importEtcd(options, ports)).rejects.toThrow(/^datadir\/corrupt .*it names the members/);
    writeFileSync(path, SnappbSnapshot.encode({ crc: crc32c(data), data }));
    await importEtcd(options, ports);
    const database = openDatabaseFile(`${options.to.dataDir}/member/snap/db`);
    const texts = (bucket: string) => [...database.entries(bucket)].map(([, value]) => Buffer.from(value).toString());
    expect(texts("members")).toEqual(['{"id":10,"peerURLs":["http://one:1"],"name":"one"}']);
    expect(texts("members_removed")).toEqual(["removed"]);
    database.close();
  });

  it("gives a change of the members that etcd 3.4 has refused no effect", async () => {
    const begin = [
      confChange(add, 1, urls("a")),
      confChange(add, 2, urls("b")),
      confChange(add, 3, urls("a")), // its URL is taken
      confChange(add, 2, urls("c")), // its id is taken
      confChange(update, 2, urls("a")),
      confChange(update, 4, urls("d")), // no such member
      confChange(add, 4, { isPromote: true }),
      confChange(remove, 5),
      confChange(learn, 5, { ...urls("e"), isLearner: true }), // accepted: 5 was never removed
      confChange(learn, 6, { ...urls("f"), isLearner: true }), // one learner too many
      confChange(add, 7, urls("g")),
      confChange(remove, 7),
      confChange(add, 7, urls("g")), // a removed id never returns
      confChange(update, 1, urls("z")),
    ];
    const options = buildEtcd({ clusterVersion: "3.4.0", first: 1, begin });
    await importEtcd(options, ports);
    const database = openDatabaseFile(`${options.to.dataDir}/member/snap/db`);
    expect([...database.entries("members")].map(([, value]) => JSON.parse(Buffer.from(value).toString()))).toEqual([
      { id: 1, ...urls("z") },
      { id: 2, ...urls("b") },
      { id: 5, ...urls("e"), isLearner: true },
    ]);
    expect([...database.entries("members_removed")].map(([key]) => Buffer.from(key).toString())).toEqual(["7"]);
    database.close();
    const log = readLog(
      { directory: `${options.to.dataDir}/member/wal` },
      { disk: new RealDisk(), logger: ports.logger },
    );
    const { context } = decodeConfChange("conf-change", decodeEntry(log?.entries[1]?.data ?? new Uint8Array(0)).data);
    expect(JSON.parse(Buffer.from(context).toString()), "the start refuses the second learner").toMatchObject({
      learnersMax: 1,
    });
  });

  it("refuses keys of the v2 API unless it is told to skip them", async () => {
    const begin = [v2("PUT", "/1/a"), v2("PUT", "/1/b"), v2("DELETE", "/1/b", ifPreviousIndex)];
    const options = buildEtcd({ begin, later: [v2("POST", "/1/queue")] });
    await expect(importEtcd(options, ports)).rejects.toMatchObject({
      fault: { code: "datadir/v2-keys", count: 3, examples: ["/a", "/b", "/queue/*"] },
    });
    expect(existsSync(options.to.dataDir)).toBe(false);
    expect(await importEtcd({ ...options, skipsV2Keys: true }, ports)).toMatchObject({ entriesInLog: 1 });
  });

  it("ignores v2 keys that were deleted, or only read", async () => {
    const begin = [v2("PUT", "/1/a"), v2("PUT", "/1/d/e"), v2("QGET", "/1/c"), v2("DELETE", "/1/a")];
    const options = buildEtcd({ begin, later: [v2("DELETE", "/1/d", isRecursive)] });
    expect(await importEtcd(options, ports)).toMatchObject({ member });
  });

  it("refuses a directory that is written to meanwhile", async () => {
    const options = buildEtcd();
    const importing = importEtcd(options, ports);
    utimesSync(`${options.from.dataDir}/member/snap/db`, 1, 1);
    await expect(importing).rejects.toThrow(/^datadir\/changed/);
    expect(readdirSync(options.to.dataDir)).toEqual([]);
  });

  it.each<[string, RegExp, (options: ImportOptions) => void, Changes]>([
    [
      "a log that goes on too late",
      /^datadir\/log-mismatch .*the database ends with entry 620, the log goes on with entry 625/,
      () => {},
      { first: applied + 5 },
    ],
    ["a committed entry that is nowhere", /^datadir\/log-mismatch .*entry 621 is committed/, () => {}, { later: [] }],
    [
      "a second learner that etcd 3.6 may have refused",
      /^datadir\/log-mismatch .*entry 622 adds a further learner/,
      () => {},
      { later: [addLearner, confChange(learn, 10, urls("y"))] },
    ],
    [
      "a later version of etcd",
      /^datadir\/newer .*version=3\.8\.0/,
      () => {},
      { meta: { [hex("storageVersion")]: hex("3.8.0") } },
    ],
    ["no database", /^datadir\/missing path=.*snap\/db/, ({ from }) => void removeDatabase(from.dataDir), {}],
    [
      "a database cut short",
      /^datadir\/corrupt .*it is cut short/,
      ({ from }) => truncateSync(`${from.dataDir}/member/snap/db`, 50_000),
      {},
    ],
    [
      "a directory that is not empty",
      /^datadir\/not-empty/,
      ({ to }) => void mkdirSync(`${to.dataDir}/mine`, { recursive: true }),
      {},
    ],
  ])("makes nothing of %s", async (_, wanted, damage, changes) => {
    const options = buildEtcd(changes);
    damage(options);
    await expect(importEtcd(options, ports)).rejects.toThrow(wanted);
    expect(existsSync(`${options.to.dataDir}/member`)).toBe(false);
  });
});

function hex(text: string): string {
  return Buffer.from(text).toString("hex");
}

function removeDatabase(dataDir: string): void {
  rmSync(`${dataDir}/member/snap/db`);
}
