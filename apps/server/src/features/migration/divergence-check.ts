import type { Clock, Logger, MemberId, Revision, Timer } from "@quorate/common";
import { MvccError } from "@quorate/mvcc";
import type { MemberState } from "@quorate/state-machine";
import { isMajorityOfCopies } from "../../core/contract/quorum.js";
import { compareHashes, type HistoryHash, ownHash, type PeerHash, peerHashes } from "../../core/peers/history-hash.js";
import type { OtherMembers } from "../../core/peers/other-members.js";

const intervalMsMin = 5000;
/** Every member reads its whole history for a hash, so comparisons get about 2% of the time. */
const restFactor = 50;
const answerMsMin = 2000;
const answerFactor = 10;
/** The wait for a member that lags, and before a difference is confirmed. */
const pauseMs = 300;

/** The members that could be compared with this one at a revision, with their hashes. */
export type Comparison = Readonly<{
  revision: number;
  members: ReadonlyMap<MemberId, Readonly<{ hash: number; isEqual: boolean }>>;
}>;

/** A compaction at revision 0 changes no hash, and members differ in whether they report it. */
const comparable = ({ hash, compacted }: HistoryHash): HistoryHash => ({ hash, compacted: Math.max(compacted, 0) });

type CheckParts = Readonly<{
  state: MemberState;
  others: OtherMembers;
  /** Resolves to true once all that is committed now is applied; to false if that cannot be known. */
  caughtUp(): Promise<boolean>;
  halt(reason: string): void;
}>;

const unchecked: Comparison = { revision: 0, members: new Map() };

/**
 * Compares this member's revision and HashKV with the other members', whoever leads, and stops this
 * member if a majority of the voters agrees on other data. That majority is a quorum, so a stop never
 * costs it. etcd members count like any other: they can disagree about an entry among themselves.
 */
export class DivergenceCheck {
  readonly #parts: CheckParts;
  readonly #ports: { clock: Clock; logger: Logger; fatal(error: Error): void };
  #last = unchecked;
  /** The applied index at which all members were last found equal. */
  #settledIndex = 0;
  #hashMs = 0;
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: CheckParts, ports: { clock: Clock; logger: Logger; fatal(error: Error): void }) {
    this.#parts = parts;
    this.#ports = ports;
  }

  get last(): Comparison {
    return this.#last;
  }

  /** How long this member's last hash took. */
  get hashMs(): number {
    return this.#hashMs;
  }

  /** Compares now, and then periodically. */
  start(): void {
    if (this.#isStopped) return;
    const { state, others } = this.#parts;
    const { index } = state.mvcc.applied;
    const round = async (): Promise<void> => {
      const { members } = index === this.#settledIndex ? this.#last : await this.check();
      if (others.ids.every((id) => members.get(id)?.isEqual === true)) this.#settledIndex = index;
      const restMs = Math.max(intervalMsMin, this.#hashMs * restFactor);
      if (!this.#isStopped) this.#timer = this.#ports.clock.after(restMs, () => this.start());
    };
    round().catch(this.#ports.fatal);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Compares at a revision, by default the present one. A difference counts when it is found twice. */
  async check(revision?: Revision, among = this.#parts.others.ids): Promise<Comparison> {
    let comparison = await this.#compare(revision, among);
    if (this.#outvotedBy(comparison).length > 0) {
      await this.#pause();
      comparison = await this.#compare(revision, among);
      this.#haltIfOutvoted(comparison);
    }
    const differing = [...comparison.members].filter(([, { isEqual }]) => !isEqual);
    if (differing.length > 0) {
      const members = differing.map(([id]) => this.#parts.others.nameOf(id));
      this.#ports.logger.error("found members with different data", { revision: comparison.revision, members });
    }
    if (revision === undefined && comparison.revision !== 0) this.#last = comparison;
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

  async #compare(at: Revision | undefined, among: readonly MemberId[]): Promise<Comparison> {
    const { state, caughtUp } = this.#parts;
    const { clock } = this.#ports;
    const revision = at ?? state.mvcc.revision;
    if (this.#isStopped || among.length === 0) return unchecked;
    const startMs = clock.monotonicMs();
    const own = await ownHash(state.mvcc, revision).catch((error: unknown) => {
      if (error instanceof MvccError) return undefined; // compacted or replaced meanwhile
      throw error;
    });
    if (own === undefined) return unchecked;
    this.#hashMs = clock.monotonicMs() - startMs;
    const answers = await this.#ask(revision, among);
    // Equal hashes miss a write that only the other member has applied, until the next write.
    const isAhead = (one: PeerHash): boolean => one.newestRevision > state.mvcc.revision;
    const isCaughtUp = answers.some(isAhead) && !this.#isStopped && (await caughtUp());
    const members = new Map<MemberId, { hash: number; isEqual: boolean }>();
    for (const one of answers) {
      const verdict = isCaughtUp && isAhead(one) ? "different" : compareHashes(comparable(own), comparable(one));
      if (verdict !== "incomparable") members.set(one.member, { hash: one.hash, isEqual: verdict === "equal" });
    }
    return { revision, members };
  }

  /** A member that has not reached the revision yet is asked once more. */
  async #ask(revision: Revision, among: readonly MemberId[]): Promise<readonly PeerHash[]> {
    const { others } = this.#parts;
    const timeoutMs = Math.max(answerMsMin, this.#hashMs * answerFactor);
    const ask = async (members: readonly MemberId[]) =>
      this.#isStopped ? [] : peerHashes(others, revision, { members, timeoutMs });
    const first = await ask(among);
    const missing = among.filter((id) => !first.some(({ member }) => member === id));
    if (missing.length === 0) return first;
    await this.#pause();
    return [...first, ...(await ask(missing))];
  }

  #pause(): Promise<void> {
    if (this.#isStopped) return Promise.resolve();
    return new Promise((resolve) => this.#ports.clock.after(pauseMs, resolve));
  }
}
