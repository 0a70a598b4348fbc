import type { LeaseId, Steps } from "@quorate/common";
import type { Lease } from "./lease.js";

/**
 * Sorts the IDs of leases by deadline and then by ID, as they are when the generator starts. The merge sort yields
 * after every `stepMoves` moves, so that other work can run.
 */
export function* listInOrder(leases: ReadonlyMap<unknown, Lease>, stepMoves: number): Steps<LeaseId[]> {
  const count = leases.size;
  const ids: LeaseId[] = [];
  const deadlines = new Float64Array(count);
  for (const { id, deadlineMs } of leases.values()) deadlines[ids.push(id) - 1] = deadlineMs;
  const isBefore = (one: number, other: number): boolean =>
    deadlines[one] === deadlines[other]
      ? (ids[one] as LeaseId) < (ids[other] as LeaseId)
      : (deadlines[one] as number) < (deadlines[other] as number);
  // Each pass merges runs of positions in `ids` from this array into `to`, and then the two swap roles.
  let from = new Uint32Array(count).map((_, index) => index);
  let to = new Uint32Array(count);
  let moves = 0;
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0; start < count; start += 2 * width) {
      const middle = Math.min(start + width, count);
      const end = Math.min(middle + width, count);
      for (let at = start, left = start, right = middle; at < end; at++) {
        const takesLeft = right === end || (left < middle && isBefore(from[left] as number, from[right] as number));
        to[at] = from[takesLeft ? left++ : right++] as number;
        if (++moves % stepMoves === 0) yield;
      }
    }
    [from, to] = [to, from];
  }
  const sorted: LeaseId[] = [];
  for (const index of from) if (sorted.push(ids[index] as LeaseId) % stepMoves === 0) yield;
  return sorted;
}
