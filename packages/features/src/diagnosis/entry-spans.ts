import type { LogIndex, MemberId } from "@quorate/common";
import { type EntryStages, microseconds } from "@quorate/core/tracing";
import { EntryPart, type Fact, TraceSpan } from "@quorate/proto/internal";

/** A span that has no ID or parent yet. Times are in milliseconds on this member's monotonic clock. */
export type SpanRecord = Readonly<{
  name: string;
  startMs: number;
  /** Undefined while the span is open. */
  endMs: number | undefined;
  /** The span's attributes. */
  facts?: readonly Fact[];
}>;

/** The spans of one member's work on a log entry. Their names are unique. */
export type MemberSpans = Readonly<{
  member: MemberId;
  isLeader: boolean;
  spanRecords: readonly SpanRecord[];
  /** When the member learned that the entry was committed. Known only for the local member. */
  committedMs?: number | undefined;
}>;

/**
 * Builds this member's spans for an entry from its recorded stage timestamps. They match the spans that `ProposalSpans`
 * and `FollowerSpans` create for sampled requests, which `test/cluster/diagnostics.test.ts` checks.
 * @param isOnlyMember the cluster has no other member to replicate to.
 * @returns undefined if the entry's timestamps have been overwritten.
 */
export function memberSpansOf(
  stages: EntryStages,
  { member, index, isOnlyMember }: { member: MemberId; index: LogIndex; isOnlyMember: boolean },
): MemberSpans | undefined {
  const { write, committed, applied } = stages;
  if (write === undefined) return undefined;
  const facts = [{ name: "raft.index", value: String(index) }];
  const { arrivedMs, submittedMs, persistedMs, acknowledgedMs, isLeader } = write;
  const spanRecords: SpanRecord[] = [];
  if (isLeader) {
    const endMs = earliest(persistedMs, applied?.atMs);
    spanRecords.push({ name: "core.propose", startMs: arrivedMs, endMs, facts });
    spanRecords.push({ name: "wal.append", startMs: submittedMs, endMs: persistedMs, facts });
    // `committed.by` is the member whose acknowledgement completed the quorum.
    const quorum =
      committed?.by === undefined ? [] : [{ name: "raft.quorum.member", value: committed.by.toString(16) }];
    if (!isOnlyMember)
      spanRecords.push({ name: "core.replicate", startMs: submittedMs, endMs: committed?.atMs, facts: quorum });
  } else {
    spanRecords.push({ name: "core.receive", startMs: arrivedMs, endMs: submittedMs, facts });
    spanRecords.push({ name: "core.sync", startMs: submittedMs, endMs: persistedMs, facts });
    if (persistedMs !== undefined)
      spanRecords.push({ name: "core.acknowledge", startMs: persistedMs, endMs: acknowledgedMs, facts });
  }
  if (applied !== undefined) {
    const { atMs, tookMs, watchMs } = applied;
    const doneMs = atMs + tookMs;
    spanRecords.push({ name: "core.apply", startMs: atMs, endMs: doneMs + (watchMs ?? 0), facts });
    if (watchMs !== undefined) spanRecords.push({ name: "core.watch", startMs: doneMs, endMs: doneMs + watchMs });
  }
  return { member, isLeader, spanRecords, committedMs: committed?.atMs };
}

/**
 * Converts spans for a peer. An `EntryPart` is the wire form of `MemberSpans`, and its `led` is `isLeader`. Times
 * become offsets from `nowMs`, since monotonic clocks differ between members.
 */
export function toWireMemberSpans({ isLeader, spanRecords }: MemberSpans, index: LogIndex, nowMs: number): EntryPart {
  const spans = spanRecords.map((spanRecord) => toWireSpan(spanRecord, nowMs));
  return EntryPart.create({ index: BigInt(index), led: isLeader, spans });
}

export function toWireSpan({ name, startMs, endMs, facts = [] }: SpanRecord, nowMs: number): TraceSpan {
  return TraceSpan.create({
    name,
    offsetUs: microseconds(startMs - nowMs),
    durationUs: microseconds((endMs ?? nowMs) - startMs),
    open: endMs === undefined,
    attributes: [...facts],
  });
}

/** @param nowMs the time on this member's clock at which the peer responded. */
export function fromWireMemberSpans({ led, spans }: EntryPart, member: MemberId, nowMs: number): MemberSpans {
  return { member, isLeader: led, spanRecords: spans.map((span) => fromWireSpan(span, nowMs)) };
}

export function fromWireSpan({ name, offsetUs, durationUs, open, attributes }: TraceSpan, nowMs: number): SpanRecord {
  const startMs = nowMs + Number(offsetUs) / 1000;
  return { name, startMs, endMs: open ? undefined : startMs + Number(durationUs) / 1000, facts: attributes };
}

export function findSpan(memberSpans: MemberSpans | undefined, name: string): SpanRecord | undefined {
  return memberSpans?.spanRecords.find((spanRecord) => spanRecord.name === name);
}

function earliest(one: number | undefined, other: number | undefined): number | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return Math.min(one, other);
}
