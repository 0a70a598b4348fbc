import type { ClusterId, Logger, MemberId } from "@quorate/common";
import type { Directories, MemberRecord } from "@quorate/datadir";
import type { Config, ListenerPlan } from "../../config/config.js";
import { goArchitecture, type Runtime, serverVersion } from "../../config/usage.js";
import { buildVersion } from "../../ports/build-version.js";

/** Writes the log lines about a member's start and stop exactly as etcd does, because other programs look for them. */
export class LifecycleLog {
  readonly #config: Config;
  readonly #runtime: Runtime;
  readonly #logger: Logger;

  constructor(config: Config, { runtime, logger }: { runtime: Runtime; logger: Logger }) {
    this.#config = config;
    this.#runtime = runtime;
    this.#logger = logger;
  }

  /** Logs the effective settings. */
  starting(directories: Directories, isInitialised: boolean): void {
    const { name, walDir = "", startLogFields } = this.#config;
    const { version, platform, processors } = this.#runtime;
    this.#logger.info("starting an etcd server", {
      "etcd-version": serverVersion,
      "git-sha": `quorate-${buildVersion()}`,
      "go-version": `node-${version}`,
      "go-os": platform,
      "go-arch": goArchitecture(this.#runtime),
      "max-cpu-set": processors,
      "max-cpu-available": processors,
      "member-initialized": isInitialised,
      name,
      "data-dir": directories.data,
      "wal-dir": walDir,
      "wal-dir-dedicated": walDir,
      "member-dir": directories.member,
      ...startLogFields,
      // With an existing WAL the bootstrap settings have no effect.
      ...(isInitialised ? { "initial-cluster": "", "initial-cluster-token": "" } : {}),
    });
  }

  /** Container entry points and monitoring parse the IDs from this line. */
  identified({ id, cluster }: Readonly<{ id: MemberId; cluster: ClusterId }>, isInitialised: boolean): void {
    const fields = { "local-member-id": id.toString(16), "cluster-id": cluster.toString(16) };
    this.#logger.info(isInitialised ? "restarting local member" : "starting local member", fields);
  }

  /** All sockets are open. */
  listening(member: MemberId): void {
    for (const plan of this.#config.peerListeners)
      this.#logger.info("serving peer traffic", { address: addressText(plan) });
    this.#logger.info("now serving peer/client/metrics", { "local-member-id": member, ...this.#urls() });
  }

  /** The etcd module of Testcontainers waits for `"status":"SERVING"`. */
  ready(): void {
    this.#logger.info("grpc service status changed", { service: "", status: "SERVING" });
  }

  /** Logged exactly once for each client listener, when it begins to serve. */
  servingClients(plan: ListenerPlan): void {
    const traffic = { combined: "grpc+http", grpcOnly: "grpc", httpOnly: "http" }[plan.accepts];
    const fields = { traffic, address: addressText(plan) };
    this.#logger.info("ready to serve client requests");
    if (plan.acceptsPlain)
      this.#logger.info("serving client traffic insecurely; this is strongly discouraged!", fields);
    if (plan.acceptsTls) this.#logger.info("serving client traffic securely", fields);
  }

  /** The client sockets are open, but the member is not ready. */
  servingWithoutQuorum(member: MemberId): void {
    this.#logger.warn("no leader is reachable; serving status and diagnosis, but no data", {
      "local-member-id": member.toString(16),
      advice:
        "Start the other members. If they are lost for good, stop this member, copy its data directory, and start it once with --force-new-cluster.",
    });
  }

  peerUrlMismatch({ id, peerURLs }: MemberRecord): void {
    const advertised = this.#config.bootstrap.advertisedPeerUrls.map((url) => url.text);
    this.#logger.warn("the cluster lists this member at other peer URLs than --initial-advertise-peer-urls", {
      "listed-peer-urls": peerURLs,
      "initial-advertise-peer-urls": advertised,
      advice: `Other members dial the listed URLs. If this member has moved, run "quoratectl member update ${id.toString(16)} --peer-urls=${advertised.join(",")}".`,
    });
  }

  servingMetrics(plan: ListenerPlan): void {
    this.#logger.info("serving metrics", { address: plan.urls.join(",") });
  }

  closing(): void {
    this.#logger.info("closing etcd server", this.#identity());
  }

  closed(): void {
    this.#logger.info("closed etcd server", this.#identity());
  }

  #urls(): Record<string, unknown> {
    const urls = (plans: readonly ListenerPlan[]): readonly string[] => plans.flatMap((plan) => plan.urls);
    return {
      "initial-advertise-peer-urls": this.#config.bootstrap.advertisedPeerUrls.map((url) => url.text),
      "listen-peer-urls": urls(this.#config.peerListeners),
      "advertise-client-urls": this.#config.advertisedClientUrls,
      "listen-client-urls": urls(this.#config.clientListeners),
      "listen-metrics-urls": urls(this.#config.metricsListeners),
    };
  }

  #identity(): Record<string, unknown> {
    return {
      name: this.#config.name,
      "data-dir": this.#config.dataDir,
      "advertise-peer-urls": this.#config.bootstrap.advertisedPeerUrls.map((url) => url.text),
      "advertise-client-urls": this.#config.advertisedClientUrls,
    };
  }
}

function addressText({ address }: ListenerPlan): string {
  return "path" in address ? address.path : `${address.host}:${address.port}`;
}
