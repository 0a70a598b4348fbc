import { existsSync, mkdirSync, readdirSync, renameSync, utimesSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { quotaForConverted } from "@quorate/common/internal";
import { decodeEntry } from "@quorate/raft";
import { lockDirectory } from "@quorate/wal";
import { readLog, RealDisk } from "@quorate/wal/internal";
import { afterEach, describe, expect, it, vi } from "vitest";
import { convertInPlace } from "../src/conversion/convert-in-place.js";
import {
  convertInThread,
  entryToEtcd,
  findEtcdFiles,
  hashKvOf,
  importEtcd,
  openDatabaseFile,
  readMigration,
} from "../src/index.js";
import { memberPaths } from "../src/member-directory.js";
import { readMemberLog } from "../src/member-log.js";
import { crashStates, targetIn } from "./crash-states.js";
import {
  add,
  addLearner,
  applied,
  buildEtcd,
  type Changes,
  confChange,
  fingerprint,
  hex,
  learn,
  member,
  put,
  request,
  urls,
  v2,
} from "./etcd-directory.js";
import { golden } from "./golden.js";
import { ports, removeScratch } from "./scratch.js";

const disk = vi.hoisted(() => ({ freeBytes: 2 ** 40 }));
vi.mock("node:fs", async (original) => ({
  ...(await original<object>()),
  statfsSync: () => ({ blocks: 2 ** 41, bavail: disk.freeBytes, bsize: 1 }),
}));

afterEach(() => {
  disk.freeBytes = 2 ** 40;
  removeScratch();
});

const later = [put, addLearner, v2("QGET", "/1/a"), request({ leaseCheckpoint: { checkpoints: [] } })];
const etcdFiles = (directory: string): string =>
  fingerprint(directory)
    .replace(/^lock .*\n?/m, "")
    .trim();

function expectConverted({ dataDir, walDir }: ReturnType<typeof targetIn>): void {
  const paths = memberPaths(dataDir, walDir);
  expect(findEtcdFiles({ dataDir, walDir })).toBe("other-log");
  expect(readMigration(paths.database)).toEqual({ etcdReleases: [] });
  expect(readdirSync(dirname(paths.database))).toEqual(["db", "db.migration", "etcd-backup"]);
  const database = openDatabaseFile(paths.database);
  const { revision, hash } = golden.hashkv_after_restore.at(-1) as { revision: number; hash: number };
  expect([database.kind, hashKvOf(database, revision)]).toMatchObject(["quorate", { hash }]);
  database.close();
  expect(readMemberLog(paths.log)).toMatchObject({ member, hardState: { term: 3, vote: member, commit: applied + 1 } });
  const log = readLog({ directory: paths.log }, { disk: new RealDisk(), logger: ports.logger });
  const sentOn = log?.entries.map(({ data }) => Buffer.from(entryToEtcd(decodeEntry(data)).Data ?? []));
  expect(sentOn).toEqual(later.map(({ Data }) => Buffer.from(Data ?? [])));
}

describe("convertInPlace", () => {
  it.each([false, true])("completes after a crash at any step (own log directory: %s)", async (hasWalDir) => {
    const root = dirname(buildEtcd({ later }).from.dataDir);
    if (hasWalDir) renameSync(`${root}/old/member/wal`, `${root}/wal`);
    const before = fingerprint(root);
    const states = await crashStates(root, hasWalDir);
    expect(new Set(states.map((state) => findEtcdFiles(targetIn(state, hasWalDir))))).toEqual(
      new Set(["member", "converting", "other-log"]),
    );
    for (const state of states) {
      const target = targetIn(state, hasWalDir);
      // An etcd that is started by mistake leaves a new database where there is none.
      const { database } = memberPaths(target.dataDir);
      if (!existsSync(database)) writeFileSync(database, "empty");
      const kept = await convertInPlace(target, ports);
      expectConverted(target);
      expect(kept.flatMap((directory) => fingerprint(directory).split("\n")).sort()).toEqual(before.split("\n"));
    }
  });

  it("runs in a thread, which reports its steps and its faults", async () => {
    const { from } = buildEtcd({ later });
    const steps = new Set<string>();
    await convertInThread({ kind: "directory", ...from }, { onProgress: ({ step }) => steps.add(step) });
    expectConverted(from);
    expect([...steps]).toEqual(expect.arrayContaining(["checking free space", "replacing the files"]));
    const refused = buildEtcd({ later: [v2("PUT", "/1/a")] }).from;
    await expect(convertInThread({ kind: "directory", ...refused })).rejects.toMatchObject({
      fault: { code: "datadir/v2-keys", examples: ["/a"] },
    });
  });

  it("takes the members and the version of etcd 3.5 from the log, not from the database", async () => {
    const memberAttributes = { name: "one", clientUrls: ["http://one:2"] };
    const begin = [
      confChange(add, 1, urls("a")),
      confChange(learn, 2, { ...urls("b"), isLearner: true }),
      confChange(add, 2, { isPromote: true }),
      request({ clusterMemberAttrSet: { memberID: 1n, memberAttributes } }),
      v2("PUT", "/0/version", [0x22, 5, ...Buffer.from("3.5.0")]),
    ];
    const { from } = buildEtcd({ meta: { [hex("storageVersion")]: undefined }, first: 1, begin });
    await convertInPlace(from, ports);
    const database = openDatabaseFile(memberPaths(from.dataDir).database);
    const texts = (bucket: string) => [...database.entries(bucket)].map(([, value]) => Buffer.from(value).toString());
    expect(texts("members").map((text) => JSON.parse(text))).toEqual([
      { id: 1, ...urls("a"), name: "one", clientURLs: ["http://one:2"] },
      { id: 2, ...urls("b") },
    ]);
    expect(texts("cluster")).toEqual(["3.5.0"]);
    database.close();
  });

  it("leaves an operator's snapshots out of the backup of etcd's files", async () => {
    const { from } = buildEtcd({});
    const foreign = ["before-upgrade.snap", "nightly.snap.db"];
    const own = "000000000000002a.snap.db";
    for (const name of [...foreign, own]) writeFileSync(`${from.dataDir}/member/snap/${name}`, name);
    await convertInPlace(from, ports);
    expect(readdirSync(`${from.dataDir}/member/snap`).filter((name) => name.includes(".snap"))).toEqual(foreign);
    expect(readdirSync(`${from.dataDir}/member/snap/etcd-backup`)).toContain(own);
  });

  it.each<[string, RegExp, Changes, (dataDir: string) => unknown]>([
    ["v2 keys", /v2-keys/, { later: [v2("PUT", "/1/a")] }, () => {}],
    ["cluster version 3.3", /3\.4 or later/, { clusterVersion: "3.3.0" }, () => {}],
    ["too little free space", /no-space/, {}, () => Object.assign(disk, { freeBytes: 16 * 2 ** 20 + 1000 })],
    ["an earlier backup", /exists/, {}, (dataDir) => mkdirSync(`${dataDir}/member/snap/etcd-backup`)],
  ])("refuses %s and leaves etcd's files as they were", async (_, wanted, changes, prepare) => {
    const { from } = buildEtcd(changes);
    prepare(from.dataDir);
    const before = etcdFiles(from.dataDir);
    await expect(convertInPlace(from, ports)).rejects.toThrow(wanted);
    expect([etcdFiles(from.dataDir), findEtcdFiles(from)]).toEqual([before, "member"]);
  });

  it("refuses a database that would outgrow the quota, and converts it under the quota it asks for", async () => {
    const { from } = buildEtcd({ later });
    const before = etcdFiles(from.dataDir);
    const { fault } = await convertInPlace({ ...from, quotaBytes: 1000 }, ports).catch((error) => error);
    expect(fault).toMatchObject({ code: "datadir/over-quota", quotaBytes: 1000 });
    expect([etcdFiles(from.dataDir), findEtcdFiles(from)]).toEqual([before, "member"]);
    await expect(convertInPlace({ ...from, quotaBytes: fault.bytes }, ports)).rejects.toThrow(/over-quota/);
    await convertInPlace({ ...from, quotaBytes: quotaForConverted(fault.bytes) }, ports);
    expectConverted(from);
  });

  it("goes back when etcd was started just before the guard", async () => {
    const { from } = buildEtcd();
    const before = etcdFiles(from.dataDir);
    const onProgress = ({ step }: { step: string }): void => {
      if (step === "replacing the files") utimesSync(memberPaths(from.dataDir).database, 1, 1);
    };
    await expect(convertInPlace(from, { ...ports, onProgress })).rejects.toThrow(/datadir\/changed/);
    expect([etcdFiles(from.dataDir), findEtcdFiles(from)]).toEqual([before, "member"]);
  });

  it("refuses a directory that another conversion has locked", async () => {
    const { from } = buildEtcd();
    const lock = await lockDirectory(`${from.dataDir}/member`);
    await expect(convertInPlace(from, ports)).rejects.toThrow(/datadir\/busy/);
    lock.release();
  });

  it("is the only way to a migrating member: an import gives an ordinary one", async () => {
    const options = buildEtcd();
    await importEtcd(options, ports);
    expect(readMigration(memberPaths(options.to.dataDir).database)).toBeUndefined();
  });
});
