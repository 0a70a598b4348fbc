import type { PeerHistory } from "@quorate/core/origin";
import type { MigrationRecord } from "@quorate/datadir";
import type { JoinAccess } from "../join/join-ports.js";
import type { ConfirmMove, MemberSettings } from "../../member/member-options.js";
import type { PeerRepair } from "./peer-repair.js";
import type { PeerVerdict, DirectoryState, RefusalReason } from "./plan.js";
import type { StartPorts } from "./start-ports.js";

/** The identity of a member as derived from its settings and its peers, where its WAL does not provide it. */
export type MemberIdentity = Readonly<{
  settings: Partial<Pick<MemberSettings, "identity" | "initialMembers" | "isJoining" | "knownMembers">>;
  /** Whether a peer has seen this ID run. Absent: unknown. */
  hasRun?: PeerVerdict | undefined;
  /** Present when it joins a cluster that is etcd's, or is being migrated. */
  migration?: MigrationRecord | undefined;
}>;

/**
 * The settings of `--join`. `urls` are the client URLs of the other members, and `peerUrls` are this member's. `load`
 * imports the client code.
 */
export type Join = Readonly<{ urls: readonly string[]; peerUrls: readonly string[]; load(): Promise<JoinAccess> }>;

/** How members exchange what they remember of each other, over HTTP, before they have a peer network. */
export type PeerHistories = Readonly<{
  /** Rejects if the peer does not respond. */
  fetch(peerUrl: string): Promise<PeerHistory>;
  /** Sets the history that this member serves from now on. */
  publish(history: () => PeerHistory): void;
}>;

/**
 * The start steps that differ between the daemon and a member that a program opens. An error in a step ends the start.
 */
export interface StartHost {
  /**
   * Finds and converts the files of an etcd member. `isAllowed` is --migrate-from-etcd. Absent: the directory is never
   * etcd's, and a migration needs no setting.
   */
  readonly etcd?: Readonly<{ isAllowed: boolean; find(): DirectoryState["etcd"]; convert(): Promise<void> }>;
  readonly join?: Join | undefined;
  /** Absent: no peer can be asked. */
  readonly histories?: PeerHistories | undefined;
  /** For a member that was restored as a cluster of one: names a member whose other cluster takes precedence. */
  readonly findRival?: ((cluster: string, ports: StartPorts) => Promise<string | undefined>) | undefined;
  /** Asks the peers whether this member's peer URLs were updated while it was stopped. */
  readonly confirmMove?: ConfirmMove | undefined;
  readonly clusterState: "new" | "existing";
  /** Binds the listeners, then creates and locks the directories. */
  lock(): Promise<void>;
  /** Runs when the member has an ID for a new log. Absent: opening the log creates its directory. */
  readonly createLogDirectory?: (() => void) | undefined;
  /** Derives the member's identity from its settings. A member with a log asks no peer. */
  identify(options: Readonly<{ hasLog: boolean }>): Promise<MemberIdentity>;
  /** Runs a repair, which copies the database from a peer. Absent: the member has no peer network. */
  readonly repair?: ((repair: PeerRepair) => Promise<RepairResult>) | undefined;
}

/** "no-source": no peer has provided a copy. "removed": a peer has reported that this member was removed. */
export type RepairResult = "done" | "no-source" | "removed";

/** The reasons for refusing a start whose messages name the daemon's flags. */
export type HostRejection =
  | Extract<RefusalReason, `etcd-${string}` | "migrating" | "half-moved" | "force-without-log" | "join-without-others">
  | "already-bootstrapped"
  | "restored-again"
  | "removed"
  | "perhaps-replaced";

export class StartRefused extends Error {
  readonly rejection: HostRejection;
  readonly member: bigint | undefined;

  constructor(rejection: HostRejection, reason: string, member?: bigint) {
    super(`the member does not start: ${reason}`);
    this.rejection = rejection;
    this.member = member;
  }
}
