import type { Clock, Logger, MemberId, Revision, Timer } from "@quorate/common";
import { isMajorityOfCopies, type MaintenanceOptions } from "@quorate/core/contract";
import type { Leadership } from "@quorate/core/lead";
import {
  compareHashes,
  type HistoryHash,
  type OtherMembers,
  ownHash,
  peerHashes,
  PeerRequestKind,
  type PeerRequests,
} from "@quorate/core/peers";
import type { Proposals } from "@quorate/core/propose";
import { MvccError } from "@quorate/mvcc";
import {
  AlarmRequest,
  AlarmRequest_AlarmAction as AlarmAction,
  AlarmType,
  HashKVRequest,
  HashKVResponse,
  ResponseHeader,
} from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";

type CheckIntervals = Pick<MaintenanceOptions, "corruptCheckMs" | "compactHashCheckMs">;

type CorruptionCheckDependencies = Readonly<{
  state: MemberState;
  leadership: Leadership;
  proposals: Proposals;
  peerRequests: PeerRequests;
  otherMembers: OtherMembers;
}>;

type MemberHash = HistoryHash & Readonly<{ member: MemberId }>;

/** The result of one comparison. A peer that cannot answer for that revision is not checked. */
type Comparison = Readonly<{ peers: number; peersChecked: number; isConsistent: boolean }>;

/** Hashing a large database takes minutes. */
const hashTimeoutMs = 300_000;

/**
 * Finds members whose data differs. The leader asks all members for the hash of their history up to
 * one revision. Members that differ from a majority get the CORRUPT alarm, which stops all writes. Without a majority
 * the faulty member cannot be identified, and the alarm names no member.
 */
export class CorruptionCheck {
  readonly #dependencies: CorruptionCheckDependencies;
  readonly #options: CheckIntervals;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #timers = new Set<Timer>();
  /** The last compaction whose hash was compared. */
  #lastComparedRevision: Revision | undefined;
  #isStopped = false;

  constructor(
    dependencies: CorruptionCheckDependencies,
    { maintenance }: { maintenance?: CheckIntervals | undefined },
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#dependencies = dependencies;
    this.#options = maintenance ?? { corruptCheckMs: 0, compactHashCheckMs: 0 };
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    dependencies.peerRequests.register(PeerRequestKind.hashKv, (payload) => this.#handleHashRequest(payload));
  }

  start(): void {
    this.#every(this.#options.corruptCheckMs, () => this.#compareHistory());
    this.#every(this.#options.compactHashCheckMs, () => this.#compareCompaction());
  }

  stop(): void {
    this.#isStopped = true;
    for (const timer of this.#timers) timer.cancel();
  }

  /**
   * The initial corruption check: compares this member's data with that of every reachable peer, before it serves
   * clients.
   * @returns the members whose data differs.
   */
  async findDifferences(): Promise<readonly MemberId[]> {
    const local = { "local-member-id": this.#dependencies.state.member.toString(16) };
    this.#logger.info("starting initial corruption check", local);
    const [own, ...otherMembers] = await this.#collectHashes(this.#dependencies.state.mvcc.revision);
    if (own === undefined) return [];
    const differing = otherMembers.filter((one) => compareHashes(own, one) === "different");
    for (const { member, hash } of differing) {
      this.#logger.warn("found different hash values from remote peer", {
        ...local,
        "local-member-hash": own.hash,
        "remote-peer-id": member.toString(16),
        "remote-peer-hash": hash,
      });
    }
    if (differing.length === 0) this.#logger.info("initial corruption checking passed; no corruption", local);
    return differing.map(({ member }) => member);
  }

  /** Repeats a check on the leader. Checks never overlap: the interval starts when the previous one has ended. */
  #every(intervalMs: number, run: () => Promise<unknown>): void {
    if (intervalMs === 0 || this.#isStopped) return;
    const timer = this.#clock.after(intervalMs, () => {
      this.#timers.delete(timer);
      const { leadership, state } = this.#dependencies;
      const done = leadership.isLeader && state.compatibility.mayRaiseCorruptAlarm ? run() : Promise.resolve();
      done.then(() => this.#every(intervalMs, run));
    });
    this.#timers.add(timer);
  }

  async #compareHistory(): Promise<void> {
    const { peersChecked } = await this.#compare(this.#dependencies.state.mvcc.revision);
    this.#logger.info("finished peer corruption check", { "number-of-peers-checked": peersChecked });
  }

  /** Logs etcd's lines for every pass, also one with nothing new to compare: tools wait for them. */
  async #compareCompaction(): Promise<void> {
    const { member, mvcc } = this.#dependencies.state;
    const revision = mvcc.compactedRevision;
    const isNew = revision !== undefined && revision !== this.#lastComparedRevision;
    this.#logger.info("starting compact hash check", { "local-member-id": member.toString(16) });
    if (isNew) {
      const { peers, peersChecked, isConsistent } = await this.#compare(revision);
      const fields = { "number-of-peers-checked": peersChecked, "number-of-peers": peers, revision };
      if (peersChecked < peers) {
        this.#logger.warn("skipped revision in compaction hash check; was not able to check all peers", fields);
      } else {
        this.#lastComparedRevision = revision;
        if (isConsistent) this.#logger.info("successfully checked hash on whole cluster", fields);
      }
      if (!isConsistent) this.#logger.error("Detected compaction hash mismatch", fields);
    }
    this.#logger.info("finished compaction hash check", { "number-of-hashes-checked": isNew ? 1 : 0 });
  }

  async #compare(revision: Revision): Promise<Comparison> {
    const members = this.#dependencies.state.membership.list().length;
    const unchecked = { peers: members - 1, peersChecked: 0, isConsistent: true };
    if (members < 2) return unchecked;
    const hashes = await this.#collectHashes(revision);
    const [own] = hashes;
    if (own === undefined || this.#isStopped || !this.#dependencies.leadership.isLeader) return unchecked;
    const comparable = hashes.filter((one) => compareHashes(own, one) !== "incomparable");
    const corrupt = findCorrupt(comparable, members);
    for (const member of corrupt) this.#raiseAlarm(member, revision);
    return { peers: members - 1, peersChecked: comparable.length - 1, isConsistent: corrupt.length === 0 };
  }

  /** Returns this member's hash first, then those of the peers that could provide one. */
  async #collectHashes(revision: Revision): Promise<readonly MemberHash[]> {
    const { state, otherMembers } = this.#dependencies;
    const { member, mvcc, compatibility } = state;
    // An etcd member applies no entries while it computes a hash, so automatic checks skip it.
    const members = otherMembers.ids.filter(
      (id) => !compatibility.isMigrating || compatibility.peer(id)?.kind !== "etcd",
    );
    const onFailure = (id: MemberId, error: unknown): undefined => this.#logSkippedMember(id, error);
    const [own, received] = await Promise.all([
      ownHash(mvcc, revision).catch((error: unknown) => onFailure(member, error)),
      peerHashes(otherMembers, revision, { members, timeoutMs: hashTimeoutMs, onFailure }),
    ]);
    return own === undefined ? [] : [{ ...own, member }, ...received];
  }

  /** The member has not reached the revision, has compacted it, or is unreachable. */
  #logSkippedMember(member: MemberId, error: unknown): undefined {
    this.#logger.debug("skipped a member in a corruption check", {
      "remote-member-id": member.toString(16),
      error: String(error),
    });
  }

  async #handleHashRequest(payload: Uint8Array): Promise<Uint8Array> {
    const revision = Number(HashKVRequest.decode(payload).revision) as Revision;
    try {
      const result = await this.#dependencies.state.mvcc.hashKv(revision);
      return HashKVResponse.encode({
        header: ResponseHeader.create({ revision: BigInt(result.revision) }),
        hash: result.hash,
        compactRevision: BigInt(result.compactRevision ?? -1),
        hashRevision: BigInt(result.hashRevision),
      });
    } catch (error) {
      if (error instanceof MvccError) throw new Error(error.fault.code, { cause: error });
      throw error;
    }
  }

  #raiseAlarm(member: MemberId | undefined, revision: Revision): void {
    const memberID = member ?? 0n;
    const isKnown = this.#dependencies.state.alarms
      .list(AlarmType.CORRUPT)
      .some((alarm) => alarm.memberID === memberID);
    if (isKnown) return;
    this.#logger.error("found different data; raising alarm CORRUPT", {
      revision,
      "corrupted-member-id": memberID.toString(16),
    });
    const alarm = { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT };
    this.#dependencies.proposals.proposeInternal(EntryField.alarm, AlarmRequest.encode(alarm));
  }
}

/**
 * The members whose hash differs from the majority's.
 * @param hashes comparable hashes of one revision.
 * @param members the size of the cluster, including members that did not respond.
 * @returns `[undefined]` if the hashes differ but none has a majority.
 */
export function findCorrupt(hashes: readonly MemberHash[], members: number): readonly (MemberId | undefined)[] {
  const counts = new Map<number, number>();
  for (const { hash } of hashes) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  if (counts.size < 2) return [];
  const majorityHash = [...counts].find(([, count]) => isMajorityOfCopies(count, members))?.[0];
  if (majorityHash === undefined) return [undefined];
  return hashes.filter(({ hash }) => hash !== majorityHash).map(({ member }) => member);
}
