import type { LogIndex, MemberId } from "@quorate/common";
import { EntryPart, type Fact, TraceSpan } from "@quorate/proto";
import { microseconds } from "../../core/tracing/microseconds.js";
import type { EntryStages } from "../../core/tracing/stages.js";

/** A span that has no ID or parent yet. Times are in milliseconds on this member's monotonic clock. */
export type Piece = Readonly<{
  name: string;
  startMs: number;
  /** Undefined while the span is open. */
  endMs: number | undefined;
  facts?: readonly Fact[];
}>;

/** The spans of one member's work on a log entry. Their names are unique. */
export type MemberPart = Readonly<{
  member: MemberId;
  isLeader: boolean;
  pieces: readonly Piece[];
  /** When the member learned that the entry was committed. Known only for the local member. */
  committedMs?: number | undefined;
}>;

/**
 * Builds this member's spans for an entry from its recorded stage timestamps. They match the spans that `ProposalSpans`
 * and `FollowerSpans` create for sampled requests, which `test/cluster/insight.test.ts` checks.
 * @param isAlone the cluster has no other member to replicate to.
 * @returns undefined if the entry's timestamps have been overwritten.
 */
export function partOf(
  stages: EntryStages,
  { member, index, isAlone }: { member: MemberId; index: LogIndex; isAlone: boolean },
): MemberPart | undefined {
  const { write, committed, applied } = stages;
  if (write === undefined) return undefined;
  const facts = [{ name: "raft.index", value: String(index) }];
  const { arrivedMs, submittedMs: handedMs, persistedMs, acknowledgedMs: toldMs, isLeader } = write;
  const pieces: Piece[] = [];
  if (isLeader) {
    const endMs = earliest(persistedMs, applied?.atMs);
    pieces.push({ name: "core.propose", startMs: arrivedMs, endMs, facts });
    pieces.push({ name: "wal.append", startMs: handedMs, endMs: persistedMs, facts });
    const quorum =
      committed?.by === undefined ? [] : [{ name: "raft.quorum.member", value: committed.by.toString(16) }];
    if (!isAlone) pieces.push({ name: "core.replicate", startMs: handedMs, endMs: committed?.atMs, facts: quorum });
  } else {
    pieces.push({ name: "core.receive", startMs: arrivedMs, endMs: handedMs, facts });
    pieces.push({ name: "core.sync", startMs: handedMs, endMs: persistedMs, facts });
    if (persistedMs !== undefined)
      pieces.push({ name: "core.acknowledge", startMs: persistedMs, endMs: toldMs, facts });
  }
  if (applied !== undefined) {
    const { atMs, tookMs, watchMs } = applied;
    const doneMs = atMs + tookMs;
    pieces.push({ name: "core.apply", startMs: atMs, endMs: doneMs + (watchMs ?? 0), facts });
    if (watchMs !== undefined) pieces.push({ name: "core.watch", startMs: doneMs, endMs: doneMs + watchMs });
  }
  return { member, isLeader, pieces, committedMs: committed?.atMs };
}

/** Converts spans for a peer. Times become offsets from `nowMs`, since monotonic clocks differ between members. */
export function encodablePart({ isLeader, pieces }: MemberPart, index: LogIndex, nowMs: number): EntryPart {
  const spans = pieces.map((piece) => encodablePiece(piece, nowMs));
  return EntryPart.create({ index: BigInt(index), led: isLeader, spans });
}

export function encodablePiece({ name, startMs, endMs, facts = [] }: Piece, nowMs: number): TraceSpan {
  return TraceSpan.create({
    name,
    offsetUs: microseconds(startMs - nowMs),
    durationUs: microseconds((endMs ?? nowMs) - startMs),
    open: endMs === undefined,
    attributes: [...facts],
  });
}

/** @param nowMs the time on this member's clock at which the peer responded. */
export function receivedPart({ led, spans }: EntryPart, member: MemberId, nowMs: number): MemberPart {
  return { member, isLeader: led, pieces: spans.map((span) => receivedPiece(span, nowMs)) };
}

export function receivedPiece({ name, offsetUs, durationUs, open, attributes }: TraceSpan, nowMs: number): Piece {
  const startMs = nowMs + Number(offsetUs) / 1000;
  return { name, startMs, endMs: open ? undefined : startMs + Number(durationUs) / 1000, facts: attributes };
}

export function pieceNamed(part: MemberPart | undefined, name: string): Piece | undefined {
  return part?.pieces.find((piece) => piece.name === name);
}

function earliest(one: number | undefined, other: number | undefined): number | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return Math.min(one, other);
}
