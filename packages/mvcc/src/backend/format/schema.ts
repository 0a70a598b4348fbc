import { messageOf, withCode } from "@quorate/common/internal";
import Database from "better-sqlite3";
import type { DataFormat } from "../../mvcc.js";
import { type MvccFault, MvccError } from "../../mvcc-error.js";
import { corruption } from "../verify/corruption.js";
import { createPrivateFile, fileBytes, realPathOf } from "../file/files.js";
import { partitionChecksum, metaChecksum } from "./row-checksums.js";
import { hasUnusedPagesTable } from "./unused-pages.js";

/** The connection type of better-sqlite3. */
export type Connection = Database.Database;

/** "QUOR": marks a file as ours. */
const applicationId = 0x51554f52;
/**
 * The size to which SQLite truncates its log when it restarts it. The log may have grown while a backup read an older
 * snapshot.
 */
const walBytesKept = 128 * 1024 * 1024;

/** Incremented for a change after which an older release cannot read the file. */
const formatVersion = 2;

/**
 * The tables of the backend. They separate the latest state from the history, so that a put appends its value to one
 * table and changes only a few bytes at a random position in a small one.
 *
 * - `history` holds every record once, with one row per change, in revision order. The column "seq" is the row ID, and
 * `main` and `sub` are etcd's revision. `previous` is the row of the same key that this one supersedes, and is NULL if
 * the key did not exist. A compaction to R therefore scans the rows in (last, R] and removes the rows that they
 * supersede. `kind` is 0 for a put, 1 for a deletion, and 2 for a put with a row in `versions`.
 * - `latest` maps each live key to its row in `history` and its metadata.
 * - `versions` is a sparse index for reads at old revisions: it has all deletions, and every eighth version of a key.
 * Such a read finds the first entry after its revision, or else the latest row, and follows `previous` at most eight
 * times.
 * - `leased` indexes keys by lease, so that startup finds them without reading the other keys.
 * - The table "fences" holds the key partitions: consecutive key ranges with their counts, which spare a count a scan.
 * - `bucket` holds the side tables (leases, members, users and so on, as in etcd), and `meta` the store's counters.
 *
 * Format 2 adds a `checksum` to rows (`row-checksums.ts`) and a trailer to records, whose large values it compresses
 * (`record-encoder.ts`). `size` is the original length of such a record.
 */
export function schemaOf(format: DataFormat): Readonly<Record<string, string>> {
  const [checksum, size] = format === 1 ? ["", ""] : [", checksum INTEGER", ", size INTEGER"];
  const table = (definition: string): string => `CREATE TABLE ${definition}`.replace(/\s+/g, " ");
  return {
    latest: table(`latest(key BLOB PRIMARY KEY, seq INTEGER NOT NULL, mod INTEGER NOT NULL, created INTEGER NOT NULL,
      version INTEGER NOT NULL, lease INTEGER${checksum}) STRICT, WITHOUT ROWID`),
    leased: "CREATE INDEX leased ON latest(lease, key) WHERE lease IS NOT NULL",
    history: table(`history(seq INTEGER PRIMARY KEY, main INTEGER NOT NULL, sub INTEGER NOT NULL, kind INTEGER NOT NULL,
      previous INTEGER, record BLOB NOT NULL${size}${checksum}) STRICT`),
    versions: table(`versions(key BLOB NOT NULL, main INTEGER NOT NULL, seq INTEGER NOT NULL,
      PRIMARY KEY(key, main, seq)) STRICT, WITHOUT ROWID`),
    fences: table(`fences(first_key BLOB PRIMARY KEY, count INTEGER NOT NULL${checksum}) STRICT, WITHOUT ROWID`),
    bucket: table(`bucket(name TEXT NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL${checksum},
      PRIMARY KEY(name, key)) STRICT, WITHOUT ROWID`),
    meta: table("meta(name TEXT PRIMARY KEY, value INTEGER NOT NULL) STRICT, WITHOUT ROWID"),
  };
}

/** The format of a file that has been opened. */
export function formatOf(db: Connection): DataFormat {
  return db.pragma("user_version", { simple: true }) === 1 ? 1 : 2;
}

/**
 * The values of the column `kind` in `history`. The third is a put that also has an entry in the sparse version index.
 */
export const rowKind = { put: 0, deletion: 1, sparseIndexEntry: 2 } as const;

/**
 * SQL that is true for a row with a `blankRecord`, which stands for an etcd revision whose record is empty. It has no
 * key and takes at most 7 bytes with its trailer.
 */
export const isBlankSql = "iif(octet_length(record) > 7, 0, substr(record, 2, 1) = x'00')";

/**
 * SQL for a limit that is bound as a parameter. With a plain `?`, SQLite would plan the statement again for each
 * execution, which takes ten times as long as a short query itself.
 */
export const limitParameter = "LIMIT ? + 0";

/** The same for other parameters whose values SQLite would use in its plan. `statements.test.ts` finds them. */
export const unplannedParameter = "+?";

/** Settings of the writing connection. */
export type WriterSettings = Readonly<{
  path: string;
  pageBytes: number;
  cacheBytes: number;
  /** The limit on the young generation of the store thread's heap. */
  threadYoungBytes?: number | undefined;
  /** @see `MvccOptions` */
  compactionHashBytes?: number | undefined;
  compactionVerifyBytes?: number | undefined;
  /** The format of a new file. The newest by default. */
  format?: DataFormat | undefined;
}>;

/** Opens or creates the database for writing. @throws MvccError with the path when the file can not be used. */
export function openForWriting(settings: WriterSettings): Connection {
  return withOpenErrors(settings.path, () => {
    createPrivateFile(settings.path);
    const db = new Database(settings.path);
    return closeOnError(db, () => {
      db.pragma("busy_timeout = 5000");
      const isNew = checkOwner(db, settings.path);
      if (isNew) setPragma(db, "page_size", settings.pageBytes);
      if (isNew) setPragma(db, "auto_vacuum", 2);
      setPragma(db, "journal_mode", "wal");
      setPragma(db, "synchronous", 1);
      // On macOS, fsync leaves the data in the drive's cache. Other systems ignore this.
      setPragma(db, "fullfsync", 1);
      setPragma(db, "wal_autocheckpoint", 0);
      setPragma(db, "cache_size", -Math.ceil(settings.cacheBytes / 1024));
      setPragma(db, "temp_store", 2);
      setPragma(db, "journal_size_limit", walBytesKept);
      if (isNew) createTables(db, settings.format);
      checkLength(db, settings.path);
      return db;
    });
  });
}

/**
 * Creates a database that is not read until it is complete. It has no journal and is not synced, so it must be
 * discarded after a failure.
 * @throws MvccError "mvcc/cannot-open" if the file exists.
 */
export function openForBuilding(settings: WriterSettings): Connection {
  return withOpenErrors(settings.path, () => {
    if (fileBytes(settings.path) > 0) throw withCode("mvcc/file-exists", new Error("there is a file already"));
    createPrivateFile(settings.path);
    const db = openForCopy(settings);
    // Even a journal in memory copies the pages that each statement changes. The library guards this setting.
    closeOnError(db, () => setPragma(db.unsafeMode(true), "journal_mode", "off"));
    return db.unsafeMode(false);
  });
}

/** As `openForBuilding`, in an empty file and with a journal in memory. @throws SQLite's error. */
export function openForCopy(settings: WriterSettings): Connection {
  const db = new Database(settings.path);
  return closeOnError(db, () => {
    setPragma(db, "page_size", settings.pageBytes);
    setPragma(db, "auto_vacuum", 2);
    setUpForBuilding(db, settings);
    createTables(db, settings.format);
    return db;
  });
}

/** As `openForBuilding`, for a verified copy of a database. @throws MvccError. */
export function reopenForBuilding(settings: WriterSettings): Connection {
  return withOpenErrors(settings.path, () => {
    const db = new Database(settings.path, { fileMustExist: true });
    closeOnError(db, () => {
      setUpForBuilding(db, settings);
      // The side table rows that are removed must leave no trace, and the estimate of unused space is the original's.
      setPragma(db, "secure_delete", 1);
      if (hasUnusedPagesTable(db)) db.exec("DELETE FROM slack");
    });
    return db;
  });
}

function setUpForBuilding(db: Connection, { cacheBytes }: WriterSettings): void {
  setPragma(db, "journal_mode", "memory");
  setPragma(db, "synchronous", 0);
  setPragma(db, "cache_size", -Math.ceil(cacheBytes / 1024));
  setPragma(db, "temp_store", 2);
}

/** Opens the database for reading. */
export function openForReading(settings: { path: string; cacheBytes: number }): Connection {
  return withOpenErrors(settings.path, () => {
    const db = new Database(settings.path, { readonly: true });
    db.pragma("busy_timeout = 5000");
    setPragma(db, "cache_size", -Math.ceil(settings.cacheBytes / 1024));
    return db;
  });
}

/**
 * Opens a complete database file that is not in use, checks its header, length and tables, and passes it to `inspect`.
 * @throws MvccError as `openForWriting`, and when the file is empty.
 */
export function withCheckedDatabase<T>(path: string, inspect: (db: Connection) => T): T {
  return withOpenErrors(path, () => {
    const db = new Database(path, { readonly: true });
    try {
      if (checkOwner(db, path)) throw new MvccError({ code: "mvcc/foreign-file", path, reason: "an empty database" });
      checkLength(db, path);
      for (const table of ["latest", "history", "versions", "fences"])
        db.prepare(`SELECT * FROM ${table} LIMIT 1`).get();
      return inspect(db);
    } finally {
      db.close();
    }
  });
}

function createTables(db: Connection, format: DataFormat = formatVersion): void {
  db.exec("BEGIN IMMEDIATE");
  db.exec(Object.values(schemaOf(format)).join(";"));
  if (format === 1) db.exec("INSERT INTO fences VALUES (x'', 0)");
  else {
    db.exec(`INSERT INTO fences VALUES (x'', 0, ${partitionChecksum(Buffer.alloc(0), 0)})`);
    db.exec(`INSERT INTO meta VALUES ('checksum', ${metaChecksum(new Map())})`);
  }
  db.pragma(`application_id = ${applicationId}`);
  db.pragma(`user_version = ${format}`);
  db.exec("COMMIT");
}

/** Checks that the file is a Quorate database of a supported format, or empty. @returns true if it is empty. */
function checkOwner(db: Connection, path: string): boolean {
  const owner = db.pragma("application_id", { simple: true });
  const format = db.pragma("user_version", { simple: true }) as number;
  if (owner === applicationId) {
    if (format < 1) throw new MvccError({ code: "mvcc/corrupt", path, reason: `the format is given as ${format}` });
    if (format > formatVersion) {
      throw new MvccError({ code: "mvcc/newer-format", path, format, supported: formatVersion });
    }
    db.transaction(() => checkSchema(db))();
    return false;
  }
  const objects = db.prepare("SELECT count(*) FROM sqlite_schema").pluck().get();
  if (owner !== 0 || format !== 0 || objects !== 0) {
    throw new MvccError({ code: "mvcc/foreign-file", path, reason: "an SQLite database of another program" });
  }
  return true;
}

/** An altered definition would otherwise look like a mistake in a statement. Call it in a transaction. */
export function checkSchema(db: Connection): void {
  const rows = db.prepare("SELECT name, sql FROM sqlite_schema").raw().all() as [string, unknown][];
  const found = new Map(rows.map(([name, sql]) => [name, String(sql).replace(/\s+/g, " ")]));
  for (const [name, sql] of Object.entries(schemaOf(formatOf(db)))) {
    if (found.get(name) !== sql) throw corruption(db.name, `the definition of "${name}" is altered`);
  }
}

/** SQLite opens a truncated file without an error and fails much later, so check the length now. */
function checkLength(db: Connection, path: string): void {
  if (fileBytes(`${realPathOf(path)}-wal`) > 0) return;
  const pages = db.pragma("page_count", { simple: true }) as number;
  const bytes = pages * (db.pragma("page_size", { simple: true }) as number);
  const found = fileBytes(path);
  if (found < bytes) {
    throw new MvccError({ code: "mvcc/corrupt", path, reason: `${found} bytes, ${bytes} expected` });
  }
}

function setPragma(db: Connection, name: string, value: number | string): void {
  db.pragma(`${name} = ${value}`);
  const found = db.pragma(name, { simple: true });
  if (found !== value)
    throw withCode("mvcc/setting-refused", new Error(`SQLite keeps ${name} at ${found}, asked for ${value}`));
}

/** Sets up something that has just been opened, and closes it if that fails. */
export function closeOnError<T>(opened: { close(): unknown }, setUp: () => T): T {
  try {
    return setUp();
  } catch (error) {
    void opened.close();
    throw error;
  }
}

/** Converts the errors of SQLite and the file system during `open` into an `MvccError` with the path. */
export function withOpenErrors<T>(path: string, open: () => T): T {
  try {
    return open();
  } catch (error) {
    if (error instanceof MvccError) throw error;
    throw new MvccError(openFault(path, error), { cause: error });
  }
}

function openFault(path: string, error: unknown): MvccFault {
  const code = (error as { code?: unknown }).code;
  const reason = messageOf(error);
  if (code === "SQLITE_NOTADB") return { code: "mvcc/foreign-file", path, reason: "not an SQLite database" };
  if (isSqliteCorruption(error)) return { code: "mvcc/corrupt", path, reason };
  // SQLite calls this a "disk I/O error", which suggests a broken disk.
  if (code === "SQLITE_IOERR_SHMSIZE") return { code: "mvcc/cannot-open", path, reason: "no space left on device" };
  return { code: "mvcc/cannot-open", path, reason };
}

/** True for the SQLite errors that indicate a corrupt file. */
export function isSqliteCorruption(error: unknown): boolean {
  const code = (error as { code?: unknown }).code;
  // Outside a statement, SQLite reports an unreadable sector as SQLITE_IOERR_CORRUPTFS.
  return typeof code === "string" && /^SQLITE_(CORRUPT|NOTADB|IOERR_CORRUPTFS)/.test(code);
}
