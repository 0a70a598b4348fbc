import { assert } from "@quorate/common";
import { MemberAddResponse, MemberListResponse } from "@quorate/proto";
import type { ConfChange, RaftNode } from "@quorate/raft";
import { saveConfState } from "../state/conf-state-json.js";
import {
  addsThirdVoter,
  decodeMemberChanges,
  findMemberChangeError,
  type MemberChange,
} from "../state/member-change.js";
import { type Membership, type MembershipWriter, memberToWire } from "../state/membership.js";
import {
  type ApplyContext,
  type EtcdApplyOverrides,
  type MemberState,
  type Outcome,
  reject,
} from "../state/replicated-state.js";
import { MessageBuilder } from "../wire/message-builder.js";

/**
 * Applies a membership change to Raft, to the member table and to the persisted `ConfState`. A change that is invalid
 * for the current members is rejected identically on every member, and has no effect.
 * @param learnersMax this member's configured limit. It applies to entries from etcd, which carry no limit. During a
 * migration from etcd, `rejection` and `extraLearners` make the outcome match that of the older etcd members.
 */
export function applyConfChange(
  state: MemberState,
  raft: RaftNode,
  change: ConfChange,
  context: ApplyContext,
  learnersMax = 1,
  { rejection, extraLearners = 0 }: EtcdApplyOverrides = {},
): Outcome {
  const { membership, mvcc } = state;
  const changes = decodeMemberChanges(change, state.compatibility.etcdLearnersMax(learnersMax) + extraLearners);
  for (const one of changes) {
    const fault = rejection ?? findMemberChangeError(membership, one);
    if (fault === undefined) continue;
    mvcc.markApplied({ index: context.index, term: context.term });
    return reject(fault);
  }
  raft.step({ kind: "conf-change-applied", change });
  const txn = mvcc.begin({ index: context.index, term: context.term });
  for (const one of changes) applyToMembership(membership, txn, one);
  saveConfState(txn, raft.status().confState);
  const committed = txn.commit();
  const header = state.headers.field(0, context.term);
  return { kind: "done", response: encodeMembersResponse(header, membership, changes[0]), committed };
}

/** Applies a change that `findMemberChangeError` has accepted. */
export function applyToMembership(membership: Membership, writer: MembershipWriter, change: MemberChange): void {
  // Only a race or version 0.5.0 proposes a third voter beside a witness. That version applies the change, so this one
  // must too.
  if (membership.witness !== undefined && (addsThirdVoter(membership, change) || membership.voters().length > 2))
    membership.setWitness(writer, undefined);
  if (change.kind === "add") return membership.put(writer, change.record);
  if (change.kind === "remove") return membership.remove(writer, change.id);
  if (change.kind === "witness") return membership.setWitness(writer, change.witness);
  const known = membership.get("record" in change ? change.record.id : change.id);
  assert(known !== undefined, "a change without a fault concerns a member");
  if (change.kind === "promote") membership.put(writer, { ...known, isLearner: false });
  else membership.put(writer, { ...known, peerURLs: change.record.peerURLs });
}

/** Encodes the response to a change: the added member, if any, and all members after the change. */
function encodeMembersResponse(
  header: Uint8Array,
  membership: Membership,
  change: MemberChange | undefined,
): Uint8Array {
  const members = membership.list().map(memberToWire);
  const message = new MessageBuilder().raw(header);
  if (change?.kind !== "add") return message.raw(MemberListResponse.encode({ members })).take();
  return message.raw(MemberAddResponse.encode({ member: memberToWire(change.record), members })).take();
}
