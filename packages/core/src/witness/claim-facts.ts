// Collects from a running member the facts that the witness protocol in `claims.ts` needs. By that protocol, one of two
// voters claims at the witness the right to continue alone.
import type { LogIndex } from "@quorate/common";
import { decodeConfChange, type MemoryLog, type RaftNode } from "@quorate/raft";
import { addsThirdVoter, decodeMemberChanges, type MemberChange, type MemberState } from "@quorate/state-machine";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { VoteDelay } from "../peers/vote-delay.js";
import { readConfChange } from "../wire/conf-change-id.js";
import type { ClaimFacts } from "./claims.js";

export type FactDependencies = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: Pick<MemoryLog, "at" | "term" | "lastIndex">;
  progress: Pick<ApplyProgress, "applied">;
  voteDelay: Pick<VoteDelay, "remainingMs">;
}>;

/** Call it only while no `Ready` is pending, so that the log has all of Raft's entries. */
export function claimFactsOf(dependencies: FactDependencies): ClaimFacts {
  const { state, raft, log, voteDelay } = dependencies;
  const { role, term, commit, confState, progress } = raft.status();
  const matches = progress.filter(({ isLearner }) => !isLearner).map(({ match }) => match);
  const storedByBoth = (matches.length === 0 ? 0 : Math.min(...matches)) as LogIndex;
  return {
    self: raft.id,
    role: role === "pre-candidate" ? "follower" : role,
    term,
    isVoteStored: role !== "candidate" || raft.isOwnVoteStored,
    isBoundByLease: voteDelay.remainingMs > 0,
    stored: raft.lastStored ?? { term: 0, index: 0 },
    voters: confState.voters,
    witness: state.membership.witness?.id,
    pending: pendingChanges(dependencies),
    commit,
    storedByBoth: { term: log.term(storedByBoth) ?? 0, index: storedByBoth },
  };
}

/**
 * Counts the unapplied changes of the quorum. `outvotesSelf`: one of them removes this member or adds a third voter.
 */
function pendingChanges({ state, raft, log, progress }: FactDependencies): ClaimFacts["pending"] {
  const changes: MemberChange[] = [];
  for (let index = progress.applied.index + 1; index <= log.lastIndex; index++) {
    const entry = log.at(index as LogIndex);
    // A snapshot that is being installed may contain any change.
    if (entry === undefined) return { count: Number.POSITIVE_INFINITY, outvotesSelf: true };
    if (entry.kind === "normal") continue;
    changes.push(...decodeMemberChanges(readConfChange(decodeConfChange(entry.kind, entry.data)).change));
  }
  return {
    count: changes.filter(mayChangeQuorum).length,
    outvotesSelf: changes.some((change) =>
      change.kind === "remove" ? change.id === raft.id : addsThirdVoter(state.membership, change),
    ),
  };
}

function mayChangeQuorum(change: MemberChange): boolean {
  return change.kind === "add" ? !change.record.isLearner : change.kind !== "update";
}
