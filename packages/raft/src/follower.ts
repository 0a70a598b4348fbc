import { assert, type LogIndex, type MemberId } from "@quorate/common";
import { isVoter, type Snapshot } from "./conf-change.js";
import type { Entry, EntryId } from "./entry.js";
import { installRestoredConfiguration } from "./install-configuration.js";
import { RaftError } from "./raft-error.js";
import type { RaftState } from "./raft-state.js";

/** Handles AppendEntries. The response is sent once the entries are persisted. @see Raft paper, figure 2. */
export function receiveAppend(
  raft: RaftState,
  from: MemberId,
  append: Readonly<{ previous: EntryId; entries: readonly Entry[]; commit: LogIndex }>,
): void {
  const { log } = raft;
  const { previous, entries } = append;
  if (previous.index < log.committed) {
    acknowledge(raft, from, log.committed);
    return;
  }
  if (!log.has(previous)) {
    reject(raft, from, previous);
    return;
  }
  appendMissingEntries(raft, entries);
  const last = (previous.index + entries.length) as LogIndex;
  commitTo(raft, Math.min(append.commit, last) as LogIndex);
  acknowledge(raft, from, last);
}

/** Appends only the entries that the log lacks, because a delayed, shorter append must not truncate later entries. */
function appendMissingEntries(raft: RaftState, entries: readonly Entry[]): void {
  const { log } = raft;
  const first = entries.findIndex((entry) => !log.has(entry));
  const from = entries[first]?.index;
  if (from === undefined) return;
  assert(from > log.committed, "a leader never contradicts committed entries");
  if (from <= log.lastIndex) raft.outbox.events.push({ kind: "entries-replaced", term: raft.term, from });
  log.append(first === 0 ? entries : entries.slice(first));
}

function acknowledge(raft: RaftState, to: MemberId, index: LogIndex): void {
  raft.outbox.sendOncePersisted(raft.id, to, { kind: "append-response", term: raft.term, index, rejection: undefined });
}

/**
 * Rejects an append with a hint, so that the leader needs only one probe per divergent term. @see Raft paper, end of
 * section 5.3.
 */
function reject(raft: RaftState, to: MemberId, previous: EntryId): void {
  const { log } = raft;
  const start = Math.min(previous.index, log.lastIndex) as LogIndex;
  const conflict = log.findConflict(start, previous.term);
  const rejection = { hint: conflict.index, hintTerm: conflict.term };
  const { index } = previous;
  raft.outbox.sendOncePersisted(raft.id, to, { kind: "append-response", term: raft.term, index, rejection });
}

function commitTo(raft: RaftState, index: LogIndex): void {
  if (!raft.log.commitTo(index)) return;
  raft.outbox.events.push({ kind: "commit-advanced", term: raft.term, commit: index, by: undefined });
}

/**
 * Handles a heartbeat. The leader caps its commit index at this follower's match index, so it is safe to adopt.
 * The response repeats `read`, the number of the newest ReadIndex request that the leader wants confirmed.
 * @throws RaftError "raft/log-lost" when storage has lost entries that were acknowledged.
 */
export function receiveHeartbeat(
  raft: RaftState,
  from: MemberId,
  heartbeat: Readonly<{ commit: LogIndex; read: number | undefined }>,
): void {
  const { commit: acknowledged } = heartbeat;
  const { lastIndex } = raft.log;
  if (acknowledged > lastIndex) throw new RaftError({ code: "raft/log-lost", acknowledged, lastIndex });
  commitTo(raft, acknowledged);
  raft.outbox.send(raft.id, from, { kind: "heartbeat-response", term: raft.term, read: heartbeat.read });
}

/** Handles InstallSnapshot, which replaces entries that the leader has compacted. @see Raft paper, section 7. */
export function receiveSnapshot(raft: RaftState, from: MemberId, snapshot: Snapshot): void {
  const { log, outbox, term } = raft;
  const { index, confState } = snapshot;
  const ignore = (reason: "old" | "not-for-us" | "already-in-log"): void => {
    outbox.events.push({ kind: "snapshot-ignored", term, index, reason });
  };
  if (index <= log.committed) ignore("old");
  else if (!isVoter(confState, raft.id) && !confState.learners.includes(raft.id)) ignore("not-for-us");
  else if (log.has(snapshot)) {
    ignore("already-in-log");
    commitTo(raft, index);
  } else {
    log.restore(snapshot);
    outbox.events.push({ kind: "snapshot-restored", term, index });
    installRestoredConfiguration(raft, confState);
  }
  acknowledge(raft, from, log.committed);
}
