import { existsSync, mkdirSync, readdirSync, rmSync, truncateSync, utimesSync, writeFileSync } from "node:fs";
import type { LogIndex, Term } from "@quorate/common";
import { crc32c } from "@quorate/common/internal/crc32c";
import { RaftpbSnapshot, SnappbSnapshot } from "@quorate/proto";
import { decodeConfChange, decodeEntry } from "@quorate/raft";
import { readLog, RealDisk } from "@quorate/wal/internal";
import { afterEach, describe, expect, it } from "vitest";
import { hashKvOf, importEtcd, type ImportOptions, openDatabaseFile } from "../src/index.js";
import { readMeta } from "../src/etcd-database.js";
import {
  add,
  addLearner,
  applied,
  buildEtcd,
  type Changes,
  cluster,
  confChange,
  fingerprint,
  hex,
  ifPreviousIndex,
  isRecursive,
  learn,
  member,
  put,
  remove,
  update,
  urls,
  v2,
} from "./etcd-directory.js";
import { golden } from "./golden.js";
import { ports, removeScratch } from "./scratch.js";

afterEach(removeScratch);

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
    await expect(importEtcd(options, ports)).rejects.toThrow(/^datadir\/corrupt: .*it names the members/);
    writeFileSync(path, SnappbSnapshot.encode({ crc: crc32c(data), data }));
    await importEtcd(options, ports);
    const database = openDatabaseFile(`${options.to.dataDir}/member/snap/db`);
    const texts = (bucket: string) => [...database.entries(bucket)].map(([, value]) => Buffer.from(value).toString());
    expect(texts("members")).toEqual(['{"id":10,"peerURLs":["http://one:1"],"name":"one"}']);
    expect(texts("members_removed")).toEqual(["removed"]);
    database.close();
  });

  const importedMembers = async (changes: Changes): Promise<unknown[]> => {
    const options = buildEtcd(changes);
    await importEtcd(options, ports);
    const database = openDatabaseFile(`${options.to.dataDir}/member/snap/db`);
    const members = [...database.entries("members")].map(([, value]) => JSON.parse(Buffer.from(value).toString()));
    database.close();
    return members;
  };

  it("keeps a promotion that etcd 3.5 has not recorded in its database", async () => {
    const begin = [confChange(learn, 2, { ...urls("b"), isLearner: true }), confChange(add, 2, { isPromote: true })];
    const changes = { meta: { [hex("storageVersion")]: undefined }, clusterVersion: "3.5.0", first: 1, begin };
    expect(await importedMembers(changes)).toEqual([{ id: 2, ...urls("b") }]);
  });

  it("gives no vote to a learner that etcd 3.6 lists as a voter", async () => {
    const meta = { [hex("confState")]: hex(`{"voters":[1],"learners":[${member}],"auto_leave":false}`) };
    expect(await importedMembers({ meta, later: [put] })).toMatchObject([{ isLearner: true }]);
  });

  it.each([
    ["3.4.0", "", [true, true]],
    ["3.5.0", '{"voters":[1],"learners":[2,3]}', [true, true]],
    ["3.5.0", '{"voters":[1,2]}', [undefined]],
  ])("follows etcd %s %s in what happens after a learner's update", async (clusterVersion, roles, areLearners) => {
    const begin = [
      confChange(add, 1, urls("a")),
      confChange(learn, 2, { ...urls("b"), isLearner: true }),
      confChange(update, 2, urls("z")),
      confChange(learn, 3, { ...urls("c"), isLearner: true }),
      confChange(add, 2, { isPromote: true }),
    ];
    const meta = { [hex("storageVersion")]: undefined, [hex("confState")]: roles === "" ? undefined : hex(roles) };
    const members = (await importedMembers({ meta, clusterVersion, first: 1, begin })) as { isLearner?: true }[];
    expect(members.slice(1).map(({ isLearner }) => isLearner)).toEqual(areLearners);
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
      fault: { code: "datadir/v2-keys", count: 3, examples: ["/a", "/b", "/queue/00000000000000000003"] },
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
      /^datadir\/log-mismatch: .*the database ends with entry 620, the log goes on with entry 625/,
      () => {},
      { first: applied + 5 },
    ],
    ["a committed entry that is nowhere", /^datadir\/log-mismatch: .*entry 621 is committed/, () => {}, { later: [] }],
    [
      "a second learner that etcd 3.6 may have refused",
      /^datadir\/log-mismatch: .*entry 622 adds a further learner/,
      () => {},
      { later: [addLearner, confChange(learn, 10, urls("y"))] },
    ],
    [
      "a later version of etcd",
      /^datadir\/newer: .*newer release: 3\.8\.0/,
      () => {},
      { meta: { [hex("storageVersion")]: hex("3.8.0") } },
    ],
    ["no database", /^datadir\/missing: .*snap\/db/, ({ from }) => void removeDatabase(from.dataDir), {}],
    [
      "a database cut short",
      /^datadir\/corrupt: .*it is cut short/,
      ({ from }) => truncateSync(`${from.dataDir}/member/snap/db`, 50_000),
      {},
    ],
    [
      "a directory that is not empty",
      /^datadir\/not-empty/,
      ({ to }) => void mkdirSync(`${to.dataDir}/mine`, { recursive: true }),
      {},
    ],
  ])("makes nothing of %s", async (_, wanted, corruption, changes) => {
    const options = buildEtcd(changes);
    corruption(options);
    await expect(importEtcd(options, ports)).rejects.toThrow(wanted);
    expect(existsSync(`${options.to.dataDir}/member`)).toBe(false);
  });
});

function removeDatabase(dataDir: string): void {
  rmSync(`${dataDir}/member/snap/db`);
}
