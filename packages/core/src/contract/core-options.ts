import type { Clock, Logger, PeerNetwork, Random, Tracer } from "@quorate/common";
import type { Change, Committed, LargeCommit } from "@quorate/mvcc";
import type { MemberCondition } from "@quorate/proto/internal";
import type { Entry } from "@quorate/raft";
import type { CertificateExpiry } from "./certificate-expiry.js";
import type { CpuLimit, MemoryPressure, RotatingFile, ThreadUsage, Turn, WorkTime } from "./process-ports.js";
import type { WitnessStore } from "./witness-store.js";

/** How much history automatic compaction retains. */
export type AutoCompactionOptions =
  | Readonly<{ mode: "off" }>
  /** Compacts revisions that are older than `retentionMs`. */
  | Readonly<{ mode: "periodic"; retentionMs: number }>
  /** Compacts all but the last `retention` revisions. */
  | Readonly<{ mode: "revision"; retention: number }>;

/** Periodic maintenance that the leader runs. An interval of 0 disables its task. */
export type MaintenanceOptions = Readonly<{
  autoCompaction: AutoCompactionOptions;
  /** How often members compare hashes of their whole history. */
  corruptCheckMs: number;
  /** How often members compare the hash that their last compaction computed. */
  compactHashCheckMs: number;
  /** How often the leader checks whether a downgrade has finished. */
  downgradeCheckMs: number;
  /** A leader whose disk is far slower than another voter's hands leadership over. */
  transfersFromSlowDisk?: boolean | undefined;
}>;

/** How a member looks for corruption, and what it does about it. */
export type IntegrityOptions = Readonly<{
  /** The time between two scrubs, which read the stored data to find corruption. 0: they run only on request. */
  scrubIntervalMs: number;
  isAutoRepairOn: boolean;
  /** Automatic repairs within a week, after which the member stops instead; 3 when absent. */
  repairsMax?: number | undefined;
}>;

/**
 * Settings of consensus and of its log. Times are in milliseconds, and one heartbeat is one tick.
 */
export type RaftOptions = Readonly<{
  heartbeatMs: number;
  /** Ticks without a leader after which a follower stands for election. */
  electionTicks: number;
  /** Skips most of the first election timeout once enough peers are connected for an election. */
  advancesFirstElection?: boolean | undefined;
  isPreVoteOn: boolean;
  /**
   * The feature gate `FaultMasking`, which moves clients and the leadership away from a faulty member; on when absent.
   */
  masksFaults?: boolean | undefined;
  /** Applied entries between two snapshots; older log segments can be deleted after each. */
  snapshotCount: number;
  /** Entries kept in memory for members that lag. */
  catchUpEntries: number;
  /**
   * Bytes of entries kept in memory for members that lag, whatever their number; 256 MiB when
   * absent. When it is set, a member that returns from further behind gets a snapshot.
   */
  catchUpBytes?: number | undefined;
  /** Segments of the log that are kept although they are not needed any more. */
  logFilesKept: number;
  /** The size at which the WAL starts a new segment file; the WAL's default when absent. */
  segmentBytesMax?: number | undefined;
  /** Bytes of entries that may wait for the disk or a quorum before more are rejected; 256 MiB when absent. */
  uncommittedBytesMax?: number | undefined;
  /** Bytes of entries in one message to a member; 1 MiB when absent. */
  messageBytesMax?: number | undefined;
}>;

/** Settings of the database. */
export type StoreOptions = Readonly<{
  /** Bytes that the database may have; undefined for no bound. */
  quotaBytes: number | undefined;
  /** The longest time before changes are flushed to the database. They are already durable in the WAL. */
  batchIntervalMs?: number | undefined;
  /** Bytes of changes that may wait for the database before apply waits; the store's default when absent. */
  writeBufferBytesMax?: number | undefined;
  /** Bytes of the store's caches in a member without a memory budget; the store's default when absent. */
  cacheBytes?: number | undefined;
  /** The newest data format that this member accepts. Absent: 2. */
  dataFormatMax?: number | undefined;
  compactionBatchLimit: number;
  compactionSleepMs: number;
  /**
   * A compaction that removes at least this many bytes may copy the other rows into a new file, instead of deleting in
   * place; the store's default when absent.
   */
  compactionRewriteBytes?: number | undefined;
  /** Unchanged records that each compaction verifies, in bytes; the store's default when absent. */
  compactionVerifyBytes?: number | undefined;
  unsafeNoSync: boolean;
  /** The database is defragmented at the start if that frees so many MiB; 0 or absent: never. */
  defragmentMegabytes?: number | undefined;
}>;

/** Limits on requests, and the thresholds for logging slow ones. */
export type Limits = Readonly<{
  requestBytesMax: number;
  /** Operations a transaction may have in one list. */
  txnOperationsMax: number;
  /** How long a caller waits for its response. */
  requestTimeoutMs: number;
  /** An entry that takes longer to apply is logged. */
  slowApplyMs: number;
  /** A request that takes longer is explained in the log. Absent: none is. */
  slowRequestMs?: number | undefined;
  /** The interval between progress notifications for watchers that request them. */
  watchProgressMs: number;
  /** The most watchers on this member, over all streams. Absent: unlimited. */
  watchersMax?: number | undefined;
  /** Memory for watchers, and for leases, beyond which more are accepted only if the process has memory to spare. */
  heapShareBytes?: number | undefined;
  /** This member grants no more leases once the cluster has this many. Absent: unlimited. */
  leasesMax?: number | undefined;
}>;

/** A member's shares of its memory budget, in bytes. `config/memory-budget.ts` explains each. */
export type MemoryOptions = Readonly<
  Record<
    | "blockCacheBytes"
    | "blockIndexBytes"
    | "recentKeysBytes"
    | "writerPageCacheBytes"
    | "readerPageCacheBytes"
    | "writeBufferBytes"
    | "checkpointBytes"
    | "logTailBytes"
    | "logBytes"
    | "pinnedLogBytes"
    | "uncommittedBytes"
    | "deferredBytes"
    | "inflightBytes"
    | "segmentBytes"
    | "requestBytes"
    | "rangeBytes"
    | "chunkBytes"
    | "sortBytes"
    | "transactionBytes"
    | "leaseKeysBytes"
    | "watchRevisionBytes"
    | "responseBytes"
    | "watchBytes"
    | "workerYoungBytes",
    number
  > & {
    /** The whole memory budget. */
    limitBytes?: number;
    copyThreads?: number;
    compactionHashBytes?: number;
    /** The memory of the container or the machine, which also holds the page cache. */
    availableBytes?: number;
    /** Where blocks (cached records of adjacent keys) are kept outside the heap, and how many bytes of them. */
    blockFile: Readonly<{ directory: string | undefined; bytesMax: number }>;
  }
>;

/** The shares of the memory budget that bound responses. */
export type ResponseBounds = Pick<
  MemoryOptions,
  "responseBytes" | "rangeBytes" | "chunkBytes" | "sortBytes" | "leaseKeysBytes" | "watchBytes" | "watchRevisionBytes"
>;

const mebibyte = 1024 * 1024;

/** The largest shares of responses. A member without a memory budget has these. */
export const responseBoundsMax: ResponseBounds = {
  responseBytes: 1280 * mebibyte,
  rangeBytes: 512 * mebibyte,
  chunkBytes: mebibyte / 4,
  sortBytes: 512 * mebibyte,
  // Another member's response has to fit into one message of the peer protocol.
  leaseKeysBytes: 48 * mebibyte,
  watchBytes: 128 * mebibyte,
  watchRevisionBytes: 16 * mebibyte,
};

export function responseBoundsOf(options: Readonly<{ memory?: ResponseBounds | undefined }>): ResponseBounds {
  return options.memory ?? responseBoundsMax;
}

/** Bytes that each watch stream may have in flight, however much the other streams have. */
export function watchStreamBytesMin({ watchBytes }: ResponseBounds): number {
  return Math.min(65_536, watchBytes);
}

/** The largest gRPC message that etcd sends, and that clients accept. */
export const messageBytesMax = 2 ** 31 - 1;

/** Reports on the memory of the process that the core does not hold itself. */
export interface MemoryGauge {
  pressure(): MemoryPressure;
  /** Bytes of responses that wait for their clients. */
  unsentBytes(): number;
  /** Closes the connection of a client that has read nothing for so long. @returns false when there is none. */
  dropStalled?(stalledMs: number): boolean;
  /** A read has allocated this much. Caches may be emptied before this returns. */
  allocated(bytes: number): void;
  /** A snapshot is being received, which leaves many buffers as garbage. */
  receivingSnapshot?(): void;
}

/** Constraints on membership changes. */
export type ReconfigOptions = Readonly<{
  /** Rejects changes after which the cluster could lose its quorum. */
  strictReconfigCheck: boolean;
  /** Learners that the cluster may have when this member adds one. */
  learnersMax: number;
  /** `--force-new-cluster`: keeps the data and removes all other members. */
  forcesNewCluster?: boolean | undefined;
}>;

/** How clients authenticate other than by token. */
export type CallerOptions = Readonly<{
  /** A client without a token is the user whom its verified certificate names. */
  authenticatesByCertificate: boolean;
}>;

/** The bounds of the scheduler. Users cannot configure them; tests shrink them. */
export type SchedulingOptions = Readonly<{
  /** Time for apply and client work in one event loop iteration. */
  budgetMs: number;
  /** With so many tasks queued, connections that have more than `flowQueuedMin` of them are not read. */
  queuedMax: number;
  /** Tasks that each flow (the requests of one user on one connection) may always have queued. */
  flowQueuedMin: number;
  /**
   * The lower bound of `WriteWindow`: the estimated apply time of the writes that may be proposed and not yet applied.
   */
  writeWindowMs: number;
  /** Bytes that apply delivers to watchers for one entry. Further watchers catch up as scheduled client work. */
  deliveryBytes: number;
}>;

export function schedulingOf({ scheduling }: Pick<CoreOptions, "scheduling">): SchedulingOptions {
  return {
    budgetMs: 4,
    queuedMax: 20_000,
    flowQueuedMin: 16,
    writeWindowMs: 0.5,
    deliveryBytes: 32 * mebibyte,
    ...scheduling,
  };
}

/** Settings of a core. */
export type CoreOptions = Readonly<{
  /** The name and client URLs that this member publishes to the cluster. */
  name: string;
  clientURLs: readonly string[];
  /** Snapshots that are being received are stored in the same directory. */
  databasePath: string;
  /** False: all work on files is done in this thread. */
  hasStoreThread: boolean;
  version: string;
  storageVersion: string;
  /** The quota as Status shows it: negative when there is none. */
  reportedQuotaBytes: number;
  raft: RaftOptions;
  store: StoreOptions;
  limits: Limits;
  /** Absent: each part has its default bounds. */
  memory?: MemoryOptions | undefined;
  scheduling?: Partial<SchedulingOptions> | undefined;
  bootstrap: ReconfigOptions;
  /** Absent: the leader runs no periodic maintenance. */
  maintenance?: MaintenanceOptions | undefined;
  /** Absent: no scheduled scrubs and no automatic repair. */
  integrity?: IntegrityOptions | undefined;
}>;

/** Extra bytes a gRPC message may have beyond the largest entry. */
export const grpcOverheadBytes = 524_288;

/** How long a follower waits for its leader before it stands for election, in milliseconds. */
export function electionTimeoutMs({
  heartbeatMs,
  electionTicks,
}: Pick<RaftOptions, "heartbeatMs" | "electionTicks">): number {
  return heartbeatMs * electionTicks;
}

/** The injected environment of a core. `fatal` ends the process, when the member can no longer keep its guarantees. */
export type CorePorts = Readonly<{
  clock: Clock;
  random: Random;
  /** Runs a callback at the end of the current event loop iteration. */
  turn: Turn;
  passwords: PasswordHasher;
  logger: Logger;
  tracer?: Tracer | undefined;
  /** Opens the witness. It never throws: a bad URL fails each call. Absent: this member cannot use a witness. */
  openWitness?: ((url: string) => WitnessStore) | undefined;
  /** The tracer for the `core.*` spans that repeat those of the packages. Absent: they are left out. */
  verboseTracer?: Tracer | undefined;
  /** The tracer for the spans of a package, by its name. Absent: `tracer` for all. */
  tracerOf?: ((scope: string) => Tracer) | undefined;
  /** Absent: the member can never have peers. */
  network?: PeerNetwork | undefined;
  /** Whether the disk has free space for client writes. Absent: it always has. */
  hasFreeSpace?: (() => boolean) | undefined;
  /** Free space on the disk of the database, if it is known. */
  freeDiskBytes?: (() => number | undefined) | undefined;
  /**
   * Measures the free space on the disk of the database now. Absent: there is enough for every copy of the database.
   */
  measureFreeBytes?: (() => Promise<number | undefined>) | undefined;
  /** Absent: memory is never short. */
  memoryGauge?: MemoryGauge | undefined;
  /** Absent: the process has no CPU quota. */
  cpuLimit?: CpuLimit | undefined;
  /** Absent: clients are charged the elapsed time of their work. */
  workTime?: WorkTime | undefined;
  /** Absent: only late ticks show a shortage of CPU time. */
  threadUsage?: (() => ThreadUsage) | undefined;
  /** Whether the main thread has recently waited for a CPU for much of the time. */
  isShortOfCpu?: (() => boolean) | undefined;
  /** Persists revision metadata (time and user) across restarts. Absent: it is kept in memory only. */
  revisionMetadataFile?: RotatingFile | undefined;
  /** The loaded certificates and those of recent clients. Absent: there are none. */
  certificates?: (() => readonly CertificateExpiry[]) | undefined;
  /** The release of this build, with its commit where that is known. */
  buildVersion: () => string;
  /** The parts of the member's condition that only its process knows. Absent: they stay empty. */
  processCondition?: (() => Partial<MemberCondition>) | undefined;
  /** Receives the events that metrics count. */
  observe: CoreObserver;
  /**
   * An operation found corruption and failed without side effects. With `halts` it was the apply of an entry, so no
   * later entry is applied.
   */
  onCorruption?: ((error: Error, options?: Readonly<{ halts: boolean }>) => void) | undefined;
  fatal: (error: Error) => void;
}>;

/**
 * Hashes and compares passwords off the main thread, because each takes a tenth of a second. Its promises reject with
 * an `AuthError` for invalid input.
 */
export interface PasswordHasher {
  hash(password: string): Promise<string>;
  /** @param client identifies the caller, so that one client's logins cannot delay those of all others. */
  matches(password: string, hash: string, client?: string): Promise<boolean>;
}

/** Receives events for metrics. It is called on the hot path, so implementations only update a counter. */
export interface CoreObserver {
  /** Called with committed entries, in order, before they are applied. They must not be modified. */
  committed?(entries: readonly Entry[]): void;
  /** An entry was applied. @param field the request type, a value of `EntryField`. */
  applied(field: number, seconds: number, succeeded: boolean): void;
  /** Keys were changed. */
  changed(committed: Committed): void;
  /**
   * Replaces `changed` for a large entry. It gets the changes in parts before the commit, and again after a retry.
   * `changedLarge` then gets the commit.
   */
  changedPart?(changes: readonly Change[]): void;
  changedLarge?(committed: LargeCommit): void;
  rangeServed(seconds: number, succeeded: boolean): void;
  proposalFailed(): void;
  /** A write that a leader change has lost is proposed again. */
  proposedAgain?(): void;
  /** A request or a stream was rejected so that its client moves to another member. */
  rejected?(cause: string): void;
  /** `isNew`: there is a leader, and it differs from the previous one. */
  leaderChanged(change: { isLeader: boolean; hasLeader: boolean; isNew: boolean }): void;
  /** A heartbeat left much later than it should. */
  heartbeatLate(): void;
  /** A ReadIndex response was overdue, or arrived when no read was waiting. */
  readIndexSlow(): void;
  readIndexFailed(): void;
  /** This member tried to promote a learner. The argument is etcd's message for the failure, if it failed. */
  learnerPromoted(rejectionReason: string | undefined): void;
  leaseGranted?(ttlSeconds: number): void;
  leasesExpired(count: number): void;
  leaseRenewed(): void;
  /** A snapshot was received. Reports the total time and that of the final sync. */
  snapshotSaved(durations: { totalSeconds: number; syncSeconds: number }): void;
  snapshotInstalling(isInstalling: boolean): void;
  /** Maintenance that an operator requested has started. @returns the function to call when it ends. */
  maintenanceStarted?(kind: "hash" | "hash-kv" | "defragment"): (seconds: number) => void;
}

/** Counts nothing. */
export const noopObserver: CoreObserver = {
  applied: () => {},
  changed: () => {},
  rangeServed: () => {},
  proposalFailed: () => {},
  leaderChanged: () => {},
  heartbeatLate: () => {},
  readIndexSlow: () => {},
  readIndexFailed: () => {},
  learnerPromoted: () => {},
  leasesExpired: () => {},
  leaseRenewed: () => {},
  snapshotSaved: () => {},
  snapshotInstalling: () => {},
};
