import type { MemberId } from "@quorate/common";
import { type EtcdDifference, etcdDifference, fixedIn } from "@quorate/common/internal";
import type { SideTable } from "@quorate/datadir/internal";
import type { MigrationRecord } from "@quorate/datadir";
import type { Membership, MembershipStore, MembershipWriter } from "./membership.js";

/** No file in etcd's format has this bucket. */
const bucket: SideTable = "migration";
const finishedKey = "finished";
const oldestMinor = 4;

/** What a peer was last seen to run. */
export type PeerKind = Readonly<{ kind: "etcd"; version: string } | { kind: "quorate" }>;

/**
 * What Quorate members tell each other about the etcd members, so that all apply the log alike. Older etcd releases
 * list a learner as a voter once its peer URLs are updated; such a learner is called mislisted.
 */
export type EtcdFacts = Pick<MigrationRecord, "etcdReleases" | "mislistedLearners">;

/** The record of a member that takes part in a migration, and how to replace it. A change is durable before the store writes again. */
export type StoredMigration = Readonly<{ record: MigrationRecord; save(record: MigrationRecord): void }>;

/**
 * Decides what this member may propose and optimise while etcd is, or may again become, a member of
 * its cluster. A member is migrating from the moment it has a migration record until it applies the
 * entry that finishes the migration. Other members are never restricted.
 */
export class EtcdCompatibility {
  readonly #membership: Pick<Membership, "clusterVersion" | "downgrade" | "known">;
  readonly #save: StoredMigration["save"] | undefined;
  readonly #peers = new Map<MemberId, PeerKind>();
  readonly #onFinish: (() => void)[] = [];
  #record: MigrationRecord | undefined;
  #isFinished = false;

  constructor(
    membership: Pick<Membership, "clusterVersion" | "downgrade" | "known">,
    store: MembershipStore,
    stored?: StoredMigration,
  ) {
    this.#membership = membership;
    this.#record = stored?.record;
    this.#save = stored?.save;
    this.reload(store);
  }

  get isMigrating(): boolean {
    return this.#record !== undefined && !this.#isFinished;
  }

  /** The cluster has finished a migration, perhaps before this member joined it. */
  get isFinished(): boolean {
    return this.#isFinished;
  }

  /**
   * The minor version of the oldest etcd that must understand the log (4 for 3.4). Undefined until the log sets a
   * version.
   */
  get etcdMinor(): number | undefined {
    const { clusterVersion, downgrade } = this.#membership;
    const minor = Number((downgrade?.target ?? clusterVersion)?.split(".")[1]);
    return minor >= oldestMinor ? minor : undefined;
  }

  /** The version to advertise to peers. A higher one would make an etcd leader raise the cluster version. */
  get advertisedVersion(): string | undefined {
    return this.isMigrating && this.etcdMinor !== undefined ? this.#membership.clusterVersion : undefined;
  }

  /**
   * An early commit tells a follower the commit index that holds once it has stored the entries. An etcd follower would
   * apply them before it has persisted them.
   */
  get mayNotifyCommitEarly(): boolean {
    return !this.isMigrating;
  }

  /**
   * Whether a read may rely on a quorum's recent confirmation of the leader. An etcd member votes at once after a
   * restart, although it may just have confirmed one.
   */
  get mayReuseLeaderConfirmation(): boolean {
    return !this.isMigrating;
  }

  /**
   * Expiries and checkpoints are not batched for etcd, which knows only single revocations, and never clears a
   * checkpoint unless it writes checkpoints itself.
   */
  get mayBatchLeaseWork(): boolean {
    return !this.isMigrating;
  }

  /** After a change of the cluster version, an etcd member of the original version could no longer join. */
  get mayChangeClusterVersion(): boolean {
    return !this.isMigrating;
  }

  /**
   * A cluster that was restored from a very early snapshot has no version to preserve. Without an etcd member to set
   * one, it would keep the restrictions of the oldest release.
   */
  get maySetFirstVersion(): boolean {
    return this.etcdMinor === undefined && this.etcdReleases.length === 0;
  }

  /** The alarm would halt the etcd members, so a member that differs stops itself instead. */
  get mayRaiseCorruptAlarm(): boolean {
    return !this.isMigrating;
  }

  /** Older etcd releases apply writes again as soon as one of two alarms is cleared. */
  get mayDisarmAlarms(): boolean {
    return !this.isMigrating;
  }

  /**
   * Whether this member publishes its name and URLs with a v2 or a v3 request, since neither suits all etcd versions.
   * The cluster has no version while one of its members has never started. The releases of the running members decide
   * then, and the result is undefined until it is known whether the leader runs etcd or Quorate.
   */
  attributesRequestVersion({ self, leader }: Readonly<{ self: MemberId; leader: MemberId }>): "v2" | "v3" | undefined {
    if (!this.isMigrating) return "v3";
    if (this.etcdMinor !== undefined) return this.etcdMinor === oldestMinor ? "v2" : "v3";
    if (leader !== self && !this.#peers.has(leader)) return undefined;
    return this.etcdReleases.some((release) => release.startsWith(`3.${oldestMinor}.`)) ? "v2" : "v3";
  }

  /** etcd 3.4 ignores a password hash in the log, and would then accept the empty password. */
  get needsPlainPasswords(): boolean {
    return this.mayHaveOlderBehaviour(etcdDifference.plainPassword);
  }

  /** What is subtracted from the index of a login's entry to get the number in its simple token. */
  get tokenIndexOffset(): 0 | 1 {
    if (!this.isMigrating || this.etcdMinor === oldestMinor) return 0;
    return this.behaviourOf(etcdDifference.tokenIndex) === "older" ? 0 : 1;
  }

  /**
   * The learner limit by which etcd members judge an entry. It does not depend on `isMigrating`,
   * because a member that joins later replays the same entries.
   */
  etcdLearnersMax(configured: number): number {
    return (this.etcdMinor ?? oldestMinor) < 6 ? 1 : configured;
  }

  /**
   * `difference` is a behaviour that changed between etcd releases. Says whether some release of the cluster's version,
   * which may join at any time, has the older one.
   */
  mayHaveOlderBehaviour(difference: EtcdDifference): boolean {
    return this.isMigrating && fixedIn(difference, `3.${this.etcdMinor ?? oldestMinor}.0`) !== undefined;
  }

  /** How the etcd members behave, by the releases that they were last seen to run. */
  behaviourOf(difference: EtcdDifference): "current" | "older" | "mixed" | "unknown" {
    if (!this.mayHaveOlderBehaviour(difference)) return "current";
    const releases = this.etcdReleases;
    if (releases.length === 0) {
      const isInEveryPatch = fixedIn(difference, `3.${this.etcdMinor}.${Number.MAX_SAFE_INTEGER}`) !== undefined;
      return this.etcdMinor !== undefined && isInEveryPatch ? "older" : "unknown";
    }
    const older = releases.filter((release) => fixedIn(difference, release) !== undefined).length;
    if (older === 0) return "current";
    return older === releases.length ? "older" : "mixed";
  }

  /** The releases of the etcd members, or of the last ones if none is left. */
  get etcdReleases(): readonly string[] {
    return this.#record?.etcdReleases ?? [];
  }

  peer(member: MemberId): PeerKind | undefined {
    return this.#peers.get(member);
  }

  /** Records what a peer runs. */
  recordPeer(member: MemberId, peer: PeerKind): void {
    this.#peers.set(member, peer);
    if (!this.isMigrating || peer.kind !== "etcd") return;
    const peers = this.#membership.known().map(({ id }) => this.#peers.get(id));
    const seen = peers.flatMap((one) => (one?.kind === "etcd" ? [one.version] : []));
    const etcdReleases = [...new Set([peer.version, ...seen])].sort();
    if (etcdReleases.join() !== this.etcdReleases.join()) this.#update({ etcdReleases });
  }

  /** What this member has learned about the etcd members. */
  get etcdFacts(): EtcdFacts {
    return { etcdReleases: this.etcdReleases, mislistedLearners: this.#mislistedSince };
  }

  /** Merges what another member has learned. The last member to be replaced never has an etcd peer itself. */
  mergeEtcdFacts({ etcdReleases, mislistedLearners = {} }: EtcdFacts): void {
    if (this.etcdReleases.length === 0 && etcdReleases.length > 0) this.#update({ etcdReleases });
    const known = this.#record?.mislistedLearners ?? {};
    if (Object.keys(mislistedLearners).every((id) => id in known)) return;
    this.#update({ mislistedLearners: { ...mislistedLearners, ...known } });
  }

  /** The learners that the etcd members list as voters when they apply the entry at this index. */
  mislistedLearners(index: number): readonly MemberId[] {
    const learners = this.#membership.known().filter(({ isLearner }) => isLearner);
    const since = this.#mislistedSince;
    return learners.map(({ id }) => id).filter((id) => (since[id.toString(16)] ?? index) < index);
  }

  recordMislistedLearner(member: MemberId, index: number): void {
    this.#update({ mislistedLearners: { [member.toString(16)]: index, ...this.#record?.mislistedLearners } });
  }

  /** Runs once, when the migration finishes while this member is running. */
  onFinish(run: () => void): void {
    this.#onFinish.push(run);
  }

  /** Applies the entry that finishes the migration. */
  finish(writer: MembershipWriter): void {
    writer.setBucket(bucket, finishedKey, Buffer.from("true"));
    this.#markFinished();
  }

  /** Reads the replicated part again: a snapshot has replaced the store. */
  reload(store: MembershipStore): void {
    if (store.bucket(bucket).has(finishedKey)) this.#markFinished();
  }

  /** The last entry that another member might apply differently if it replayed the log; 0 for none. */
  get unreplayableIndex(): number {
    return this.#record?.unreplayableIndex ?? 0;
  }

  recordUnreplayable(index: number): void {
    if (index > this.unreplayableIndex) this.#update({ unreplayableIndex: index });
  }

  /** Records that a member has started during an alarm. `proposer` is the low 16 bits of its ID. */
  recordRestart(proposer: number, index: number): void {
    this.#update({ restartsDuringAlarm: { [proposer]: index, ...this.#record?.restartsDuringAlarm } });
  }

  /** Whether `recordRestart` has recorded a start of this proposer before the entry at this index. */
  hasRestarted(proposer: number, index: number): boolean {
    return (this.#record?.restartsDuringAlarm?.[proposer] ?? index) < index;
  }

  forgetRestarts(): void {
    if (this.#record?.restartsDuringAlarm !== undefined) this.#update({ restartsDuringAlarm: undefined });
  }

  /** The member joined empty, and has not yet found that the cluster's data fits into its quota. */
  get isQuotaUnchecked(): boolean {
    return this.#record?.isQuotaUnchecked === true;
  }

  recordQuotaChecked(): void {
    this.#update({ isQuotaUnchecked: undefined });
  }

  /** Keeps this member from starting again on its data. */
  recordStop(stoppedBecause: string): void {
    this.#update({ stoppedBecause });
  }

  /** For each mislisted learner, by its hexadecimal ID, the index of the entry that updated its peer URLs. */
  get #mislistedSince(): Readonly<Record<string, number>> {
    const isOlder = this.behaviourOf(etcdDifference.learnerUpdate) === "older";
    return { ...(isOlder ? this.#record?.updatedLearners : {}), ...this.#record?.mislistedLearners };
  }

  #markFinished(): void {
    this.#isFinished = true;
    if (this.#record?.isFinished !== true) this.#update({ isFinished: true });
    for (const run of this.#onFinish.splice(0)) run();
  }

  #update(change: Partial<MigrationRecord>): void {
    if (this.#record === undefined) return;
    this.#record = { ...this.#record, ...change };
    this.#save?.(this.#record);
  }
}
