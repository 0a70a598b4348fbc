import { type ByteString, fromBase64, noBytes } from "../bytes/byte-string.js";
import { contains, type KeyRange, nextKey, openEnd, overlap, prefixOfRange } from "../bytes/key-range.js";
import type { WirePermission } from "./messages.js";

export type Action = "read" | "write";

/** What a role may do with some keys. */
export type Permission = Readonly<{ range: KeyRange; reads: boolean; writes: boolean; role: string }>;

/** What somebody may do. Everything: who has the role `root`, and everybody while the cluster has no users. */
export type Rights = Readonly<{ isRoot: boolean; permissions: readonly Permission[] }>;

export const everything: Rights = { isRoot: true, permissions: [] };
export const nothing: Rights = { isRoot: false, permissions: [] };

export function permissionOf(role: string, { permType, key, range_end: end }: WirePermission): Permission {
  const from = fromBase64(key);
  const to = fromBase64(end);
  // Without an end one key is meant. etcd leaves READ out, as the first of its kinds.
  const range = { from: from === "" ? openEnd : from, to: to === "" ? nextKey(from) : to };
  return { range, reads: permType !== "WRITE", writes: permType === "WRITE" || permType === "READWRITE", role };
}

/**
 * The permissions that let somebody do something with all keys of a range, or undefined when it is refused. As in etcd, several
 * ranges that touch count as one.
 */
export function grantsFor(rights: Rights, action: Action, wanted: KeyRange): readonly Permission[] | undefined {
  if (rights.isRoot) return [];
  const fitting = rights.permissions
    .filter((one) => (action === "read" ? one.reads : one.writes))
    .sort((one, other) => (one.range.from < other.range.from ? -1 : 1));
  const used: Permission[] = [];
  let covered = wanted.from;
  for (const one of fitting) {
    if (one.range.from > covered || !reachesPast(one.range.to, covered)) continue;
    used.push(one);
    covered = one.range.to;
    if (contains({ from: wanted.from, to: covered }, wanted)) return used;
  }
  return undefined;
}

function reachesPast(end: string, key: string): boolean {
  return end === openEnd || end > key;
}

export function may(rights: Rights, action: Action, wanted: KeyRange): boolean {
  return grantsFor(rights, action, wanted) !== undefined;
}

/** The ranges that somebody may read, merged where they touch, in the order of keys. */
export function readableRanges({ permissions }: Rights): readonly KeyRange[] {
  const ranges = permissions
    .filter(({ reads }) => reads)
    .map(({ range }) => range)
    .sort((one, other) => (one.from < other.from ? -1 : 1));
  const merged: KeyRange[] = [];
  for (const range of ranges) {
    const last = merged.at(-1);
    if (last === undefined || !(last.to === openEnd || range.from <= last.to)) merged.push(range);
    else if (last.to !== openEnd && (range.to === openEnd || range.to > last.to))
      merged[merged.length - 1] = { from: last.from, to: range.to };
  }
  return merged;
}

/** The parts of a range that somebody may read, in the order of keys. */
export function readableParts(rights: Rights, range: KeyRange): readonly KeyRange[] {
  return rights.isRoot ? [range] : readableRanges(rights).flatMap((one) => overlap(one, range) ?? []);
}

/** What the keys begin with that a screen shows first: everything, or the first of what somebody may read. */
export function firstPrefix(rights: Rights): ByteString {
  const [first] = rights.isRoot ? [] : readableRanges(rights);
  return first === undefined ? noBytes : (prefixOfRange(first) ?? first.from);
}
