import type { TokenProvider } from "@quorate/auth";
import type { Clock, ClusterId, Disk, Logger, MemberId, Meter, PeerNetwork, Random, Tracer } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type {
  CallerOptions,
  CertificateExpiry,
  CoreObserver,
  CoreOptions,
  CorePorts,
  CpuLimit,
  MemoryGauge,
  PasswordHasher,
  RotatingFile,
  ThreadUsage,
  Turn,
  WorkTime,
} from "@quorate/core/contract";
import type { MemberRecord } from "@quorate/datadir";
import type { CreateBackup } from "@quorate/features/backup";
import type { DivertClients, Restart } from "@quorate/features/integrity";
import type { SettingsCatalog } from "@quorate/features/settings";
import type { MvccPorts } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";

/** A member of the initial configuration, with which a cluster is bootstrapped. */
export type InitialMember = Readonly<{ id: MemberId; name: string; peerURLs: readonly string[] }>;

/** The settings of a member. Paths are absolute, times are milliseconds, and sizes are bytes. */
export type MemberSettings = CoreOptions &
  Readonly<{
    /** Used only for a new WAL. An existing WAL records its own IDs. */
    identity: Readonly<{ member: MemberId; cluster: ClusterId }>;
    initialMembers: readonly InitialMember[];
    /** The member joins an existing cluster: it starts with an empty log and waits for the leader. */
    isJoining?: boolean | undefined;
    /** The members that are known before the log has provided a configuration. */
    knownMembers?: readonly MemberRecord[] | undefined;
    /** The advertised peer URLs, which a forced new cluster records. Absent: the member list keeps its URLs. */
    peerURLs?: readonly string[] | undefined;
    walDirectory: string;
    /** Whether the WAL is written on its own thread. If not, it runs on the caller's, as in a simulation. */
    hasLogThread: boolean;
    /** The number of API threads, in addition to the API layer on the main thread. Absent: none. */
    apiThreads?: number | undefined;
    /** Absent: client certificates do not authenticate users. */
    auth?: CallerOptions | undefined;
  }>;

/** Asked before --force-new-cluster removes the other members. False: the member starts as usual. */
export type ConfirmForce = (
  found: Readonly<{ cluster: ClusterId; others: readonly MemberRecord[] }>,
) => Promise<boolean>;

/** Whether one of the other members lists this one at one of `peerURLs`. */
export type ConfirmMove = (
  found: MemberSettings["identity"] & Readonly<{ peerURLs: readonly string[]; others: readonly InitialMember[] }>,
) => Promise<boolean>;

/** The injected dependencies of a member, such as time, randomness, disk and network. A simulation replaces them. */
export type MemberPorts = Readonly<{
  clock: Clock;
  random: Random;
  /** Schedules work for the end of the event loop iteration. */
  turn: Turn;
  logger: Logger;
  meter: Meter;
  /** Receives the core's events, for metrics. */
  observe: CoreObserver;
  tracer?: Tracer | undefined;
  /** The tracer for the `core.*` spans that repeat those of the packages. Absent: they are left out. */
  verboseTracer?: Tracer | undefined;
  /** The tracer for the spans of a package, by its name. Absent: `tracer` for all. */
  tracerOf?: ((scope: string) => Tracer) | undefined;
  /** Issues and verifies authentication tokens. Absent: simple tokens with etcd's defaults. */
  tokens?: TokenProvider | undefined;
  /** Hashes and compares passwords; bcrypt with etcd's cost when absent. */
  passwords?: PasswordHasher | undefined;
  /** The peer network. Absent, with `connect`: the member can never have peers. */
  network?: PeerNetwork | undefined;
  /** Creates the peer network once the member's IDs are known. */
  connect?: ((self: Readonly<{ member: MemberId; cluster: ClusterId }>, state: MemberState) => PeerNetwork) | undefined;
  /** The loaded certificates and those of recent clients. Absent: there are none. */
  certificates?: (() => readonly CertificateExpiry[]) | undefined;
  /** Reports the process's disks, settings and certificate authorities to a diagnosis. */
  processCondition?: CorePorts["processCondition"];
  /** Absent: the member has no flags, and its process does not follow cluster settings. */
  settingsCatalog?: SettingsCatalog | undefined;
  /** Absent: no continuous backup. */
  createBackup?: CreateBackup | undefined;
  /** Opens the witness. */
  openWitness?: CorePorts["openWitness"];
  /** Absent: every forced start is carried out. */
  confirmForce?: ConfirmForce | undefined;
  /** Absent: peers are not asked whether the member's peer URLs were updated. */
  confirmMove?: ConfirmMove | undefined;
  /** Set by `startMember`. It paces background work for the WAL and the store. */
  pacing?: Pacing | undefined;
  /** Set by `startMember`. It receives errors of the store instead of `fatal`. */
  storeFailed?: ((error: Error) => void) | undefined;
  /** Set by `startMember`. It receives the corruption that background work of the store finds. */
  onCorruption?: CorePorts["onCorruption"];
  /** Needed when the log has no thread of its own. */
  disk?: Disk | undefined;
  /** Delays or fails the writes of a store that has no thread of its own, in a simulation. */
  scheduleWrite?: MvccPorts["scheduleWrite"];
  /** Absent: memory is never short. */
  memoryGauge?: MemoryGauge | undefined;
  /** Absent: the process has no CPU quota. */
  cpuLimit?: CpuLimit | undefined;
  /**
   * Measures the work of each client for fair scheduling. Absent: clients are charged the elapsed time of their work.
   */
  workTime?: WorkTime | undefined;
  /** Reports the main thread's use of the CPU. Absent: only late ticks show a shortage of CPU time. */
  threadUsage?: (() => ThreadUsage) | undefined;
  /** Whether the main thread has recently waited for a CPU for much of the time. */
  isShortOfCpu?: (() => boolean) | undefined;
  /** Persists the time and user of revisions across restarts. Absent: they are kept only in memory. */
  revisionMetadataFile?: RotatingFile | undefined;
  /** Whether the disk has enough free space for writes. Absent: always. */
  hasFreeSpace?: (() => boolean) | undefined;
  /** Free space on the disk of the database, if it is known. */
  freeDiskBytes?: (() => number | undefined) | undefined;
  /** Measures that space now. Absent: there is enough for every copy of the database. */
  measureFreeBytes?: (() => Promise<number | undefined>) | undefined;
  /**
   * Restarts the member for a repair. Absent: severe corruption ends the member, and is repaired only at its next
   * start.
   */
  restart?: Restart | undefined;
  /**
   * Turns clients away so that they use other members. Absent: a member that applies no entries answers its clients
   * with errors.
   */
  divertClients?: DivertClients | undefined;
  /** Called when the member can no longer keep its guarantees. The process must end immediately. */
  fatal: (error: Error) => void;
}>;
