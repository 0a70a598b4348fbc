// Decides whether a member may propose a write. Each member decides alone, from the use that it has applied and from
// its own writes in flight, so it does not see those of the others. A window therefore limits what each member has in
// flight for a quota, and the use can exceed a limit by one window for each other member. A put that keeps
// its value can add the member's own window too, because another member may be making that value larger.
import type { Limits } from "./quota-table.js";

type Amounts = Readonly<{ bytes: number; keys: number }>;

/** What a member knows of one quota, and what the write demands of it. */
export type Standing = Readonly<{
  limits: Limits;
  used: Amounts;
  /** The sum of `largest` over this member's writes that are not applied yet. */
  inFlight: Amounts;
  /** The most that the write can add. */
  largest: Amounts;
}>;

const windowShare = 1 / 32;
/** Overwrites count as new keys while they are in flight, and a low limit on keys must not serialize them. */
const windowKeysMin = 16;

/** What one member may have in flight. A larger write goes alone. */
const windowBytes = ({ bytes }: Limits): number => bytes * windowShare;
const windowKeys = ({ keys }: Limits): number => Math.max(windowKeysMin, keys * windowShare);

/**
 * Whether the write stays within the limits even if every other member has just had a full window, or a write like this
 * one, applied. Otherwise the member first catches up with the leader, so that a client which waits for each response
 * meets the exact limit through any member.
 */
export function isFarFromLimits({ limits, used, inFlight, largest }: Standing, otherMembers: number): boolean {
  const bytes =
    used.bytes + inFlight.bytes + largest.bytes + otherMembers * Math.max(windowBytes(limits), largest.bytes);
  const keys = used.keys + inFlight.keys + largest.keys + otherMembers * Math.max(windowKeys(limits), largest.keys);
  return (limits.bytes === Infinity || bytes <= limits.bytes) && (limits.keys === Infinity || keys <= limits.keys);
}

/** The limit that the write exceeds, if any. One that adds no key passes a limit on keys that is already exceeded. */
export function exceededLimit(limits: Limits, used: Amounts, added: Amounts): keyof Amounts | undefined {
  if (used.bytes + added.bytes > limits.bytes) return "bytes";
  return added.keys > 0 && used.keys + added.keys > limits.keys ? "keys" : undefined;
}

export function fitsWindow({ limits, inFlight, largest }: Standing): boolean {
  if (inFlight.keys === 0) return true;
  return inFlight.bytes + largest.bytes <= windowBytes(limits) && inFlight.keys + largest.keys <= windowKeys(limits);
}

/**
 * Whether the write might exceed a limit after those in flight, so that it has to wait for them.
 * @param added what it adds to the applied state.
 */
export function dependsOnInFlight({ limits, used, inFlight, largest }: Standing, added: Amounts): boolean {
  if (inFlight.keys === 0) return false;
  const expected = { bytes: used.bytes + inFlight.bytes, keys: used.keys + inFlight.keys };
  return exceededLimit(limits, expected, { bytes: largest.bytes, keys: added.keys }) !== undefined;
}
