// etcd's API has no folders. A listing reads a few keys, skips the rest of the folder that it has landed in, and reads
// again. Done one folder after the other, that takes a round trip for each, and etcd scans all remaining keys each time
// to count them. So the rest is cut where the names suggest that further folders begin, and the parts are read
// together. The parts always cover the whole range: a bad guess costs a read, and never changes the result.
import type { ByteString } from "../values/byte-string.js";
import { commonLength, isEmptyRange, type KeyRange, nextKey, openEnd, prefixEnd } from "./key-range.js";

/**
 * An entry of a folder: a key, or a subfolder that groups the keys with a common prefix up to the next separator.
 * `keys` is the number of keys in a subfolder, if the listing has happened to see them all.
 */
export type Item = Readonly<
  { kind: "key"; key: ByteString } | { kind: "folder"; key: ByteString; keys: number | undefined }
>;

export type RangeRead = Readonly<{ range: KeyRange; limit: number }>;
/** The first `limit` keys of a range, and the total number of keys in it. */
export type FirstKeys = Readonly<{ keys: readonly ByteString[]; count: number }>;
/** Executes reads together, and returns one result for each. */
export type ReadRanges = (reads: readonly RangeRead[]) => Promise<readonly FirstKeys[]>;

/** The entries directly under `prefix` that lie in `range`. With an empty `separator`, every key is an entry. */
export type Level = Readonly<{ prefix: ByteString; separator: ByteString; range: KeyRange }>;

/**
 * The next entries of a level. `next` is the key at which the rest begins, or undefined at the end. `total` is the
 * number of keys in the level's range, including those in subfolders.
 */
type Step = Readonly<{ items: readonly Item[]; next: ByteString | undefined; total: number }>;

/** A part of the range, which either has been read or is still to be read. */
type Part = RangeRead | Readonly<{ items: readonly Item[] }>;

/** The default of `--max-txn-ops`. */
const readsMax = 128;
/** Limits the keys that one round trip asks for, together with the entries that wait for an earlier part. */
const keysMax = 4096;
/** The limit of a read that will probably land in a large subfolder. */
const fewKeys = 16;
/** After a large folder, the range is cut at the next nine values of the varying byte, which covers the digits. */
const siblingSteps = [1, 2, 3, 4, 5, 6, 7, 8, 9];
/** It is also cut at the next value of each of this many bytes before that one. */
const ancestorCuts = 4;
/** A range of small entries is read from its start if it has at most this many pages. */
const pagesUncut = 8;

/**
 * Yields the entries of a level in key order, as soon as they are known. The number of reads and of the keys that they
 * return is proportional to the entries, whatever the size of the subfolders.
 * @param firstLimit the number of keys to read first.
 */
export async function* listLevel(read: ReadRanges, level: Level, firstLimit: number): AsyncGenerator<Step, void> {
  if (isEmptyRange(level.range)) return yield { items: [], next: undefined, total: 0 };
  let parts: Part[] = [{ range: level.range, limit: firstLimit }];
  let total: number | undefined;
  while (parts.length > 0) {
    const reads = nextReads(parts);
    const results = await read(reads);
    total ??= results[0]?.count ?? 0;
    let at = 0;
    parts = parts.flatMap((part) =>
      "range" in part && at < reads.length ? partsOf(part, results[at++] as FirstKeys, level) : part,
    );
    const unread = parts.find((part) => "range" in part);
    const known = parts.splice(0, unread === undefined ? parts.length : parts.indexOf(unread));
    const items = known.flatMap((part) => ("items" in part ? part.items : []));
    if (items.length > 0 || unread === undefined) yield { items, next: unread?.range.from, total };
  }
}

/** The first unread parts, as many as one round trip may have. */
function nextReads(parts: readonly Part[]): RangeRead[] {
  const reads: RangeRead[] = [];
  let keys = 0;
  for (const part of parts) {
    if (keys >= keysMax || reads.length === readsMax) break;
    if ("range" in part) reads.push(part);
    keys += "range" in part ? part.limit : part.items.length;
  }
  return reads;
}

/** Turns the result of a read into its entries, followed by the reads of the rest of its range. */
function partsOf({ range, limit }: RangeRead, { keys, count }: FirstKeys, level: Level): Part[] {
  const isWhole = keys.length >= count;
  const items = itemsOf(keys, isWhole, level);
  const [first, last] = [items[0], items.at(-1)];
  if (first === undefined || last === undefined) return [];
  const from = last.kind === "folder" ? prefixEnd(last.key) : nextKey(last.key);
  // No key follows a folder whose name consists of 0xff bytes.
  if (isWhole || from === openEnd || isEmptyRange({ from, to: range.to })) return [{ items }];
  // Where entries are keys or small folders, long reads find them faster than guesses do.
  const isDense = items.length > keys.length / fewKeys;
  const nextLimit = isDense ? Math.min(4 * limit, keysMax) : fewKeys;
  const cuts = (isDense ? cutsAfterPage(first.key, last.key, count / nextLimit) : cutsAfterFolder(range, items)).filter(
    (cut) => cut > from && !isEmptyRange({ from: cut, to: range.to }) && (folderOf(cut, level) ?? cut) === cut,
  );
  const reads = [from, ...cuts].map((start, at) => ({
    range: { from: start, to: cuts[at] ?? range.to },
    limit: nextLimit,
  }));
  return [{ items }, ...reads];
}

/** Groups consecutive keys into entries. Unless `isWhole` is set, the last folder may have more keys. */
function itemsOf(keys: readonly ByteString[], isWhole: boolean, level: Level): Item[] {
  const items: Item[] = [];
  for (let at = 0; at < keys.length;) {
    const start = at;
    const key = keys[at++] as ByteString;
    const folder = folderOf(key, level);
    if (folder === undefined) items.push({ kind: "key", key });
    else {
      while (keys[at]?.startsWith(folder)) at += 1;
      items.push({ kind: "folder", key: folder, keys: isWhole || at < keys.length ? at - start : undefined });
    }
  }
  return items;
}

/** Guesses where the next folders begin, from the position at which the names in a range have been seen to vary. */
function cutsAfterFolder({ from }: KeyRange, items: readonly Item[]): ByteString[] {
  const { key: last } = items.at(-1) as Item;
  const varying = commonLength(items.length > 1 ? (items[0] as Item).key : from.slice(0, -1), last);
  return cutsAfter(last, varying, siblingSteps);
}

/** Cuts a long range a few pages ahead, so that etcd does not count all of it for each page. */
function cutsAfterPage(first: ByteString, last: ByteString, pages: number): ByteString[] {
  if (pages <= pagesUncut) return [];
  const varying = commonLength(first, last);
  return cutsAfter(last, varying, [pagesUncut * (last.charCodeAt(varying) - (first.charCodeAt(varying) || 0))]);
}

/**
 * Returns later names in ascending order. If names vary at the last digit of "app-153/", the steps 1 and 2 give
 * "app-154" and "app-155", which are followed by "app-16", "app-2", "app." and "apq".
 */
function cutsAfter(name: ByteString, varying: number, steps: readonly number[]): ByteString[] {
  const bytes = steps.map((step) => name.charCodeAt(varying) + step).filter((byte) => byte <= 0xff);
  const cuts = new Set(bytes.map((byte) => (name.slice(0, varying) + String.fromCharCode(byte)) as ByteString));
  for (let length = varying; length > Math.max(0, varying - ancestorCuts); length -= 1)
    cuts.add(prefixEnd(name.slice(0, length) as ByteString));
  return [...cuts];
}

/**
 * The subfolder of `prefix` that contains a key, if any. A leading separator is part of the name: `/registry/pods/a` is
 * in `/registry/`, not in a folder with an empty name.
 */
export function folderOf(key: ByteString, { prefix, separator }: Omit<Level, "range">): ByteString | undefined {
  if (separator === "") return undefined;
  const start = key.startsWith(separator, prefix.length) ? prefix.length + separator.length : prefix.length;
  const at = key.indexOf(separator, start);
  return at < 0 ? undefined : (key.slice(0, at + separator.length) as ByteString);
}
