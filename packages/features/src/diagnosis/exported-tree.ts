import type { MemberId } from "@quorate/common";
import type { TraceSpan } from "@quorate/proto/internal";
import { type MemberSpans, findSpan } from "./entry-spans.js";
import type { RetainedRequest } from "./retained-request.js";
import { addApply, addRequest, type NameOf, SpanTree } from "./span-tree.js";

/** The stages of a request, with the span names and parents that they have in a trace that is sent to a collector. */
export function exportedSpansOf(request: RetainedRequest, self: MemberId, nameOf: NameOf): TraceSpan[] {
  const tree = new SpanTree(request, nameOf);
  addRequest(tree, request, self, { readIndex: "raft.read-index", range: "mvcc.range", addWrite });
  const { spans } = tree;
  return spans.map((span) => clampToRequest(span, spans[0]?.durationUs ?? 0n));
}

function addWrite(
  tree: SpanTree,
  root: string,
  { memberSpans, queued, startMs, endMs }: RetainedRequest,
  self: MemberId,
): void {
  const own = memberSpans.find(({ member }) => member === self);
  const leader = memberSpans.find(({ isLeader }) => isLeader);
  let parent = root;
  if (own?.isLeader !== true) {
    const knownMs = Math.min(own?.committedMs ?? endMs, endMs);
    // `queued` is the request's first wait in the scheduler's queue, and `knownMs` is when this member learned of the
    // commit.
    const proposedMs = queued !== undefined && queued.endMs < knownMs ? queued.endMs : startMs;
    const name = memberSpans.length === 0 ? "raft.propose" : "raft.forward";
    parent = tree.add(root, self, { name, startMs: proposedMs, endMs: knownMs });
  }
  if (leader !== undefined) addLeader(tree, parent, leader);
  for (const part of memberSpans) {
    const spanParent = part.isLeader ? parent : addFollower(tree, parent, part, leader);
    addApply(tree, part === own ? root : spanParent, part);
  }
}

function addLeader(tree: SpanTree, parent: string, leader: MemberSpans): void {
  const propose = findSpan(leader, "core.propose");
  if (propose === undefined) return;
  // The write may not have ended when the spans are collected.
  const append = findSpan(leader, "wal.append") ?? propose;
  const commit = findSpan(leader, "core.replicate") ?? append;
  tree.add(parent, leader.member, { ...propose, name: "raft.propose", endMs: commit.startMs });
  tree.add(parent, leader.member, { ...commit, name: "raft.commit" });
  tree.add(parent, leader.member, { ...append, name: "wal.append" });
}

/** @returns the parent of the follower's spans. */
function addFollower(tree: SpanTree, parent: string, follower: MemberSpans, leader: MemberSpans | undefined): string {
  const commit = findSpan(leader, "core.replicate");
  const sync = findSpan(follower, "core.sync");
  let spanParent = parent;
  if (leader !== undefined && commit !== undefined) {
    const peer = follower.member.toString(16);
    // The leader records only the acknowledgement that completes the quorum. For the others, use the time of sending.
    const hasCompleted = commit.facts?.some(({ value }) => value === peer) === true;
    const endMs = hasCompleted ? commit.endMs : findSpan(follower, "core.acknowledge")?.endMs;
    const facts = [{ name: "raft.peer", value: peer }];
    spanParent = tree.add(parent, leader.member, { name: "raft.replicate", startMs: commit.startMs, endMs, facts });
  }
  if (sync !== undefined) tree.add(spanParent, follower.member, { ...sync, name: "wal.append" });
  return spanParent;
}

/** The request cannot have waited for a span longer than itself, so such a span is cut off at the response. */
function clampToRequest(span: TraceSpan, requestUs: bigint): TraceSpan {
  if (span.durationUs <= requestUs) return span;
  const offsetUs = span.offsetUs > 0n ? span.offsetUs : 0n;
  const durationUs = offsetUs < requestUs ? requestUs - offsetUs : 0n;
  const total = span.open ? [] : [{ name: "total_ms", value: String(Number(span.durationUs) / 1000) }];
  const open = span.open || span.offsetUs + span.durationUs > requestUs;
  return { ...span, offsetUs, durationUs, open, attributes: [...span.attributes, ...total] };
}
