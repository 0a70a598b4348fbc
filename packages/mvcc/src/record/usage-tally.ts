import { checkBytes, checkInteger, checkType } from "@quorate/common";
import { bytesFromLatin1, latin1FromSlice } from "./key-range.js";

export type UsageQuery = Readonly<{
  /** Empty for all keys. */
  prefix: Uint8Array;
  /** Levels to list below the prefix. A level ends with a slash that is not its first byte, or with the key. */
  depth: number;
  /** How many prefixes to list. */
  limit: number;
  /** How many of the largest live keys to list. */
  largestKeys: number;
}>;

/** Live and history bytes are those of keys and uncompressed values. `storedBytes` estimates their space in the file. */
type Sums = { keys: number; liveBytes: number; historyBytes: number; storedBytes: number };

export type PrefixUsage = Readonly<Sums & { prefix: Uint8Array }>;

/** One of the largest keys. `truncated` means that `key` is only the beginning of a longer one. */
export type KeyUsage = Readonly<{ key: Uint8Array; truncated: boolean; liveBytes: number }>;

export type UsageReport = Readonly<{
  revision: number;
  total: PrefixUsage;
  /** By stored bytes, descending. A prefix includes those below it. */
  prefixes: readonly PrefixUsage[];
  /** There are more prefixes than those listed. */
  more: boolean;
  /** Not 0: the ranking is inexact, and a prefix with up to this many stored bytes may be missing. */
  missedBytesMax: number;
  largestKeys: readonly KeyUsage[];
}>;

/** One version or deletion of a key. */
export type UsageRecord = Readonly<{ key: Uint8Array; valueBytes: number; storedBytes: number; isLive: boolean }>;

const slash = 0x2f;
/** Longer prefixes and keys are cut. */
const nameBytesMax = 1024;
const prefixesMaxDefault = 8192;

/**
 * Adds up records by prefix, in any order and in bounded memory. If there are too many prefixes,
 * the first pass only selects the heaviest ones, and a second pass counts those exactly.
 * @see Misra and Gries, Finding repeated elements, 1982.
 */
export class UsageTally {
  readonly #query: UsageQuery;
  readonly #prefixesMax: number;
  readonly #prefixes = new Map<string, Sums>();
  #total = noSums();
  #largest: KeyUsage[] = [];
  /** A key must exceed this to be among the largest. */
  #largestFloor = 0;
  /** The most that any prefix has lost through evictions. */
  #evictedBytes = 0;
  #pass: "only" | "selecting" | "recounting" = "only";

  constructor(query: UsageQuery, prefixesMax: number = prefixesMaxDefault) {
    checkUsageQuery(query);
    this.#query = query;
    this.#prefixesMax = Math.max(prefixesMax, 2 * query.limit);
  }

  /** Whether a key is counted. The empty key, which marks a revision without changes, is not. */
  covers(key: Uint8Array): boolean {
    const { prefix } = this.#query;
    for (let at = 0; at < prefix.length; at++) if (key[at] !== prefix[at]) return false;
    return key.length > 0;
  }

  /** Counts a record whose key it `covers`. It keeps none of the record's memory. */
  add(record: UsageRecord): void {
    const { key } = record;
    const { prefix, depth } = this.#query;
    addTo(this.#total, record);
    if (record.isLive && this.#pass !== "recounting") this.#rankKey(key, key.length + record.valueBytes);
    const last = Math.min(key.length, Math.max(nameBytesMax, prefix.length));
    for (let level = 0, end = prefix.length; level < depth; level++) {
      end = Math.min(key.indexOf(slash, end + 1) + 1 || last, last);
      this.#addToPrefix(latin1FromSlice(key, 0, end), record);
      if (end === last) break;
    }
  }

  /** The progress of all passes, given that of the current one. It drops when a second pass becomes necessary. */
  progress(passFraction: number): number {
    if (this.#pass === "only") return passFraction;
    return (passFraction + (this.#pass === "recounting" ? 1 : 0)) / 2;
  }

  /** @returns undefined when all records have to be added once more. */
  endPass(revision: number): UsageReport | undefined {
    if (this.#pass === "selecting") {
      this.#pass = "recounting";
      this.#total = noSums();
      for (const name of this.#prefixes.keys()) this.#prefixes.set(name, noSums());
      return undefined;
    }
    const { prefix, limit } = this.#query;
    const prefixes = [...this.#prefixes]
      .sort(([a, one], [b, other]) => other.storedBytes - one.storedBytes || (a < b ? -1 : 1))
      .slice(0, limit)
      .map(([name, sums]) => ({ prefix: bytesFromLatin1(name), ...sums }));
    this.#trimLargest();
    return {
      revision,
      total: { prefix, ...this.#total },
      prefixes,
      more: this.#pass === "recounting" || this.#prefixes.size > limit,
      missedBytesMax: this.#evictedBytes > (prefixes.at(-1)?.storedBytes ?? 0) ? this.#evictedBytes : 0,
      largestKeys: this.#largest,
    };
  }

  #addToPrefix(name: string, record: UsageRecord): void {
    let sums = this.#prefixes.get(name);
    if (sums === undefined) {
      if (this.#pass === "recounting") return;
      if (this.#prefixes.size >= this.#prefixesMax) this.#evict();
      sums = noSums();
      this.#prefixes.set(name, sums);
    }
    addTo(sums, record);
  }

  /** Drops the lighter half, and takes as much from the others, so that late prefixes can overtake them. */
  #evict(): void {
    const weights = new Float64Array([...this.#prefixes.values()].map(({ storedBytes }) => storedBytes)).sort();
    const dropped = weights.length >> 1;
    const median = weights[dropped - 1] as number;
    let droppedTies = dropped - weights.indexOf(median);
    for (const [name, sums] of this.#prefixes) {
      sums.storedBytes -= median;
      if (sums.storedBytes < 0 || (sums.storedBytes === 0 && droppedTies-- > 0)) this.#prefixes.delete(name);
    }
    this.#evictedBytes += median;
    this.#pass = "selecting";
  }

  #rankKey(key: Uint8Array, liveBytes: number): void {
    if (liveBytes <= this.#largestFloor) return;
    const truncated = key.length > nameBytesMax;
    this.#largest.push({ key: new Uint8Array(key.subarray(0, nameBytesMax)), truncated, liveBytes });
    if (this.#largest.length > 2 * this.#query.largestKeys) this.#trimLargest();
  }

  #trimLargest(): void {
    this.#largest = this.#largest.sort((a, b) => b.liveBytes - a.liveBytes).slice(0, this.#query.largestKeys);
    this.#largestFloor = this.#largest.at(-1)?.liveBytes ?? Number.POSITIVE_INFINITY;
  }
}

export function checkUsageQuery(query: UsageQuery): void {
  checkType(query, "query", "object");
  checkBytes(query.prefix, "query.prefix");
  checkInteger(query.depth, "query.depth", 1);
  checkInteger(query.limit, "query.limit", 1);
  checkInteger(query.largestKeys, "query.largestKeys", 0);
}

function noSums(): Sums {
  return { keys: 0, liveBytes: 0, historyBytes: 0, storedBytes: 0 };
}

function addTo(sums: Sums, { key, valueBytes, storedBytes, isLive }: UsageRecord): void {
  sums.storedBytes += storedBytes;
  if (isLive) {
    sums.keys += 1;
    sums.liveBytes += key.length + valueBytes;
  } else sums.historyBytes += key.length + valueBytes;
}
