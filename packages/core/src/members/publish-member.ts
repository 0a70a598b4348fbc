import type { Clock, Logger, Timer } from "@quorate/common";
import { MembershippbClusterMemberAttrSetRequest as ClusterMemberAttrSetRequest } from "@quorate/proto";
import { encodeV2Attributes, EntryField, type MemberState } from "@quorate/state-machine";
import type { Limits } from "../contract/core-options.js";
import type { Leadership } from "../lead/leadership.js";
import type { Proposals } from "../propose/proposals.js";

const retryMs = 1000;

type Options = Readonly<{ name: string; clientURLs: readonly string[]; limits: Limits }>;

/** Publishes this member's name and client URLs through the log. The member serves clients only after that. */
export class PublishMember {
  /** Resolves when the members know this one's name and URLs and have agreed on a version. */
  readonly published: Promise<void>;
  readonly #state: MemberState;
  readonly #proposals: Proposals;
  readonly #leadership: Leadership;
  readonly #options: Options;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #resolve: (() => void) | undefined;
  #hasJoined = false;
  #retry: Timer | undefined;
  #warningTimer: Timer | undefined;

  constructor(
    dependencies: { state: MemberState; proposals: Proposals; leadership: Leadership },
    options: Options,
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#state = dependencies.state;
    this.#proposals = dependencies.proposals;
    this.#leadership = dependencies.leadership;
    this.#options = options;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.published = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    this.#scheduleWarning();
  }

  /**
   * There is a leader, and this member is up to date: it has applied an entry of the leader's term.
   */
  joined(): void {
    if (this.#hasJoined) return;
    this.#hasJoined = true;
    this.#publish();
  }

  /** Called after entries have been applied, to check whether the member has been published. */
  applied(): void {
    if (this.#resolve === undefined || !this.#hasJoined || !this.#isPublished()) return;
    const { membership, compatibility } = this.#state;
    // While the cluster migrates from etcd and has members of both kinds, the leader may be unable to set a version.
    if (membership.clusterVersion === undefined && !compatibility.isMigrating) return;
    this.#logger.info("published local member to cluster through raft", {
      ...this.#attributes(),
      "cluster-id": this.#state.cluster.toString(16),
      "publish-timeout": `${this.#options.limits.requestTimeoutMs / 1000}s`,
    });
    // The log now has the membership, so the list that peers reported when this member joined is no longer needed.
    membership.clearAssumed();
    this.#resolve();
    this.#resolve = undefined;
    this.#retry?.cancel();
    this.#warningTimer?.cancel();
  }

  get isReady(): boolean {
    return this.#resolve === undefined;
  }

  stop(): void {
    this.#retry?.cancel();
    this.#warningTimer?.cancel();
  }

  /** Proposes the name and URLs until they are known: a proposal may be lost with its leader. */
  #publish(): void {
    const isMember = this.#state.membership.get(this.#state.member) !== undefined;
    const { leader } = this.#leadership;
    if (leader !== undefined && isMember && !this.#isPublished()) {
      const { name, clientURLs } = this.#options;
      const { member, compatibility } = this.#state;
      // An older etcd member may understand only the v2 form of this request.
      const form = compatibility.attributesRequestVersion({ self: member, leader });
      if (form === "v2") {
        this.#proposals.proposeEncoded((id) => encodeV2Attributes(member, { name, clientURLs }, id));
      } else if (form === "v3") {
        const request = { memberID: member, memberAttributes: { name, clientUrls: [...clientURLs] } };
        this.#proposals.proposeInternal(EntryField.clusterMemberAttrSet, ClusterMemberAttrSetRequest.encode(request));
      }
    }
    this.#retry = this.#clock.after(retryMs, () => this.#publish());
    this.applied();
  }

  /** Warns periodically while the member is not published, which usually means that there is no quorum. */
  #scheduleWarning(): void {
    const { requestTimeoutMs } = this.#options.limits;
    this.#warningTimer = this.#clock.after(requestTimeoutMs, () => {
      this.#logger.warn("failed to publish local member to cluster through raft", {
        ...this.#attributes(),
        "publish-timeout": `${requestTimeoutMs / 1000}s`,
        error: "context deadline exceeded",
        advice:
          "Check that a quorum of the members is running and reachable. After a cluster ID mismatch, check that --data-dir is this cluster's, and that all initial members have the same --initial-cluster and --initial-cluster-token; a member that was bootstrapped with other values needs an empty data directory.",
      });
      this.#scheduleWarning();
    });
  }

  #attributes(): Readonly<Record<string, string>> {
    const { name, clientURLs } = this.#options;
    return {
      "local-member-id": this.#state.member.toString(16),
      "local-member-attributes": JSON.stringify({ name, clientURLs }),
    };
  }

  #isPublished(): boolean {
    const known = this.#state.membership.get(this.#state.member);
    const { name, clientURLs } = this.#options;
    return known?.name === name && known.clientURLs.join(",") === clientURLs.join(",");
  }
}
