import type { EventEmitter } from "node:events";
import type { RequestOptions } from "./options.js";
import type { ReplicaError } from "./replica-error.js";

/** A learner receives the log but does not vote. A member is one while `addMember` waits for it to catch up. */
export type Member = Readonly<{ name: string; address: string; role: "voter" | "learner" }>;

/** A member as this one sees it. Members poll each other twice per election timeout. */
export type MemberStatus = Member &
  Readonly<{
    /** Whether it answered the latest poll. */
    isReachable: boolean;
    /** As it last reported. Undefined until it has answered. */
    appliedIndex: number | undefined;
    /** The last entry that it is known to have stored. Only the leader knows this. */
    matchIndex: number | undefined;
    /** The number of committed entries that it is not known to have applied. */
    lag: number;
    /** Whether `apply` had the same outcomes there as here. Undefined until they have been compared. */
    agrees: boolean | undefined;
  }>;

export type ReplicaStatus = Readonly<{
  name: string;
  /** A member is "joining" until it has data. */
  role: "leader" | "follower" | "candidate" | "learner" | "joining" | "closed";
  leader: string | undefined;
  term: number;
  /** The index and term of the last entry in this member's log. */
  lastIndex: number;
  lastTerm: number;
  commitIndex: number;
  appliedIndex: number;
  snapshotIndex: number;
  /** Whether a snapshot or `adoptState` keeps commands from being applied. */
  isPaused: boolean;
  /** Whether members were found to differ. It is set on all of them, right or wrong, until `adoptState` or `resetComparison`. */
  isDiverged: boolean;
  /** Sorted by name, including this member. */
  members: readonly MemberStatus[];
}>;

export type ReplicaEvents = {
  /** This member has learned of a new leader, or knows none. */
  leader: [name: string | undefined];
  members: [members: readonly Member[]];
  /** A problem that does not stop the replica. Without a listener it becomes a process warning. */
  warning: [error: ReplicaError];
  /** The replica cannot continue and has closed. Without a listener this is an uncaught exception. */
  error: [error: ReplicaError];
  /** The replica has closed, for any reason, and has released its directory and port. */
  close: [reason: ReplicaError];
};

/** One member of a replicated state machine. Its methods reject with a `ReplicaError`. */
export interface Replica<Command, Result> extends EventEmitter<ReplicaEvents>, AsyncDisposable {
  readonly name: string;
  /** The leader as this member knows it. This can be outdated, so it is not a lock. */
  readonly leader: string | undefined;
  readonly isLeader: boolean;
  /** The members as of the last applied entry, sorted by name. Empty until this member has data. */
  readonly members: readonly Member[];
  /**
   * Commits a command and resolves to what `apply` returned for it on this member. The command is applied at most once,
   * and after those that this replica proposed before it.
   */
  propose(command: Command, options?: RequestOptions): Promise<Result>;
  /**
   * Runs `query` once the state includes every command that completed before this call, on any member. The query must
   * not change the state. What it throws is passed on unchanged.
   */
  read<Value>(query: () => Value, options?: RequestOptions): Promise<Awaited<Value>>;
  /** Adds a process that is running with an empty directory. Resolves when it has caught up and votes. */
  addMember(name: string, address: string, options?: RequestOptions): Promise<void>;
  /** Removes a member, which then closes itself. Refused if a majority of the remaining voters is not reachable. */
  removeMember(name: string, options?: RequestOptions): Promise<void>;
  /** This member's current view. It needs no majority. */
  status(): ReplicaStatus;
  /** Makes the named voter the leader. Without a name, this member hands over to any other voter if it leads. */
  transferLeadership(name?: string, options?: RequestOptions): Promise<void>;
  /**
   * Replaces the state of all members with that of the named one, and ends the report of a difference. Commands wait
   * meanwhile. Members that are down adopt the state when they return.
   */
  adoptState(name: string, options?: RequestOptions): Promise<void>;
  /** Makes all members forget the outcomes so far, after a difference that left their states equal. */
  resetComparison(options?: RequestOptions): Promise<void>;
  /** Rejects unfinished requests and releases the directory and the port. It can be called again. */
  close(): Promise<void>;
}
