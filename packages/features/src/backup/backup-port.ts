import type { Tracer } from "@opentelemetry/api";
import type { Clock, Logger, MemberId } from "@quorate/common";
import type { LiveOptions } from "@quorate/core/contract";
import type { MemberFiles } from "@quorate/datadir";
import type { BackupCondition } from "@quorate/proto/internal";
import type { MemoryLog } from "@quorate/raft";
import type { EtcdDeviationLog, MemberState } from "@quorate/state-machine";
import type { PeerCopies } from "@quorate/mvcc/internal";

/** The parts of the core that continuous backup may use. */
export type BackupSource = Readonly<{
  state: MemberState;
  /** Its retention replaces that of the flags. */
  live?: Pick<LiveOptions, "backupRetention">;
  log: MemoryLog;
  /** Makes the copy of the database that is uploaded as a base snapshot. */
  copies: Pick<PeerCopies, "backup">;
  /** The entries that were applied as by an older etcd release, which a restore must apply in the same way. */
  departures: EtcdDeviationLog;
  tracer?: Tracer | undefined;
  leadership: Readonly<{ leader: MemberId | undefined; isLeader: boolean }>;
  /** Resolves to true once everything committed by now is applied, to false without a quorum. */
  catchUp(): Promise<boolean>;
  /** Called when making a copy finds the database corrupt. */
  onCorruption?: ((error: Error) => void) | undefined;
  /** Calls `MemberBackup.handlePeerRequest` at another member. Undefined if it does not respond, or has no backup configured. */
  sendPeerRequest(member: MemberId, request: Uint8Array): Promise<Uint8Array | undefined>;
}>;

/** Continuous backup, as a core drives it. The implementation is loaded only with `--backup-url`. */
export interface MemberBackup {
  start(): void;
  /** Called after a batch of entries has been applied, while they are still in the in-memory log. */
  applied(): void;
  handlePeerRequest(request: Uint8Array): Uint8Array;
  /** Asks the uploading member (the leader) to upload a full copy of the database. False: no member uploads. */
  requestBase(): Promise<boolean>;
  /** The backup's part of this member's status report. */
  condition(): BackupCondition;
  /** Counters since the start of the process. */
  readonly totals: Readonly<{ bytes: number; segments: number; bases: number; failures: number; gaps: number }>;
  /** The member is about to stop: it goes on uploading even if it loses leadership. */
  prepareStop(): void;
  /** Uploads the rest, within a time limit. It never rejects. */
  stop(): Promise<void>;
}

/** Creates a member's continuous backup. */
export type CreateBackup = (
  source: BackupSource,
  member: Readonly<{ files: MemberFiles; walDirectory: string; minLeaseTtlSeconds: number; startsTimeline: boolean }>,
  ports: Readonly<{ clock: Clock; logger: Logger }>,
) => MemberBackup;

/** The longest that an upload delays a stop. The whole stop then fits into the usual grace period of 30 seconds. */
export const backupStopMsMax = 20_000;
