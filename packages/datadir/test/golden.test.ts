import { createHash } from "node:crypto";
import { copyFileSync, existsSync, readdirSync, readFileSync, truncateSync, writeFileSync } from "node:fs";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import { afterEach, describe, expect, it } from "vitest";
import {
  buildOwnDatabase,
  type EtcdDatabase,
  fingerprintOf,
  hashKvOf,
  openDatabaseFile,
  readOrigin,
  restoreSnapshot,
  type RestoreOptions,
  statusOf,
  writeEtcdFile,
} from "../src/index.js";
import { golden, goldenPath } from "./golden.js";
import { recordKey } from "../src/etcd-database.js";
import { ports, removeScratch, scratchDirectory } from "./scratch.js";

afterEach(removeScratch);

const contentOf = (database: EtcdDatabase): Record<string, unknown> =>
  Object.fromEntries(
    database.names.map((name) => [
      name,
      [...database.entries(name)].map(([key, value]) =>
        [key, value].map((bytes) => Buffer.from(bytes).toString("hex")),
      ),
    ]),
  );

/** The recorded store as a database of ours. */
function buildOwn(): string {
  const path = `${scratchDirectory()}/db`;
  const source = openDatabaseFile(goldenPath);
  buildOwnDatabase(source, { from: goldenPath, to: path }, { applied: { index: 620 as LogIndex, term: 2 as Term } });
  source.close();
  return path;
}

describe("a snapshot of etcd 3.7.1", () => {
  it("has the status that etcd's own tool tells", () => {
    const database = openDatabaseFile(goldenPath);
    const { hash, revision, totalKey, version } = golden.status;
    expect(statusOf(database)).toEqual({ hash, revision, totalKeys: totalKey, storageVersion: version });
    expect(database).toMatchObject({ kind: "etcd", dataBytes: golden.status.totalSize });
    database.close();
  });

  it("is the same again after it was a database of ours", () => {
    const own = openDatabaseFile(buildOwn());
    expect(own.kind).toBe("quorate");
    expect(contentOf(own)).toEqual(golden.buckets);
    const path = `${scratchDirectory()}/again`;
    writeFileSync(path, "");
    writeEtcdFile(own, path);
    own.close();
    const again = openDatabaseFile(path);
    expect(statusOf(again).hash).toBe(golden.status.hash);
    again.close();
  });

  it.each(golden.hashkv_after_restore)("has etcd's hash at revision $revision, here and there", (wanted) => {
    for (const path of [goldenPath, buildOwn()]) {
      const database = openDatabaseFile(path);
      expect(hashKvOf(database, wanted.revision)).toEqual({
        hash: wanted.hash,
        revision: wanted.hash_revision,
        compactRevision: wanted.compact_revision,
      });
      database.close();
    }
  });

  it("refuses revisions that are not there", () => {
    const database = openDatabaseFile(goldenPath);
    expect(hashKvOf(database, golden.compact_revision - 1)).toEqual({ refusal: "compacted" });
    expect(hashKvOf(database, golden.current_revision + 1)).toEqual({ refusal: "future" });
    database.close();
  });
});

describe("restoreSnapshot", () => {
  const member = {
    id: 7n as MemberId,
    name: "one",
    peerURLs: ["http://127.0.0.1:2380"],
    clientURLs: [],
    isLearner: false,
  };
  const optionsFor = (snapshot: string): RestoreOptions => ({
    snapshot,
    dataDir: `${scratchDirectory()}/restored`,
    walDir: undefined,
    member: member.id,
    cluster: 9n as ClusterId,
    members: [member],
    skipsDigest: false,
    bumpRevision: undefined,
  });

  it("keeps everything but who was a member", async () => {
    const options = optionsFor(goldenPath);
    const result = await restoreSnapshot(options, ports);
    expect(result).toEqual({ revision: golden.current_revision, compactedRevision: golden.compact_revision });
    const database = openDatabaseFile(`${options.dataDir}/member/snap/db`);
    const { members, meta, ...rest } = contentOf(database);
    expect(rest).toEqual({ ...golden.buckets, members: undefined, meta: undefined, members_removed: [] });
    expect(members).toHaveLength(1);
    expect(meta).not.toEqual(golden.buckets.meta);
    database.close();
    await expect(restoreSnapshot({ ...options, snapshot: goldenPath }, ports)).rejects.toThrow(/^datadir\/not-empty/);
  });

  /** Restores a file without a digest. @returns the recorded fingerprint, and the one that a start would compute. */
  async function fingerprintsAfter(source: EtcdDatabase, bumpRevision?: number) {
    const options = { ...optionsFor(`${scratchDirectory()}/etcd.db`), skipsDigest: true, bumpRevision };
    writeFileSync(options.snapshot, "");
    writeEtcdFile(source, options.snapshot);
    await restoreSnapshot(options, ports);
    const path = `${options.dataDir}/member/snap/db`;
    const database = openDatabaseFile(path);
    const computed = fingerprintOf(database);
    database.close();
    return { recorded: readOrigin(path)?.snapshot, computed };
  }

  it.each([undefined, 1000])("records the fingerprint for the first start, with a bump of %s", async (bump) => {
    const source = openDatabaseFile(goldenPath);
    const { recorded, computed } = await fingerprintsAfter(source, bump).finally(() => source.close());
    expect(recorded).toEqual({ digest: computed?.digest, revision: golden.current_revision + (bump ?? 0) });
  });

  it("records the fingerprint of what it stores, where that differs from the snapshot's bytes", async () => {
    const deletions = [Buffer.from("0a01611802", "hex"), Buffer.alloc(0)].map(
      (record, i) => [recordKey({ main: 2 + i, sub: 0, isDeletion: true }), record] as const,
    );
    const entries = (bucket: string) => (bucket === "key" ? deletions : []);
    const { recorded, computed } = await fingerprintsAfter({ names: ["key"], entries });
    expect(recorded).toEqual({ digest: computed?.digest, revision: 3 });
  });

  it("records no origin for an empty snapshot, which the first start marks as recovered", async () => {
    expect((await fingerprintsAfter({ names: ["key"], entries: () => [] })).recorded).toBeUndefined();
  });

  it("takes a snapshot that is our own database, as members used to send it", async () => {
    const path = buildOwn();
    const bytes = readFileSync(path);
    writeFileSync(path, Buffer.concat([bytes, createHash("sha256").update(bytes).digest()]));
    const options = optionsFor(path);
    expect(await restoreSnapshot(options, ports)).toMatchObject({ revision: golden.current_revision });
    const database = openDatabaseFile(`${options.dataDir}/member/snap/db`);
    for (const { revision, hash } of golden.hashkv_after_restore) {
      expect(hashKvOf(database, revision)).toMatchObject({ hash });
    }
    database.close();
  });

  it("refuses what a later etcd has written", async () => {
    const path = `${scratchDirectory()}/later`;
    const text = readFileSync(goldenPath).toString("latin1");
    writeFileSync(path, text.replaceAll("storageVersion3.7.0", "storageVersion3.8.0"), "latin1");
    const options = { ...optionsFor(path), skipsDigest: true };
    await expect(restoreSnapshot(options, ports)).rejects.toThrow(/^datadir\/newer: .*newer release: 3\.8\.0/);
  });

  it("warns of a member's database that was copied without its -wal file", async () => {
    const warned: string[] = [];
    const logger = { ...ports.logger, warn: (message: string) => void warned.push(message) };
    await restoreSnapshot({ ...optionsFor(goldenPath), skipsDigest: true }, { ...ports, logger });
    expect(warned).toEqual([]);
    await restoreSnapshot({ ...optionsFor(buildOwn()), skipsDigest: true }, { ...ports, logger });
    expect(warned).toEqual([expect.stringContaining("without its -wal file")]);
  });

  it("gives every restore of one snapshot the same fingerprint, and any other content another", async () => {
    const fingerprint = async (
      options: RestoreOptions,
      change: (source: EtcdDatabase) => EtcdDatabase = (same) => same,
    ) => {
      await restoreSnapshot({ ...options, skipsDigest: true }, ports);
      const database = openDatabaseFile(`${options.dataDir}/member/snap/db`);
      const found = fingerprintOf(change(database));
      database.close();
      return found?.digest;
    };
    const wanted = await fingerprint(optionsFor(goldenPath));
    expect(await fingerprint(optionsFor(buildOwn()))).toBe(wanted);
    const others = [await fingerprint({ ...optionsFor(goldenPath), bumpRevision: 1 })];
    for (const bucket of ["key", "lease", "authUsers", "authRoles", "auth", "alarm"]) {
      const extra = [Buffer.from("a"), Buffer.from("b")] as const;
      const entries = (source: EtcdDatabase, name: string) => [
        ...source.entries(name),
        ...(name === bucket ? [extra] : []),
      ];
      others.push(
        await fingerprint(optionsFor(goldenPath), (source) => ({
          ...source,
          entries: (name) => entries(source, name),
        })),
      );
    }
    expect(new Set([wanted, ...others]).size).toBe(8);
    expect(fingerprintOf({ names: [], entries: () => [] })).toBeUndefined();
  });

  it("raises the revision and compacts there", async () => {
    const options = { ...optionsFor(goldenPath), bumpRevision: 1000 };
    const revision = golden.current_revision + 1000;
    expect(await restoreSnapshot(options, ports)).toEqual({ revision, compactedRevision: revision });
  });

  it("refuses a second bump that would take the revision beyond 2^53, and names the largest one", async () => {
    const first = { ...optionsFor(goldenPath), bumpRevision: 2 ** 52 };
    const { revision } = await restoreSnapshot(first, ports);
    const second = { ...optionsFor(`${first.dataDir}/member/snap/db`), skipsDigest: true };
    const bumpMax = 2 ** 53 - 2 ** 48 - revision;
    await expect(restoreSnapshot({ ...second, bumpRevision: 2 ** 52 }, ports)).rejects.toMatchObject({
      fault: { code: "datadir/bump-too-large", revision, bumpMax },
    });
    const restored = await restoreSnapshot({ ...second, bumpRevision: bumpMax }, ports);
    expect(restored.revision).toBe(2 ** 53 - 2 ** 48);
  });

  it.each<[string, string, (path: string) => void]>([
    ["without its digest", "datadir/digest-missing", (path) => truncateSync(path, golden.status.totalSize)],
    ["cut short", "datadir/digest-missing", (path) => truncateSync(path, 5000)],
    ["with a changed byte", "datadir/digest-mismatch", (path) => writeFileSync(path, changed(readFileSync(path)))],
    ["that is not there", "datadir/missing", () => {}],
  ])("leaves nothing behind of a snapshot %s", async (_, code, corruption) => {
    const path = `${scratchDirectory()}/damaged`;
    if (code !== "datadir/missing") copyFileSync(goldenPath, path);
    corruption(path);
    const options = optionsFor(path);
    await expect(restoreSnapshot(options, ports)).rejects.toThrow(code);
    expect(existsSync(`${options.dataDir}/member`)).toBe(false);
  });

  it("leaves nothing behind when the damage shows in the middle", async () => {
    const path = `${scratchDirectory()}/damaged`;
    const bytes = readFileSync(goldenPath);
    bytes.fill(0xff, 20 * 4096, 22 * 4096);
    writeFileSync(path, bytes);
    const options = { ...optionsFor(path), skipsDigest: true };
    await expect(restoreSnapshot(options, ports)).rejects.toThrow(/^datadir\/corrupt: .*damaged/);
    expect(readdirSync(options.dataDir)).toEqual([]);
  });
});

function changed(bytes: Buffer): Buffer {
  bytes[9000] = (bytes[9000] as number) ^ 1;
  return bytes;
}
