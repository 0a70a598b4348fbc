import type { MemberId, Revision, SpanContext, Timer, Wait } from "@quorate/common";
import { quotaForConverted } from "@quorate/common/internal";
import {
  type CoreOptions,
  type CorePorts,
  isQuorum,
  listedVoters,
  type ToCore,
  toleratesFailure,
} from "@quorate/core/contract";
import type { WaitingRead } from "@quorate/core/lead";
import { PeerRequestKind } from "@quorate/core/peers";
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AuthStatusResponse,
  MigrationStatusResponse,
  MigrationStatusResponse_Phase as Phase,
} from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import {
  databaseBytesOf,
  EntryField,
  type EtcdFacts,
  type EtcdApplyOverrides,
  type Fault,
  fieldOf,
  MigrationStop,
} from "@quorate/state-machine";
import type { MigrationDependencies, MigrationWork } from "./feature.js";
import { DivergenceCheck } from "./divergence-check.js";
import type { Comparison } from "./latest-comparisons.js";
import { EntryExaminer } from "./entry-examiner.js";
import { enterAbandonable, FinishRequests } from "./finish-request.js";
import { findObstacle, describeMembers } from "./migration-status.js";
import { screenEntry, screenMemberRequest } from "./screen-request.js";

const checkIntervalMs = 1000;
/** The longest total time that apply waits to learn which release the etcd members run. */
const releaseWaitMs = 5000;
const releasePollMs = 50;

/**
 * The work of a member while its cluster migrates from etcd and may have members of both kinds. It keeps requests that
 * etcd would apply differently out of the log, applies entries as the etcd members' release does, and compares hashes
 * with them. Members that are not migrating do not load this file.
 */
export class ActiveMigration implements MigrationWork {
  readonly #dependencies: MigrationDependencies;
  readonly #options: CoreOptions;
  readonly #ports: CorePorts;
  readonly #entryExaminer: EntryExaminer;
  readonly #divergence: DivergenceCheck;
  readonly #finishRequests: FinishRequests;
  #timer: Timer | undefined;
  #releaseDeadlineMs = Number.POSITIVE_INFINITY;
  #reportedV2Key: string | undefined;
  #isCaughtUp = false;
  #isStopped = false;

  constructor(dependencies: MigrationDependencies, options: CoreOptions, ports: CorePorts) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#ports = ports;
    const { state, otherMembers, peerRequests } = dependencies;
    const stopMember = (reason: string): void => this.#stopMember(reason);
    const caughtUp = async (): Promise<boolean> => (await this.#catchUp()) === undefined;
    this.#entryExaminer = new EntryExaminer(state, ports.logger);
    const leader = (): MemberId | undefined => dependencies.leadership.leader;
    const isConnected = (id: MemberId): boolean => ports.network?.status(id)?.isConnected === true;
    this.#divergence = new DivergenceCheck(
      { state, otherMembers, peerRequests, leader, isConnected, caughtUp, stopMember },
      ports,
    );
    const steps = {
      catchUp: () => this.#catchUp(),
      describeMembers: (comparison: Comparison) => this.#describeMembers(comparison),
      compareAll: (isCallerWaiting: () => boolean) => this.#divergence.compareAll(isCallerWaiting),
    };
    this.#finishRequests = new FinishRequests({ ...dependencies, ...steps }, options.limits, ports.clock);
    dependencies.peerRequests.register(PeerRequestKind.etcdFacts, async () =>
      Buffer.from(JSON.stringify(state.compatibility.etcdFacts)),
    );
  }

  start(): void {
    this.#runPeriodicChecks();
    this.#dependencies.publishMember.published.then(() => {
      this.#isCaughtUp = true;
      this.#run(this.#checkQuota());
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
    this.#divergence.stop();
    this.#finishRequests.stop();
  }

  /**
   * Delays an entry whose effect depends on the etcd release until that is known. etcd's data directory does not name
   * the release, and a member that has replaced an etcd in place gets entries before it has asked any peer.
   */
  delayOf(entry: Entry): Wait | undefined {
    const { state, otherMembers } = this.#dependencies;
    const { clock } = this.#ports;
    const isWaitOver = (): boolean =>
      state.compatibility.etcdReleases.length > 0 || this.#isStopped || clock.monotonicMs() >= this.#releaseDeadlineMs;
    if (isWaitOver() || otherMembers.ids.length === 0 || !this.#entryExaminer.dependsOnRelease(entry)) return undefined;
    this.#releaseDeadlineMs = Math.min(this.#releaseDeadlineMs, clock.monotonicMs() + releaseWaitMs);
    const wait: Wait = (resume) => void clock.after(releasePollMs, () => (isWaitOver() ? resume() : wait(resume)));
    return wait;
  }

  /** How apply must deviate from etcd 3.7.1 for this entry, to match the release of the etcd members. */
  examine(entry: Entry): EtcdApplyOverrides | undefined {
    return this.#entryExaminer.examine(entry);
  }

  /** An etcd leader raises the CORRUPT alarm for a hash that differs from its own, so it gets only an equal one. */
  mayRevealHash(revision: number): Promise<boolean> {
    return this.#divergence.agreesWithLeader(revision as Revision);
  }

  /**
   * etcd 3.6 and 3.7 do not count a snapshot as applied, and refuse all proposals as "too many
   * requests" until they apply an entry. An idle cluster would have none, so this lists the alarms.
   */
  snapshotDelivered(to: MemberId): void {
    if (!this.#isEtcd(to)) return;
    this.#dependencies.proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode({ action: AlarmAction.GET }));
  }

  /** Serves `migration status`. `serial` identifies the request at this member. */
  status(serial: number, comparesHashes: boolean): void {
    this.#run(this.#status(serial, comparesHashes));
  }

  finish(serial: number, trace?: SpanContext): void {
    this.#run(this.#finishRequests.serve(serial, trace));
  }

  /** Screens a client's request. @returns the message to execute, or undefined if it has been answered here. */
  admit(message: ToCore): ToCore | undefined {
    const { state, requests } = this.#dependencies;
    switch (message.kind) {
      case "member-change": {
        const fault = screenMemberRequest(state, message.request);
        if (fault === undefined) return message;
        requests.fail(message.serial, fault);
        return undefined;
      }
      case "propose": {
        if (fieldOf(message.entry) === EntryField.authStatus) return this.#run(this.#authStatus(message.serial));
        // The result is either the entry to propose, possibly rewritten, or the error with which to reject the request.
        const screened = screenEntry(state, message.entry, this.#entryExaminer.alarmOrder);
        if ("entry" in screened) return { ...message, entry: screened.entry };
        requests.fail(message.serial, screened.fault);
        return undefined;
      }
      default:
        return message;
    }
  }

  #run(work: Promise<void>): undefined {
    work.catch(this.#ports.fatal);
  }

  /** Served as a linearizable read, because etcd 3.4 exits on an `AuthStatus` entry. */
  async #authStatus(serial: number): Promise<void> {
    const { state, requests, headers } = this.#dependencies;
    const fault = await this.#catchUp();
    if (fault !== undefined) return requests.fail(serial, fault);
    const status = { enabled: state.auth.isEnabled, authRevision: BigInt(state.auth.revision) };
    requests.respond(serial, [headers.current(), AuthStatusResponse.encode(status)]);
  }

  async #status(serial: number, comparesHashes: boolean): Promise<void> {
    const { state, requests, headers } = this.#dependencies;
    const { latestComparisons } = this.#divergence;
    const isCallerWaiting = enterAbandonable(requests, serial);
    const comparison = comparesHashes
      ? latestComparisons.withDifferences(await this.#divergence.compareAll(isCallerWaiting))
      : latestComparisons.all;
    const members = await this.#describeMembers(comparison);
    if (!isCallerWaiting()) return;
    const obstacle = findObstacle(members);
    const status = MigrationStatusResponse.encode({
      phase: Phase.MIGRATING,
      clusterVersion: state.membership.clusterVersion ?? "",
      members,
      hashRevision: BigInt(comparison.revision),
      uncheckedSince: BigInt(Math.floor(latestComparisons.uncheckedSinceMs / 1000)),
      canFinish: obstacle === undefined,
      nextStep: obstacle?.nextStep ?? 'Run "quoratectl migration finish". After that, etcd cannot join again.',
    });
    requests.respond(serial, [headers.current(), status]);
  }

  #describeMembers(comparison: Comparison) {
    const { state, otherMembers, leadership } = this.#dependencies;
    return describeMembers(
      { state, otherMembers, version: this.#options.version, leader: leadership.leader },
      comparison,
    );
  }

  /** Waits until every entry that is committed now is applied. @returns the error if the ReadIndex fails. */
  #catchUp(): Promise<Fault | undefined> {
    const { readIndexQueue } = this.#dependencies;
    return new Promise((resolve) => {
      const end = (fault?: Fault): void => {
        limit.cancel();
        resolve(fault);
      };
      const read: WaitingRead = { serve: () => end(), reject: end };
      const limit = this.#ports.clock.after(this.#options.limits.requestTimeoutMs, () => {
        readIndexQueue.remove(read);
        resolve({ code: "server/timed-out" });
      });
      readIndexQueue.wait(read);
    });
  }

  #runPeriodicChecks(): void {
    this.#timer = this.#ports.clock.after(checkIntervalMs, () => this.#runPeriodicChecks());
    // Compacts the log past the entries that a member which joins later might apply differently.
    this.#dependencies.dropUnreplayable();
    this.#run(this.#fetchEtcdFactsFromPeers());
    this.#checkForV2Data();
    if (this.#isCaughtUp) this.#run(this.#divergence.compareRecorded());
  }

  /**
   * Stops this member if the cluster holds data of etcd's v2 API, which only the etcd members store. The data is safe
   * there, since such a member cannot be converted. So if a stop would cost the quorum, this only logs an error.
   */
  #checkForV2Data(): void {
    const key = this.#entryExaminer.findV2Key();
    // Wait until this member has caught up, since a later entry may delete the key.
    if (key === undefined || !this.#isCaughtUp || !this.#hasEtcdMember()) return;
    const name = key.startsWith("/") ? `the key ${key}` : "users or roles";
    const reason = `the cluster holds ${name} of etcd's v2 API, which a migration would lose; delete all v2 data first`;
    const voters = listedVoters(this.#dependencies.state.membership.list());
    const etcdVoters = voters.ids.filter((id) => this.#isEtcd(id));
    if (isQuorum(voters, etcdVoters)) this.#stopMember(reason);
    else if (key !== this.#reportedV2Key) this.#ports.logger.error("found data of etcd's v2 API", { reason });
    this.#reportedV2Key = key;
  }

  /**
   * The data can take more space here than in etcd, and the first write through a full member raises NOSPACE for the
   * whole cluster. So a newly joined member stops if it exceeds the quota, as an in-place conversion would, unless the
   * quorum needs it.
   */
  async #checkQuota(): Promise<void> {
    const { compatibility, membership, mvcc, member } = this.#dependencies.state;
    if (this.#isStopped || !compatibility.isQuotaUnchecked) return;
    // Only the database file shows the true size. A failed flush stops the member elsewhere.
    await mvcc.flush().catch(() => {});
    if (this.#isStopped) return;
    const { quotaBytes } = this.#options.store;
    const bytes = databaseBytesOf(mvcc);
    const isNeeded = membership.get(member)?.isLearner === false && !toleratesFailure(listedVoters(membership.list()));
    if (quotaBytes === undefined || quotaForConverted(bytes) <= quotaBytes || isNeeded) {
      return compatibility.recordQuotaChecked();
    }
    this.stop();
    this.#ports.fatal(new MigrationStop({ code: "migration/over-quota", bytes, quotaBytes }));
  }

  /**
   * Adopts what the Quorate peers know of the etcd members, such as their release. All Quorate members must follow the
   * same release, also when no etcd member is left.
   */
  async #fetchEtcdFactsFromPeers(): Promise<void> {
    const { state, otherMembers } = this.#dependencies;
    const { compatibility, membership } = state;
    if (compatibility.etcdReleases.length > 0 && !membership.list().some(({ isLearner }) => isLearner)) return;
    const json = { decode: (bytes: Uint8Array): EtcdFacts => JSON.parse(Buffer.from(bytes).toString()) };
    const responses = await otherMembers.requestAll(PeerRequestKind.etcdFacts, new Uint8Array(0), json);
    if (!this.#isStopped) for (const { response } of responses) compatibility.mergeEtcdFacts(response);
  }

  #hasEtcdMember(): boolean {
    return this.#dependencies.state.membership.known().some(({ id }) => this.#isEtcd(id));
  }

  #isEtcd(member: MemberId): boolean {
    return this.#dependencies.state.compatibility.peer(member)?.kind === "etcd";
  }

  #stopMember(reason: string): void {
    if (this.#isStopped) return;
    this.stop();
    this.#dependencies.state.compatibility.recordStop(reason);
    this.#ports.fatal(new MigrationStop({ code: "migration/stopped", reason }));
  }
}
