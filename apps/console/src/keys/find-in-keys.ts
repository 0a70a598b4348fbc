import type { FirstKeys } from "@quorate/proto/internal/keys";
import { type ByteString, isAscii } from "@quorate/proto/internal/values";
import { isEmptyRange, type KeyRange, nextKey } from "../bytes/key-range.js";

/** Reads the first `limit` keys of a range, and the total number of keys in it. */
type ReadKeys = (range: KeyRange, limit: number) => Promise<FirstKeys>;

/** The progress of a search: the matching `keys`, after `seen` of `total` keys have been scanned. */
export type SearchProgress = Readonly<{ keys: readonly ByteString[]; seen: number; total: number; isDone: boolean }>;

const pageKeys = 4000;
/** The search stops at this many matches. The user can narrow it with a longer text. */
export const matchesMax = 1000;

/**
 * Searches for keys that contain a substring. etcd has no index for that, so all keys of the range are scanned page by
 * page. The search is case-insensitive if the substring is ASCII.
 */
export async function* findInKeys(
  read: ReadKeys,
  range: KeyRange,
  substring: ByteString,
): AsyncGenerator<SearchProgress> {
  const pattern = new RegExp(substring.replace(/[.*+?^${}()|[\]\\/-]/g, "\\$&"), isAscii(substring) ? "i" : "");
  const found: ByteString[] = [];
  let seen = 0;
  for (let { from } = range; !isEmptyRange({ from, to: range.to });) {
    const { keys, count } = await read({ from, to: range.to }, pageKeys);
    for (const key of keys) if (found.length < matchesMax && pattern.test(key)) found.push(key);
    seen += keys.length;
    const last = keys.at(-1);
    const isDone = last === undefined || keys.length >= count || found.length >= matchesMax;
    yield { keys: [...found], seen, total: seen + count - keys.length, isDone };
    if (isDone) return;
    from = nextKey(last);
  }
}
