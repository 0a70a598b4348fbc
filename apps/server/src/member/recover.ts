// Crash recovery. The WAL is authoritative, and the database is a snapshot of it at the database's applied index. So
// the applied index must lie between the WAL's snapshot record (`snapshotRecord`) and its last entry, with a matching term. Raft
// then delivers the committed entries after that index again, and they are applied as usual.
import { storeLimitsOf } from "@quorate/core/contract";
import { assert, type ClusterId, type LogIndex, type MemberId } from "@quorate/common";
import { isRecovered } from "@quorate/core/origin";
import { purgeReceived } from "@quorate/core/snapshot";
import { packageTracer } from "@quorate/core/tracing";
import { type LogMark, type MemberFiles, memberToJson } from "@quorate/datadir";
import { decodeSnapshotRecord, migrationOf } from "@quorate/datadir/internal";
import type { OriginRecord } from "@quorate/features/origin";
import type { Mvcc, MvccPorts } from "@quorate/mvcc";
import { type MemberStore, openMemberStore } from "@quorate/mvcc/internal";
import { Metadata } from "@quorate/proto";
import {
  type ConfState,
  decodeEntry,
  decodeHardState,
  type Entry,
  type HardState,
  MemoryLog,
  RaftNode,
  type RaftStart,
  type Snapshot,
} from "@quorate/raft";
import { loadConfState } from "@quorate/state-machine";
import type { Recovered, Wal } from "@quorate/wal";
import { defragmentAtStart } from "./defragment-at-start.js";
import { openLog, uncommittedBytesMax } from "./open-log.js";
import { findForceRemoved, forceNewCluster } from "./force-new-cluster.js";
import { loadOrigin } from "./load-origin.js";
import type { MemberPorts, MemberSettings } from "./member-options.js";
import { databaseBehindLog, RecoverError } from "./recover-error.js";
import { rejectCopiedDirectory } from "./reject-copied-directory.js";
import { raftMemoryOf, storeMemoryOf } from "./memory-shares.js";

/** A member's WAL, store and Raft node, as recovered from its disk. */
export type RecoveredMember = Readonly<{
  wal: Wal;
  mvcc: MemberStore;
  raft: RaftNode;
  log: MemoryLog;
  identity: Readonly<{ member: MemberId; cluster: ClusterId }>;
  /** The index of the WAL's last snapshot record, or 0. */
  snapshotRecordIndex: LogIndex;
  /** The bootstrap, restore or import that the member's data descends from. */
  origin: OriginRecord;
  /** Members that --force-new-cluster has removed, in entries that are not applied yet. */
  forceRemoved: readonly MemberId[];
}>;

/**
 * Opens the WAL and the database, and restores the Raft node from them.
 * @throws WalError, MvccError, RecoverError; what was opened is closed again.
 */
export async function recoverMember(
  settings: MemberSettings,
  ports: MemberPorts & Pick<MvccPorts, "writeBarrier"> & Readonly<{ files: MemberFiles }>,
  { readsWholeLog }: Readonly<{ readsWholeLog: boolean }>,
): Promise<RecoveredMember> {
  const { wal, recovered } = await openLog(settings, ports, { isWhole: readsWholeLog });
  try {
    const snapshotRecord = recovered.snapshot === undefined ? undefined : decodeSnapshotRecord(recovered.snapshot);
    // Delete the leftovers of snapshots that were received from peers.
    purgeReceived(settings.databasePath, ports.logger);
    const origin = await loadOrigin({ log: recovered, snapshotRecord }, ports);
    // The limit of the store's write buffer, which holds the changes that are not flushed to the database yet.
    const headBytesMax = settings.store.writeBufferBytesMax ?? settings.memory?.writeBufferBytes;
    const migration = migrationOf(ports.files);
    const isMigrating = migration !== undefined && migration.isFinished !== true;
    const mvcc = openMemberStore(
      {
        path: settings.databasePath,
        lock: false, // The member holds the lock on its directory.
        // The store does not validate the arguments of each call.
        checks: false,
        storeThread: settings.hasStoreThread,
        // During a migration from etcd, a new database has the format of one that was converted from etcd's.
        format: settings.store.dataFormatMax === 1 || isMigrating ? 1 : 2,
        ...storeLimitsOf(settings.store.quotaBytes),
        ...storeMemoryOf(settings),
        ...(settings.store.batchIntervalMs === undefined ? {} : { flushDelayMs: settings.store.batchIntervalMs }),
        ...(headBytesMax === undefined ? {} : { headBytesMax, flushBytes: headBytesMax / 2 }),
        compactionBatchLimit: settings.store.compactionBatchLimit,
        compactionSleepMs: settings.store.compactionSleepMs,
        compactionRewriteBytes: settings.store.compactionRewriteBytes,
        compactionVerifyBytes: settings.store.compactionVerifyBytes,
      },
      {
        ...ports,
        fatal: ports.storeFailed ?? ports.fatal,
        damaged: ports.onCorruption,
        tracer: packageTracer(ports, "mvcc"),
      },
    );
    try {
      await defragmentAtStart(mvcc, settings.store.defragmentMegabytes ?? 0, ports);
      const parts = { wal, mvcc, recovered, snapshotRecord, origin };
      if (settings.bootstrap.forcesNewCluster === true) {
        // Check first, so that nothing is appended to a WAL that does not match its database.
        checkLogMatchesDatabase(mvcc, {
          snapshotRecord,
          entries: entriesOf(parts),
          databasePath: settings.databasePath,
        });
        const survivor = { ...identityOf(recovered), peerURLs: settings.peerURLs };
        parts.recovered = await forceNewCluster(parts, survivor, ports);
      }
      const member = createRaftNode(settings, ports, parts);
      await rejectCopiedDirectory(member, settings, ports);
      return member;
    } catch (error) {
      await mvcc.close();
      throw error;
    }
  } catch (error) {
    await wal.close();
    throw error;
  }
}

type RecoveredLog = Readonly<{
  recovered: Pick<Recovered, "metadata" | "state" | "entries">;
  snapshotRecord: LogMark | undefined;
}>;

export function identityOf(recovered: Pick<Recovered, "metadata">): RecoveredMember["identity"] {
  const metadata = Metadata.decode(recovered.metadata);
  return { member: (metadata.NodeID ?? 0n) as MemberId, cluster: (metadata.ClusterID ?? 0n) as ClusterId };
}

/**
 * A WAL without a hard state and without a snapshot belongs to a member that has never voted or acknowledged an entry.
 * Its bootstrap entries, if any, are discarded, and the member bootstraps again.
 */
export function isUninitialized({ recovered, snapshotRecord }: RecoveredLog): boolean {
  return recovered.state === undefined && snapshotRecord === undefined;
}

export function entriesOf(found: RecoveredLog): readonly Entry[] {
  return isUninitialized(found) ? [] : found.recovered.entries.map((entry) => decodeEntry(entry.data));
}

function createRaftNode(
  settings: MemberSettings,
  ports: MemberPorts & Readonly<{ files: MemberFiles }>,
  parts: RecoveredLog & Pick<RecoveredMember, "wal" | "mvcc" | "origin">,
): RecoveredMember {
  const { wal, mvcc, recovered, snapshotRecord, origin } = parts;
  const identity = identityOf(recovered);
  const entries = entriesOf(parts);
  // Raft only needs to know which entry a snapshot would cover. The copy itself is made when it is
  // sent.
  const snapshot = (): Snapshot | undefined => snapshotOf(mvcc, raft);
  const log = new MemoryLog(
    snapshotRecord === undefined ? { entries, snapshot } : { base: snapshotRecord, entries, snapshot },
  );
  checkLogMatchesDatabase(mvcc, { snapshotRecord, entries, databasePath: settings.databasePath });
  const hardState =
    recovered.state === undefined ? undefined : withCommitAtLeast(decodeHardState(recovered.state), mvcc.applied.index);
  // `isRecovered` reads the marker file of an earlier --force-new-cluster. The setting counts too, because a member on
  // an injected disk keeps no marker file.
  const isForced = isRecovered(ports.files) || settings.bootstrap.forcesNewCluster === true;
  const forceRemoved = isForced ? findForceRemoved({ entries, commit: hardState?.commit ?? 0 }, mvcc, identity) : [];
  const start = isUninitialized(parts)
    ? bootstrapStartOf(settings, identity.member)
    : restartStateOf(mvcc, { snapshotRecord, hardState });
  const raft = new RaftNode(
    {
      id: identity.member,
      start,
      electionTicks: settings.raft.electionTicks,
      isPreVoteOn: settings.raft.isPreVoteOn,
      // A leader first asks only the fastest followers to confirm a ReadIndex.
      readConfirmations: "few",
      // Early commit: the leader tells a follower in advance which entries are committed once the follower stores them.
      isCommitForetold: true,
      // Until a follower has answered a probe, further probes carry no entries, which could fill a slow link.
      sendsProbeEntriesOnce: true,
      copiesInput: false,
      isTracingOn: false,
      uncommittedBytesMax: uncommittedBytesMax(settings),
      ...raftMemoryOf(settings),
      ...(settings.raft.messageBytesMax === undefined ? {} : { messageBytesMax: settings.raft.messageBytesMax }),
    },
    { random: ports.random, log },
  );
  return {
    wal,
    mvcc,
    raft,
    log,
    identity,
    origin,
    forceRemoved,
    snapshotRecordIndex: snapshotRecord?.index ?? (0 as LogIndex),
  };
}

/**
 * The initial Raft state of a member that bootstraps or joins a cluster.
 * @throws RecoverError if the WAL was created for a member that is not in the initial cluster.
 */
export function bootstrapStartOf(settings: MemberSettings, member: MemberId): RaftStart {
  if (settings.isJoining === true) return { kind: "restart", hardState: undefined, confState: noMembers };
  if (!settings.initialMembers.some(({ id }) => id === member)) {
    throw new RecoverError({ code: "recover/not-a-founder", member });
  }
  const peers = settings.initialMembers.map(({ id, peerURLs }) => ({
    member: id,
    context: Buffer.from(memberToJson({ id, name: "", peerURLs, clientURLs: [], isLearner: false })),
  }));
  return { kind: "bootstrap", peers };
}

function restartStateOf(
  mvcc: Mvcc,
  found: { snapshotRecord: LogMark | undefined; hardState: HardState | undefined },
): RaftStart {
  const { snapshotRecord, hardState } = found;
  const confState = loadConfState({ bucket: (name) => mvcc.bucket(name) }) ?? snapshotRecord?.confState ?? noMembers;
  return { kind: "restart", hardState, confState, applied: mvcc.applied.index };
}

const noMembers: ConfState = { voters: [], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

/**
 * A change of the commit index alone is not synced, so it can lag behind the applied index, which was certainly
 * committed.
 */
function withCommitAtLeast(hardState: HardState, applied: LogIndex): HardState {
  return applied > hardState.commit ? { ...hardState, commit: applied } : hardState;
}

function snapshotOf(mvcc: Mvcc, raft: RaftNode): Snapshot | undefined {
  const { index, term } = mvcc.applied;
  return index === 0 ? undefined : { index, term, confState: raft.confState, data: noData };
}

const noData = new Uint8Array(0);

/** The database must have applied all entries that the WAL has discarded, and none that the WAL lacks. */
export function checkLogMatchesDatabase(
  mvcc: Pick<Mvcc, "applied">,
  found: { snapshotRecord: LogMark | undefined; entries: readonly Entry[]; databasePath: string },
): void {
  const { snapshotRecord, entries } = found;
  const applied = mvcc.applied.index;
  const base = snapshotRecord?.index ?? 0;
  if (snapshotRecord !== undefined && applied < base)
    throw databaseBehindLog(found.databasePath, { applied, base: snapshotRecord.index });
  const last = entries.at(-1)?.index ?? base;
  if (applied > last) throw new RecoverError({ code: "recover/log-behind-database", applied, lastKept: last });
  const appliedTerm = mvcc.applied.term;
  const logTerm =
    (applied === base ? snapshotRecord : entries[applied - (entries[0]?.index ?? 0)])?.term ?? appliedTerm;
  if (logTerm !== appliedTerm) {
    throw new RecoverError({ code: "recover/log-of-other-database", applied, appliedTerm, logTerm });
  }
  assert(entries.length === 0 || (entries[0] as Entry).index <= base + 1, "the log begins where its snapshot ends");
}
