import type { Clock, Logger, MemberId, Revision } from "@quorate/common";
import { isMajorityOfCopies } from "../../core/contract/quorum.js";
import { compareHashes, type HistoryHash, type PeerHash } from "../../core/peers/history-hash.js";
import { PeerRequestKind, type PeerRequests } from "../../core/peers/peer-requests.js";
import { type Hashes, type HashSources, hashesOfLeader, recordedHashes, scannedHashes } from "./gather-hashes.js";
import { type Comparison, KnownComparisons, unchecked } from "./known-comparisons.js";

/** The pause before a lagging member is queried again, and before a difference is checked a second time. */
const pauseMs = 300;
/** Stands for the hash of a member that has applied all entries and still lacks the revision. */
const hashOfMissingRevision = -1;

/** A compaction at revision 0 changes no hash, and members differ in whether they report it. */
const comparable = ({ hash, compacted }: HistoryHash): HistoryHash => ({ hash, compacted: Math.max(compacted, 0) });

type CheckParts = Omit<HashSources, "pause"> &
  Readonly<{
    questions: PeerRequests;
    /** Resolves to true once every entry that is committed now is applied, or to false if the ReadIndex fails. */
    caughtUp(): Promise<boolean>;
    halt(reason: string): void;
  }>;

/**
 * Compares this member's revision and HashKV with the other members', regardless of which one leads. A Quorate member
 * stops if a majority of the voters agrees on different data. That majority remains a quorum, so the stop never causes
 * an outage. etcd members count like any other, since they too can disagree about an entry.
 */
export class DivergenceCheck {
  readonly known: KnownComparisons;
  readonly #parts: CheckParts & HashSources;
  readonly #ports: { clock: Clock; logger: Logger };
  /** The newest compaction that `compareRecorded` has seen. */
  #compacted: Revision | undefined;
  #isComparingRecorded = false;
  #isAskingLeader = false;
  #scanning: Promise<Comparison> | undefined;
  readonly #callers = new Set<() => boolean>();
  #isStopped = false;

  constructor(parts: CheckParts, ports: { clock: Clock; logger: Logger }) {
    this.#parts = { ...parts, pause: () => this.#pause() };
    this.#ports = ports;
    this.known = new KnownComparisons(parts.others, ports.clock.wallMs());
    parts.questions.register(PeerRequestKind.catchUp, async () => {
      if (!(await parts.caughtUp())) throw new Error("the member has not caught up");
      return new Uint8Array(0);
    });
    parts.questions.register(PeerRequestKind.outvoted, async (reason) => {
      if (!this.#isStopped) parts.halt(Buffer.from(reason).toString());
      return new Uint8Array(0);
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  /** If there is a new compaction, compares the hashes that the previous one has recorded. No member scans its store. */
  async compareRecorded(): Promise<void> {
    const [previous, newest] = [this.#compacted, this.#parts.state.mvcc.compactedRevision];
    if (this.#isComparingRecorded || previous === newest) return;
    this.#compacted = newest;
    if (previous === undefined) return;
    this.#isComparingRecorded = true;
    await this.#check(() => recordedHashes(this.#parts, previous));
    this.#isComparingRecorded = false;
  }

  /**
   * Makes every member scan its store, so it is only for an operator's command. Concurrent callers share one comparison.
   * @param isWanted once it is false for all callers, no further member is asked.
   */
  async compareAll(isWanted: () => boolean): Promise<Comparison> {
    this.#callers.add(isWanted);
    let isEtcdBusy = false;
    const goesOn = (): boolean => !this.#isStopped && !isEtcdBusy && [...this.#callers].some((wants) => wants());
    const gather = async (): Promise<Hashes | undefined> => {
      const hashes = await scannedHashes(this.#parts, goesOn);
      isEtcdBusy = hashes?.isEtcdBusy === true;
      return hashes;
    };
    this.#scanning ??= this.#check(gather).finally(() => {
      this.#scanning = undefined;
      this.#callers.clear();
    });
    return this.#scanning;
  }

  /** Whether this member and an etcd leader have recorded the same hash for the compaction at this revision. */
  async agreesWithLeader(revision: Revision): Promise<boolean> {
    if (this.#isAskingLeader || this.#isStopped) return false;
    this.#isAskingLeader = true;
    const hashes = await hashesOfLeader(this.#parts, revision).finally(() => {
      this.#isAskingLeader = false;
    });
    return hashes?.peers.some((leader) => compareHashes(hashes.own, leader) === "equal") === true;
  }

  /** A member stops only for a difference that is found twice. */
  async #check(gather: () => Promise<Hashes | undefined>): Promise<Comparison> {
    let comparison = await this.#compare(gather);
    const suspects = this.#outvoted(comparison);
    if (suspects.size > 0) {
      await this.#pause();
      const again = await this.#compare(gather);
      for (const [id, majority] of this.#outvoted(again)) {
        if (suspects.has(id)) await this.#stopMember(id, majority, again.revision);
      }
      this.known.add(comparison, this.#ports.clock.wallMs());
      if (again !== unchecked) comparison = again;
    }
    const differing = [...comparison.members].filter(([, { isEqual }]) => !isEqual);
    if (differing.length > 0) {
      const members = differing.map(([id]) => this.#parts.others.nameOf(id));
      this.#ports.logger.error("found members with different data", { revision: comparison.revision, members });
    }
    this.known.add(comparison, this.#ports.clock.wallMs());
    return comparison;
  }

  /**
   * Stops an outvoted member. A peer is sent the result, because a comparison of its own would make etcd scan again.
   */
  async #stopMember(member: MemberId, majority: readonly MemberId[], revision: number): Promise<void> {
    const { state, others, halt } = this.#parts;
    const reason = `its data differs from that of ${majority.map(others.nameOf).join(", ")} at revision ${revision}`;
    if (this.#isStopped) return;
    if (member === state.member) return halt(reason);
    await others.requestAll(
      PeerRequestKind.outvoted,
      Buffer.from(reason),
      { decode: () => true },
      { members: [member] },
    );
  }

  /** The Quorate members that a majority of the voters contradicts, each with that majority. */
  #outvoted({ members }: Comparison): ReadonlyMap<MemberId, readonly MemberId[]> {
    const { member, membership, compatibility } = this.#parts.state;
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

  async #compare(gather: () => Promise<Hashes | undefined>): Promise<Comparison> {
    const { state, others, caughtUp } = this.#parts;
    const hashes = this.#isStopped || others.ids.length === 0 ? undefined : await gather();
    if (hashes === undefined) return unchecked;
    const { revision, own, peers, lacking = [] } = hashes;
    // Equal hashes miss a write that only the other member has applied, until the next write.
    const isAhead = (one: PeerHash): boolean => one.newestRevision > state.mvcc.revision;
    const isCaughtUp = peers.some(isAhead) && !this.#isStopped && (await caughtUp());
    const members = new Map(lacking.map((id) => [id, { hash: hashOfMissingRevision, isEqual: false }]));
    for (const one of peers) {
      const byHash = one.revision === revision ? compareHashes(comparable(own), comparable(one)) : "incomparable";
      const verdict = isCaughtUp && isAhead(one) ? "different" : byHash;
      if (verdict !== "incomparable") members.set(one.member, { hash: one.hash, isEqual: verdict === "equal" });
    }
    return members.size === 0 ? unchecked : { revision, members };
  }

  #pause(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => this.#ports.clock.after(pauseMs, resolve));
  }
}
