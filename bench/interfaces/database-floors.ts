// What SQLite and the disk need for the rows that read or write a whole store, with nothing done to the records.
import { closeSync, copyFileSync, fsyncSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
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

function scan(db: DatabaseSync, columns: string): void {
  const slice = db.prepare(`SELECT ${columns} FROM history WHERE seq > ? AND seq <= ?`);
  const last = Number(db.prepare("SELECT max(seq) AS last FROM history").get()?.last);
  for (let after = 0; after < last; after += rowsPerQuery) slice.get(BigInt(after), BigInt(after + rowsPerQuery));
}

const scanRecords = (db: DatabaseSync): void =>
  scan(db, "CAST(group_concat(record, '') AS BLOB), group_concat(main), group_concat(sub)");

function sync(path: string): void {
  const file = openSync(path, "r+");
  fsyncSync(file);
  closeSync(file);
}

const copy: Work = (_, { source, scratch }) => {
  copyFileSync(source, scratch);
  sync(scratch);
};

export const scannedRecords = (base: Floor, keysOf: (side: Side) => number): Floor =>
  plus(base, "reading the records from SQLite", scanRecords, keysOf);

export const scannedKeys = (base: Floor): Floor =>
  plus(base, "reading the keys and their revisions from SQLite", (db) => {
    const revisions = "group_concat(concat_ws(',', created, mod, version))";
    db.prepare(`SELECT CAST(group_concat(key, '') AS BLOB), ${revisions} FROM latest`).get();
  });

/** The first page of etcd's format says where the file ends, so the lengths of all records are needed first. */
export const exportedRecords = (base: Floor): Floor =>
  plus(base, "reading the lengths and the records from SQLite, writing the file", (db, paths) => {
    scan(db, "group_concat(octet_length(record))");
    scanRecords(db);
    copy(db, paths);
  });

export const checkedCopy = (base: Floor): Floor =>
  plus(base, "a copy, SQLite's `integrity_check`", (db, paths) => {
    copy(db, paths);
    db.exec("PRAGMA integrity_check");
  });

export const bulkInsert = (base: Floor): Floor =>
  plus(base, "`INSERT … SELECT` of the sorted rows", (db, { source, scratch }) => {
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
