import { advanceStamp, readMeta, stateNames, stateOf, writeMeta } from "../format/backend-state.js";
import { bucketChecksum, partitionChecksum } from "../format/row-checksums.js";
import { type Connection, schemaOf } from "../format/schema.js";

/**
 * Upgrades a file from data format 1 to format 2, which adds checksums and compression, in one transaction that reads
 * no key or record. `Converter` adds their checksums afterwards. Statements that were prepared earlier do not see the
 * new columns.
 */
export function upgradeFormat(db: Connection): void {
  db.function("fence_checksum", (key, count) => BigInt(partitionChecksum(key as Uint8Array, count as number)));
  db.function("bucket_checksum", (name, key, value) =>
    BigInt(bucketChecksum(name as string, key as Uint8Array, value as Uint8Array)),
  );
  db.exec("BEGIN IMMEDIATE");
  const meta = readMeta(db);
  addColumns(db);
  db.exec("UPDATE fences SET checksum = fence_checksum(first_key, count)");
  const { changes } = db.prepare("UPDATE bucket SET checksum = bucket_checksum(name, key, value)").run();
  meta.set(stateNames.bucketRows, changes);
  if (stateOf(meta).historyRows > 0) meta.set(stateNames.unconvertedRowId, 1);
  writeMeta(db, advanceStamp(meta, 0), 2);
  db.pragma("user_version = 2");
  db.exec("COMMIT");
}

/**
 * ALTER TABLE would read every row of a STRICT table. Columns that may be NULL can be added by editing the schema.
 * @see https://sqlite.org/lang_altertable.html#otheralter
 */
function addColumns(db: Connection): void {
  const version = db.pragma("schema_version", { simple: true }) as number;
  db.unsafeMode(true);
  try {
    db.pragma("writable_schema = ON");
    const edit = db.prepare("UPDATE sqlite_schema SET sql = ? WHERE name = ?");
    for (const [name, sql] of Object.entries(schemaOf(2))) edit.run(sql, name);
    db.pragma(`schema_version = ${version + 1}`);
  } finally {
    db.pragma("writable_schema = RESET");
    db.unsafeMode(false);
  }
}
