import type { LogIndex } from "@quorate/common";
import { isCopy } from "@quorate/core/origin";
import type { Entry, MemoryLog } from "@quorate/raft";
import { type AppliedState, membershipAfter } from "./force-new-cluster.js";
import type { MemberPorts, MemberSettings } from "./member-options.js";
import { RecoverError } from "./recover-error.js";

type Opened = Readonly<{ mvcc: AppliedState; log: MemoryLog; identity: MemberSettings["identity"] }>;

/**
 * Ends a start on another member's data, before Raft has sent a message under that member's ID.
 * @throws RecoverError "recover/other-member".
 */
export async function rejectCopiedDirectory(
  { mvcc, log, identity }: Opened,
  { name, peerURLs, initialMembers }: MemberSettings,
  { confirmMove }: Pick<MemberPorts, "confirmMove">,
): Promise<void> {
  if (peerURLs === undefined) return;
  const unapplied: Entry[] = [];
  for (let index = mvcc.applied.index + 1; index <= log.lastIndex; index++)
    unapplied.push(log.at(index as LogIndex) as Entry);
  const stored = membershipAfter(unapplied, mvcc, identity.cluster).list();
  const members = stored.length > 0 ? stored : initialMembers;
  const owner = members.find(({ id }) => id === identity.member);
  const others = members.filter((member) => member !== owner);
  // `owner` is the member that the data belongs to. The data is a copy if the settings describe a different member.
  if (owner === undefined || !isCopy({ name, peerURLs }, owner, others)) return;
  // The directory is no copy if the cluster has updated this member's peer URLs while the member was stopped.
  if ((await confirmMove?.({ ...identity, peerURLs, others })) === true) return;
  const listed = { name: owner.name, peerURLs: owner.peerURLs.join() };
  throw new RecoverError({ code: "recover/other-member", member: owner.id.toString(16), ...listed });
}
