import type { LeaseId } from "@quorate/common";
import { equalBytes } from "@quorate/common/internal";
import { keyOf } from "../../record/record.js";
import { areBytes, stateNames } from "../format/backend-state.js";
import { type Query, queryOf } from "../format/query.js";
import { type LatestColumns, latestChecksum, leaseFromText, rowSqlOf } from "../format/row-checksums.js";
import { type Connection, formatOf, unplannedParameter } from "../format/schema.js";
import { corruption } from "../verify/corruption.js";

/** An entry of the key index that matches its checksum. */
type KeyEntry = LatestColumns & Readonly<{ key: Uint8Array }>;

/** The entries on both sides of a position in the key index. Each is undefined at that end of the index. */
export type Neighbours = Readonly<{ before: KeyEntry | undefined; after: KeyEntry | undefined }>;

/**
 * A position in table `versions`, the sparse index of old versions: it has all deletions and every eighth version of a
 * key.
 */
export type SparseIndexPosition = Readonly<{ key: Uint8Array; revision: number; rowId: number }>;

/** `before` finds the last entry before a position, and `from` the entry at an offset from it. */
type BoundaryQueries = Readonly<{ before: Query; from: Query }>;

/** A record begins with a tag and the length of its key, which take at most this many bytes. */
const keyHeaderBytesMax = 6;
/** Stands for the NULL checksum of an entry that has not been converted to data format 2 yet. */
const noChecksum = "-1";

/**
 * SQL for the entries of the sparse version index, with the start of their records and whether a compaction has reached
 * them.
 */
export const selectSparseIndex = `SELECT key, main, seq,
  (SELECT iif(h.main = v.main, substr(h.record, 1, length(v.key) + ${keyHeaderBytesMax}), 0) FROM history h WHERE h.seq = v.seq),
  main < (SELECT value FROM meta WHERE name = '${stateNames.compactedPlusOne}') FROM versions v`;

/**
 * Verifies that a search of an index has not missed an entry, which no checksum of a result can show.
 *
 * A binary search that one corrupt entry has misled ends next to that entry, because all its later
 * comparisons lead back towards it. A scan that such an entry has cut short ends at it. A result is
 * therefore complete if the entry before it and the entry after it are intact.
 *
 * All methods throw "mvcc/corrupt".
 */
export class IndexBoundaryChecks {
  readonly #path: string;
  readonly #file: Readonly<{ acceptsUnchecked: boolean }>;
  readonly #keyAt: Query;
  readonly #keysAround: Query;
  readonly #leases: BoundaryQueries;
  readonly #sparseIndex: BoundaryQueries;

  /**
   * Prepares statements for the file's current format. @param file `acceptsUnchecked`: rows may still lack checksums.
   */
  constructor(db: Connection, file: Readonly<{ acceptsUnchecked: boolean }>) {
    this.#path = db.name;
    this.#file = file;
    const edgesSql = (select: string, order: readonly string[]) => {
      const [columns, position] = [order.join(), order.map(() => unplannedParameter).join()];
      const descending = order.map((column) => `${column} DESC`).join();
      return {
        before: `${select} (${columns}) < (${position}) ORDER BY ${descending} LIMIT 1`,
        from: `${select} (${columns}) >= (${position}) ORDER BY ${columns} LIMIT 1 OFFSET ? + 0`,
      };
    };
    const prepare = (select: string, order: readonly string[]): BoundaryQueries => {
      const { before, from } = edgesSql(select, order);
      return { before: queryOf(db.prepare(before).raw()), from: queryOf(db.prepare(from).raw()) };
    };
    // Every creation reads two entries. Each is one string, because the driver's cost is mostly per column and buffer.
    const checksum = `ifnull(${rowSqlOf(formatOf(db)).latestChecksum}, ${noChecksum})`;
    const entry = `format('%d %d %d %d %d %s %s', seq, mod, created, version, ${checksum}, lease, quote(key))`;
    const keys = edgesSql(`SELECT ${entry} FROM latest l WHERE`, ["key"]);
    this.#keyAt = queryOf(db.prepare(`SELECT (${keys.from})`).pluck());
    this.#keysAround = queryOf(db.prepare(`SELECT (${keys.before}), (${keys.from})`).raw());
    // The other two indexes have no checksums, so an entry is compared with the row that it names.
    this.#leases = prepare(
      `SELECT EXISTS (SELECT 1 FROM latest l WHERE l.key = e.key AND +l.lease = e.lease)
       FROM latest e INDEXED BY leased WHERE lease IS NOT NULL AND`,
      ["lease", "key"],
    );
    this.#sparseIndex = prepare(`${selectSparseIndex} WHERE`, ["key", "main", "seq"]);
  }

  /** Verifies the entries before and after a scan of the key index that has passed `rows` entries from `start` on. */
  verifyKeys(start: Uint8Array, rows: number): Neighbours {
    const [before, after] = this.#keysAround.get(start, start, rows) as [string | null, string | null];
    return { before: this.#verifiedEntry(before), after: this.#verifiedEntry(after) };
  }

  /** Verifies the entry of the key index that follows `offset` entries from `start` on. @returns its key. */
  verifyKeyAt(start: Uint8Array, offset: number): Uint8Array | undefined {
    return this.#verifiedEntry(this.#keyAt.get(start, offset) as string | null)?.key;
  }

  /** As `verifyKeys`, for the index of leases. */
  verifyLeasedKeys(lease: LeaseId, start: Uint8Array, rows: number): void {
    for (const row of [this.#leases.before.get(lease, start), this.#leases.from.get(lease, start, rows)]) {
      if (row !== undefined && (row as [number])[0] !== 1) {
        throw corruption(this.#path, "the index of leases differs from the keys");
      }
    }
  }

  /** Verifies the entries on both sides of a position in the index of old versions. @returns the first from there on. */
  verifySparseIndex({ key, revision, rowId }: SparseIndexPosition): SparseIndexPosition | undefined {
    const before = this.#sparseIndex.before.get(key, revision, rowId);
    if (before !== undefined) this.verifiedSparseIndexEntry(before);
    const next = this.#sparseIndex.from.get(key, revision, rowId, 0);
    return next === undefined ? undefined : this.verifiedSparseIndexEntry(next);
  }

  /** Verifies a row of `selectSparseIndex`. A compaction may have removed the record that it names. */
  verifiedSparseIndexEntry(row: unknown): SparseIndexPosition {
    const [key, revision, rowId, record, isCompacted] = row as [unknown, number, number, unknown, number | null];
    if (areBytes(key) && (record === null ? isCompacted === 1 : areBytes(record) && equalBytes(keyOf(record), key))) {
      return { key, revision, rowId };
    }
    throw corruption(this.#path, "the index of old versions differs from the history");
  }

  /** Verifies one entry of the key index, whose key lies in `bytes` from `start` to `end`. */
  verifyEntry(bytes: Uint8Array, start: number, end: number, row: LatestColumns, checksum: number | null): void {
    if (checksum === null ? this.#file.acceptsUnchecked : checksum === latestChecksum(bytes, start, end, row)) return;
    throw corruption(this.#path, "an index entry does not match its checksum", bytes.subarray(start, end));
  }

  #verifiedEntry(text: string | null): KeyEntry | undefined {
    if (text === null) return undefined;
    const [rowId, modRevision, createRevision, version, checksum, lease = "", literal = ""] = text.split(" ");
    // SQLite quotes a blob as X'hex'. A flipped bit can have given the key another type.
    if (!literal.startsWith("X'")) throw corruption(this.#path, "an index entry has no key");
    const key = Buffer.from(literal.slice(2, -1), "hex");
    const entry = {
      key,
      rowId: Number(rowId),
      modRevision: Number(modRevision),
      createRevision: Number(createRevision),
      version: Number(version),
      lease: leaseFromText(lease),
    };
    this.verifyEntry(key, 0, key.length, entry, checksum === noChecksum ? null : Number(checksum));
    return entry;
  }
}
