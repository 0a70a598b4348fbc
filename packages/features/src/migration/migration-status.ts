import type { MemberId } from "@quorate/common";
import { type OtherMembers, PeerRequestKind } from "@quorate/core/peers";
import { MigrationMember_Hash as Hash, MigrationMember_Kind as Kind } from "@quorate/proto";
import type { MigrationMember } from "@quorate/proto/internal";
import type { MemberState } from "@quorate/state-machine";
import type { Comparison } from "./latest-comparisons.js";

type Dependencies = Readonly<{
  state: MemberState;
  otherMembers: OtherMembers;
  version: string;
  leader: MemberId | undefined;
}>;

const textDecoder = { decode: (bytes: Uint8Array): string => Buffer.from(bytes).toString() };

/** Finds out what each member runs. A member counts as Quorate only if it responds as such to this query. */
export async function describeMembers(dependencies: Dependencies, comparison: Comparison): Promise<MigrationMember[]> {
  const { state, otherMembers, version, leader } = dependencies;
  const responses = await otherMembers.requestAll(PeerRequestKind.migration, new Uint8Array(0), textDecoder);
  return state.membership.list().map(({ id, name, isLearner }) => {
    const member = { ID: id, name, isLearner, isLeader: id === leader };
    if (id === state.member) {
      return { ...member, kind: Kind.QUORATE, version, hash: comparison.revision === 0 ? Hash.UNCHECKED : Hash.EQUAL };
    }
    const compared = comparison.members.get(id);
    const hash = compared === undefined ? Hash.UNCHECKED : compared.isEqual ? Hash.EQUAL : Hash.DIFFERENT;
    const response = responses.find((one) => one.member === id)?.response;
    if (response !== undefined) return { ...member, kind: Kind.QUORATE, version: response, hash };
    const peer = state.compatibility.peer(id);
    if (peer?.kind === "etcd") return { ...member, kind: Kind.ETCD, version: peer.version, hash };
    return { ...member, kind: Kind.UNKNOWN, version: "", hash };
  });
}

/** Why the migration from etcd cannot be finished, and what to do next; undefined when it can. */
export function findObstacle(
  members: readonly MigrationMember[],
): Readonly<{ reason: string; nextStep: string }> | undefined {
  const names = (test: (member: MigrationMember) => boolean): string => namesOf(members.filter(test));
  const different = names(({ hash }) => hash === Hash.DIFFERENT);
  const unknown = names(({ kind }) => kind === Kind.UNKNOWN);
  const etcd = names(({ kind }) => kind === Kind.ETCD);
  const reason = [
    etcd && `etcd members remain: ${etcd}`,
    unknown && `members do not respond: ${unknown}`,
    different && `members have different data: ${different}`,
  ]
    .filter(Boolean)
    .join("; ");
  if (different)
    return { reason, nextStep: `Remove ${different}, whose data differs, and add an empty member instead.` };
  if (unknown) return { reason, nextStep: `Start or remove ${unknown}, which does not respond.` };
  if (!etcd) return undefined;
  const next = members.find(({ kind, isLeader }) => kind === Kind.ETCD && !isLeader);
  const name = next === undefined ? etcd : names((member) => member === next);
  const nextStep = `Stop the etcd member ${name}, and start Quorate with the same flags and data directory, plus --migrate-from-etcd.`;
  return { reason, nextStep };
}

/** Why a full comparison does not show that all members have the same data; undefined when it does. */
export function findUnchecked(members: readonly MigrationMember[]): string | undefined {
  const unchecked = namesOf(members.filter(({ hash }) => hash === Hash.UNCHECKED));
  if (members.length === 1 || unchecked === "") return undefined;
  return `the data of ${unchecked} could not be compared, because of a compaction or a member that lags; try again`;
}

function namesOf(members: readonly MigrationMember[]): string {
  return members.map(({ ID, name }) => name || ID.toString(16)).join(", ");
}
