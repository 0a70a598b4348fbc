import type { TokenProvider } from "@quorate/auth";
import type { Clock, ClusterId, Disk, Logger, MemberId, Meter, PeerNetwork, Random, Tracer } from "@quorate/common";
import type { Pacing } from "@quorate/common/internal";
import type { MemberRecord } from "@quorate/datadir";
import type { MvccPorts } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import type { CertificateExpiry } from "../../certificates/expiry.js";
import type { CreateBackup } from "../../features/backup/backup-port.js";
import type { DivertClients } from "../../features/integrity/client-diversion.js";
import type { Restart } from "../../features/integrity/damage-response.js";
import type {
  CallerOptions,
  CoreObserver,
  CoreOptions,
  CorePorts,
  MemoryGauge,
  PasswordWork,
} from "../../core/contract/core-options.js";
import type { Turn } from "../../ports/turn.js";
import type { CpuLimit } from "../../ports/cpu-limit.js";
import type { ThreadUsage } from "../../ports/thread-usage.js";
import type { WorkTime } from "../../ports/work-time.js";
import type { NoteFile } from "../../ports/note-file.js";

/** A founding member of a cluster. */
export type InitialMember = Readonly<{ id: MemberId; name: string; peerURLs: readonly string[] }>;

/** All a member needs to know. Paths are absolute; times are milliseconds, sizes bytes. */
export type MemberSettings = CoreOptions &
  Readonly<{
    /** Used when the log is new; an old log says who it belongs to. */
    identity: Readonly<{ member: MemberId; cluster: ClusterId }>;
    initialMembers: readonly InitialMember[];
    /** Joins a cluster that exists: begins with nothing and waits for its leader. */
    isJoining?: boolean | undefined;
    /** The members as far as they are known before the log tells. */
    knownMembers?: readonly MemberRecord[] | undefined;
    /** Where this member says that it is reached. A forced new cluster lists it there. Absent: where it is listed. */
    peerURLs?: readonly string[] | undefined;
    walDirectory: string;
    /** Log and store have threads of their own, or work in this one (simulation, embedding). */
    hasLogThread: boolean;
    /** Fronts in threads of their own, beside the one in this thread. Absent: none. */
    frontThreads?: number | undefined;
    /** Absent: certificates name nobody. */
    auth?: CallerOptions | undefined;
  }>;

/** Asked before a forced start removes the other members. False: the member starts as usual. */
export type ConfirmForce = (
  found: Readonly<{ cluster: ClusterId; others: readonly MemberRecord[] }>,
) => Promise<boolean>;

/** Whether one of the other members lists this one at one of `peerURLs`. */
export type ConfirmMove = (
  found: MemberSettings["identity"] & Readonly<{ peerURLs: readonly string[]; others: readonly InitialMember[] }>,
) => Promise<boolean>;

/** The world of a member. */
export type MemberPorts = Readonly<{
  clock: Clock;
  random: Random;
  turn: Turn;
  logger: Logger;
  meter: Meter;
  observe: CoreObserver;
  tracer?: Tracer | undefined;
  /** The tracer for the `core.*` spans that repeat those of the packages. Absent: they are left out. */
  verboseTracer?: Tracer | undefined;
  /** The tracer for the spans of a package, by its name. Absent: `tracer` for all. */
  tracerOf?: ((scope: string) => Tracer) | undefined;
  /** Makes and knows the tokens of logins; simple ones with etcd's defaults when absent. */
  tokens?: TokenProvider | undefined;
  /** Hashes and compares passwords; bcrypt with etcd's cost when absent. */
  passwords?: PasswordWork | undefined;
  /** The way to the other members. Absent: a member that is alone for ever. */
  network?: PeerNetwork | undefined;
  /** Makes that way when it is known who this member is. */
  connect?: ((self: Readonly<{ member: MemberId; cluster: ClusterId }>, state: MemberState) => PeerNetwork) | undefined;
  /** The loaded certificates and those of recent clients. Absent: there are none. */
  certificates?: (() => readonly CertificateExpiry[]) | undefined;
  /** Absent: no continuous backup. */
  createBackup?: CreateBackup | undefined;
  openWitness?: CorePorts["openWitness"];
  /** Absent: every forced start is carried out. */
  confirmForce?: ConfirmForce | undefined;
  /** Absent: only the member's own data says where it is listed. */
  confirmMove?: ConfirmMove | undefined;
  /** Set by `startMember`, for the log and the store. */
  pacing?: Pacing | undefined;
  /** Set by `startMember`: takes the failure of the store, in the place of `fatal`. */
  storeFailed?: ((error: Error) => void) | undefined;
  /** Needed when the log has no thread of its own. */
  disk?: Disk | undefined;
  /** Delays or fails the writes of a store that has no thread of its own, in a simulation. */
  scheduleWrite?: MvccPorts["scheduleWrite"];
  /** Absent: memory is never short. */
  memoryGauge?: MemoryGauge | undefined;
  /** Absent: the process has no CPU quota. */
  cpuLimit?: CpuLimit | undefined;
  /** Absent: clients are charged the elapsed time of their work. */
  workTime?: WorkTime | undefined;
  /** Absent: only late ticks show a shortage of CPU time. */
  threadUsage?: (() => ThreadUsage) | undefined;
  /** Keeps notes about changes over a restart. Absent: they are forgotten. */
  noteFile?: NoteFile | undefined;
  /** Whether the disk has room for what clients write. Absent: always. */
  hasRoom?: (() => boolean) | undefined;
  /** Free space on the disk of the database, if it is known. */
  freeDiskBytes?: (() => number | undefined) | undefined;
  /** Measures that space now. Absent: there is enough for every copy of the database. */
  measureFreeBytes?: (() => Promise<number | undefined>) | undefined;
  /** Absent: corruption that the member cannot live with ends it, and only its next start repairs it. */
  restart?: Restart | undefined;
  /** Absent: a member that applies no entries answers its clients with errors. */
  divertClients?: DivertClients | undefined;
  /** A promise cannot be kept any more: the process has to end, now. */
  fatal: (error: Error) => void;
}>;
