import type { LogIndex, MemberId, Revision, Wait } from "@quorate/common";
import {
  MigrationFinishResponse,
  MigrationMember,
  MigrationMember_Kind as Kind,
  MigrationStatusResponse,
  MigrationStatusResponse_Phase as Phase,
} from "@quorate/proto";
import type { Entry, MemoryLog, RaftNode } from "@quorate/raft";
import { DepartureLog, type EtcdRuling, type MemberState } from "@quorate/state-machine";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { CoreOptions, CorePorts } from "../contract/core-options.js";
import type { Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import type { ReadGate } from "../lead/read-gate.js";
import type { OtherMembers } from "../peers/other-members.js";
import { PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import type { Proposals } from "../propose/proposals.js";
import type { RequestIds } from "../wire/request-ids.js";

type Parts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  log: MemoryLog;
  ids: RequestIds;
  requests: Requests;
  headers: AnswerHeaders;
  gate: ReadGate;
  leadership: Leadership;
  proposals: Proposals;
  questions: PeerQuestions;
  others: OtherMembers;
  /** Resolves when this member has caught up with a leader. */
  published: Promise<void>;
}>;

/** What the work of a migrating member is built on. */
export type MigrationParts = Parts & Readonly<{ dropUnreplayable(): void }>;

/** The work of a migrating member. `Migration` describes the methods. */
export interface MigrationWork {
  start(): void;
  stop(): void;
  admit(message: ToCore): ToCore | undefined;
  delayOf(entry: Entry): Wait | undefined;
  examine(entry: Entry): EtcdRuling | undefined;
  vouchesFor(revision: Revision | undefined): Promise<boolean>;
  snapshotDelivered(to: MemberId): void;
}

/** Builds that work. Its code is loaded only for a member that is migrating. */
export type OpenMigration = (parts: MigrationParts, options: CoreOptions, ports: CorePorts) => MigrationWork;

/** The core's part in a migration from etcd. On other members it only reports that none is in progress. */
export class Migration {
  readonly departures: DepartureLog;
  readonly #parts: Parts;
  readonly #version: string;
  #work: MigrationWork | undefined;

  constructor(parts: Parts & { open: OpenMigration | undefined }, options: CoreOptions, ports: CorePorts) {
    const { state, raft, questions } = parts;
    const { compatibility } = state;
    this.departures = new DepartureLog(Math.min(compatibility.unreplayableIndex, state.mvcc.applied.index));
    this.#parts = parts;
    this.#version = options.version;
    questions.register(PeerQuestion.migration, () => Promise.resolve(Buffer.from(options.version)));
    if (!compatibility.isMigrating) return;
    this.#work = parts.open?.({ ...parts, dropUnreplayable: () => this.#dropUnreplayable() }, options, ports);
    raft.foretellCommits(compatibility.mayForetellCommit);
    compatibility.onFinish(() => {
      ports.logger.info("finished the migration from etcd", { "cluster-id": state.cluster.toString(16) });
      this.stop();
      this.#dropUnreplayable();
      raft.foretellCommits(compatibility.mayForetellCommit);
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

  /** @returns the message to carry out; undefined when it is answered here. */
  admit(message: ToCore): ToCore | undefined {
    return this.#work === undefined ? message : this.#work.admit(message);
  }

  /** What an entry has to wait for, because its effect depends on an etcd release that is not known yet. */
  delayOf(entry: Entry): Wait | undefined {
    return this.#work?.delayOf(entry);
  }

  /** Called before an entry is applied. @returns undefined when the etcd members apply it as 3.7.1 does. */
  examine(entry: Entry): EtcdRuling | undefined {
    const ruling = this.#work?.examine(entry);
    if (ruling !== undefined && entry.kind === "normal") this.departures.note(entry.index, ruling);
    return ruling;
  }

  /**
   * Whether etcd may be told this member's hash at a revision. An etcd leader that finds it different
   * raises the CORRUPT alarm, so this member compares first.
   */
  async vouchesFor(revision: Revision | number | undefined): Promise<boolean> {
    return (await this.#work?.vouchesFor(revision as Revision | undefined)) ?? false;
  }

  /** Another member has received this member's snapshot. */
  snapshotDelivered(to: MemberId): void {
    this.#work?.snapshotDelivered(to);
  }

  /** Responds while no migration is in progress. */
  take({ kind, serial }: Extract<ToCore, { kind: `migration-${string}` }>): void {
    const { state, requests, headers, leadership } = this.#parts;
    const { isFinished } = state.compatibility;
    if (kind === "migration-finish") {
      if (isFinished)
        return requests.reply(serial, [headers.now(), MigrationFinishResponse.encode({ alreadyFinished: true })]);
      return requests.fail(serial, { code: "server/migration-not-ready", reason: "no migration is in progress" });
    }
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
    requests.reply(serial, [headers.now(), status]);
  }

  /** A member that joins later gets a snapshot instead of an entry that it might apply differently. */
  #dropUnreplayable(): void {
    const { state, log } = this.#parts;
    const index = state.compatibility.unreplayableIndex;
    if (index >= log.firstIndex && index <= state.mvcc.applied.index) log.compact(index as LogIndex);
  }
}
