import { crc32c } from "@quorate/common/internal/crc32c";
import type { DataFormat } from "../../mvcc.js";

// Computes the column `checksum` of each table, which data format 2 adds. It is NULL in rows of an upgraded file that
// have not been converted yet. `history` has one row for each change, and `latest` maps each live key to its row there.

const prime = 0x7fff_ffff;
const two32 = 0x1_0000_0000;
/** The checksum of a row of `latest` is congruent to its row ID modulo this number, so that SQL can verify a join. */
const rowIdModulus = 251;
const leaseHalves = new DataView(new ArrayBuffer(8));

/** The integer columns of a row of `history`. `previous` and `size` are 0 where the row has NULL. */
type HistoryColumns = Readonly<{ main: number; sub: number; kind: number; previous: number }>;

/** The integer columns of a row of `latest`. */
export type LatestColumns = Readonly<{
  rowId: number;
  modRevision: number;
  createRevision: number;
  version: number;
  lease: bigint | undefined;
}>;

/** A weighted sum, which SQL can compute as well: a change of any one column changes it. */
export function historyChecksum(rowId: number, row: HistoryColumns, size: number): number {
  const sum = (rowId % prime) + 3 * (row.main % prime) + 7 * row.sub + 13 * row.kind + 29 * (row.previous % prime);
  return (sum + 61 * size) % prime;
}

/**
 * Format-dependent SQL expressions over a row of `history` with the alias `h`, and a row of `latest` with the alias
 * `l`.
 */
export type RowSql = Readonly<{
  /** True unless the numbers of `h` fail their checksum. */
  matchesChecksum: string;
  /** The original length of a compressed record, otherwise NULL. */
  size: string;
  /** The checksum of `l`. */
  latestChecksum: string;
  /** True unless the `rowId` of `l` contradicts its checksum. */
  hasIntactRowId: string;
  /** True when `h` is the row that `l` was written for. */
  isLatest: string;
}>;

export function rowSqlOf(format: DataFormat): RowSql {
  if (format === 1)
    return {
      matchesChecksum: "1",
      size: "NULL",
      latestChecksum: "NULL",
      hasIntactRowId: "1",
      isLatest: "h.main = l.mod",
    };
  const sum = "h.seq + 3 * h.main + 7 * h.sub + 13 * h.kind + 29 * ifnull(h.previous, 0) + 61 * ifnull(h.size, 0)";
  const hasIntactRowId = `ifnull((l.checksum - l.seq) % ${rowIdModulus} = 0, 1)`;
  return {
    matchesChecksum: `ifnull(h.checksum = (${sum}) % ${prime}, 1)`,
    size: "h.size",
    latestChecksum: "l.checksum",
    hasIntactRowId,
    isLatest: `h.main = l.mod AND ${hasIntactRowId}`,
  };
}

/** The checksum of a row of `latest` whose key lies in `bytes` from `start` to `end`. */
export function latestChecksum(bytes: Uint8Array, start: number, end: number, row: LatestColumns): number {
  let hash = 0x811c9dc5;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ (bytes[at] as number), 0x01000193);
  hash = mixNumber(mixNumber(mixNumber(mixNumber(hash, row.rowId), row.modRevision), row.createRevision), row.version);
  if (row.lease !== undefined) {
    leaseHalves.setBigInt64(0, row.lease);
    hash = mix(mix(hash, leaseHalves.getInt32(4)), leaseHalves.getInt32(0));
  }
  return (hash >>> 9) * rowIdModulus + (row.rowId % rowIdModulus);
}

function mixNumber(hash: number, number: number): number {
  return mix(number < two32 ? hash : mix(hash, number / two32), number);
}

function mix(hash: number, word: number): number {
  const product = Math.imul(hash ^ word, 0x85ebca6b);
  return Math.imul(product ^ (product >>> 15), 0xc2b2ae35);
}

/** The checksum of a key partition, which is a key range with its first key and its number of keys. */
export function partitionChecksum(firstKey: Uint8Array, count: number): number {
  return crc32c(firstKey, count >>> 0);
}

export function bucketChecksum(name: string, key: Uint8Array, value: Uint8Array): number {
  return crc32c(value, crc32c(key, crc32c(name, key.length)));
}

/** The checksum over all other rows of `meta`. */
export function metaChecksum(rows: ReadonlyMap<string, number>): number {
  return crc32c(
    [...rows]
      .map(([name, value]) => `${name}=${value}`)
      .sort()
      .join(),
  );
}

/** Parses a lease ID that SQL has cast to text. A non-integer yields 0, which then fails the row's checksum. */
export function leaseFromText(text: string | null): bigint | undefined {
  if (text === null || text === "") return undefined;
  return /^-?\d+$/.test(text) ? BigInt(text) : 0n;
}
