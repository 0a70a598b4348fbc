import type { ReadRanges } from "@quorate/proto/internal/keys";
import { type ByteString, fromBase64, fromText } from "@quorate/proto/internal/values";
import { rangeOfKey, rangeOfPrefix } from "../../bytes/key-range.js";
import { readListing } from "../../keys/read-listing.js";
import type { Store } from "../../member/store.js";
import type { DiskUsage, PrefixUsage } from "../../member/usage.js";

/** A count of live keys, and the uncompressed size of those keys and their values. Only root may request sizes. */
export type Usage = Readonly<{ keys: number; bytes?: number }>;
export type UsageEntry = Usage & Readonly<{ name: ByteString; isFolder: boolean }>;
/**
 * The usage of each entry directly under a prefix, largest first. `rest` is the part of the total that is not listed.
 */
export type UsageBreakdown = Readonly<{ total: Usage; entries: readonly UsageEntry[]; rest: Usage | undefined }>;

/** The maximum number of prefixes in a disk usage (`du`) report. */
export const entriesMax = 1000;
const separator = fromText("/");
/** A disk usage report truncates longer names, and counts them together. */
const nameBytesMax = 1024;

/** Takes the exact sizes from a disk usage report, omitting prefixes that have no live keys. */
export function sizesOf({ total = {}, prefixes = [] }: DiskUsage, prefix: ByteString): UsageBreakdown {
  const amountOf = ({ keys = "0", live_bytes: bytes = "0" }: PrefixUsage) => ({
    keys: Number(keys),
    bytes: Number(bytes),
  });
  const entries = prefixes.map((one) => {
    const name = fromBase64(one.prefix);
    const isFolder = name !== prefix && (name.endsWith(separator) || name.length >= nameBytesMax);
    return { name, isFolder, ...amountOf(one) };
  });
  return toBreakdown(amountOf(total), entries);
}

/** Counts the keys that the user may read in each folder directly under a prefix. */
export async function countKeys(store: Store, prefix: ByteString, stop: AbortSignal): Promise<UsageBreakdown> {
  const options = { signal: stop };
  const range = rangeOfPrefix(prefix);
  const read: ReadRanges = (reads) => store.keysOfRanges(reads, options);
  // `left` is the number of keys beyond the listed items, if it is known.
  const { items, left } = await readListing(read, { prefix, separator, range, wanted: entriesMax });
  const ranges = items.map(({ kind, key }) => (kind === "folder" ? rangeOfPrefix(key) : rangeOfKey(key)));
  const [all = 0, ...counts] = await store.counts([range, ...ranges], options);
  const entries = items.map(({ kind, key }, at) => ({ name: key, isFolder: kind === "folder", keys: counts[at] ?? 0 }));
  // The counts may come from different revisions. If the list is complete, use their sum so that the total is
  // consistent.
  return toBreakdown({ keys: left === 0 ? sum(counts) : all }, entries);
}

function toBreakdown(total: Usage, all: readonly UsageEntry[]): UsageBreakdown {
  const entries = all.filter(({ keys }) => keys > 0).sort((one, other) => weightOf(other) - weightOf(one));
  const keys = total.keys - sum(entries.map((one) => one.keys));
  const bytes = total.bytes === undefined ? {} : { bytes: total.bytes - sum(entries.map(weightOf)) };
  return { total, entries, rest: keys > 0 ? { keys, ...bytes } : undefined };
}

/** The sort key of an entry: its size if that is known, or else its key count. */
export function weightOf({ keys, bytes }: Usage): number {
  return bytes ?? keys;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
