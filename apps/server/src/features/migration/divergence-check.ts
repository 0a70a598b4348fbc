import type { Clock, Logger, MemberId, Revision } from "@quorate/common";
import { isMajorityOfCopies } from "../../core/contract/quorum.js";
import { compareHashes, type HistoryHash, type PeerHash } from "../../core/peers/history-hash.js";
import { type Hashes, type HashSources, recordedHashes, scannedHashes } from "./gather-hashes.js";

/** The wait for a member that lags, and before a difference is confirmed. */
const pauseMs = 300;

/** The members that could be compared with this one at a revision, with their hashes. */
export type Comparison = Readonly<{
  revision: number;
  members: ReadonlyMap<MemberId, Readonly<{ hash: number; isEqual: boolean }>>;
}>;

/** A compaction at revision 0 changes no hash, and members differ in whether they report it. */
const comparable = ({ hash, compacted }: HistoryHash): HistoryHash => ({ hash, compacted: Math.max(compacted, 0) });

type CheckParts = Omit<HashSources, "pause"> &
  Readonly<{
    /** Resolves to true once all that is committed now is applied; to false if that cannot be known. */
    caughtUp(): Promise<boolean>;
    halt(reason: string): void;
  }>;

export const unchecked: Comparison = { revision: 0, members: new Map() };

/**
 * Compares this member's revision and HashKV with the other members', whoever leads, and stops this
 * member if a majority of the voters agrees on other data. That majority is a quorum, so a stop never
 * costs it. etcd members count like any other: they can disagree about an entry among themselves.
 */
export class DivergenceCheck {
  readonly #parts: CheckParts & HashSources;
  readonly #ports: { clock: Clock; logger: Logger };
  #last = unchecked;
  #uncheckedSinceMs: number;
  /** The newest compaction that `compareRecorded` has seen. */
  #compacted: Revision | undefined;
  #isComparingRecorded = false;
  #scanning: Promise<Comparison> | undefined;
  #isStopped = false;

  constructor(parts: CheckParts, ports: { clock: Clock; logger: Logger }) {
    this.#parts = { ...parts, pause: () => this.#pause() };
    this.#ports = ports;
    this.#uncheckedSinceMs = ports.clock.wallMs();
  }

  /** The comparison of the highest revision in which another member took part. */
  get last(): Comparison {
    return this.#last;
  }

  /** The wall-clock time of that comparison, or else of this member's start. */
  get uncheckedSinceMs(): number {
    return this.#uncheckedSinceMs;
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

  /** Makes every member scan its store, so it is only for an operator's command. Concurrent callers share one comparison. */
  compareAll(): Promise<Comparison> {
    this.#scanning ??= this.#check(() => scannedHashes(this.#parts)).finally(() => {
      this.#scanning = undefined;
    });
    return this.#scanning;
  }

  /** This member stops only for a difference that is found twice. */
  async #check(gather: () => Promise<Hashes | undefined>): Promise<Comparison> {
    let comparison = await this.#compare(gather);
    if (this.#outvotedBy(comparison).length > 0) {
      await this.#pause();
      comparison = await this.#compare(gather);
      this.#haltIfOutvoted(comparison);
    }
    const differing = [...comparison.members].filter(([, { isEqual }]) => !isEqual);
    if (differing.length > 0) {
      const members = differing.map(([id]) => this.#parts.others.nameOf(id));
      this.#ports.logger.error("found members with different data", { revision: comparison.revision, members });
    }
    if (comparison !== unchecked && comparison.revision >= this.#last.revision) {
      this.#last = comparison;
      this.#uncheckedSinceMs = this.#ports.clock.wallMs();
    }
    return comparison;
  }

  #haltIfOutvoted(comparison: Comparison): void {
    const names = this.#outvotedBy(comparison).map(this.#parts.others.nameOf);
    if (names.length === 0 || this.#isStopped) return;
    this.#parts.halt(`its data differs from that of ${names.join(", ")} at revision ${comparison.revision}`);
  }

  #outvotedBy({ members }: Comparison): readonly MemberId[] {
    const { state } = this.#parts;
    const voters = [...members].filter(([id]) => state.membership.get(id)?.isLearner === false);
    const differing = voters.filter(([, { isEqual }]) => !isEqual);
    for (const [, { hash }] of differing) {
      const alike = differing.filter(([, other]) => other.hash === hash);
      if (isMajorityOfCopies(alike.length, state.membership.voters().length)) return alike.map(([id]) => id);
    }
    return [];
  }

  async #compare(gather: () => Promise<Hashes | undefined>): Promise<Comparison> {
    const { state, others, caughtUp } = this.#parts;
    const hashes = this.#isStopped || others.ids.length === 0 ? undefined : await gather();
    if (hashes === undefined) return unchecked;
    const { revision, own, peers } = hashes;
    // Equal hashes miss a write that only the other member has applied, until the next write.
    const isAhead = (one: PeerHash): boolean => one.newestRevision > state.mvcc.revision;
    const isCaughtUp = peers.some(isAhead) && !this.#isStopped && (await caughtUp());
    const members = new Map<MemberId, { hash: number; isEqual: boolean }>();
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
