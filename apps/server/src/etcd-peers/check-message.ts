import type { LogIndex, MemberId, Term } from "@quorate/common";
import { entryToEtcd, whyUnsafeProposal } from "@quorate/datadir";
import type { ProposedEntry, RaftMessage, RaftStatus } from "@quorate/raft";
import type { MessageWay } from "@quorate/transport";

/** What a message is checked against. */
export type Standing = Readonly<{
  raft: Pick<RaftStatus, "term" | "leader" | "lastIndex">;
  isMember(member: MemberId): boolean;
  /** The oldest etcd that must understand the log, 4 for 3.4. */
  etcdMinor: number | undefined;
}>;

/**
 * Refuses a well-formed message that would break an invariant of Raft or apply.
 *
 * What a leader sends on the stream that this member has dialed is believed: if it shows that this
 * member has lost entries, or cannot apply one, the member has to stop. Anybody can send a POST.
 * @throws an Error that says what is wrong with it.
 */
export function checkMessage(sender: MemberId, message: RaftMessage, way: MessageWay, standing: Standing): void {
  const { raft } = standing;
  switch (message.kind) {
    case "propose":
      if (!standing.isMember(sender)) throw new Error("a proposal comes from an unknown member");
      for (const entry of message.entries) checkEntry(entry, standing.etcdMinor);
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
      if (message.kind === "append") for (const entry of message.entries) checkEntry(entry, undefined);
      else if (message.commit > raft.lastIndex) throw beyondLog(message.commit, raft.lastIndex);
      return;
    default:
      return;
  }
}

function checkEntry({ kind, data }: ProposedEntry, etcdMinor: number | undefined): void {
  if (kind !== "normal") return void entryToEtcd({ index: 0 as LogIndex, term: 0 as Term, kind, data });
  const reason = whyUnsafeProposal(data, etcdMinor);
  if (reason !== undefined) throw new Error(`an entry cannot be applied: ${reason}`);
}

function beyondLog(index: LogIndex, lastIndex: LogIndex): Error {
  return new Error(`index ${index} is beyond this member's log, which ends at ${lastIndex}`);
}
