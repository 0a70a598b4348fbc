import { assert, type LogIndex, type MemberId, type Term } from "@quorate/common";
import { becomeFollower } from "./role-transitions.js";
import { encodeConfChange } from "./codec/conf-change-codec.js";
import type { ConfChange } from "./conf-change.js";
import type { Entry } from "./entry.js";
import type { RaftStart } from "./raft-options.js";
import type { RaftState } from "./raft-state.js";
import { applyConfChange } from "./reconfigure.js";

/**
 * Bootstraps a cluster on empty storage. Every initial member writes the same entries of term 1, so the logs agree
 * without communication. The changes take effect at once, because no member could campaign otherwise. The application
 * later receives them as committed entries and applies them again.
 */
export function bootstrap(
  raft: RaftState,
  peers: readonly Readonly<{ member: MemberId; context: Uint8Array }>[],
): void {
  assert(raft.log.lastIndex === 0, "a cluster is founded on an empty store");
  assert(peers.length > 0, "a cluster has a founder");
  const term = 1 as Term;
  becomeFollower(raft, term, undefined);
  const changes = peers.map(({ member, context }): ConfChange => {
    return { version: 1, change: { kind: "add-voter", member }, context };
  });
  const entries = changes.map((change, i): Entry => {
    return { index: (i + 1) as LogIndex, term, kind: "conf-change", data: encodeConfChange(change) };
  });
  raft.log.append(entries);
  raft.log.commitTo(entries.length as LogIndex);
  for (const change of changes) applyConfChange(raft, change);
}

/**
 * Restores the persisted state after a restart.
 *
 * The commit index is written without a sync, and the hard state is written after the entries. Therefore:
 * - Compacted or applied entries count as committed, even if the stored commit index is lower.
 * - If the last entry has a later term than the hard state, the write of that term's hard state was lost. No vote
 *   can have been sent in that term, so the member may still vote in it.
 */
export function recover(raft: RaftState, start: Extract<RaftStart, { kind: "restart" }>): void {
  const { log } = raft;
  const { hardState, applied = 0 as LogIndex } = start;
  if (hardState !== undefined) {
    raft.term = hardState.term;
    raft.vote = hardState.vote;
    log.commitTo(hardState.commit);
  }
  const lastTerm = log.lastId.term;
  if (log.lastIndex >= log.firstIndex && lastTerm > raft.term) {
    raft.term = lastTerm;
    raft.vote = undefined;
  }
  log.commitTo(applied);
  if (applied > log.applied) log.confirmApplied(applied);
}
