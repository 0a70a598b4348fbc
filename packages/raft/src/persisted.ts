import type { LogIndex } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { encodeConfChange } from "./codec/conf-change-codec.js";
import { countVote } from "./election.js";
import { receiveAppendResponse } from "./leader.js";
import { propose } from "./propose.js";
import type { OwnPromise, Persisted } from "./raft-input.js";
import type { RaftState } from "./raft-state.js";

/** Handles a completed write: counts this member's own votes and acknowledgements, and marks the entries as stable. */
export function receivePersisted(raft: RaftState, persisted: Persisted): void {
  const { own: selfAcks } = persisted;
  for (let i = 0; i < selfAcks.length; i++) {
    const selfAck = selfAcks[i] as OwnPromise;
    // An acknowledgement covers all before it in its term.
    const next = selfAcks[i + 1];
    if (selfAck.kind === "append" && next?.kind === "append" && next.term === selfAck.term) continue;
    handleSelfAck(raft, selfAck);
  }
  // If the term has changed since the write was issued, its entries may have been overwritten (see `Persisted`). A
  // snapshot is committed, so it cannot have been replaced.
  if (persisted.upTo !== undefined && persisted.issuedInTerm === raft.term) raft.log.unstable.confirm(persisted.upTo);
  if (persisted.snapshot !== undefined) {
    raft.log.unstable.confirmSnapshot(persisted.snapshot);
    handleApplied(raft, persisted.snapshot);
  }
}

function handleSelfAck(raft: RaftState, selfAck: OwnPromise): void {
  switch (selfAck.kind) {
    case "append":
      if (selfAck.term !== raft.term || raft.role.kind !== "leader") return;
      receiveAppendResponse(raft, raft.role, raft.id, { index: selfAck.index, rejection: undefined });
      return;
    case "vote":
      if (selfAck.term === raft.term) countVote(raft, raft.id, { isPreVote: false, isGranted: true });
      return;
    case "pre-vote":
      if (selfAck.term >= raft.term) countVote(raft, raft.id, { isPreVote: true, isGranted: true });
      return;
    default:
      assertNever(selfAck, "promise");
  }
}

/**
 * Records that the application has applied all entries up to `index`, and leaves a joint configuration if that is due.
 */
export function handleApplied(raft: RaftState, index: LogIndex): void {
  const { log, role } = raft;
  const applied = Math.max(index, log.applied) as LogIndex;
  // The size of the data that has now been applied, which no longer counts against the limit on uncommitted bytes.
  const payload = log.confirmApplied(applied);
  if (role.kind !== "leader") return;
  role.uncommittedBytes = Math.max(0, role.uncommittedBytes - payload);
  if (!raft.confState.autoLeave || applied < role.pendingConfIndex) return;
  // Proposals are rejected during a leadership transfer. The next call tries again.
  if (role.transferee !== undefined) return;
  const data = encodeConfChange({ version: 2, transition: "auto", changes: [], context: new Uint8Array(0) });
  raft.outbox.events.push({ kind: "auto-leave-proposed", term: raft.term, index: log.lastIndex });
  propose(raft, { entries: [{ kind: "conf-change-v2", data }], from: undefined });
}
