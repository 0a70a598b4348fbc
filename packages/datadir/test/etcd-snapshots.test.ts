import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import type { LogIndex, MemberId, Term } from "@quorate/common";
import { KeyValue } from "@quorate/proto";
import { StoredLease } from "@quorate/proto/internal";
import { changeBuckets } from "@quorate/mvcc/internal";
import * as fc from "fast-check";
import { afterEach, describe, expect, it } from "vitest";
import { type EtcdSnapshot, snapshotFromEtcd } from "../src/conversion/snapshot-from-etcd.js";
import { snapshotToEtcd } from "../src/conversion/snapshot-to-etcd.js";
import { v2StoreJson } from "../src/conversion/v2-store-json.js";
import { copyAsEtcd } from "../src/etcd-copy.js";
import { bucketNames, readMeta, recordKey } from "../src/etcd-database.js";
import { clusterVersionOf } from "../src/etcd-version.js";
import { membersOfV2Tree } from "../src/etcd-log/legacy-members.js";
import { parseV2Tree } from "../src/etcd-log/v2-store.js";
import { type BucketEntry, buildOwnDatabase, DatadirError, hashKvOf, openDatabaseFile } from "../src/index.js";
import { golden, goldenPath } from "./golden.js";
import { removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

const applied = { index: 700 as LogIndex, term: 4 as Term };
const [voter, learner, gone] = [0xb368905cc7f4b74cn, 2n, 3n] as [MemberId, MemberId, MemberId];
const members = [
  { id: learner, name: "", peerURLs: ["http://b:1"], clientURLs: [], isLearner: true },
  { id: voter, name: "a", peerURLs: ["http://a:1"], clientURLs: ["http://a:2"], isLearner: false },
];

function read(path: string) {
  const database = openDatabaseFile(path);
  try {
    const buckets = database.names.map((name) => [name, [...database.entries(name)]] as const);
    const { names } = database;
    return { names, buckets: new Map(buckets), meta: readMeta(database), hash: hashKvOf(database, undefined) };
  } finally {
    database.close();
  }
}

describe("a snapshot for a client", () => {
  it.each([
    ["3.4.0", undefined, "3.4.0", undefined],
    ["3.6.0", undefined, "3.6.0", "3.6.0"],
    ["3.7.0", "3.5.0", "3.5.0", undefined],
    ["3.7.0", "3.6.0", "3.6.0", "3.6.0"],
    ["3.7.0", undefined, "3.7.0", "3.7.0"],
    ["3.0.0", undefined, "3.0.0", "3.7.0"],
  ])("of cluster version %s and target version %s is for %s", (clusterVersion, target, expected, storageVersion) => {
    const [from, to] = [`${scratchDirectory()}/own`, `${scratchDirectory()}/etcd`];
    const membership = { members, removed: [], clusterVersion };
    buildOwnDatabase({ names: [], entries: () => [] }, { from: "", to: from }, { applied, membership });
    if (target) changeBuckets(from, [{ bucket: "meta", key: "storageVersion", value: Buffer.from(target) }]);
    writeFileSync(to, "");
    copyAsEtcd({ from, to });
    const file = openDatabaseFile(to);
    const found = [clusterVersionOf(file), readMeta(file).storageVersion];
    file.close();
    expect(found).toEqual([expected, storageVersion]);
  });
});

describe("snapshotToEtcd", () => {
  const place = (main: number, isDeletion = false) => recordKey({ main, sub: 0, isDeletion });

  /** One live key, another deleted at the revision of the compaction, and a lease with a checkpoint. */
  function send(clusterVersion: string, release: string | undefined, finished = 4) {
    const buckets: Record<string, BucketEntry[]> = {
      key: [
        [place(2), KeyValue.encode({ key: Buffer.from("a"), createRevision: 2n, modRevision: 2n, version: 1n })],
        [place(4, true), KeyValue.encode({ key: Buffer.from("b") })],
      ],
      lease: [[Buffer.alloc(8, 1), StoredLease.encode({ ID: 1n, TTL: 60n, RemainingTTL: 5n, grantedAt: 9n })]],
      meta: [
        [Buffer.from("finishedCompactRev"), place(finished)],
        [Buffer.from("scheduledCompactRev"), place(4)],
      ],
    };
    const [from, to] = [`${scratchDirectory()}/own`, `${scratchDirectory()}/etcd`];
    const membership = { members, removed: [gone], clusterVersion };
    const source = { names: Object.keys(buckets), entries: (name: string) => buckets[name] ?? [] };
    buildOwnDatabase(source, { from: "memory", to: from }, { applied, membership });
    const v2Store = snapshotToEtcd({ from, to, release });
    expect(membersOfV2Tree(parseV2Tree(v2Store))).toEqual(membership);
    return read(to);
  }

  it.each([
    ["3.4.0", "3.4.23", [], undefined, 1],
    ["3.4.0", "3.4.34", [], undefined, 2],
    ["3.4.0", "3.5.33", [], undefined, 2],
    ["3.5.0", undefined, ["confState", "term"], undefined, 1],
    ["3.5.0", "3.5.16", ["confState", "term"], undefined, 2],
    ["3.6.0", "3.6.14", ["confState", "storageVersion", "term"], "3.6.0", 2],
    ["3.7.0", "3.7.1", ["confState", "storageVersion", "term"], "3.7.0", 2],
  ])("writes for cluster version %s and release %s", (cluster, release, keys, storageVersion, records) => {
    const { names, buckets, meta } = send(cluster, release);
    expect(names).toEqual(bucketNames);
    expect(buckets.get("meta")?.map(([key]) => Buffer.from(key).toString())).toEqual(
      [...keys, "consistent_index", "finishedCompactRev", "scheduledCompactRev"].sort(),
    );
    expect(meta).toMatchObject({ appliedIndex: applied.index, storageVersion });
    expect(buckets.get("key")).toHaveLength(records);
    expect(buckets.get("lease")?.map(([, value]) => Buffer.from(value).toString("hex"))).toEqual(["0801103c"]);
  });

  it("lists a learner as a voter if the etcd members do", () => {
    const [from, to] = [`${scratchDirectory()}/own`, `${scratchDirectory()}/etcd`];
    const membership = { members, removed: [], clusterVersion: "3.6.0" };
    buildOwnDatabase({ names: [], entries: () => [] }, { from: "", to: from }, { applied, membership });
    const v2Store = snapshotToEtcd({ from, to, release: "3.6.5", mislistedLearners: [learner] });
    expect(membersOfV2Tree(parseV2Tree(v2Store)).members.map(({ isLearner }) => isLearner)).toEqual([false, false]);
    const [[, stored] = []] = read(to).buckets.get("members") ?? [];
    expect(Buffer.from(stored ?? []).toString()).toBe('{"id":2,"peerURLs":["http://b:1"]}');
  });

  it("keeps the deletion while its compaction is unfinished", () => {
    expect(send("3.4.0", "3.4.23", 2).buckets.get("key")).toHaveLength(2);
  });
});

describe("snapshotFromEtcd", () => {
  function upload(changes: Partial<EtcdSnapshot> = {}): EtcdSnapshot {
    const directory = scratchDirectory();
    copyFileSync(goldenPath, `${directory}/etcd`);
    // The v2 store of an older release has lost the mark of the learner.
    const listed = members.map((member) => ({ ...member, isLearner: false }));
    const v2Store = v2StoreJson({ members: listed, removed: [gone], clusterVersion: "3.5.0" });
    const files = { from: `${directory}/etcd`, to: `${directory}/own` };
    return { ...files, applied, voters: [voter], learners: [learner], v2Store, ...changes };
  }
  const texts = (path: string, bucket: string) =>
    read(path)
      .buckets.get(bucket)
      ?.map(([, value]) => Buffer.from(value).toString());

  it("keeps the data, and takes the place in the log and the members from the message", () => {
    const snapshot = upload();
    expect(snapshotFromEtcd(snapshot)).toEqual([learner]);
    const { meta, hash } = read(snapshot.to);
    expect(hash).toEqual(read(goldenPath).hash);
    expect(meta).toMatchObject({ appliedIndex: 700, appliedTerm: 4, scheduledCompaction: golden.compact_revision });
    expect(texts(snapshot.to, "members")).toEqual([
      '{"id":2,"peerURLs":["http://b:1"],"isLearner":true}',
      `{"id":${voter},"peerURLs":["http://a:1"],"name":"a","clientURLs":["http://a:2"]}`,
    ]);
    expect(texts(snapshot.to, "cluster")).toEqual(["3.5.0"]);
  });

  it("needs no v2 store from 3.6 on", () => {
    const snapshot = upload({ v2Store: new Uint8Array(0), learners: [] });
    snapshotFromEtcd(snapshot);
    expect(texts(snapshot.to, "members")).toEqual(texts(goldenPath, "members"));
    expect(texts(snapshot.to, "cluster")).toEqual(["3.7.0"]);
  });

  it.each<[RegExp, Partial<EtcdSnapshot>]>([
    [/no record of member 63/, { learners: [99n as MemberId] }],
    [/not a database as of entry 5/, { applied: { ...applied, index: 5 as LogIndex } }],
    [/v2-keys/, { v2Store: Buffer.from('{"Root":{"Children":{"1":{"Children":{"a":{"Value":"b"}}}}}}') }],
    [/v2 store/, { v2Store: Buffer.from("{") }],
  ])("refuses with %s", (wanted, changes) => {
    expect(() => snapshotFromEtcd(upload(changes))).toThrow(wanted);
  });

  it("refuses a file that is cut anywhere", async () => {
    const whole = readFileSync(goldenPath);
    const digestBytes = 32;
    const property = fc.property(fc.nat(whole.length - digestBytes - 1), (length) => {
      const snapshot = upload();
      writeFileSync(snapshot.from, whole.subarray(0, length));
      expect(() => snapshotFromEtcd(snapshot)).toThrow(DatadirError);
    });
    await fc.assert(property, { numRuns: 40 });
  });

  it("refuses a file in which a page of the tree is missing", () => {
    const snapshot = upload();
    writeFileSync(snapshot.from, readFileSync(goldenPath).fill(0, 8192));
    expect(() => snapshotFromEtcd(snapshot)).toThrow(/datadir\/corrupt/);
  });
});
