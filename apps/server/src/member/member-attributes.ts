import type { Attributes } from "@opentelemetry/api";
import type { MemberId } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";

/** The span attributes whose value is a member ID, and those that get the member's name. */
const nameAttributes = Object.entries({
  "raft.member": "raft.member.name",
  "raft.peer": "raft.peer.name",
  "raft.leader": "raft.leader.name",
  "raft.leader.old": "raft.leader.old.name",
  "raft.quorum.member": "raft.quorum.member.name",
});

/**
 * The attributes to add to a span of this member: its own ID, and the name of each member that the span mentions. Raft
 * knows only IDs, whereas a collector lists members by name.
 */
export function memberAttributes(state: Pick<MemberState, "member" | "membership">, span: Attributes): Attributes {
  const added: Attributes = { "raft.member": state.member.toString(16) };
  for (const [idKey, nameKey] of nameAttributes) {
    const id = added[idKey] ?? span[idKey];
    // A member has no name until its first start.
    const name = typeof id === "string" && state.membership.get(BigInt(`0x${id}`) as MemberId)?.name;
    if (name) added[nameKey] = name;
  }
  return added;
}
