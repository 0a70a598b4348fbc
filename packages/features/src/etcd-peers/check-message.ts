import type { LogIndex, MemberId } from "@quorate/common";
import type { ProposedEntry, RaftMessage, RaftStatus } from "@quorate/raft";
import type { MessageSource } from "@quorate/transport/internal";
import { type ClusterConstraints, findRejectionReason } from "./check-entry.js";

/** What a message is checked against. */
export type MessageContext = ClusterConstraints & Readonly<{ raft: Pick<RaftStatus, "term" | "leader" | "lastIndex"> }>;

/**
 * Rejects a well-formed message that would break an invariant of Raft or apply.
 *
 * A leader's messages on the stream that this member has dialed are trusted: if they show that this member has lost
 * entries, or cannot apply one, the member has to stop. A POST can come from anybody, so it is checked further.
 * @throws an Error that says what is wrong with it.
 */
export function checkMessage(
  sender: MemberId,
  message: RaftMessage,
  source: MessageSource,
  context: MessageContext,
): void {
  const { raft } = context;
  switch (message.kind) {
    case "propose":
      if (!context.isMember(sender)) throw new Error("a proposal comes from an unknown member");
      for (const entry of message.entries) checkEntry(entry, context);
      return;
    case "append-response":
      if (message.term >= raft.term && message.index > raft.lastIndex) throw beyondLog(message.index, raft.lastIndex);
      return;
    case "append":
    case "heartbeat":
      if (message.term === raft.term && (raft.leader ?? sender) !== sender) {
        throw new Error(`term ${raft.term} has another leader`);
      }
      if (source === "stream") return;
      if (message.kind === "append") for (const entry of message.entries) checkEntry(entry);
      else if (message.commit > raft.lastIndex) throw beyondLog(message.commit, raft.lastIndex);
      return;
    default:
      return;
  }
}

function checkEntry(entry: ProposedEntry, cluster?: ClusterConstraints): void {
  const reason = findRejectionReason(entry, cluster);
  if (reason !== undefined) throw new Error(`an entry cannot be applied: ${reason}`);
}

function beyondLog(index: LogIndex, lastIndex: LogIndex): Error {
  return new Error(`index ${index} is beyond this member's log, which ends at ${lastIndex}`);
}
