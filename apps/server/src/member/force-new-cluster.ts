import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import { markRecovered } from "@quorate/core/origin";
import { readConfChange } from "@quorate/core/wire";
import type { LogMark, MemberFiles, MemberRecord } from "@quorate/datadir";
import type { Mvcc } from "@quorate/mvcc";
import {
  decodeConfChange,
  decodeEntry,
  decodeHardState,
  encodeEntry,
  encodeHardState,
  type Entry,
  type HardState,
} from "@quorate/raft";
import { encodeConfChange, entryKindOf } from "@quorate/raft/internal";
import {
  applyToMembership,
  decodeMemberChanges,
  encodeMemberChange,
  findMemberChangeError,
  type MemberChange,
  Membership,
} from "@quorate/state-machine";
import type { Recovered, Wal } from "@quorate/wal";
import { writeMarkers } from "./load-origin.js";
import { readOutdatedLogMarker } from "./outdated-log.js";
import type { MemberPorts } from "./member-options.js";
import { RecoverError } from "./recover-error.js";

/**
 * The content of the marker file `forced` if --force-new-cluster was already set when the directory was empty. Such a
 * flag is stale, and shows no intent to recover.
 */
export const staleFlagMarker = "left over\n";

/** A member's opened WAL and database. `snapshotRecord` is the WAL's snapshot record. */
type StoredState = Readonly<{ wal: Wal; mvcc: Mvcc; recovered: Recovered; snapshotRecord: LogMark | undefined }>;
/** An open store, or the metadata of its file. */
export type AppliedState = Pick<Mvcc, "applied" | "bucket">;
type Survivor = Readonly<{ member: MemberId; cluster: ClusterId; peerURLs: readonly string[] | undefined }>;

/**
 * Implements --force-new-cluster: turns one survivor of a lost cluster into a single-member cluster. It appends entries
 * that remove all other members and update the survivor's peer URLs, and marks the whole log as committed. Those
 * entries are applied like any others, so later starts need no special case.
 *
 * It is no longer known which of the last entries were committed. They may include acknowledged writes, so all are
 * kept, as they would be if this member had been elected. etcd drops the entries that it does not know to be committed.
 * @throws RecoverError "recover/not-a-member", before anything is written.
 */
export async function forceNewCluster(
  storedState: StoredState,
  survivor: Survivor,
  ports: Pick<MemberPorts, "logger" | "confirmForce"> & Readonly<{ files: MemberFiles }>,
): Promise<Recovered> {
  const { wal, mvcc, recovered, snapshotRecord } = storedState;
  const { member, cluster } = survivor;
  const state = recovered.state === undefined ? undefined : decodeHardState(recovered.state);
  const term = state?.term ?? snapshotRecord?.term;
  // This member had bootstrapped a cluster of its own, and stopped before its first write because a peer's handshake
  // showed that it belongs to a larger cluster (`isSecondStore`, in the marker file `log-outdated`). By setting the
  // flag afterwards, the operator confirms that a new cluster is intended.
  if (term === undefined && readOutdatedLogMarker(ports.files)?.isSecondStore === true) {
    await ports.confirmForce?.({ cluster, others: [] });
    // The marker file `recovered` records that an operator has made a new cluster of this data.
    await writeMarkers([markRecovered], ports);
    return recovered;
  }
  if (term === undefined) {
    ports.logger.warn("--force-new-cluster has no effect: the data directory holds no data of a cluster");
    await ports.files.ensure("forced", staleFlagMarker);
    return recovered;
  }
  const stored = recovered.entries.map(({ data }) => decodeEntry(data));
  const { kept, membership, self } = findSurvivor(stored, mvcc, survivor);
  const others = membership.list().filter(({ id }) => id !== member);
  if (others.length > 0 || ports.files.read("forced") !== staleFlagMarker) {
    if ((await ports.confirmForce?.({ cluster, others })) === false) return recovered;
    await writeMarkers([markRecovered], ports);
  }

  const last = kept.at(-1) ?? snapshotRecord ?? mvcc.applied;
  const forcedTerm = Math.max(last.term, term) as Term;
  const added = changesToSingleMember(self, membership, survivor.peerURLs).map((change, at): Entry => {
    const encoded = encodeMemberChange(change);
    const index = (last.index + 1 + at) as LogIndex;
    return { index, term: forcedTerm, kind: entryKindOf(encoded), data: encodeConfChange(encoded) };
  });
  const vote = forcedTerm === term ? state?.vote : undefined;
  const hardState: HardState = { term: forcedTerm, vote, commit: (last.index + added.length) as LogIndex };
  const firstChanged = kept.findIndex((entry, at) => entry !== stored[at]);
  // The number of leading entries that stay as they are. The rest is written again.
  const unchanged = firstChanged === -1 ? kept.length : firstChanged;
  const entries = [...kept.slice(unchanged), ...added].map((entry) => ({
    index: entry.index,
    data: encodeEntry(entry),
  }));
  const encodedState = encodeHardState(hardState);
  await new Promise<void>((resolve) => {
    wal.append({ entries, state: encodedState, mustSync: true }, () => resolve());
  });
  ports.logger.info("forcing restart member", {
    "cluster-id": cluster.toString(16),
    "local-member-id": member.toString(16),
    "commit-index": hardState.commit,
    "removed-member-ids": others.map(({ id }) => id.toString(16)),
  });
  const all = [...recovered.entries.slice(0, unchanged), ...entries];
  return { ...recovered, entries: all, state: encodedState };
}

/**
 * The entries that a forced start keeps, and the members after them.
 * @throws RecoverError "recover/not-a-member".
 */
export function findSurvivor(
  stored: readonly Entry[],
  mvcc: AppliedState,
  { member, cluster }: Pick<Survivor, "member" | "cluster">,
): Readonly<{ kept: readonly Entry[]; membership: Membership; self: MemberRecord }> {
  const kept = stored.map((entry) => (entry.index > mvcc.applied.index ? withoutRemovalOf(member, entry) : entry));
  const membership = membershipAfter(kept, mvcc, cluster);
  const self = membership.list().find(({ id }) => id === member);
  if (self === undefined) throw new RecoverError({ code: "recover/not-a-member", member });
  return { kept, membership, self };
}

/**
 * Finds the members that committed but unapplied entries remove, up to the point where this member is alone. They are
 * read from the log, because a crash may come before the database has stored the removals of a forced start.
 */
export function findForceRemoved(
  { entries, commit }: Readonly<{ entries: readonly Entry[]; commit: number }>,
  mvcc: Mvcc,
  { member, cluster }: Pick<Survivor, "member" | "cluster">,
): readonly MemberId[] {
  const pending = entries.filter(
    ({ kind, index }) => kind !== "normal" && index > mvcc.applied.index && index <= commit,
  );
  if (pending.length === 0) return [];
  const membership = new Membership(cluster, mvcc);
  const removed: MemberId[] = [];
  let forceRemoved: readonly MemberId[] = [];
  for (const entry of pending) {
    for (const change of applyChanges(entry, membership)) {
      if (change.kind !== "remove") continue;
      removed.push(change.id);
      if (membership.list().length === 1 && membership.get(member) !== undefined) forceRemoved = [...removed];
    }
  }
  return forceRemoved;
}

/**
 * The IDs that may be members after these entries, without consulting the database. Only a committed removal is
 * certain.
 */
export function possibleMembers(
  before: readonly MemberId[],
  { entries, commit }: Readonly<{ entries: readonly Entry[]; commit: number }>,
): readonly MemberId[] {
  const [added, removed] = [new Set(before), new Set<MemberId>()];
  for (const entry of entries) {
    for (const change of changesOf(entry)) {
      if (change.kind === "add") added.add(change.record.id);
      else if (change.kind === "remove" && entry.index <= commit) removed.add(change.id);
    }
  }
  return [...added].filter((id) => !removed.has(id));
}

function changesOf(entry: Entry): readonly MemberChange[] {
  if (entry.kind === "normal") return [];
  return decodeMemberChanges(readConfChange(decodeConfChange(entry.kind, entry.data)).change);
}

/** A pending removal of the survivor would leave no member: it becomes an empty entry. */
function withoutRemovalOf(member: MemberId, entry: Entry): Entry {
  const isRemoval = changesOf(entry).some((change) => change.kind === "remove" && change.id === member);
  return isRemoval ? { index: entry.index, term: entry.term, kind: "normal", data: new Uint8Array(0) } : entry;
}

/** The members once these entries are applied. Changes that apply will refuse do not count. */
export function membershipAfter(entries: readonly Entry[], mvcc: AppliedState, cluster: ClusterId): Membership {
  const membership = new Membership(cluster, mvcc);
  for (const entry of entries) if (entry.index > mvcc.applied.index) applyChanges(entry, membership);
  return membership;
}

/** Changes only the table in memory. @returns the changes that took effect. */
function applyChanges(entry: Entry, membership: Membership): readonly MemberChange[] {
  const changes = changesOf(entry);
  if (changes.some((change) => findMemberChangeError(membership, change) !== undefined)) return [];
  for (const change of changes) applyToMembership(membership, { setBucket: () => {} }, change);
  return changes;
}

function changesToSingleMember(
  self: MemberRecord,
  membership: Membership,
  peerURLs: readonly string[] | undefined,
): readonly MemberChange[] {
  const changes: MemberChange[] = [];
  if (membership.witness !== undefined) changes.push({ kind: "witness", witness: undefined });
  // Promote first, because the cluster must have a voter after each change.
  if (self.isLearner) changes.push({ kind: "promote", id: self.id });
  for (const { id } of membership.list()) if (id !== self.id) changes.push({ kind: "remove", id });
  // Last, because the new URL may be that of a removed member.
  if (peerURLs !== undefined && !hasPeerUrls(self, peerURLs)) {
    changes.push({ kind: "update", record: { ...self, peerURLs: peerURLs.toSorted() } });
  }
  return changes;
}

/** Whether the cluster lists a member at exactly these URLs, in any order. */
export function hasPeerUrls(member: MemberRecord, urls: readonly string[]): boolean {
  return member.peerURLs.toSorted().join() === urls.toSorted().join();
}
