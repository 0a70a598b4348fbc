import type { Clock, Logger, MemberId, PeerNetwork, Timer } from "@quorate/common";
import { formatId } from "@quorate/common/internal";
import { MembershippbClusterVersionSetRequest as ClusterVersionSetRequest } from "@quorate/proto";
import { EntryField, type MemberState } from "@quorate/state-machine";
import type { Leadership } from "../lead/leadership.js";
import { encodePeerRequest, PeerRequestKind, type PeerRequests } from "../peers/peer-requests.js";
import type { Proposals } from "../propose/proposals.js";

/** How often the leader asks all members for their versions. */
const checkIntervalMs = 4000;
const requestTimeoutMs = 1000;
/** The initial cluster version if a member's version is unknown. */
const fallbackVersion = "3.0.0";
const emptyPayload = new Uint8Array(0);

type VersionDependencies = Readonly<{
  state: MemberState;
  proposals: Proposals;
  leadership: Leadership;
  peerRequests: PeerRequests;
}>;

/**
 * Maintains the cluster version: the lowest `major.minor` of all members. The leader polls their versions, and proposes
 * the lowest. It only rises, unless a downgrade is in progress.
 * @see etcd 3.7.1, version.Monitor.
 */
export class ClusterVersion {
  readonly #dependencies: VersionDependencies;
  readonly #serverVersion: string;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #network: PeerNetwork | undefined;
  #loggedVersion: string | undefined;
  #timer: Timer | undefined;
  #isFetching = false;
  #isStopped = false;

  /** @param options the server's own version, `3.7.1`. */
  constructor(
    dependencies: VersionDependencies,
    options: { version: string },
    ports: { clock: Clock; logger: Logger; network?: PeerNetwork | undefined },
  ) {
    this.#dependencies = dependencies;
    this.#serverVersion = options.version;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
    this.#network = ports.network;
    this.#loggedVersion = dependencies.state.membership.clusterVersion;
    dependencies.peerRequests.register(PeerRequestKind.serverVersion, () =>
      Promise.resolve(Buffer.from(this.#serverVersion)),
    );
    // The version cannot rise while the cluster migrates from etcd, so it is checked as soon as that has finished.
    dependencies.state.compatibility.onFinish(() => {
      this.#timer?.cancel();
      this.#timer = this.#clock.after(0, () => this.check());
    });
  }

  /** Polls the members' versions now and every few seconds, while this member leads. */
  check(): void {
    this.#timer?.cancel();
    if (this.#isStopped) return;
    this.#timer = this.#clock.after(checkIntervalMs, () => this.check(), "coarse");
    if (!this.#mayProposeVersion || this.#isFetching) return;
    if (this.#others().length === 0) return this.#decide([this.#serverVersion]);
    this.#isFetching = true;
    this.fetchVersions().then((versions) => {
      this.#isFetching = false;
      if (!this.#isStopped && this.#mayProposeVersion) this.#decide(versions);
    });
  }

  /** The versions of all members, this one's first; undefined for one that is unreachable. */
  async fetchVersions(): Promise<readonly (string | undefined)[]> {
    return [this.#serverVersion, ...(await Promise.all(this.#others().map((member) => this.#fetchVersion(member))))];
  }

  /** Entries have been applied: logs a new version of the cluster. */
  applied(): void {
    const { clusterVersion } = this.#dependencies.state.membership;
    if (clusterVersion === this.#loggedVersion) return;
    const ids = {
      "cluster-id": formatId(this.#dependencies.state.cluster),
      "local-member-id": formatId(this.#dependencies.state.member),
    };
    if (this.#loggedVersion === undefined) {
      this.#logger.info("set initial cluster version", { ...ids, "cluster-version": clusterVersion });
    } else this.#logger.info("updated cluster version", { ...ids, from: this.#loggedVersion, to: clusterVersion });
    this.#logger.info("enabled capabilities for version", { "cluster-version": clusterVersion });
    if (this.#loggedVersion !== undefined)
      this.#logger.info("cluster version is updated", { "cluster-version": clusterVersion });
    this.#loggedVersion = clusterVersion;
    if (this.#dependencies.state.membership.downgrade?.target === clusterVersion) {
      this.#logger.info("The server is ready to downgrade", {
        "cluster-version": clusterVersion,
        "target-version": clusterVersion,
        "server-version": this.#serverVersion,
      });
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #mayProposeVersion(): boolean {
    const { leadership, state } = this.#dependencies;
    const { mayChangeClusterVersion, maySetFirstVersion } = state.compatibility;
    return leadership.isLeader && (mayChangeClusterVersion || maySetFirstVersion);
  }

  #others(): readonly MemberId[] {
    const { membership, member } = this.#dependencies.state;
    return membership.list().flatMap(({ id }) => (id === member ? [] : [id]));
  }

  /** @returns undefined if the member is unreachable. */
  async #fetchVersion(member: MemberId): Promise<string | undefined> {
    try {
      const request = encodePeerRequest(PeerRequestKind.serverVersion, emptyPayload);
      const response = await this.#network?.ask(member, request, { timeoutMs: requestTimeoutMs });
      return response === undefined ? undefined : Buffer.from(response).toString();
    } catch (error) {
      const fields = { "remote-member-id": formatId(member), error: String(error) };
      const url = this.#dependencies.state.membership.get(member)?.peerURLs[0];
      this.#logger.warn("failed to reach the peer URL", { ...(url && { address: `${url}/version` }), ...fields });
      this.#logger.warn("failed to get version", fields);
      return undefined;
    }
  }

  /** Proposes a new cluster version, if these versions of the members or a downgrade call for one. */
  #decide(versions: readonly (string | undefined)[]): void {
    const { clusterVersion, downgrade } = this.#dependencies.state.membership;
    const least = lowestVersionOf(versions);
    if (clusterVersion === undefined) {
      const first = least ?? fallbackVersion;
      this.#logger.info("setting up initial cluster version using v3 API", { "cluster-version": first });
      return this.#propose(first);
    }
    if (downgrade !== undefined) {
      if (clusterVersion !== downgrade.target) this.#propose(downgrade.target);
      return;
    }
    if (least === undefined || rankOf(least) <= rankOf(clusterVersion)) return;
    this.#logger.info("updating cluster version using v3 API", { from: clusterVersion, to: least });
    this.#propose(least);
  }

  #propose(version: string): void {
    this.#dependencies.proposals.proposeInternal(
      EntryField.clusterVersionSet,
      ClusterVersionSetRequest.encode({ ver: version }),
    );
  }
}

/** The lowest version, with 0 for its last number; undefined when one of them is not known. */
function lowestVersionOf(versions: readonly (string | undefined)[]): string | undefined {
  let least: string | undefined;
  for (const version of versions) {
    const found = /^(\d+)\.(\d+)\./.exec(version ?? "");
    if (found === null) return undefined;
    const short = `${found[1]}.${found[2]}.0`;
    if (least === undefined || rankOf(short) < rankOf(least)) least = short;
  }
  return least;
}

function rankOf(version: string): number {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major * 1000 + minor;
}
