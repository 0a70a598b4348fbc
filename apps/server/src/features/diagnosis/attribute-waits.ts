import type { MemberId } from "@quorate/common";
import type { Interruption, InterruptionKind } from "../../core/tracing/interruptions.js";
import type { NameOf } from "./span-tree.js";

export type Period = Readonly<{ startMs: number; endMs: number }>;

/** What a stage of a request normally waits for, and the members that must run for it to end. */
export type Cause = Readonly<{ what: string; members: readonly MemberId[]; needsLeader?: boolean }>;

export type Wait = Period & Cause;

/** A stretch of the time of a request, and what was waited for, as the end of a sentence. */
export type Stretch = Readonly<{ ms: number; what: string }>;

const descriptions: Readonly<Record<InterruptionKind, (name: string) => string>> = {
  down: (name) => `waiting for member ${name} to start`,
  stalled: (name) => `waiting for member ${name}, which was stalled`,
  leaderless: () => "waiting for a leader election",
};

/**
 * Adds up the waits of a request by cause. A stage only measures elapsed time, so the time in which
 * one of its members was interrupted is charged to that interruption, not to the network or the disk.
 */
export function attributeWaits(
  waits: readonly Wait[],
  interruptions: ReadonlyMap<MemberId, readonly Interruption[]>,
  nameOf: NameOf,
): Stretch[] {
  const totals = new Map<string, number>();
  const charge = (what: string, ms: number): void => void totals.set(what, (totals.get(what) ?? 0) + ms);
  for (const wait of waits) {
    const relevant = wait.members
      .flatMap((member) => (interruptions.get(member) ?? []).map((one) => ({ ...one, member })))
      .filter(({ kind }) => kind !== "leaderless" || wait.needsLeader === true)
      .sort((a, b) => a.startMs - b.startMs);
    let remainingMs = wait.endMs - wait.startMs;
    let chargedUntilMs = wait.startMs; // members may be interrupted at the same time
    for (const { kind, member, startMs, endMs } of relevant) {
      const untilMs = Math.min(endMs, wait.endMs);
      const ms = untilMs - Math.max(startMs, chargedUntilMs);
      if (ms <= 0) continue;
      charge(descriptions[kind](nameOf(member)), ms);
      remainingMs -= ms;
      chargedUntilMs = untilMs;
    }
    charge(wait.what, remainingMs);
  }
  return [...totals].map(([what, ms]) => ({ what, ms }));
}
