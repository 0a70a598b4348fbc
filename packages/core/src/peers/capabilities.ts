import type { MemberId, PeerNetwork } from "@quorate/common";
import type { OtherMembers } from "./other-members.js";

export type Support = "yes" | "no" | "unknown";

/** The support of the whole cluster. It is "no" if any member lacks the capability, and "yes" if both lists are empty. */
export type ClusterSupport = Readonly<{ support: Support; lacking: readonly MemberId[]; unknown: readonly MemberId[] }>;

/**
 * All capabilities, each described for a member that has it. Their names are part of the peer protocol, so never rename
 * or reuse one. Retired names are "large-deletions", "data-format-2" and "witness-read-back".
 */
const names = [
  /** It states the length of its leader lease. */
  "leader-lease",
  /** It reports its load for `quoratectl top`. */
  "load-reports",
  /** It applies the addition and removal of a witness, and can claim there the right to continue alone. */
  "witness",
  /** It stores and enforces the cluster's settings and quotas. */
  "named-values",
] as const;

export type Capability = (typeof names)[number];

type Dependencies = Readonly<{ member: MemberId; otherMembers: Pick<OtherMembers, "ids"> }>;
type Network = Pick<PeerNetwork, "status">;

/**
 * Reports which features other members support. A member declares that at the handshake, except for etcd and a member
 * that is repairing its corrupt data. Nothing is remembered here, because a peer may return with another release.
 * @see contributing/decisions/0079-declared-capabilities.md
 */
export class Capabilities {
  /** What this member declares. */
  readonly own: readonly Capability[] = names;
  readonly #dependencies: Dependencies;
  readonly #network: Network | undefined;

  constructor(dependencies: Dependencies, ports: Readonly<{ network?: Network | undefined }>) {
    this.#dependencies = dependencies;
    this.#network = ports.network;
  }

  /** Whether the process that is connected now supports something. Without a connection that is unknown. */
  of(member: MemberId, capability: Capability): Support {
    const declared = this.#declaredBy(member);
    if (declared === undefined) return "unknown";
    return declared.includes(capability) ? "yes" : "no";
  }

  /** The same for all members in the applied member list, including learners and this one. */
  ofAll(capability: Capability): ClusterSupport {
    const { member, otherMembers } = this.#dependencies;
    const { no: lacking = [], unknown = [] } = Object.groupBy([member, ...otherMembers.ids], (id) =>
      this.of(id, capability),
    );
    if (lacking.length > 0) return { support: "no", lacking, unknown };
    return { support: unknown.length > 0 ? "unknown" : "yes", lacking, unknown };
  }

  #declaredBy(member: MemberId): readonly string[] | undefined {
    if (member === this.#dependencies.member) return this.own;
    const status = this.#network?.status(member);
    return status?.isConnected === true && status.etcdVersion !== undefined ? [] : status?.capabilities;
  }
}
