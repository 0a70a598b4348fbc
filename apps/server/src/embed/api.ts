// The types that applications see. The build publishes this file, so it imports nothing but the settings.
import type { SettingOptions } from "./setting-options.js";

/** The server's flags in camel case, and the options that only an embedded member has. */
export interface MemberOptions extends SettingOptions {
  /**
   * Creates the user `root` and enables authentication before the first client is served.
   * Without effect on data that has authentication enabled already.
   */
  readonly rootPassword?: string | undefined;
  /** How long a start or restart may take, in milliseconds. Default: 60,000. */
  readonly startTimeoutMs?: number | undefined;
  /** Called when a running member has ended by itself. Default: a process warning. */
  readonly onError?: ((error: MemberFailure, member: Member) => void) | undefined;
}

/** Options for all members of a cluster. Each member gets a subdirectory of `dataDir` and `walDir`. */
export interface ClusterOptions extends Omit<MemberOptions, "name" | "initialCluster"> {
  /** The number of members. Default: 3. */
  readonly size?: number | undefined;
  /** Options of one member, which override the common ones. */
  readonly member?: ((index: number) => Omit<MemberOptions, "initialCluster">) | undefined;
}

/** Why a member did not start or has ended. The message gives the cause and, where there is one, the next step. */
export interface MemberFailure extends Error {
  readonly code: "member/start-failed" | "member/failed" | "member/removed";
}

/** A member that runs in a worker thread of this process. */
export interface Member extends AsyncDisposable {
  readonly name: string;
  /** The member ID, as in response headers and the member list. */
  readonly id: bigint;
  /** The URLs for clients. They stay the same across restarts. */
  readonly endpoints: string[];
  readonly peerUrls: string[];
  readonly dataDir: string;
  readonly isRunning: boolean;
  /** Resolves when the current run ends: with the failure, or with undefined after `stop`, `kill` and `restart`. Never rejects. */
  readonly ended: Promise<MemberFailure | undefined>;
  /** Ends the member at once, as a crash would. Its ports and data are kept for `restart`. */
  kill(): Promise<void>;
  /** Starts the member again on the same ports and data. A running member is shut down gracefully first. */
  restart(): Promise<void>;
  /** Shuts down gracefully and for good, releases the ports and removes a temporary directory. */
  stop(): Promise<void>;
}

export interface ClusterMember extends Member {
  /** The position in `members`. */
  readonly index: number;
}

/** Members that form one cluster in this process. */
export interface Cluster extends AsyncDisposable {
  readonly members: readonly ClusterMember[];
  /** The client URLs of all members. */
  readonly endpoints: string[];
  /**
   * Waits until all running members that are not isolated follow one leader and form a quorum.
   * Rejects after `timeoutMs` (default: 30,000).
   */
  leader(options?: { readonly timeoutMs?: number | undefined }): Promise<ClusterMember>;
  /** Cuts a member off from all others until `heal`, across restarts. Clients still reach it. */
  isolate(member: number | ClusterMember): Promise<void>;
  /** Reconnects all isolated members. */
  heal(): Promise<void>;
  /** Stops all members. */
  stop(): Promise<void>;
}
