import type { Clock, Logger, MemberId, Revision } from "@quorate/common";
import { isMajorityOfCopies } from "@quorate/core/contract";
import {
  compareHashes,
  type HistoryHash,
  type PeerHash,
  PeerRequestKind,
  type PeerRequests,
} from "@quorate/core/peers";
import { type Hashes, type HashSources, hashesOfLeader, recordedHashes, scannedHashes } from "./collect-hashes.js";
import { type Comparison, LatestComparisons, emptyComparison } from "./latest-comparisons.js";

/** The pause before a lagging member is queried again, and before a difference is checked a second time. */
const pauseMs = 300;
/** Stands for the hash of a member that has applied all entries and still lacks the revision. */
const hashOfMissingRevision = -1;

/** A compaction at revision 0 changes no hash, and members differ in whether they report it. */
const normalizeHash = ({ hash, compacted }: HistoryHash): HistoryHash => ({ hash, compacted: Math.max(compacted, 0) });

type DivergenceCheckDependencies = Omit<HashSources, "pause"> &
  Readonly<{
    peerRequests: PeerRequests;
    /** Resolves to true once every entry that is committed now is applied, or to false if the ReadIndex fails. */
    caughtUp(): Promise<boolean>;
    stopMember(reason: string): void;
  }>;

/**
 * Compares this member's revision and HashKV with the other members' during a migration from etcd, regardless of which
 * one leads. A Quorate member stops if it is outvoted: if a majority of the voters agrees on different data. That
 * majority remains a quorum, so the stop never causes an outage. etcd members count like any other, since they too can
 * disagree about an entry.
 */
export class DivergenceCheck {
  readonly latestComparisons: LatestComparisons;
  readonly #dependencies: DivergenceCheckDependencies & HashSources;
  readonly #ports: { clock: Clock; logger: Logger };
  /** The newest compaction that `compareRecorded` has seen. */
  #compacted: Revision | undefined;
  #isComparingRecorded = false;
  #isAskingLeader = false;
  /** The running `compareAll`, which concurrent callers share. */
  #scanning: Promise<Comparison> | undefined;
  /** For each caller of the running `compareAll`, a function that says whether it still waits. */
  readonly #callers = new Set<() => boolean>();
  #isStopped = false;

  constructor(dependencies: DivergenceCheckDependencies, ports: { clock: Clock; logger: Logger }) {
    this.#dependencies = { ...dependencies, pause: () => this.#pause() };
    this.#ports = ports;
    this.latestComparisons = new LatestComparisons(dependencies.otherMembers, ports.clock.wallMs());
    dependencies.peerRequests.register(PeerRequestKind.catchUp, async () => {
      if (!(await dependencies.caughtUp())) throw new Error("the member has not caught up");
      return new Uint8Array(0);
    });
    dependencies.peerRequests.register(PeerRequestKind.outvoted, async (reason) => {
      if (!this.#isStopped) dependencies.stopMember(Buffer.from(reason).toString());
      return new Uint8Array(0);
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** If there is a new compaction, compares the hashes that the previous one has recorded. No member scans its store. */
  async compareRecorded(): Promise<void> {
    const [previous, newest] = [this.#compacted, this.#dependencies.state.mvcc.compactedRevision];
    if (this.#isComparingRecorded || previous === newest) return;
    this.#compacted = newest;
    if (previous === undefined) return;
    this.#isComparingRecorded = true;
    await this.#check(() => recordedHashes(this.#dependencies, previous));
    this.#isComparingRecorded = false;
  }

  /**
   * Makes every member scan its store, so it is only for an operator's command. Concurrent callers share one comparison.
   * @param isCallerWaiting once it is false for all callers, no further member is asked.
   */
  async compareAll(isCallerWaiting: () => boolean): Promise<Comparison> {
    this.#callers.add(isCallerWaiting);
    let isEtcdBusy = false;
    const shouldContinue = (): boolean =>
      !this.#isStopped && !isEtcdBusy && [...this.#callers].some((wants) => wants());
    const collectHashes = async (): Promise<Hashes | undefined> => {
      const hashes = await scannedHashes(this.#dependencies, shouldContinue);
      isEtcdBusy = hashes?.isEtcdBusy === true;
      return hashes;
    };
    this.#scanning ??= this.#check(collectHashes).finally(() => {
      this.#scanning = undefined;
      this.#callers.clear();
    });
    return this.#scanning;
  }

  /** Whether this member and an etcd leader have recorded the same hash for the compaction at this revision. */
  async agreesWithLeader(revision: Revision): Promise<boolean> {
    if (this.#isAskingLeader || this.#isStopped) return false;
    this.#isAskingLeader = true;
    const hashes = await hashesOfLeader(this.#dependencies, revision).finally(() => {
      this.#isAskingLeader = false;
    });
    return hashes?.peers.some((leader) => compareHashes(hashes.own, leader) === "equal") === true;
  }

  /** A member stops only for a difference that is found twice. */
  async #check(collectHashes: () => Promise<Hashes | undefined>): Promise<Comparison> {
    let comparison = await this.#compare(collectHashes);
    const suspects = this.#findOutvotedMembers(comparison);
    if (suspects.size > 0) {
      await this.#pause();
      const again = await this.#compare(collectHashes);
      for (const [id, majority] of this.#findOutvotedMembers(again)) {
        if (suspects.has(id)) await this.#stopMember(id, majority, again.revision);
      }
      this.latestComparisons.add(comparison, this.#ports.clock.wallMs());
      if (again !== emptyComparison) comparison = again;
    }
    const differing = [...comparison.members].filter(([, { isEqual }]) => !isEqual);
    if (differing.length > 0) {
      const members = differing.map(([id]) => this.#dependencies.otherMembers.nameOf(id));
      this.#ports.logger.error("found members with different data", { revision: comparison.revision, members });
    }
    this.latestComparisons.add(comparison, this.#ports.clock.wallMs());
    return comparison;
  }

  /**
   * Stops an outvoted member. A peer is sent the result, because a comparison of its own would make etcd scan again.
   */
  async #stopMember(member: MemberId, majority: readonly MemberId[], revision: number): Promise<void> {
    const { state, otherMembers, stopMember } = this.#dependencies;
    const reason = `its data differs from that of ${majority.map(otherMembers.nameOf).join(", ")} at revision ${revision}`;
    if (this.#isStopped) return;
    if (member === state.member) return stopMember(reason);
    await otherMembers.requestAll(
      PeerRequestKind.outvoted,
      Buffer.from(reason),
      { decode: () => true },
      { members: [member] },
    );
  }

  /** The Quorate members that a majority of the voters contradicts, each with that majority. */
  #findOutvotedMembers({ members }: Comparison): ReadonlyMap<MemberId, readonly MemberId[]> {
    const { member, membership, compatibility } = this.#dependencies.state;
    const idsWhere = (test: (result: Readonly<{ hash: number; isEqual: boolean }>) => boolean): MemberId[] =>
      [...members].filter(([, result]) => test(result)).map(([id]) => id);
    const majorityOf = (ids: readonly MemberId[]): readonly MemberId[] | undefined => {
      const voters = ids.filter((id) => membership.get(id)?.isLearner === false);
      return isMajorityOfCopies(voters.length, membership.voters().length) ? voters : undefined;
    };
    const agreeing = majorityOf([member, ...idsWhere(({ isEqual }) => isEqual)]);
    if (agreeing !== undefined) {
      const differing = idsWhere(({ isEqual }) => !isEqual).filter((id) => compatibility.peer(id)?.kind !== "etcd");
      return new Map(differing.map((id) => [id, agreeing]));
    }
    for (const { hash } of members.values()) {
      const against = majorityOf(idsWhere((other) => !other.isEqual && other.hash === hash));
      if (against !== undefined) return new Map([[member, against]]);
    }
    return new Map();
  }

  async #compare(collectHashes: () => Promise<Hashes | undefined>): Promise<Comparison> {
    const { state, otherMembers, caughtUp } = this.#dependencies;
    const hashes = this.#isStopped || otherMembers.ids.length === 0 ? undefined : await collectHashes();
    if (hashes === undefined) return emptyComparison;
    const { revision, own, peers, missingRevision = [] } = hashes;
    // Equal hashes miss a write that only the other member has applied, until the next write.
    const isAhead = (one: PeerHash): boolean => one.newestRevision > state.mvcc.revision;
    const isCaughtUp = peers.some(isAhead) && !this.#isStopped && (await caughtUp());
    const members = new Map(missingRevision.map((id) => [id, { hash: hashOfMissingRevision, isEqual: false }]));
    for (const one of peers) {
      const byHash = one.revision === revision ? compareHashes(normalizeHash(own), normalizeHash(one)) : "incomparable";
      const verdict = isCaughtUp && isAhead(one) ? "different" : byHash;
      if (verdict !== "incomparable") members.set(one.member, { hash: one.hash, isEqual: verdict === "equal" });
    }
    return members.size === 0 ? emptyComparison : { revision, members };
  }

  #pause(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => this.#ports.clock.after(pauseMs, resolve));
  }
}
