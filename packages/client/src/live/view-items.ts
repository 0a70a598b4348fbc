import { isDeepStrictEqual } from "node:util";
import type { ClientError } from "../client-error.js";
import { type Codecs, decodeKey, type Entry, entryOf } from "../kv/entry.js";
import type { RawEntry } from "./follow-range.js";

/** One change of one key of a view. `previous` is the entry that the view had before. */
export type ViewChange<K, V> =
  | { readonly type: "put"; readonly key: K; readonly entry: Entry<K, V>; readonly previous: Entry<K, V> | undefined }
  | { readonly type: "delete"; readonly key: K; readonly previous: Entry<K, V> | undefined }
  /** A codec refuses what is stored, so the view lacks this key. `key` is undefined if it is the key that is refused. */
  | {
      readonly type: "bad-value";
      readonly key: K | undefined;
      readonly error: ClientError;
      readonly previous: Entry<K, V> | undefined;
    };

type BadItem<K> = Readonly<{ key: K | undefined; modRevision: bigint; error: ClientError }>;

/** What a view holds for one key of the store. */
export type Item<K, V> = Entry<K, V> | BadItem<K>;

export function isBad<K, V>(item: Item<K, V>): item is BadItem<K> {
  return "error" in item;
}

export function validEntry<K, V>(item: Item<K, V> | undefined): Entry<K, V> | undefined {
  return item === undefined || isBad(item) ? undefined : item;
}

export function itemOf<K, V>(record: RawEntry, codecs: Codecs<K, V>): Item<K, V> {
  let key: K | undefined;
  try {
    return entryOf(record, codecs);
  } catch (error) {
    try {
      key = decodeKey(record.key, codecs);
    } catch {
      // `error` already says that the key is refused.
    }
    return { key, modRevision: record.modRevision, error: error as ClientError };
  }
}

/** The change from one state of a key to another, unless there is none to report. */
export function changeOf<K, V>(
  before: Item<K, V> | undefined,
  after: Item<K, V> | undefined,
): ViewChange<K, V> | undefined {
  const previous = validEntry(before);
  if (after === undefined) return before?.key === undefined ? undefined : { type: "delete", key: before.key, previous };
  // Equal revisions do not suffice, because a restored cluster uses them again.
  if (before?.modRevision === after.modRevision && isDeepStrictEqual(before, after)) return undefined;
  if (isBad(after)) return { type: "bad-value", key: after.key, error: after.error, previous };
  return { type: "put", key: after.key, entry: after, previous };
}
