import { type ByteString, fromBase64, noBytes } from "@quorate/proto/internal/values";
import {
  contains,
  type KeyRange,
  nextKey,
  openEnd,
  overlap,
  prefixOfRange,
  rangeOfPrefix,
} from "../bytes/key-range.js";
import type { WirePermission } from "./messages.js";

export type Action = "read" | "write";

/** A role's permission for a key range. */
export type Permission = Readonly<{ range: KeyRange; reads: boolean; writes: boolean; role: string }>;

/**
 * A user's effective permissions. `isRoot` is set for the `root` role, and for everyone while authentication is
 * disabled.
 */
export type PermissionSet = Readonly<{ isRoot: boolean; permissions: readonly Permission[] }>;

export const allPermissions: PermissionSet = { isRoot: true, permissions: [] };
export const noPermissions: PermissionSet = { isRoot: false, permissions: [] };

export function permissionOf(role: string, { permType, key, range_end: end }: WirePermission): Permission {
  const from = fromBase64(key);
  const to = fromBase64(end);
  // An empty range end means a single key. `permType` is absent for READ, the enum's zero value.
  const range = { from: from === "" ? openEnd : from, to: to === "" ? nextKey(from) : to };
  return { range, reads: permType !== "WRITE", writes: permType === "WRITE" || permType === "READWRITE", role };
}

/**
 * Returns the permissions that together allow an action on a whole range, or undefined if it is denied. As in etcd,
 * adjacent ranges count as one.
 */
export function grantsFor(
  permissionSet: PermissionSet,
  action: Action,
  wanted: KeyRange,
): readonly Permission[] | undefined {
  if (permissionSet.isRoot) return [];
  const matching = permissionSet.permissions
    .filter((one) => (action === "read" ? one.reads : one.writes))
    .sort((one, other) => (one.range.from < other.range.from ? -1 : 1));
  const used: Permission[] = [];
  // The permissions in `used` cover the wanted range up to this key, without a hole.
  let covered = wanted.from;
  for (const one of matching) {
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

export function isPermitted(permissionSet: PermissionSet, action: Action, wanted: KeyRange): boolean {
  return grantsFor(permissionSet, action, wanted) !== undefined;
}

/** The ranges that the user may read, in key order and with adjacent ones merged. */
export function readableRanges({ permissions }: PermissionSet): readonly KeyRange[] {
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

/** The parts of a range that the user may read, in key order. */
export function readableParts(permissionSet: PermissionSet, range: KeyRange): readonly KeyRange[] {
  return permissionSet.isRoot ? [range] : readableRanges(permissionSet).flatMap((one) => overlap(one, range) ?? []);
}

/** The prefix that a screen shows by default: the empty one for root, or else that of the first readable range that has one. */
export function firstPrefix(permissionSet: PermissionSet): ByteString {
  const ranges = permissionSet.isRoot ? [] : readableRanges(permissionSet);
  const prefixes = ranges.map((range) => prefixOfRange(range) ?? range.from);
  return prefixes.find((one) => isPermitted(permissionSet, "read", rangeOfPrefix(one))) ?? prefixes[0] ?? noBytes;
}
