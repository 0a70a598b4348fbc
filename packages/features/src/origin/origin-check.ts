import type { Clock, Logger, MemberId, Timer } from "@quorate/common";
import type { OriginChecker } from "@quorate/common/internal";
import { type ApplyProgress, isQuorum, isQuorumWithout, listedVoters, type Voters } from "@quorate/core/contract";
import {
  believesRemoval,
  type Call,
  decideCall,
  decodeStatement,
  describeStatement,
  DivergedDataError,
  encodeStatement,
  initialState,
  isVerified,
  type LogPosition,
  type MarkerWrite,
  mayRecordSnapshot,
  type OriginEvent,
  type OriginState,
  type OriginStatement,
  type PeerHistory,
  statementOf,
  step,
} from "@quorate/core/origin";
import type { OtherMembers } from "@quorate/core/peers";
import type { Proposals } from "@quorate/core/propose";
import type { DataOrigin, MemberFiles, MemberRecord } from "@quorate/datadir";
import { AlarmRequest, AlarmRequest_AlarmAction as AlarmAction, AlarmType } from "@quorate/proto";
import type { MemoryLog, RaftNode } from "@quorate/raft";
import { EntryField, type MemberState } from "@quorate/state-machine";
import { compareData } from "./compare-data.js";
import { additionsOfSoleVoter } from "./sole-voter.js";

/** Where this member's data came from (a restored snapshot or an import from etcd), as read at startup. */
export type OriginRecord = Readonly<{
  /** Undefined if all data has come through the cluster's log. */
  found: DataOrigin | undefined;
  /**
   * Stops the member, which must not vote because it has lost its log. "second-store" means that it has since
   * bootstrapped a cluster of its own, while its real cluster still counts on it.
   */
  abandon(code: "recover/log-lost" | "recover/second-store", reason: string): void;
}>;

type OriginCheckDependencies = Readonly<{
  state: MemberState;
  log: MemoryLog;
  raft: RaftNode;
  files: MemberFiles;
  progress: ApplyProgress;
  proposals: Proposals;
  otherMembers: OtherMembers;
  origin: OriginRecord;
}>;
type OriginPorts = Readonly<{ clock: Clock; logger: Logger; fatal: (error: Error) => void }>;

/** The pause between rounds of comparisons: before clients are served, afterwards, and for a peer that differs. */
const retryMs = { starting: 100, serving: 1000, differing: 10_000 } as const;

/** What an operator does about members with different data. */
const differentDataAdvice =
  "Stop all members and restore each from the same snapshot file, with the same options, into an empty data " +
  "directory. If a quorum already serves the right data, remove the member that differs instead, and add it again " +
  "with an empty data directory. If only one member has the right data, stop all, start that one once with " +
  "--force-new-cluster, and add the others in that way.";

const secondClusterAdvice =
  "No data was changed. Decide which side has the right data; the side that was bootstrapped again has only what was " +
  "written since. Stop all members, and start one of the right side once with --force-new-cluster. Then move the data " +
  "directories of all others away, and start them with --join.";

/** The advice about a caller whose cluster has split from this one at a restore or --force-new-cluster. */
const otherBranchAdvice =
  "If it is left over from before a restore or --force-new-cluster, stop it, and move its data directory away before " +
  "you add it again. If its side has the right data, stop this cluster instead.";

const idsOf = (members: readonly MemberRecord[]): string[] => members.map(({ id }) => id.toString(16));

/**
 * Keeps members that began with different data from forming one cluster. Raft cannot notice that:
 * their ids and logs match. There are two checks.
 *
 * 1. Members state the origin of their data in the peer handshake. `core/origin/machine.ts` decides what they state and
 * record, and `core/origin/verdict.ts` whether a call is admitted. This class performs their effects.
 * 2. Where origins prove nothing (imports, older releases), a restored or imported member compares
 *    its data with each peer once. It serves when a quorum has the same data, and raises the
 *    CORRUPT alarm for a peer that differs.
 *
 * A member that cannot be part of a quorum with its data fails to start.
 */
export class OriginCheck implements OriginChecker {
  readonly #dependencies: OriginCheckDependencies;
  readonly #name: string;
  readonly #ports: OriginPorts;
  /** Settles the promise of `whenVerified`. */
  readonly #outcome = Promise.withResolvers<void>();
  /** Members whose data differs, each with a sentence that says how. */
  readonly #differing = new Map<MemberId, string>();
  /** When each peer was last found to differ. It may have been restored again since. */
  readonly #differedAtMs = new Map<MemberId, number>();
  readonly #equal = new Set<MemberId>();
  /** Members that compare their data themselves before they serve. */
  readonly #selfChecking = new Set<MemberId>();
  /** Differing members for which no alarm has been committed yet. */
  readonly #awaitingAlarm = new Set<MemberId>();
  /** The last index of the log at startup, and the time of the startup. */
  readonly #opened: Readonly<{ index: number; atMs: number }>;
  #state: OriginState;
  #timer: Timer | undefined;

  constructor(dependencies: OriginCheckDependencies, options: { name: string }, ports: OriginPorts) {
    this.#dependencies = dependencies;
    this.#name = options.name;
    this.#ports = ports;
    this.#opened = { index: dependencies.log.lastIndex, atMs: ports.clock.monotonicMs() };
    const { isMigrating } = dependencies.state.compatibility;
    this.#state = initialState(dependencies.origin.found, dependencies.files, {
      isMigrating,
      openedCommit: dependencies.raft.status().commit,
    });
  }

  /** This member's encoded origin statement, which it sends with every call to a peer. */
  claim(): string {
    return encodeStatement(this.#ownStatement());
  }

  /** The response to a starting peer that checks whether it has lost its own log. */
  history(): PeerHistory {
    const { state, log } = this.#dependencies;
    return {
      cluster: state.cluster.toString(16),
      claim: this.#ownStatement(),
      members: idsOf(state.membership.list()),
      removed: this.#removed(),
      lastIndex: log.lastIndex,
      openedIndex: this.#opened.index,
      uptimeMs: this.#ports.clock.monotonicMs() - this.#opened.atMs,
    };
  }

  /** Checks the origin statement in `text`. @returns the reason if the peer's call must be rejected. */
  refusal(from: MemberId, text: string | undefined): string | undefined {
    const [own, theirs] = [this.#ownStatement(), decodeStatement(text)];
    const objection = this.#handleCall(own, {
      from,
      to: this.#dependencies.state.member,
      isSameCluster: true,
      claim: theirs,
    });
    if (objection !== undefined) return objection;
    void this.#step({ kind: "admitted", self: this.#dependencies.state.member.toString(16), own, theirs });
    if (theirs?.isNew === true && this.#dependencies.state.membership.get(from) !== undefined) {
      this.#selfChecking.add(from);
      if (own.kind === "restored" && theirs.kind === "restored") this.#markEqual(from);
    }
    return undefined;
  }

  /** Checks a call that the peer port has already rejected, since it may show that this member has lost its log. */
  readonly mismatch: NonNullable<OriginChecker["mismatch"]> = (call) =>
    this.#handleCall(this.#ownStatement(), { ...call, claim: decodeStatement(call.claim) });

  /**
   * Resolves when this member's data may be served, and rejects when it never may.
   * @param caughtUp resolves when this member has caught up with a leader.
   */
  whenVerified(caughtUp: Promise<void>): Promise<void> {
    const begin = async (): Promise<void> => {
      this.applied();
      if (isVerified(this.#state.record)) this.#outcome.resolve();
      if (this.#state.record !== undefined) await this.#compareRound();
    };
    caughtUp.then(begin).catch(this.#ports.fatal);
    return this.#outcome.promise;
  }

  /** Whether this member should exit, now that the given peer reports that it was removed. */
  believesRemoval(by: MemberId): boolean {
    return believesRemoval(this.#dependencies.state.member, this.#ownStatement(), by);
  }

  /** Must be called for applied entries before they are dropped from the log. */
  applied(): void {
    if (this.#dependencies.state.compatibility.etcdReleases.length > 0) void this.#step({ kind: "met-etcd" });
    void this.#step({ kind: "applied", position: this.#position() });
  }

  /** Whether the log may get a snapshot record at this entry without losing what shows the origin of the data. */
  mayRecordSnapshot(at: LogPosition["applied"]): boolean {
    this.applied();
    return mayRecordSnapshot(this.#state, at);
  }

  stop(): void {
    void this.#step({ kind: "stopped" });
    this.#timer?.cancel();
  }

  /** Gets the verdict on a peer's call and acts on it. @returns the reason if the caller's origin is rejected. */
  #handleCall(own: OriginStatement, call: Call): string | undefined {
    const { state, log, origin } = this.#dependencies;
    const members = idsOf(state.membership.known());
    // A start with --force-new-cluster excludes members before it has applied their removal.
    const removed = state.membership.shouldDisconnect(call.from as MemberId)
      ? [call.from.toString(16)]
      : this.#removed();
    const additions = additionsOfSoleVoter(state, log);
    const added = [...idsOf(state.membership.list()), ...(additions ?? []).map((id) => id.toString(16))];
    const { isRecovered, isFromEtcd } = this.#state;
    const callee = { isRecovered, isFromEtcd, id: state.member, originStatement: own, members, added, removed };
    const caller = `member ${this.#nameOf(call.from as MemberId)}`;
    switch (decideCall({ ...callee, isSoleVoter: additions?.length === 0 }, call)) {
      case "admit":
      case "refuse-ids":
        return undefined;
      case "refuse-data": {
        const theirs = call.claim as OriginStatement;
        const isSecondCluster = own.kind !== "restored" && theirs.kind !== "restored";
        const description = isSecondCluster
          ? "belongs to another cluster with the same IDs, because members that had lost their data were bootstrapped again"
          : describeStatement(theirs);
        const advice = isSecondCluster ? secondClusterAdvice : differentDataAdvice;
        this.#markDifferent(call.from as MemberId, `${caller} ${description}`, advice);
        return `${this.#explain([`${caller} ${description}`])}. ${advice}`;
      }
      case "refuse-branch":
        return `${caller} has this cluster's ID, but was never added to it. ${otherBranchAdvice}`;
      case "refuse-for-now":
        return "the origins are compared once both members have applied their logs";
      case "refuse-lost-log":
        return `${caller} has run before, but its log is new`;
      case "stop-lost-log":
        origin.abandon("recover/log-lost", `${caller} has seen this member run, but its log is new`);
        return `${this.#name} has lost its log`;
      case "stop-second-store":
        origin.abandon("recover/second-store", `${caller} counts on this member, whose log has no record of it`);
        return `${this.#name} has lost its log`;
    }
  }

  #removed(): string[] {
    return [...this.#dependencies.state.mvcc.bucket("members_removed").keys()];
  }

  #ownStatement(): OriginStatement {
    this.applied();
    const { member, membership } = this.#dependencies.state;
    const members = membership.list();
    const started = idsOf(members.filter(({ clientURLs }) => clientURLs.length > 0));
    const ids = { self: member.toString(16), listed: idsOf(members), started, removed: this.#removed() };
    return statementOf(this.#state, this.#position(), ids);
  }

  #position(): LogPosition {
    return { log: this.#dependencies.log, applied: this.#dependencies.state.mvcc.applied };
  }

  /**
   * Passes an event to the state machine. @returns a promise, if there are files to write. It resolves when that has
   * ended, and never rejects.
   */
  #step(event: OriginEvent): Promise<void> | undefined {
    const { state, writes } = step(this.#state, event);
    this.#state = state;
    return writes.length === 0 ? undefined : this.#write(writes);
  }

  async #write(writes: readonly MarkerWrite[]): Promise<void> {
    const { files } = this.#dependencies;
    try {
      for (const { file, text, isBlocking } of writes) {
        if (isBlocking === true) files.writeNow(file, text);
        else await files.write(file, text);
      }
    } catch (error) {
      // A full disk must not end the member. The next start repeats the comparison.
      this.#ports.logger.warn("failed to record the origin of the data", { error: String(error) });
    }
    void this.#step({ kind: "saved" });
  }

  /** Compares the data with each unverified peer, and schedules another round while any remains. */
  async #compareRound(): Promise<void> {
    const isStarting = !isVerified(this.#state.record);
    if (!this.#hasQuorum() || !isStarting) await Promise.all(this.#unverified().map((peer) => this.#compare(peer)));
    if (this.#state.isStopped) return;
    const isServing = !isStarting || this.#hasQuorum();
    if (isServing) {
      this.#raiseAlarms();
      const unverified = this.#unverified().filter((peer) => !this.#selfChecking.has(peer));
      if (unverified.length !== this.#state.record?.unverified?.length) {
        await this.#step({ kind: "verified", unverified });
        if (this.#state.isStopped) return;
      }
      this.#outcome.resolve();
      if (this.#awaitingAlarm.size === 0 && unverified.every((peer) => this.#differing.has(peer))) return;
    }
    const delayMs = isServing ? retryMs.serving : retryMs.starting;
    this.#timer = this.#ports.clock.after(delayMs, () => void this.#compareRound().catch(this.#ports.fatal));
  }

  /** The peers whose data is not yet known to equal this member's. */
  #unverified(): readonly MemberId[] {
    const listed = this.#state.record?.unverified;
    return this.#dependencies.otherMembers.ids.filter(
      (peer) => !this.#equal.has(peer) && (listed?.includes(peer) ?? true),
    );
  }

  async #compare(peer: MemberId): Promise<void> {
    const sinceMs = this.#ports.clock.monotonicMs() - (this.#differedAtMs.get(peer) ?? 0);
    const isStarting = !isVerified(this.#state.record);
    if (this.#differing.has(peer) && (!isStarting || sinceMs < retryMs.differing)) return;
    const { state, progress, otherMembers } = this.#dependencies;
    const verdict = await compareData(peer, { mvcc: state.mvcc, progress, otherMembers, clock: this.#ports.clock });
    if (this.#state.isStopped || verdict === "unknown") return;
    if (verdict === "equal") return this.#markEqual(peer);
    const other = `member ${this.#nameOf(peer)} has different keys or revisions at the same log position`;
    this.#ports.logger.error("found a member with different data", {
      "remote-peer-id": peer.toString(16),
      error: this.#explain([other]),
      advice: differentDataAdvice,
    });
    this.#awaitingAlarm.add(peer);
    this.#markDifferent(peer, other);
  }

  #markEqual(peer: MemberId): void {
    this.#equal.add(peer);
    this.#differing.delete(peer);
    this.#awaitingAlarm.delete(peer);
  }

  /**
   * Records a differing peer. Fails the start if too few voters are left for a quorum, but never stops a serving
   * member.
   */
  #markDifferent(peer: MemberId, description: string, advice = differentDataAdvice): void {
    const voters = this.#voters();
    if (!this.#dependencies.state.membership.known().some(({ id }) => id === peer)) return;
    this.#equal.delete(peer);
    this.#differing.set(peer, description);
    this.#differedAtMs.set(peer, this.#ports.clock.monotonicMs());
    if (!isQuorumWithout(voters, [...this.#differing.keys()])) {
      this.#outcome.reject(new DivergedDataError(this.#explain([...this.#differing.values()]), advice));
    }
  }

  #hasQuorum(): boolean {
    return isQuorum(this.#voters(), [this.#dependencies.state.member, ...this.#equal]);
  }

  #voters(): Voters {
    return listedVoters(this.#dependencies.state.membership.known());
  }

  /** Proposes each alarm until it is committed: a proposal may be lost with its leader. */
  #raiseAlarms(): void {
    const { state, proposals } = this.#dependencies;
    const raised = state.alarms.list(AlarmType.CORRUPT).map(({ memberID }) => memberID);
    for (const memberID of this.#awaitingAlarm) {
      if (raised.includes(memberID) || this.#selfChecking.has(memberID) || state.membership.isRemoved(memberID)) {
        this.#awaitingAlarm.delete(memberID);
        continue;
      }
      const alarm = { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT };
      proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode(alarm));
    }
  }

  #explain(otherMembers: readonly string[]): string {
    const own = `this member, ${this.#name} (${this.#dependencies.state.member.toString(16)}), ${describeStatement(this.#ownStatement())}`;
    return `members have different data: ${own}, but ${otherMembers.join(", and ")}`;
  }

  #nameOf(member: MemberId): string {
    const known = this.#dependencies.state.membership.known().find(({ id }) => id === member);
    const label = known?.name || known?.peerURLs[0];
    return label === undefined ? member.toString(16) : `${label} (${member.toString(16)})`;
  }
}
