import type { LogIndex, MemberId } from "@quorate/common";
import type { ProposedEntry, RaftMessage, RaftStatus } from "@quorate/raft";
import type { MessageSource } from "@quorate/transport/internal";
import { type ClusterFacts, whyRefused } from "./check-entry.js";

/** What a message is checked against. */
export type Standing = ClusterFacts & Readonly<{ raft: Pick<RaftStatus, "term" | "leader" | "lastIndex"> }>;

/**
 * Rejects a well-formed message that would break an invariant of Raft or apply.
 *
 * A leader's messages on the stream that this member has dialed are trusted: if they show that this member has lost
 * entries, or cannot apply one, the member has to stop. A POST can come from anybody, so it is checked further.
 * @throws an Error that says what is wrong with it.
 */
export function checkMessage(sender: MemberId, message: RaftMessage, way: MessageSource, standing: Standing): void {
  const { raft } = standing;
  switch (message.kind) {
    case "propose":
      if (!standing.isMember(sender)) throw new Error("a proposal comes from an unknown member");
      for (const entry of message.entries) checkEntry(entry, standing);
      return;
    case "append-response":
      if (message.term >= raft.term && message.index > raft.lastIndex) throw beyondLog(message.index, raft.lastIndex);
      return;
    case "append":
    case "heartbeat":
      if (message.term === raft.term && (raft.leader ?? sender) !== sender) {
        throw new Error(`term ${raft.term} has another leader`);
      }
      if (way === "stream") return;
      if (message.kind === "append") for (const entry of message.entries) checkEntry(entry);
      else if (message.commit > raft.lastIndex) throw beyondLog(message.commit, raft.lastIndex);
      return;
    default:
      return;
  }
}

function checkEntry(entry: ProposedEntry, cluster?: ClusterFacts): void {
  const reason = whyRefused(entry, cluster);
  if (reason !== undefined) throw new Error(`an entry cannot be applied: ${reason}`);
}

function beyondLog(index: LogIndex, lastIndex: LogIndex): Error {
  return new Error(`index ${index} is beyond this member's log, which ends at ${lastIndex}`);
}
