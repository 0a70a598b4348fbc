// What SQLite and the disk need for the rows that read or write a whole store.
import { closeSync, copyFileSync, fsyncSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import type { Floor } from "./floors.ts";
import { type Side, secondsOf } from "./side.ts";

/** `scratch` is a path without a file. */
type Work = (db: DatabaseSync, paths: Readonly<{ source: string; scratch: string }>) => void;

const rowsPerQuery = 1000;

/** Adds the time of some work on a native snapshot to another floor. */
function plus(base: Floor, name: string, work: Work, keysOf = (side: Side) => side.settings.keys): Floor {
  const measure = async (side: Side) => {
    const source = await side.snapshot(keysOf(side), { isNative: true });
    const scratch = join(side.directory, "floor.db");
    const db = new DatabaseSync(source, { readOnly: true });
    try {
      return (await secondsOf(async () => work(db, { source, scratch }))) + (await base.measure(side));
    } finally {
      db.close();
      rmSync(scratch, { force: true });
    }
  };
  return { name: `${base.name}, ${name}`, measure };
}

/** Selects aggregates over consecutive parts of the history. */
function* scan(db: DatabaseSync, columns: string): Generator<Record<string, unknown>> {
  const slice = db.prepare(`SELECT ${columns} FROM history WHERE seq > ? AND seq <= ?`);
  const last = Number(db.prepare("SELECT max(seq) AS last FROM history").get()?.last);
  for (let after = 0; after < last; after += rowsPerQuery) {
    yield slice.get(BigInt(after), BigInt(after + rowsPerQuery)) ?? {};
  }
}

/** No data is used before it has been verified, for which each column must be read, and each record pass through a CRC. */
function verifyRecords(db: DatabaseSync): void {
  const numbers = "sum(checksum = seq + main + sub + kind + ifnull(previous, 0) + ifnull(size, 0))";
  const columns = `CAST(group_concat(record, '') AS BLOB) AS records, group_concat(main), group_concat(sub), ${numbers}`;
  for (const { records } of scan(db, columns)) crc32(records as Uint8Array);
}

function verifyKeys(db: DatabaseSync): void {
  const numbers = ["seq", "created", "mod", "version", "lease", "checksum"].map((column) => `group_concat(${column})`);
  const row = db.prepare(`SELECT CAST(group_concat(key, '') AS BLOB) AS keys, ${numbers.join()} FROM latest`).get();
  crc32(row?.keys as Uint8Array);
}

function sync(path: string): void {
  const file = openSync(path, "r+");
  fsyncSync(file);
  closeSync(file);
}

/** A copy of the file's bytes would keep compacted values. */
const rewrite: Work = (db, { scratch }) => {
  db.exec("PRAGMA synchronous = 0");
  db.prepare("VACUUM INTO ?").run(scratch);
  sync(scratch);
  verifyRecords(db);
  verifyKeys(db);
};

export const scannedRecords = (base: Floor, keysOf: (side: Side) => number): Floor =>
  plus(base, "reading and checksumming the records", verifyRecords, keysOf);

export const scannedKeys = (base: Floor): Floor => plus(base, "reading and checksumming the keys", verifyKeys);

/** The first page of etcd's format says where the file ends, so the lengths of all records are needed first. */
export const exportedRecords = (base: Floor): Floor =>
  plus(base, "reading the lengths, reading and checksumming the records, a synced copy", (db, { source, scratch }) => {
    for (const _ of scan(db, "group_concat(octet_length(record))"));
    verifyRecords(db);
    copyFileSync(source, scratch);
    sync(scratch);
  });

const rewriteName = "a synced `VACUUM INTO`, reading and checksumming the records and the keys";

export const rewrittenRows = (base: Floor): Floor => plus(base, rewriteName, rewrite);

export const checkedRewrite = (base: Floor): Floor =>
  plus(base, `${rewriteName}, \`integrity_check\``, (db, paths) => {
    rewrite(db, paths);
    db.exec("PRAGMA integrity_check");
  });

export const bulkInsert = (base: Floor): Floor =>
  plus(base, "a synced `INSERT … SELECT` of the sorted rows", (db, { source, scratch }) => {
    using target = new DatabaseSync(scratch);
    target.exec("PRAGMA auto_vacuum = 2; PRAGMA journal_mode = MEMORY; PRAGMA synchronous = 0");
    target.prepare("ATTACH ? AS source").run(source);
    for (const table of ["history", "latest"]) {
      target.exec(String(db.prepare("SELECT sql FROM sqlite_schema WHERE name = ?").get(table)?.sql));
      // Without a condition, SQLite would transfer the stored rows instead of encoding them.
      target.exec(`INSERT INTO main.${table} SELECT * FROM source.${table} WHERE +seq > 0`);
    }
    sync(scratch);
  });
