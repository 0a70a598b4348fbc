// The interfaces between the core and the features built on it.
// The core knows features only by these types.
import type { MemberId, Wait } from "@quorate/common";
import type { OriginChecker } from "@quorate/common/internal";
import type { Entry } from "@quorate/raft";
import type { ApplyContext, EntryView, EtcdApplyOverrides } from "@quorate/state-machine";
import type { ToCore } from "./core-link.js";
import type { Routes } from "./rpc.js";

/** A feature's RPCs and lifecycle. The core calls each hook for all features, in their order. */
export type Feature<Name extends string = string> = {
  readonly routes: Routes<Name>;
  start(): void;
  /** The member has applied an entry of the current term. Called at each tick and after each batch of entries. */
  upToDate?(): void;
  /** A batch of entries has been applied, and is still in the in-memory log. */
  applied?(): void;
  /** The member is about to hand over leadership and stop. */
  prepareStop?(): void;
  /** Finishes work while the core still runs. It has a time limit of its own, and never rejects. */
  drain?(): Promise<void>;
  stop?(): void;
};

/**
 * Rejects peers, and keeps clients waiting, while the origin of this member's data (the bootstrap, restore or
 * conversion that created it) may differ from the cluster's.
 */
export interface OriginGuard extends OriginChecker {
  /** Resolves when the data may be served. @param caughtUp resolves when this member has caught up with a leader. */
  whenVerified(caughtUp: Promise<void>): Promise<void>;
  /** Whether the log may get a snapshot record at this entry, without losing evidence of the origin. */
  mayRecordSnapshot(at: Readonly<{ index: number; term: number }>): boolean;
}

/**
 * Can reject, change or delay requests and entries, so that the log stays safe for etcd members during a migration from
 * etcd, in which both kinds of member share one cluster.
 */
export interface LogGuard {
  /** @returns the message to process, or undefined if the guard has already responded. */
  admit(message: ToCore): ToCore | undefined;
  /** @returns what a committed entry must wait for before it is applied, if anything. */
  delayOf(entry: Entry): Wait | undefined;
  /** Called before an entry is applied. @returns how its apply must differ to match etcd's, if at all. */
  examine(entry: Entry): EtcdApplyOverrides | undefined;
  snapshotDelivered(to: MemberId): void;
}

/**
 * A write that has passed the core's checks. `resume` queues it again after a wait. When its turn comes, it is proposed
 * if `isWanted` returns true.
 */
export type GuardedWrite = Readonly<{ serial: number; entry: Uint8Array; resume(isWanted: () => boolean): void }>;

/** Keeps tenants within their quotas. Only `applied` is called while it is not active. */
export interface WriteGuard {
  readonly isActive: boolean;
  /** @returns false if the guard has become the owner of the request, and will fail or resume it. */
  admits(write: GuardedWrite): boolean;
  /** A request of this member has been applied, whatever its outcome. */
  applied(serial: number): void;
  /** The number of leases that the cluster has space for. */
  leasesMax(): number;
  /** Whether the database is so full that a refused write justifies the NOSPACE alarm. */
  isSpaceShort(): boolean;
}

/** Records the client and the time of each revision. Called for every write. */
export interface ChangeRecorder {
  /** The request numbered `serial` is a write by `client`, which is a label of its address and program. */
  proposed(serial: number, client: string): void;
  /** An entry has made the revisions after `before` up to `revision`, at `nowMs` on the monotonic clock. */
  changed(view: EntryView, context: ApplyContext, before: number, revision: number, nowMs: number): void;
}

/** The features of a member, and the roles in which the request path calls one directly. */
export type Features = Readonly<{
  all: readonly Feature[];
  origins: OriginGuard;
  logGuard: LogGuard;
  writeGuard: WriteGuard;
  changes: ChangeRecorder;
}>;
