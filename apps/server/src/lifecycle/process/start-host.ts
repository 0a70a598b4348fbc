import { decodeHistory, historyPath, type PeerHistory } from "@quorate/core/origin";
import { findEtcdFiles, type MemberFiles } from "@quorate/datadir";
import type { PeerTls } from "@quorate/transport";
import { bootstrapFailed, StartFailureError, withAdvice } from "../../failure/start-failure.js";
import { peerTlsOf } from "../../serving/listen/peer-tls.js";
import type { ConfirmForce } from "../../member/member-options.js";
import type { MemberIdentity, PeerHistories, StartHost } from "../start/host.js";
import type { StartPorts } from "../start/start-ports.js";
import type { StartContext } from "./daemon.js";
import { confirmMoveWith } from "../start/cluster/confirm-move.js";
import { discoverCluster } from "../start/cluster/discover-cluster.js";
import { findRival } from "../start/cluster/find-rival.js";
import { writeLines } from "../../config/log-line.js";
import type { HttpGet } from "../start/cluster/remote-cluster.js";
import { guardRepeatedForce } from "../start/cluster/repeated-force.js";

/** A request to a peer during the start times out after this time plus the election timeout. */
const peerTimeoutBaseMs = 1000;

const rejectPeerRequests: HttpGet = () => Promise.reject(new Error("a member with a log asks nobody"));

type Parts = Pick<StartHost, "lock" | "createLogDirectory" | "repair"> &
  Readonly<{
    files: MemberFiles;
    /** The random ID that this process reports on its peer port. */
    instanceId: string;
    /** @throws StartFailureError. */
    checkBeforeJoiningEtcd(): Promise<void>;
  }>;

/** The daemon's implementation of the start steps that depend on its settings or that call peers over HTTP. */
export class DaemonHost implements StartHost {
  /** Finds and converts a data directory that etcd has written. */
  readonly etcd: NonNullable<StartHost["etcd"]>;
  readonly join: StartHost["join"];
  /** Exchanges what members remember of each other, by which a starting member finds out that it has lost data. */
  readonly histories: PeerHistories;
  readonly clusterState: StartHost["clusterState"];
  readonly lock: StartHost["lock"];
  readonly createLogDirectory: StartHost["createLogDirectory"];
  readonly repair: StartHost["repair"];
  /** Decides whether --force-new-cluster is carried out. */
  readonly confirmForce: ConfirmForce;
  /** Asks the peers whether this member's peer URLs were updated while it was stopped. */
  readonly confirmMove: StartHost["confirmMove"];
  /** The name that the peers' certificates must have, if it is not that of the host in their URL. */
  peerServerName: string | undefined;
  /** Produces the peer port's response at `historyPath`. */
  history: (() => PeerHistory) | undefined;
  readonly #context: StartContext;
  readonly #checkBeforeJoiningEtcd: Parts["checkBeforeJoiningEtcd"];
  #tls: PeerTls | undefined;

  constructor(
    context: StartContext,
    { files, instanceId, lock, createLogDirectory, checkBeforeJoiningEtcd, repair }: Parts,
  ) {
    const { config, logger, processContext } = context;
    const { join, advertisedPeerUrls } = config.bootstrap;
    const httpGet = this.#peerGetterFor(undefined);
    this.#context = context;
    this.#checkBeforeJoiningEtcd = checkBeforeJoiningEtcd;
    this.clusterState = config.bootstrap.isNewCluster ? "new" : "existing";
    this.histories = {
      fetch: async (url) => decodeHistory((await httpGet(url + historyPath)).body),
      publish: (history) => {
        this.history = history;
      },
    };
    this.lock = lock;
    this.createLogDirectory = createLogDirectory;
    this.repair = repair;
    this.confirmForce = guardRepeatedForce(files, { logger, httpGet });
    this.confirmMove = confirmMoveWith(httpGet);
    this.etcd = {
      isAllowed: config.migrateFromEtcd,
      find: () => {
        const found = findEtcdFiles(config);
        return found === "other-log" ? "none" : found;
      },
      convert: async () => {
        const { convertDirectory } = await import("../start/convert-directory.js");
        const rejection = await convertDirectory(config, { logger, notifyInit: processContext.notifyInit });
        if (rejection !== undefined)
          throw new StartFailureError(withAdvice(bootstrapFailed(rejection.error), rejection.advice));
      },
    };
    this.join = join && {
      urls: join.endpoints.map(({ url }) => url),
      peerUrls: advertisedPeerUrls.map(({ text }) => text),
      load: async () =>
        (await import("../start/cluster/join-access.js")).joinAccess(config, join, { httpGet, instanceId }),
    };
  }

  async findRival(cluster: string, { clock, logger }: StartPorts): Promise<string | undefined> {
    const { join, histories } = this;
    if (join === undefined || join.urls.length === 0) return undefined;
    const { name, bootstrap } = this.#context.config;
    return findRival({ name, cluster, initialCluster: bootstrap.initialCluster }, { histories, join, clock, logger });
  }

  async identify({ hasLog }: Readonly<{ hasLog: boolean }>): Promise<MemberIdentity> {
    const { config, logger, processContext } = this.#context;
    const isJoining = !config.bootstrap.isNewCluster;
    // The WAL has the member's IDs and peers, so the peers are not asked. They may be down.
    if (hasLog && isJoining) return { settings: { isJoining } };
    const peerGetterFor = (serverName: string | undefined): HttpGet =>
      hasLog ? rejectPeerRequests : this.#peerGetterFor(serverName);
    const found = await discoverCluster(
      config,
      { isInitialised: hasLog },
      { ...processContext, logger, peerGetterFor },
    );
    const { clusterIdentity } = found;
    if (clusterIdentity.kind === "failure") {
      if (hasLog) return { settings: {} };
      throw new StartFailureError(clusterIdentity);
    }
    writeLines(logger, clusterIdentity.lines);
    // The cluster that this member joins runs etcd, or is being migrated from it.
    if (clusterIdentity.migration !== undefined) await this.#checkBeforeJoiningEtcd();
    this.peerServerName = found.peerServerName;
    const { identity, knownMembers } = clusterIdentity;
    const initialMembers = identity.members.map(({ id, name, peerUrls }) => ({ id, name, peerURLs: peerUrls }));
    return { ...clusterIdentity, settings: { identity, initialMembers, isJoining, knownMembers } };
  }

  #peerGetterFor(serverName: string | undefined): HttpGet {
    return (url) => {
      const { config, logger, processContext } = this.#context;
      this.#tls ??= peerTlsOf(config, { logger });
      return processContext.askPeer(url, {
        timeoutMs: peerTimeoutBaseMs + config.raft.electionMs,
        tls: { ...this.#tls, serverName },
      });
    };
  }
}
