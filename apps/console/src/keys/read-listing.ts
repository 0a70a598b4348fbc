import type { ByteString } from "@quorate/proto/internal/values";
import { isEmptyRange, type KeyRange, nextKey, overlap, prefixEnd } from "../bytes/key-range.js";

/** An entry of a folder: a key, or a subfolder that groups the keys with a common prefix up to the next separator. */
export type Item = Readonly<{ kind: "key"; key: ByteString } | { kind: "folder"; key: ByteString }>;

/** Reads the first `limit` keys of a range, and the total number of keys in it. */
export type ReadKeys = (range: KeyRange, limit: number) => Promise<{ keys: readonly ByteString[]; count: number }>;

/** One page of a folder's listing. */
export type ListingPage = Readonly<{
  items: readonly Item[];
  /** The key at which the next page begins. */
  next: ByteString;
  /** The number of remaining keys, or undefined if it is unknown. */
  left: number | undefined;
}>;

/** One page takes at most this many range requests, even if it then has fewer items than were wanted. */
const readsMax = 200;
/** The limit of a read that will probably land in a large subfolder. */
const fewKeys = 16;

/**
 * Lists the entries directly under a prefix, within a range. A subfolder costs one read regardless of its size, because
 * the next read skips past it.
 * @param separator if it is empty, there are no folders and every key is an item.
 * @param wanted the number of items at which the page is complete.
 */
export async function readListing(
  read: ReadKeys,
  { prefix, separator, range, wanted }: { prefix: ByteString; separator: ByteString; range: KeyRange; wanted: number },
): Promise<ListingPage> {
  const items: Item[] = [];
  let next = range.from;
  let limit = wanted;
  for (let reads = 0; reads < readsMax && items.length < wanted; reads += 1) {
    const remainingRange = { from: next, to: range.to };
    if (isEmptyRange(remainingRange)) return { items, next, left: 0 };
    const { keys, count } = await read(remainingRange, limit);
    const before = items.length;
    let folder: ByteString | undefined;
    for (const key of keys) {
      if (folder !== undefined && key.startsWith(folder)) continue;
      folder = folderOf(key, prefix, separator);
      items.push(folder === undefined ? { kind: "key", key } : { kind: "folder", key: folder });
    }
    const last = keys.at(-1);
    if (last === undefined || keys.length >= count) return { items, next: range.to, left: 0 };
    if (folder !== undefined) {
      next = prefixEnd(folder);
      // If most keys fell into a few folders, the next read probably hits another large one, so keep it small.
      limit = items.length - before < keys.length / 4 ? fewKeys : wanted;
      continue;
    }
    next = nextKey(last);
    if (items.length >= wanted) return { items, next, left: count - keys.length };
    limit = wanted;
  }
  return { items, next, left: undefined };
}

/**
 * The subfolder of `prefix` that contains a key, if any. A leading separator is part of the name: `/registry/pods/a` is
 * in `/registry/`, not in a folder with an empty name.
 */
export function folderOf(key: ByteString, prefix: ByteString, separator: ByteString): ByteString | undefined {
  if (separator === "") return undefined;
  const start = key.startsWith(separator, prefix.length) ? prefix.length + separator.length : prefix.length;
  const at = key.indexOf(separator, start);
  return at < 0 ? undefined : (key.slice(0, at + separator.length) as ByteString);
}

/** The key range of a folder, clipped to `within`. */
export function rangeOfFolder(folder: ByteString, within: KeyRange): KeyRange {
  return overlap({ from: folder, to: prefixEnd(folder) }, within) ?? { from: folder, to: folder };
}
