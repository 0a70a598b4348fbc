import type { MemberId } from "@quorate/common";
import type { MemberRecord } from "@quorate/datadir";
import type { Fault, MemberChange } from "@quorate/state-machine";
import { quorumSize } from "../contract/quorum.js";

/** This member's view of the cluster, against which a membership change is checked. */
export type ClusterHealth = Readonly<{
  members: readonly MemberRecord[];
  /** True for this member itself, and for those that it is connected to. */
  isConnected(id: MemberId): boolean;
  /** True for this member itself, and for those that it has been connected to for a while. */
  isHealthy(id: MemberId): boolean;
  /** In a cluster of two voters: the one that serves without the other, by the decision of their witness. */
  soloVoter?: MemberId | undefined;
}>;

/** The error for a rejected change, and its log line. */
export type ReconfigRejection = Readonly<{
  fault: Fault;
  message: string;
  fields: Readonly<Record<string, unknown>>;
}>;

/**
 * Implements `--strict-reconfig-check`: rejects a change after which the cluster could lose its quorum.
 * @returns undefined when the change is safe.
 * @see etcd 3.7.1, mayAddMember and mayRemoveMember.
 */
export function checkReconfig(change: MemberChange, health: ClusterHealth): ReconfigRejection | undefined {
  if (change.kind === "add") return checkAdd(change.record, health);
  return change.kind === "remove" ? checkRemove(change.id, health) : undefined;
}

/** A learner that becomes a voter raises the quorum, for which enough members must have started. */
export function mayPromote(members: readonly MemberRecord[]): boolean {
  const voters = votersOf(members);
  return countStarted(voters) + 1 >= quorumSize(voters.length + 1);
}

function checkAdd({ isLearner }: MemberRecord, { members, isHealthy }: ClusterHealth): ReconfigRejection | undefined {
  const voters = votersOf(members);
  const started = countStarted(voters);
  const quorum = quorumSize(voters.length + 1);
  const isAlone = voters.length === 1 && started === 1;
  if (!isLearner && !isAlone && started < quorum) {
    return {
      fault: { code: "server/not-enough-started" },
      message: "rejecting member add request; not enough healthy members",
      fields: { "number-of-started-member": started, "number-of-quorum": quorum },
    };
  }
  const healthy = voters.filter(({ id }) => isHealthy(id)).length;
  return voters.length === 1 || healthy >= quorum ? undefined : unhealthy("add", {});
}

function checkRemove(id: MemberId, health: ClusterHealth): ReconfigRejection | undefined {
  const { members, isConnected, isHealthy } = health;
  if (members.some((member) => member.id === id && member.isLearner)) return undefined;
  if (id === health.soloVoter) return unhealthy("remove", { "requested-member-remove": id.toString(16) });
  const voters = votersOf(members);
  const staying = voters.filter((voter) => voter.id !== id);
  const started = countStarted(staying);
  if (started < quorumSize(staying.length)) {
    return {
      fault: { code: "server/not-enough-started" },
      message: "rejecting member remove request; not enough healthy members",
      fields: {
        "requested-member-remove-id": id.toString(16),
        "number-of-started-member": started,
        "number-of-quorum": quorumSize(staying.length),
      },
    };
  }
  // A member that is down contributes nothing to the quorum, so removing it cannot endanger the quorum.
  if (!isConnected(id)) return undefined;
  const healthy = voters.filter((voter) => isHealthy(voter.id)).length;
  if (healthy - 1 >= quorumSize(voters.length - 1)) return undefined;
  return unhealthy("remove", { "requested-member-remove": id.toString(16) });
}

function unhealthy(request: string, fields: ReconfigRejection["fields"]): ReconfigRejection {
  const reason = "local member has not been connected to all peers, reconfigure breaks active quorum";
  return {
    fault: { code: "server/unhealthy" },
    message: `rejecting member ${request} request; ${reason}`,
    fields,
  };
}

function votersOf(members: readonly MemberRecord[]): readonly MemberRecord[] {
  return members.filter(({ isLearner }) => !isLearner);
}

/** A member without a name has never run: it publishes its name when it starts. */
function countStarted(members: readonly MemberRecord[]): number {
  return members.filter(({ name }) => name !== "").length;
}
