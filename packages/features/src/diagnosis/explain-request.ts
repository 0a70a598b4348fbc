import type { MemberId } from "@quorate/common";
import { attributeWaits, longestCause, type Period, type AttributedWait, type Wait } from "./attribute-waits.js";
import { type MemberSpans, type SpanRecord, findSpan } from "./entry-spans.js";
import type { RetainedRequest } from "./retained-request.js";
import type { NameOf } from "./span-tree.js";
import { diskWaitCause, type Stage, type ClusterView } from "./wait-cause.js";

/** A wait is mentioned only if it took at least this share of the request's time. */
const shareMin = 0.3;

/** `sentence` is empty if no wait stands out. `wait` is the wait that the sentence mentions. */
export type Explanation = Readonly<{ sentence: string; wait?: AttributedWait }>;

/**
 * Says in a sentence where most of the time of a request went: "Put took 812 ms: 790 ms waiting for fdatasync on member
 * two". Concurrent work that was not on the request's critical path is ignored.
 */
export function explainRequest(request: RetainedRequest, view: ClusterView): Explanation {
  const { tookMs, rejection, hasFailed } = request;
  const method = request.path.slice(request.path.lastIndexOf("/") + 1);
  const failed = hasFailed
    ? `${method} failed after ${formatDuration(tookMs)}${rejection === "" ? "" : `: ${rejection}`}`
    : "";
  const longest = hasFailed && tookMs < 100 ? undefined : longestCause(attributedWaitsOf(request, view));
  if (longest === undefined || longest.ms <= 0 || longest.ms < tookMs * shareMin) return { sentence: failed };
  const wait = { ...longest, ms: Math.min(longest.ms, tookMs) };
  const why = `${formatDuration(wait.ms)} ${wait.description}`;
  return { sentence: hasFailed ? `${failed} (${why})` : `${method} took ${formatDuration(tookMs)}: ${why}`, wait };
}

function attributedWaitsOf(request: RetainedRequest, view: ClusterView): AttributedWait[] {
  // `work` says whether the request was a read, a write or neither.
  const { work, steps, interruptions, leaders, startMs, endMs } = request;
  const { self, nameOf } = view;
  // Steps are the calls that the member has made to itself to serve a lock or an election.
  if (steps !== undefined) {
    const holder = { kind: "other", description: "waiting for another holder or candidate", culprits: [] } as const;
    return steps.flatMap((step) =>
      step.path.endsWith("/Watch") ? [{ ...holder, ms: step.tookMs }] : attributedWaitsOf(step, view),
    );
  }
  if (work.kind === "none") return [];
  const waits = work.kind === "read" ? readWaits(request, self, nameOf) : writeWaits(request, view);
  // Clamp to the request: an entry's stages continue after a timeout, and other members' times are approximate.
  const clamp = (ms: number): number => Math.min(Math.max(ms, startMs), endMs);
  const during = waits.map((wait) => ({ ...wait, startMs: clamp(wait.startMs), endMs: clamp(wait.endMs) }));
  return attributeWaits(withQueueTime(during, request, view), { ...view, interruptions, leaders, startMs, endMs });
}

/**
 * Adds the request's time in the scheduler's queue as a wait of its own. `queued` holds the period of its first wait
 * there and the total of all. The first is subtracted from the stage in which it occurred, and the rest from the last
 * stage.
 */
function withQueueTime(
  waits: readonly Wait[],
  { queued }: RetainedRequest,
  { self, nameOf }: ClusterView,
): readonly Wait[] {
  if (queued === undefined) return waits;
  const firstMs = queued.endMs - queued.startMs;
  const first = waits.find(({ endMs }) => endMs >= queued.endMs);
  const shortened = waits.map((wait) => {
    const ms = (wait === first ? firstMs : 0) + (wait === waits.at(-1) ? queued.totalMs - firstMs : 0);
    return { ...wait, endMs: Math.max(wait.startMs, wait.endMs - ms) };
  });
  const cause = {
    kind: "queue",
    description: `queued behind other requests on member ${nameOf(self)}`,
    culprits: [self],
  } as const;
  return [
    ...shortened,
    { members: [], ...first, disks: [], ...cause, startMs: queued.startMs, endMs: queued.startMs + queued.totalMs },
  ];
}

function readWaits({ work, startMs, endMs }: RetainedRequest, self: MemberId, nameOf: NameOf): Wait[] {
  const servedMs = (work.kind === "read" ? work.servedMs : undefined) ?? endMs;
  const isLeaderAsked = work.kind === "read" && work.isLinearizable && !work.isOnlyMember;
  // A read also waits for the entries before it to be applied.
  // `disks` lists the members whose slow disk can prolong a stage.
  const stage = isLeaderAsked
    ? { ...leaderWait("waiting for the read index from the leader", self), disks: [self] }
    : mainThreadOf(self, nameOf);
  return [
    { startMs, endMs: servedMs, ...stage },
    { startMs: servedMs, endMs, ...workOn("reading", self, nameOf) },
  ];
}

function writeWaits(request: RetainedRequest, { self, voters, nameOf }: ClusterView): Wait[] {
  const { path, memberSpans, startMs, endMs } = request;
  const compacting = path.endsWith("/Compact") && workOn("removing compacted revisions", self, nameOf);
  const own = memberSpans.find(({ member }) => member === self);
  const leader = memberSpans.find(({ isLeader }) => isLeader);
  const propose = findSpan(leader, "core.propose");
  if (leader === undefined || propose === undefined) {
    // Stage timestamps are overwritten within seconds, so this request must have continued long after it was applied.
    if (!request.hasFailed && own === undefined) return compacting ? [{ startMs, endMs, ...compacting }] : [];
    return [{ startMs, endMs, ...leaderWait("waiting for a leader to accept the proposal", self), disks: [self] }];
  }
  const busy = mainThreadOf(self, nameOf);
  const quorum = { ...leaderWait("waiting for a quorum", leader.member), disks: voters.ids };
  const replicate = findSpan(leader, "core.replicate");
  const apply = findSpan(own, "core.apply");
  const committedMs = (replicate ?? propose).endMs;
  const submitted = leader === own ? busy : transitBetween(self, leader.member, nameOf);
  const submitting = { startMs, endMs: propose.startMs, ...submitted, needsLeader: true };
  if (committedMs === undefined) return [submitting, { startMs: propose.startMs, endMs, ...quorum }];
  const waits = [submitting, ...majorityWaits(memberSpans, leader, { propose, replicate, quorum }, nameOf)];
  const notifying = {
    ...(leader === own ? busy : transitBetween(leader.member, self, nameOf)),
    needsLeader: leader !== own,
  };
  if (apply?.endMs === undefined) return [...waits, { startMs: committedMs, endMs, ...notifying, disks: [self] }];
  const knownMs = leader === own ? committedMs : Math.max(committedMs, own?.committedMs ?? apply.startMs);
  const appliedMs = findSpan(own, "core.watch")?.startMs ?? apply.endMs;
  return [
    ...waits,
    { startMs: committedMs, endMs: knownMs, ...notifying, disks: [self] },
    { startMs: knownMs, endMs: apply.startMs, ...workOn("waiting for earlier entries", self, nameOf), disks: [self] },
    { startMs: apply.startMs, endMs: appliedMs, ...workOn("applying it", self, nameOf) },
    { startMs: appliedMs, endMs: apply.endMs, ...workOn("delivering watch events", self, nameOf) },
    { startMs: apply.endMs, endMs, ...(compacting || busy) },
  ];
}

/** The waits until a quorum had the entry. Only the member that completed the quorum is on the critical path. */
function majorityWaits(
  parts: readonly MemberSpans[],
  leader: MemberSpans,
  { propose, replicate, quorum }: { propose: SpanRecord; replicate: SpanRecord | undefined; quorum: Stage },
  nameOf: NameOf,
): Wait[] {
  const syncOn = (member: MemberId): Stage => ({ ...diskWaitCause(member, nameOf), members: [member] });
  const id = replicate?.facts?.find(({ name }) => name === "raft.quorum.member")?.value;
  const last = parts.find(({ member }) => member.toString(16) === id);
  const sync = findSpan(last, "core.sync");
  if (replicate === undefined || last === leader) return [{ ...periodOf(propose), ...syncOn(leader.member) }];
  if (last === undefined || sync === undefined) return [{ ...periodOf(replicate), ...quorum }];
  const [replication, synced] = [periodOf(replicate), periodOf(sync)];
  const transit = transitBetween(leader.member, last.member, nameOf);
  return [
    { ...synced, ...syncOn(last.member) },
    { startMs: replication.startMs, endMs: synced.startMs, ...transit },
    { startMs: synced.endMs, endMs: replication.endMs, ...transit },
  ];
}

function transitBetween(one: MemberId, other: MemberId, nameOf: NameOf): Stage {
  const members = [one, other];
  return {
    kind: "link",
    description: `in transit between members ${nameOf(one)} and ${nameOf(other)}`,
    culprits: members,
    members,
  };
}

function leaderWait(description: string, member: MemberId): Stage {
  return { kind: "other", description, culprits: [], members: [member], needsLeader: true };
}

function mainThreadOf(member: MemberId, nameOf: NameOf): Stage {
  const members = [member];
  return {
    kind: "queue",
    description: `waiting for the main thread of member ${nameOf(member)}`,
    culprits: members,
    members,
  };
}

/**
 * A stage of the request's own work. Its `members`, whose pauses could be blamed for the wait, is empty: this work is
 * the cause of a busy main thread, and not its victim.
 */
function workOn(doing: string, member: MemberId, nameOf: NameOf): Stage {
  return { kind: "work", description: `${doing} on member ${nameOf(member)}`, culprits: [member], members: [] };
}

/** An open span gets a length of zero. */
function periodOf({ startMs, endMs = startMs }: SpanRecord): Period {
  return { startMs, endMs };
}

/** Formats a duration with at most three significant digits: "812 ms", "1.24 s", "0.35 ms". */
export function formatDuration(ms: number): string {
  if (ms >= 1000) return `${Number((ms / 1000).toPrecision(3))} s`;
  return `${ms >= 100 ? Math.round(ms) : Number(ms.toPrecision(2))} ms`;
}
