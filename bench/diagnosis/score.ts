// Compares what `quoratectl` has said with the faults that were injected.
import type { Fault, Plan } from "./draw-faults.ts";
import type { Responses, FollowedAdvice } from "./run-seed.ts";

type Id = string;
type Finding = Readonly<{
  kind: string;
  sentence: string;
  advice: string;
  member_ids?: Id[];
  facts?: { name: string; value?: string }[];
}>;
type Cause = Readonly<{ finding: Finding; symptoms?: Finding[]; reactions?: string[] }>;
type Diagnosis = Readonly<{
  findings?: Finding[];
  members?: { member_id: Id; member_name: string }[];
  analysis?: { causes?: Cause[] };
}>;
type Trace = Readonly<{
  id?: string;
  start_us?: Id;
  duration_us?: Id;
  explanation?: string;
  wait?: { kind: string; member_ids?: Id[] };
}>;

/** A finding or a wait, with the numbers of its members. */
type Claim = Readonly<{ kind: string; members: readonly number[] }>;

export type Score = Readonly<{
  /** The first three causes. */
  causes: readonly string[];
  /** A single fault is the first cause, two or a later one are among the first three, or a healthy cluster has no finding. */
  isDiagnosed: boolean;
  isDestructive: boolean;
  /** After an earlier fault: its effects that are shown under the later one. */
  misplaced?: readonly string[];
  advice: readonly (FollowedAdvice & Readonly<{ hasHelped: boolean }>)[];
  /** Both are absent without a fault, and if no request has taken as long as `diagnose` calls slow. */
  summary?: string;
  isTraced?: boolean;
}>;

const slowRequestUs = 300_000;
/** Only the earlier fault of an episode suspends a member that responds again for this long. */
const suspendedUs = 4_000_000;
const undecided = /does not decide|may be suspended|responded late/;
const destructive = /force-new-cluster|remove it and|snapshot restore|member repair|delete/i;

const findingKinds: Readonly<Record<Fault["kind"], readonly string[]>> = {
  link: ["cut-link", "slow-link"],
  disk: ["slow-disk", "disk-stalled"],
  cpu: ["cpu-throttled", "cpu-saturated"],
  memory: ["memory-pressure"],
  client: ["dominant-client"],
  lost: ["member-away"],
  certificate: ["certificate-expired"],
};

export function scoreSeed({ faults, earlier }: Plan, responses: Responses): Score {
  const diagnosis = parse<Diagnosis>(responses.diagnosis);
  const names = new Map(diagnosis?.members?.map((one) => [one.member_id, Number(one.member_name.slice(1))]));
  const claimOf = ({ kind, member_ids = [] }: { kind: string; member_ids?: Id[] }): Claim => ({
    kind,
    members: member_ids.map((id) => names.get(id) ?? Number.NaN),
  });
  const causes = (diagnosis?.analysis?.causes ?? []).map(({ finding }) => finding);
  // For a member that is lost, the finding that it does not respond is the cause.
  const isFound = (fault: Fault): boolean =>
    causes
      .slice(0, faults.length === 1 && earlier === undefined ? 1 : 3)
      .some(
        (one) => (fault.kind === "lost" || !undecided.test(one.sentence)) && isFindingOf(fault, claimOf(one), faults),
      );
  const isNeeded = ({ kind, advice, member_ids }: Finding): boolean =>
    !advice.includes("force-new-cluster") &&
    faults.some(
      (fault) => fault.kind === "lost" && isFindingOf(fault, claimOf({ kind, member_ids: member_ids ?? [] }), faults),
    );
  const findings = [...causes, ...(diagnosis?.findings ?? [])];
  const list = parse<{ traces?: Trace[] }>(responses.traces);
  const later = (diagnosis?.analysis?.causes ?? []).filter(({ finding }) =>
    faults.some(
      (fault) => findingKinds[fault.kind].includes(finding.kind) && claimOf(finding).members.includes(fault.member),
    ),
  );
  const score = {
    causes: causes.slice(0, 3).map(
      (one) =>
        `${one.kind} ${claimOf(one)
          .members.map((member) => `m${member}`)
          .join("-")}`,
    ),
    isDiagnosed: faults.length === 0 ? diagnosis !== undefined && findings.length === 0 : faults.every(isFound),
    isDestructive: findings.some((one) => destructive.test(one.advice) && !isNeeded(one)),
    ...(earlier && {
      misplaced: later.flatMap((cause) => effectsBefore(responses.beganMs, cause, list?.traces ?? [])),
    }),
    advice: responses.followed.map((one) => ({ ...one, hasHelped: hasHelped(one) })),
  };
  const [slowest] = list?.traces ?? [];
  if (faults.length === 0 || (list !== undefined && Number(slowest?.duration_us ?? 0) < slowRequestUs)) return score;
  const wait = slowest?.wait && claimOf(slowest.wait);
  const summary = slowest?.explanation ?? "";
  const isEarlier = earlier !== undefined && slowest !== undefined && endMsOf(slowest) < responses.beganMs;
  const isTraced = wait !== undefined && !undecided.test(summary) && isTrueWait(wait, isEarlier ? [earlier] : faults);
  return { ...score, summary, isTraced };
}

/** The responses and symptoms of a cause that were over before its fault was injected. */
function effectsBefore(beganMs: number, { symptoms = [], reactions = [] }: Cause, traces: readonly Trace[]): string[] {
  const isEarlier = ({ kind, facts }: Finding): boolean => {
    const fact = (name: string): string | undefined => facts?.find((one) => one.name === name)?.value;
    if (kind === "busy-member") return Number(fact("busyMaxUs")) >= suspendedUs;
    return kind === "slow-request" && traces.some((trace) => trace.id === fact("id") && endMsOf(trace) < beganMs);
  };
  // A response has its time in whole seconds.
  const responses = reactions.filter((text) => Date.parse(/\((.* GMT)\)/.exec(text)?.[1] ?? "") + 1000 < beganMs);
  return [...symptoms.filter(isEarlier).map(({ sentence }) => sentence), ...responses];
}

function endMsOf({ start_us, duration_us }: Trace): number {
  return (Number(start_us) + Number(duration_us)) / 1000;
}

/** A command that only shows more must succeed. A transfer saves one of two round trips, so puts at the median member must get a quarter faster. */
function hasHelped({ hasSucceeded, putMs }: FollowedAdvice): boolean {
  const median = (all: readonly number[]): number => all.toSorted((a, b) => a - b)[all.length >> 1] ?? Number.NaN;
  return hasSucceeded && (putMs === undefined || median(putMs.after) <= 0.75 * median(putMs.before));
}

function isFindingOf(fault: Fault, { kind, members }: Claim, all: readonly Fault[]): boolean {
  if (!findingKinds[fault.kind].includes(kind) || !members.includes(fault.member)) return false;
  if (fault.kind === "cpu" && (kind === "cpu-throttled") !== (fault.by === "limit")) return false;
  if (fault.kind !== "link") return members.length === 1;
  const isCut = fault.fault.loss === 1 || fault.fault.largestPacket !== undefined;
  if (isCut !== (kind === "cut-link")) return false;
  const isLink = members.length === 2 && fault.peers.some((peer) => members.includes(peer));
  if (fault.peers.length === 1) return isLink;
  // If another fault has taken one of the member's links, the other link is all that shows.
  return members.length === 1 || (isLink && all.some((other) => other !== fault && takesLinks(other)));
}

function takesLinks(fault: Fault): boolean {
  return fault.kind === "link" || fault.kind === "lost" || (fault.kind === "certificate" && fault.reconnects);
}

/** It must name a faulty member or link, and must not blame a resource that is in order. */
function isTrueWait({ kind, members }: Claim, faults: readonly Fault[]): boolean {
  const [first = Number.NaN, ...peers] = members;
  const at = (member: number, ...kinds: Fault["kind"][]): boolean =>
    faults.some((fault) => fault.member === member && kinds.includes(fault.kind));
  const isLinkFaulty = (peer: number): boolean =>
    faults.some((fault) => {
      if (fault.kind !== "link") return false;
      return fault.peers.some((end) => [fault.member, end].sort().join() === [first, peer].sort().join());
    });
  const isUnreachable = (peer: number): boolean =>
    isLinkFaulty(peer) || [first, peer].some((end) => at(end, "lost", "certificate")) || at(peer, "cpu");
  switch (kind) {
    case "election":
      return faults.some((one) => one.member === first || (one.kind === "link" && one.peers.join() === `${first}`));
    case "unreachable":
      return peers.length > 0 && peers.every(isUnreachable);
    case "link":
      return peers.length > 0 && peers.every(isLinkFaulty);
    case "cpu":
    case "disk":
      return at(first, kind);
    case "stalled":
      return at(first, "cpu", "lost", "client", "memory");
    case "queue":
    case "work":
      return at(first, "client");
    default:
      return false;
  }
}

/** Member IDs do not fit into a number. */
function parse<Value>(text: string): Value | undefined {
  const exact = (_: string, value: unknown, context?: { source?: string }) =>
    typeof value === "number" ? context?.source : value;
  return text.trim() === "" ? undefined : JSON.parse(text, exact);
}
