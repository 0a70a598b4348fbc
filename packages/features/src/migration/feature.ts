import type { LogIndex, MemberId, Wait, SpanContext } from "@quorate/common";
import type { CoreView } from "@quorate/core";
import {
  type CoreOptions,
  type CorePorts,
  type Feature,
  type LogGuard,
  routesOf,
  type ToCore,
} from "@quorate/core/contract";
import { PeerRequestKind } from "@quorate/core/peers";
import {
  MigrationFinishResponse,
  MigrationMember_Kind as Kind,
  MigrationStatusResponse,
  MigrationStatusResponse_Phase as Phase,
} from "@quorate/proto";
import { MigrationMember } from "@quorate/proto/internal";
import type { Entry } from "@quorate/raft";
import { EtcdDeviationLog, type EtcdApplyOverrides } from "@quorate/state-machine";
import { migrationRpcs } from "./rpcs.js";

type Dependencies = CoreView<
  | "state"
  | "raft"
  | "log"
  | "requestIds"
  | "requests"
  | "headers"
  | "readIndexQueue"
  | "leadership"
  | "proposals"
  | "publishMember"
  | "peerRequests"
  | "otherMembers"
>;

/** `dropUnreplayable` compacts the log past the entries that a member which joins later might apply differently. */
export type MigrationDependencies = Dependencies & Readonly<{ dropUnreplayable(): void }>;

/** The work of a migrating member. `Migration` describes the methods. */
export interface MigrationWork extends LogGuard {
  start(): void;
  stop(): void;
  status(serial: number, comparesHashes: boolean): void;
  finish(serial: number, trace?: SpanContext): void;
  mayRevealHash(revision: number): Promise<boolean>;
}

/** Creates a `MigrationWork`. Its code is loaded only for a member that is migrating. */
export type OpenMigration = (
  dependencies: MigrationDependencies,
  options: CoreOptions,
  ports: CorePorts,
) => MigrationWork;

/**
 * The core's part in a migration, in which Quorate members replace those of a running etcd cluster one by one. On a
 * member that is not migrating, it only reports that none is in progress.
 */
export class Migration implements Feature<keyof typeof migrationRpcs>, LogGuard {
  readonly routes = routesOf(migrationRpcs, {
    status: ({ serial, request }) => {
      this.#dependencies.requests.waits?.begin(serial, "core.wait-migration");
      return this.#work ? this.#work.status(serial, request.compareHashes) : this.#statusWhenIdle(serial);
    },
    finish: ({ serial, trace }) => {
      this.#dependencies.requests.waits?.begin(serial, "core.wait-migration");
      return this.#work ? this.#work.finish(serial, trace) : this.#finishWhenIdle(serial);
    },
  });
  /** The entries that this member has applied as an older etcd release does. Backups need them for a replay. */
  readonly departures: EtcdDeviationLog;
  readonly #dependencies: Dependencies;
  readonly #version: string;
  #work: MigrationWork | undefined;

  constructor(dependencies: Dependencies, open: OpenMigration | undefined) {
    const { state, raft, peerRequests, options, ports } = dependencies;
    const { compatibility } = state;
    this.departures = new EtcdDeviationLog(Math.min(compatibility.unreplayableIndex, state.mvcc.applied.index));
    this.#dependencies = dependencies;
    this.#version = options.version;
    peerRequests.register(PeerRequestKind.migration, () => Promise.resolve(Buffer.from(options.version)));
    if (!compatibility.isMigrating) return;
    this.#work = open?.({ ...dependencies, dropUnreplayable: () => this.#dropUnreplayable() }, options, ports);
    // An early commit tells a follower in advance that an entry is committed once it has stored it. etcd lacks that.
    raft.foretellCommits(compatibility.mayNotifyCommitEarly);
    compatibility.onFinish(() => {
      ports.logger.info("finished the migration from etcd", { "cluster-id": state.cluster.toString(16) });
      this.stop();
      this.#dropUnreplayable();
      raft.foretellCommits(compatibility.mayNotifyCommitEarly);
    });
  }

  start(): void {
    this.#dropUnreplayable();
    this.#work?.start();
  }

  stop(): void {
    this.#work?.stop();
    this.#work = undefined;
  }

  /** Screens a client's request. @returns the message to execute, or undefined if it has been answered here. */
  admit(message: ToCore): ToCore | undefined {
    return this.#work === undefined ? message : this.#work.admit(message);
  }

  /** A wait that must precede the entry's apply, if its effect depends on an etcd release that is not known yet. */
  delayOf(entry: Entry): Wait | undefined {
    return this.#work?.delayOf(entry);
  }

  /** Called before an entry is applied. @returns undefined when the etcd members apply it as 3.7.1 does. */
  examine(entry: Entry): EtcdApplyOverrides | undefined {
    const ruling = this.#work?.examine(entry);
    if (ruling !== undefined && entry.kind === "normal") this.departures.record(entry.index, ruling);
    return ruling;
  }

  /**
   * Whether this member's hash at a revision may be sent to etcd. An etcd leader that finds it different raises the
   * CORRUPT alarm, so this member reveals only the recorded hash of a compaction, and compares it first.
   */
  async mayRevealHash(revision: number): Promise<boolean> {
    return (await this.#work?.mayRevealHash(revision)) ?? false;
  }

  /** Another member has received this member's snapshot. */
  snapshotDelivered(to: MemberId): void {
    this.#work?.snapshotDelivered(to);
  }

  /** This and `#statusWhenIdle` respond while no migration is in progress. */
  #finishWhenIdle(serial: number): void {
    const { state, requests, headers } = this.#dependencies;
    if (state.compatibility.isFinished)
      requests.respond(serial, [headers.current(), MigrationFinishResponse.encode({ alreadyFinished: true })]);
    else requests.fail(serial, { code: "server/migration-not-ready", reason: "no migration is in progress" });
  }

  #statusWhenIdle(serial: number): void {
    const { state, requests, headers, leadership } = this.#dependencies;
    const { isFinished } = state.compatibility;
    const members = state.membership.list().map(({ id, name, isLearner }) => {
      const version = id === state.member ? this.#version : "";
      const isLeader = id === leadership.leader;
      return MigrationMember.create({ ID: id, name, isLearner, isLeader, kind: Kind.QUORATE, version });
    });
    const status = MigrationStatusResponse.encode({
      phase: isFinished ? Phase.FINISHED : Phase.NONE,
      clusterVersion: state.membership.clusterVersion ?? "",
      members,
      nextStep: isFinished ? "None. The setting --migrate-from-etcd can be removed." : "None.",
    });
    requests.respond(serial, [headers.current(), status]);
  }

  /** A member that joins later gets a snapshot instead of an entry that it might apply differently. */
  #dropUnreplayable(): void {
    const { state, log } = this.#dependencies;
    const index = state.compatibility.unreplayableIndex;
    if (index >= log.firstIndex && index <= state.mvcc.applied.index) log.compact(index as LogIndex);
  }
}
