// Collects what `judgeStop` needs. It uses only calls that 0.7.0 and etcd have, because it gates upgrades from them.
import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import type { DiagnoseResponse, Member } from "@quorate/proto";
import type { MemberCondition } from "@quorate/proto/internal";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { CommandFailure } from "../../command-failure.js";
import type { Session } from "../../connection/session.js";
import { ExitCode } from "../../exit-codes.js";
import { diagnoseAll } from "../diagnose-all.js";
import { isOutage } from "../probe-endpoints.js";
import type { ClusterState, WitnessState } from "./stop-verdict.js";
import { pause } from "../pause.js";

/** A member is up to date if it applies within this time what the cluster has committed. */
const catchUpMs = 1000;
const stalledUs = 1_000_000n;
const readTimeoutMs = 2000;
const probedKey = new TextEncoder().encode("health");

type Context = CommandContext<FlagTable>;

export async function observeCluster(context: Context, session: Session): Promise<ClusterState> {
  const { timeoutMs } = context;
  const diagnose = () => diagnoseAll(session, timeoutMs);
  const first = await diagnose().catch((error: unknown) => {
    if (error instanceof ClientError && error.status === StatusCode.Unimplemented) return undefined;
    throw error;
  });
  const ambiguity = first?.findings.find(({ kind }) => kind === "different-stores");
  if (ambiguity !== undefined) throw new CommandFailure(ExitCode.Error, ambiguity.sentence);
  // Under load every member is a few entries behind, so a lag counts only if the member does not make it up.
  const committed = Math.max(0, ...(first?.members ?? []).map(({ committedIndex }) => Number(committedIndex)));
  const isBehind = (member: MemberCondition): boolean => isMeasured(member) && member.appliedIndex < committed;
  const diagnosis = first?.members.some(isBehind) ? await pause(context, catchUpMs).then(diagnose) : first;

  const conditions = diagnosis?.members ?? [];
  const needsReads = diagnosis === undefined || conditions.some(hidesItsStop);
  const reads = needsReads ? await readAtMembers(context, session) : undefined;
  const problemOf = (id: bigint): string | undefined => {
    const condition = conditions.find(({ memberId }) => memberId === id);
    if (condition !== undefined) {
      const problem = faultOf(condition) ?? (isBehind(condition) ? "has not caught up with the leader" : undefined);
      if (problem !== undefined || !hidesItsStop(condition)) return problem;
    }
    return reads?.current.has(id) ? undefined : "does not serve a linearizable read at its client URL";
  };
  const reportedLeader = diagnosis === undefined ? reads?.leader : leaderOf(diagnosis);
  const confirmed = reportedLeader === undefined ? undefined : await confirmMembers(session, timeoutMs);
  const leader = confirmed && reportedLeader;
  const listed =
    (confirmed ?? reads?.members)?.map(({ ID: id, name, isLearner }) => ({
      id,
      name: name || id.toString(16),
      isLearner,
    })) ?? conditions.map(({ memberId: id, memberName: name, learner: isLearner }) => ({ id, name, isLearner }));
  return {
    members: listed
      .map((member) => ({ ...member, problem: problemOf(member.id) }))
      .sort((a, b) => a.name.localeCompare(b.name)),
    leader,
    isChangingMembers: conditions.some(
      ({ memberId, transitions }) => memberId === leader && transitions?.changingMembers,
    ),
    linkBetween(one, other) {
      const reported = diagnosis && reportedLink(diagnosis, one, other);
      if (reported !== undefined) return reported;
      // A linearizable read at a follower goes to the leader and back.
      const follower = one === leader ? other : other === leader ? one : undefined;
      return follower !== undefined && reads?.current.has(follower) ? "works" : "unknown";
    },
    witness: await observeWitness(session, conditions, timeoutMs),
  };
}

/**
 * The member list as a quorum confirms it, or undefined if none does. A diagnosis is not enough, because a member that
 * lags may have missed an addition, or its own promotion.
 */
async function confirmMembers(session: Session, timeoutMs: number): Promise<readonly Member[] | undefined> {
  const cancellation = new AbortController();
  const options = { timeoutMs, signal: cancellation.signal, isQuiet: true };
  const list = (endpoint: string) => session.call(rpcs.memberList, { linearizable: true }, { ...options, endpoint });
  try {
    return (await Promise.any(session.endpoints.map(list))).members;
  } catch (error) {
    const { errors } = error as AggregateError;
    if (errors.some((one) => one instanceof ClientError && isOutage(one))) return undefined;
    throw errors[0];
  } finally {
    cancellation.abort();
  }
}

/**
 * etcd and Quorate up to 0.7.0 do not report that they are stopping, and such a Quorate member drops the report of a
 * newer one from its diagnosis. All of them close their client ports early in a stop, so a read there reveals it.
 */
function hidesItsStop({ silent, transitions, integrity }: MemberCondition): boolean {
  return !silent && transitions === undefined && !integrity?.repairState;
}

function isMeasured({ silent, version, integrity }: MemberCondition): boolean {
  return !silent && version !== "" && !integrity?.repairState;
}

function faultOf({ silent, transitions, integrity, diskFull, diskWaitUs }: MemberCondition): string | undefined {
  if (silent) return "does not respond";
  if (transitions?.stopping) return "is stopping";
  if (integrity?.repairState) return "is repairing its database";
  if (integrity?.halted || integrity?.corruption || integrity?.walCorruption) return "has corrupt data";
  if (diskFull) return "has a full disk";
  return diskWaitUs >= stalledUs ? "has a stalled disk" : undefined;
}

/** A deposed leader may not know it yet, so the one with the latest term counts. */
function leaderOf({ members }: DiagnoseResponse): bigint | undefined {
  return members.filter(({ leader }) => leader).sort((a, b) => Number(b.raftTerm - a.raftTerm))[0]?.memberId;
}

/** Undefined if neither end has reported on the link. A slow or lossy link delays a quorum, but carries it. */
function reportedLink(
  { members, network }: DiagnoseResponse,
  one: bigint,
  other: bigint,
): "works" | "faulty" | undefined {
  const isEnd = (id: bigint): boolean => id === one || id === other;
  const ends = members.flatMap(({ memberId, peers }) =>
    isEnd(memberId) ? peers.filter((peer) => isEnd(peer.memberId)) : [],
  );
  if (ends.length === 0) return undefined;
  const state = network?.links.find(({ oneId, otherId }) => isEnd(oneId) && isEnd(otherId))?.state;
  const isBroken = state === "cut" || state === "down" || state === "drops-large-packets";
  return !isBroken && ends.every(({ connected }) => connected) ? "works" : "faulty";
}

/** Makes both voters test the witness now, as `witness status` does. */
async function observeWitness(
  session: Session,
  conditions: readonly MemberCondition[],
  timeoutMs: number,
): Promise<WitnessState | undefined> {
  if (conditions.every(({ witness }) => witness === undefined)) return undefined;
  const status = await session.call(rpcs.witnessStatus, {}, { timeoutMs, isQuiet: true });
  if (status.url === "") return undefined;
  // The endpoint that responds now may be cut off from the voter that serves alone.
  const alone = [...status.members, ...conditions].find(({ witness }) => witness?.alone === true)?.memberId;
  return { alone, problem: status.redundant ? undefined : status.findings.map(({ sentence }) => sentence).join(" ") };
}

type Reads = Readonly<{ members: readonly Member[]; current: ReadonlySet<bigint>; leader: bigint | undefined }>;

/** A member that serves a linearizable read has a link to the leader, and has applied what was committed. */
async function readAtMembers(context: Context, session: Session): Promise<Reads> {
  const { header, members } = await session.call(rpcs.memberList, {}, { timeoutMs: context.timeoutMs, isQuiet: true });
  const advertised = members.flatMap(({ isLearner, clientURLs }) => (isLearner ? [] : clientURLs));
  const discovered = advertised.length === 0 ? [] : [await context.connectTo({ endpoints: advertised })];
  const read = async (from: Session, endpoint: string) => {
    const options = { endpoint, timeoutMs: Math.min(context.timeoutMs, readTimeoutMs), isQuiet: true };
    try {
      const response = await from.call(rpcs.range, { key: probedKey }, options);
      if (response.header?.clusterId !== header?.clusterId) return [];
      return [{ id: response.header?.memberId ?? 0n, status: await from.call(rpcs.status, {}, options) }];
    } catch (error) {
      if (!(error instanceof ClientError) || error.code === "etcd/permission-denied") throw error;
      return [];
    }
  };
  const reads = [session, ...discovered].flatMap((from) => from.endpoints.map((endpoint) => read(from, endpoint)));
  const results = (await Promise.all(reads)).flat();
  for (const one of discovered) one.close();
  // During an election the members name different leaders, and their reads prove nothing about links to either.
  const [leader, ...otherLeaders] = new Set(results.map(({ status }) => status.leader));
  return {
    members,
    current: new Set(results.map(({ id }) => id)),
    leader: otherLeaders.length === 0 && leader !== 0n ? leader : undefined,
  };
}
