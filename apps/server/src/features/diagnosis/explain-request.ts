import type { MemberId } from "@quorate/common";
import { attributeWaits, type Cause, type Period, type Stretch, type Wait } from "./attribute-waits.js";
import { type MemberPart, type Piece, pieceNamed } from "./entry-part.js";
import type { KeptRequest } from "./kept-request.js";
import type { NameOf } from "./span-tree.js";

/** A stretch is named when it is at least this part of the whole. */
const shareMin = 0.3;

/**
 * Says in a sentence where most of the time of a request went: "Put took 812 ms: 790 ms waiting for
 * fdatasync on member two". What went on at the same time and held nobody up is left out.
 * @returns an empty text when nothing stands out.
 */
export function explainRequest(request: KeptRequest, self: MemberId, nameOf: NameOf): string {
  const { tookMs, refusal } = request;
  const longest = longestStretch(request, self, nameOf);
  const isNamed = longest !== undefined && longest.ms > 0 && longest.ms >= tookMs * shareMin;
  const why = isNamed ? `${duration(Math.min(longest.ms, tookMs))} ${longest.what}` : "";
  const method = request.path.slice(request.path.lastIndexOf("/") + 1);
  if (request.hasFailed) {
    const failed = `${method} failed after ${duration(tookMs)}${refusal === "" ? "" : `: ${refusal}`}`;
    return why === "" || tookMs < 100 ? failed : `${failed} (${why})`;
  }
  return why === "" ? "" : `${method} took ${duration(tookMs)}: ${why}`;
}

function longestStretch(request: KeptRequest, self: MemberId, nameOf: NameOf): Stretch | undefined {
  const { work, steps } = request;
  if (steps !== undefined) return longestOfSteps(steps, self, nameOf);
  if (work.kind === "none") return undefined;
  const waits = work.kind === "read" ? readWaits(request, self, nameOf) : writeWaits(request, self, nameOf);
  // An entry's stages go on after a timeout, and those of other members are placed only approximately.
  const clamp = (ms: number): number => Math.min(Math.max(ms, request.startMs), request.endMs);
  const during = waits.map((wait) => ({ ...wait, startMs: clamp(wait.startMs), endMs: clamp(wait.endMs) }));
  const stretches = attributeWaits(withQueueTime(during, request, nameOf(self)), request.interruptions, nameOf);
  return stretches.reduce<Stretch | undefined>((best, one) => (best && best.ms >= one.ms ? best : one), undefined);
}

function longestOfSteps(steps: readonly KeptRequest[], self: MemberId, nameOf: NameOf): Stretch | undefined {
  const totals = new Map<string, number>();
  for (const step of steps) {
    const stretch = step.path.endsWith("/Watch")
      ? { what: "waiting for another holder or candidate", ms: step.tookMs }
      : longestStretch(step, self, nameOf);
    if (stretch !== undefined) totals.set(stretch.what, (totals.get(stretch.what) ?? 0) + stretch.ms);
  }
  return [...totals].map(([what, ms]) => ({ what, ms })).sort((a, b) => b.ms - a.ms)[0];
}

/** Takes a request's time in the queue out of the stage in which it first waited, and the rest out of its last stage. */
function withQueueTime(waits: readonly Wait[], { queued }: KeptRequest, name: string): readonly Wait[] {
  if (queued === undefined) return waits;
  const firstMs = queued.endMs - queued.startMs;
  const first = waits.find(({ endMs }) => endMs >= queued.endMs);
  const shortened = waits.map((wait) => {
    const ms = (wait === first ? firstMs : 0) + (wait === waits.at(-1) ? queued.totalMs - firstMs : 0);
    return { ...wait, endMs: Math.max(wait.startMs, wait.endMs - ms) };
  });
  const what = `queued behind other requests on member ${name}`;
  return [
    ...shortened,
    { members: [], ...first, what, startMs: queued.startMs, endMs: queued.startMs + queued.totalMs },
  ];
}

function readWaits({ work, startMs, endMs }: KeptRequest, self: MemberId, nameOf: NameOf): Wait[] {
  const servedMs = (work.kind === "read" ? work.servedMs : undefined) ?? endMs;
  const isLeaderAsked = work.kind === "read" && work.isLinearizable && !work.isAlone;
  const what = isLeaderAsked
    ? "waiting for the read index from the leader"
    : `waiting for the main thread of member ${nameOf(self)}`;
  return [
    { startMs, endMs: servedMs, what, members: [self], needsLeader: isLeaderAsked },
    // A long read is itself what keeps the main thread busy.
    { startMs: servedMs, endMs, what: `reading on member ${nameOf(self)}`, members: [] },
  ];
}

function writeWaits(request: KeptRequest, self: MemberId, nameOf: NameOf): Wait[] {
  const { path, parts, startMs, endMs } = request;
  const name = nameOf(self);
  const compacting = path.endsWith("/Compact") && {
    what: `removing compacted revisions on member ${name}`,
    members: [],
  };
  const own = parts.find(({ member }) => member === self);
  const leader = parts.find(({ isLeader }) => isLeader);
  const propose = pieceNamed(leader, "core.propose");
  if (leader === undefined || propose === undefined) {
    // The stages of an entry are forgotten within seconds, so this request went on long after its apply.
    if (!request.hasFailed && own === undefined) return compacting ? [{ startMs, endMs, ...compacting }] : [];
    return [{ startMs, endMs, what: "waiting for a leader to accept the proposal", members: [self] }];
  }
  const busy = { what: `waiting for the main thread of member ${nameOf(self)}`, members: [self] };
  const replicate = pieceNamed(leader, "core.replicate");
  const apply = pieceNamed(own, "core.apply");
  const committedMs = (replicate ?? propose).endMs;
  const submitted = leader === own ? busy : between(self, leader.member, nameOf);
  const waits = [
    { startMs, endMs: propose.startMs, ...submitted, needsLeader: true },
    ...majorityWaits(parts, leader, { propose, replicate }, nameOf),
  ];
  if (committedMs === undefined) {
    return [...waits, { startMs: propose.startMs, endMs, what: "waiting for a quorum", members: [leader.member] }];
  }
  if (apply?.endMs === undefined) return waits;
  const knownMs = leader === own ? committedMs : Math.max(committedMs, own?.committedMs ?? apply.startMs);
  const appliedMs = pieceNamed(own, "core.watch")?.startMs ?? apply.endMs;
  return [
    ...waits,
    { startMs: committedMs, endMs: knownMs, ...between(leader.member, self, nameOf) },
    { startMs: knownMs, endMs: apply.startMs, what: `waiting for earlier entries on member ${name}`, members: [] },
    { startMs: apply.startMs, endMs: appliedMs, what: `applying it on member ${name}`, members: [] },
    { startMs: appliedMs, endMs: apply.endMs, what: `delivering watch events on member ${name}`, members: [] },
    { startMs: apply.endMs, endMs, ...(compacting || busy) },
  ];
}

/** Until a majority had the entry: only the member that completed it counts. */
function majorityWaits(
  parts: readonly MemberPart[],
  leader: MemberPart,
  { propose, replicate }: { propose: Piece; replicate: Piece | undefined },
  nameOf: NameOf,
): Wait[] {
  const syncOn = (member: MemberId): Cause => ({
    what: `waiting for fdatasync on member ${nameOf(member)}`,
    members: [member],
  });
  const id = replicate?.facts?.find(({ name }) => name === "raft.quorum.member")?.value;
  const last = parts.find(({ member }) => member.toString(16) === id);
  const sync = pieceNamed(last, "core.sync");
  if (replicate === undefined || last === leader) return [{ ...periodOf(propose), ...syncOn(leader.member) }];
  if (last === undefined || sync === undefined) {
    return [{ ...periodOf(replicate), what: "waiting for a quorum", members: [leader.member] }];
  }
  const [whole, synced] = [periodOf(replicate), periodOf(sync)];
  const way = between(leader.member, last.member, nameOf);
  return [
    { ...synced, ...syncOn(last.member) },
    { startMs: whole.startMs, endMs: synced.startMs, ...way },
    { startMs: synced.endMs, endMs: whole.endMs, ...way },
  ];
}

function between(one: MemberId, other: MemberId, nameOf: NameOf): Cause {
  return { what: `in transit between members ${nameOf(one)} and ${nameOf(other)}`, members: [one, other] };
}

/** A piece that has not ended has no length. */
function periodOf({ startMs, endMs = startMs }: Piece): Period {
  return { startMs, endMs };
}

/** Three digits are enough for people: "812 ms", "1.24 s", "0.35 ms". */
export function duration(ms: number): string {
  if (ms >= 1000) return `${Number((ms / 1000).toPrecision(3))} s`;
  return `${ms >= 100 ? Math.round(ms) : Number(ms.toPrecision(2))} ms`;
}
