import type { ClusterId, MemberId } from "@quorate/common";
import { memberFromJson, type SideTable } from "@quorate/datadir/internal";
import { type MemberRecord, memberToJson } from "@quorate/datadir";
import type { Member as WireMember } from "@quorate/proto";

const membersBucket: SideTable = "members";
const removedBucket: SideTable = "members_removed";
const clusterBucket: SideTable = "cluster";
const witnessBucket: SideTable = "witness";
const witnessKey = "current";
const versionKey = "clusterVersion";
const downgradeKey = "downgrade";

/** A cluster is being taken back to an older version: `target` is `major.minor.0`. */
export type DowngradeJob = Readonly<{ target: string }>;

/** The object store that lets one of two voters continue alone. Each addition draws a new `id`. */
export type WitnessAddress = Readonly<{ url: string; id: string }>;

const removedMark = Buffer.from("removed");

/** Where members are kept. A side table holds replicated state other than keys, like a bucket of etcd. */
export interface MembershipStore {
  bucket(name: string): ReadonlyMap<string, Uint8Array>;
}

/** Writes of the entry that is being applied. */
export interface MembershipWriter {
  setBucket(bucket: SideTable, key: string, value: Uint8Array | undefined): void;
}

/** The members of the cluster and the version they agreed on. Changes come from the log only. */
export class Membership {
  readonly cluster: ClusterId;
  readonly #members = new Map<MemberId, MemberRecord>();
  readonly #removed = new Set<MemberId>();
  /** The members that a joining member has fetched from its peers. They stand in until the log names them. */
  #assumed: readonly MemberRecord[];
  #removedButConnected: readonly MemberId[] = [];
  #forceRemoved: readonly MemberId[] = [];
  #clusterVersion: string | undefined;
  #downgrade: DowngradeJob | undefined;
  #witness: WitnessAddress | undefined;

  /** @param assumed the members that a joining member has fetched from its peers before it has any log. */
  constructor(cluster: ClusterId, store: MembershipStore, assumed: readonly MemberRecord[] = []) {
    this.cluster = cluster;
    this.#assumed = assumed;
    this.reload(store);
  }

  /** Reads the members again: a snapshot has replaced the store. */
  reload(store: MembershipStore): void {
    this.#members.clear();
    this.#removed.clear();
    for (const value of store.bucket(membersBucket).values()) {
      const member = memberFromJson(Buffer.from(value).toString());
      this.#members.set(member.id, member);
    }
    for (const id of store.bucket(removedBucket).keys()) this.#removed.add(BigInt(`0x${id}`) as MemberId);
    const version = store.bucket(clusterBucket).get(versionKey);
    this.#clusterVersion = version === undefined ? undefined : Buffer.from(version).toString();
    const downgrade = store.bucket(clusterBucket).get(downgradeKey);
    this.#downgrade = downgrade === undefined ? undefined : downgradeFromJson(Buffer.from(downgrade).toString());
    const witness = store.bucket(witnessBucket).get(witnessKey);
    this.#witness = witness === undefined ? undefined : (JSON.parse(Buffer.from(witness).toString()) as WitnessAddress);
  }

  get witness(): WitnessAddress | undefined {
    return this.#witness;
  }

  /** `major.minor.0`, or undefined while the members have not agreed. */
  get clusterVersion(): string | undefined {
    return this.#clusterVersion;
  }

  /** The downgrade that is in progress. */
  get downgrade(): DowngradeJob | undefined {
    return this.#downgrade;
  }

  get size(): number {
    return this.#members.size;
  }

  /** All members, ids ascending as unsigned numbers. */
  list(): readonly MemberRecord[] {
    return [...this.#members.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  get(id: MemberId): MemberRecord | undefined {
    return this.#members.get(id);
  }

  /** The members from the log, and those fetched from peers (`#assumed`) that the log has not named yet. */
  known(): readonly MemberRecord[] {
    const assumed = this.#assumed.filter(({ id }) => !this.#members.has(id) && !this.#removed.has(id));
    return [...this.list(), ...assumed].filter(({ id }) => !this.#forceRemoved.includes(id));
  }

  /** Forgets the assumed members. Call it when the applied log contains the complete membership. */
  clearAssumed(): void {
    this.#assumed = [];
  }

  /** Members that vote. */
  voters(): readonly MemberRecord[] {
    return this.list().filter((member) => !member.isLearner);
  }

  /** True for a member that was in the cluster and is no longer: its id never comes back. */
  isRemoved(id: MemberId): boolean {
    return this.#removed.has(id);
  }

  /** Sets the removed members to which this member stays connected until they have learned of their removal. */
  keepConnected(members: readonly MemberId[]): void {
    this.#removedButConnected = members;
  }

  /**
   * Sets the members that `--force-new-cluster` removes. They are cut off before their removal is applied, because they
   * may still have a leader whose entries would mix with those of the new cluster.
   */
  forceRemove(members: readonly MemberId[]): void {
    this.#forceRemoved = members;
  }

  /** True for a removed member that this one does not stay connected to. */
  shouldDisconnect(id: MemberId): boolean {
    return this.#forceRemoved.includes(id) || (this.#removed.has(id) && !this.#removedButConnected.includes(id));
  }

  put(writer: MembershipWriter, member: MemberRecord): void {
    this.#members.set(member.id, member);
    writer.setBucket(membersBucket, member.id.toString(16), Buffer.from(memberToJson(member)));
  }

  remove(writer: MembershipWriter, id: MemberId): void {
    this.#members.delete(id);
    this.#removed.add(id);
    writer.setBucket(membersBucket, id.toString(16), undefined);
    writer.setBucket(removedBucket, id.toString(16), removedMark);
  }

  /** Stores a member's name and client URLs. Does nothing if the member has been removed meanwhile. */
  publish(writer: MembershipWriter, id: MemberId, attributes: { name: string; clientURLs: readonly string[] }): void {
    const member = this.#members.get(id);
    if (member !== undefined) this.put(writer, { ...member, ...attributes });
  }

  setClusterVersion(writer: MembershipWriter, version: string): void {
    this.#clusterVersion = version;
    writer.setBucket(clusterBucket, versionKey, Buffer.from(version));
  }

  setWitness(writer: MembershipWriter, witness: WitnessAddress | undefined): void {
    this.#witness = witness;
    writer.setBucket(witnessBucket, witnessKey, witness && Buffer.from(JSON.stringify(witness)));
  }

  /** Begins a downgrade, or ends the one in progress. */
  setDowngrade(writer: MembershipWriter, job: DowngradeJob | undefined): void {
    this.#downgrade = job;
    writer.setBucket(clusterBucket, downgradeKey, Buffer.from(downgradeToJson(job)));
  }
}

/** The form that etcd stores. */
function downgradeToJson(job: DowngradeJob | undefined): string {
  return JSON.stringify({ "target-version": job?.target ?? "", enabled: job !== undefined });
}

function downgradeFromJson(json: string): DowngradeJob | undefined {
  const { enabled, "target-version": target } = JSON.parse(json) as { enabled: boolean; "target-version": string };
  return enabled ? { target } : undefined;
}

/** A member as clients see it. */
export function memberToWire({ id, name, peerURLs, clientURLs, isLearner }: MemberRecord): WireMember {
  return { ID: id, name, peerURLs: [...peerURLs], clientURLs: [...clientURLs], isLearner };
}
