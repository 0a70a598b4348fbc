import type { DataFormat } from "../../mvcc.js";
import { latin1FromBytes } from "../../record/key-range.js";
import { corruption } from "../verify/corruption.js";
import type { BackendContents, BackendState } from "../jobs.js";
import { addToDigest, storedDigest } from "./bucket-digest.js";
import { RecordDecoder } from "./record-decoder.js";
import { bucketChecksum, partitionChecksum, metaChecksum } from "./row-checksums.js";
import { type Connection, formatOf } from "./schema.js";

/** The names in table `meta`. */
export const stateNames: Readonly<Record<keyof BackendState, string>> = {
  appliedIndex: "applied_index",
  appliedTerm: "applied_term",
  revision: "revision",
  compactedPlusOne: "compacted_plus_one",
  finishedPlusOne: "finished_plus_one",
  lastRowId: "last_seq",
  historyRows: "history_rows",
  bucketRows: "bucket_rows",
  savedBytes: "saved_bytes",
  extremeSavedBytes: "extreme_bytes",
  unconvertedRowId: "unconverted_seq",
  stamp: "stamp",
  previousStamp: "previous_stamp",
};

const stateFields = Object.keys(stateNames) as (keyof BackendState)[];

/** The row of `meta` with the checksum of the others. Only data format 2 has checksums. */
export const metaChecksumName = "checksum";

/** Reads and verifies table `meta`, without its checksum. */
export function readMeta(db: Connection): Map<string, number> {
  const rows = new Map(db.prepare("SELECT name, value FROM meta").raw().all() as [string, number][]);
  const found = rows.get(metaChecksumName);
  rows.delete(metaChecksumName);
  if (found !== (formatOf(db) === 1 ? undefined : metaChecksum(rows))) {
    throw corruption(db.name, "the store's counters do not match their checksum");
  }
  return rows;
}

/** Reads the backend's counters. A new file has those of an empty store. */
export function readState(db: Connection): BackendState {
  return stateOf(readMeta(db));
}

export function stateOf(meta: ReadonlyMap<string, number>): BackendState {
  const state = {} as Record<keyof BackendState, number>;
  for (const field of stateFields) state[field] = meta.get(stateNames[field]) ?? (field === "revision" ? 1 : 0);
  return state;
}

/**
 * Advances the chained checksum that identifies a commit (see `BackendState.stamp`). @param content a checksum of the
 * commit's other writes.
 */
export function advanceStamp(meta: Map<string, number>, content: number): Map<string, number> {
  meta.set(stateNames.previousStamp, meta.get(stateNames.stamp) ?? 0);
  return meta.set(stateNames.stamp, (metaChecksum(meta) ^ content) >>> 0);
}

/** Writes all of `meta`, with its checksum. Call it in a transaction. */
export function writeMeta(db: Connection, meta: ReadonlyMap<string, number>, format: DataFormat): void {
  const put = db.prepare("INSERT OR REPLACE INTO main.meta VALUES (?, ?)");
  for (const row of meta) put.run(row);
  if (format === 2) put.run(metaChecksumName, metaChecksum(meta));
}

/** True when every row of the file has a checksum. */
export function isConverted(db: Connection): boolean {
  return formatOf(db) === 2 && readState(db).unconvertedRowId === 0;
}

/** A decoder for the records that the file holds now, and for later ones. */
export function decoderOf(db: Connection): RecordDecoder {
  return new RecordDecoder(db.name, { acceptsUnchecked: !isConverted(db) });
}

const checksumSql = (format: DataFormat): string => (format === 1 ? "NULL" : "checksum");

/** Reads and verifies the key partitions, in order: consecutive key ranges, each with its first key and key count. */
export function readPartitions(db: Connection): BackendContents["partitions"] {
  const format = formatOf(db);
  const rows = db
    .prepare(`SELECT first_key, count, ${checksumSql(format)} FROM fences ORDER BY first_key`)
    .raw()
    .all();
  return (rows as [Uint8Array, number, number | null][]).map(([key, count, checksum]) => {
    if (format === 2 && !(areBytes(key) && checksum === partitionChecksum(key, count))) {
      throw corruption(db.name, "a count of keys does not match its checksum");
    }
    return { key: latin1FromBytes(key), count };
  });
}

/** Reads and verifies the side tables, in order. Like etcd's buckets, they hold leases, members, users and the like. */
export function readBuckets(db: Connection): BackendContents["buckets"] {
  return db.transaction(() => [...walkBuckets(db)])();
}

/** As `readBuckets`, one row at a time. Call it in a transaction. */
export function* walkBuckets(db: Connection): Generator<BackendContents["buckets"][number]> {
  const format = formatOf(db);
  const rows = db.prepare(`SELECT name, key, value, ${checksumSql(format)} FROM bucket ORDER BY name, key`).raw();
  const meta = readMeta(db);
  const { bucketRows, appliedIndex } = stateOf(meta);
  // The digest is the sum of the rows' checksums. Unlike those, it reveals a write that was lost completely.
  let [missing, digest] = [bucketRows, 0];
  for (const row of rows.iterate()) {
    missing--;
    const [bucket, key, value, checksum] = row as [string, Uint8Array, Uint8Array, number | null];
    const isWellTyped = typeof bucket === "string" && areBytes(key) && areBytes(value);
    if (!isWellTyped || (format === 2 && checksum !== bucketChecksum(bucket, key, value))) {
      throw corruption(db.name, `a row of the side table "${bucket}" does not match its checksum`);
    }
    digest = addToDigest(digest, bucket, checksum ?? 0);
    yield { bucket, key: latin1FromBytes(key), value };
  }
  if (format === 2 && missing !== 0) throw corruption(db.name, "the side tables have lost or gained rows");
  if (format === 2 && digest !== (storedDigest(meta, appliedIndex) ?? digest)) {
    throw corruption(db.name, "a write to the users, roles, leases, members or alarms was lost");
  }
}

/** A flipped bit can change the type of a column. */
export function areBytes(value: unknown): value is Uint8Array {
  return value instanceof Uint8Array;
}
