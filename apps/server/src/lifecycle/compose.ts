// The composition root of a member process: the one place where the real clock, disk, network, listeners and metrics
// are created and wired together. The steps of a start itself are in `start/`, which the simulation runs as well.
import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import type { Readiness } from "@quorate/api/grpc";
import { Passwords } from "@quorate/auth";
import { type ClusterId, type MemberId, silentMeter, type Timer } from "@quorate/common";
import { type Directories, MemberFiles } from "@quorate/datadir";
import { directoriesOf } from "@quorate/datadir/internal";
import type { loadMixedNetwork, MixedNetwork } from "@quorate/features/etcd-peers";
import type { MemberState } from "@quorate/state-machine";
import { createMeter } from "@quorate/telemetry";
import { createPeerNetwork, type GrpcPeerNetwork, peerLimitsFor } from "@quorate/transport";
import { RealDisk } from "@quorate/wal/internal";
import { settingsCatalog } from "../config/cluster-settings.js";
import { serverVersion } from "../config/usage.js";
import { addMemberAdvice, emptyDirectoriesAdvice, replaceOrRestoreAdvice } from "../failure/advice.js";
import { StartFailureError, fatal, panic, type StartFailure, withAdvice } from "../failure/start-failure.js";
import { codeOf, reasonOf } from "../failure/system-error.js";
import { etcdPeerRejectionLogger } from "../serving/http/etcd-rejection.js";
import { createMemberView } from "../serving/http/running-member-view.js";
import { checkGeneratedCertificate } from "../serving/listen/generated-peer-certificate.js";
import { peerTlsOf } from "../serving/listen/peer-tls.js";
import { hasPeerUrls } from "../member/force-new-cluster.js";
import type { Member } from "../member/member.js";
import { memberAttributes } from "../member/member-attributes.js";
import type { MemberPorts } from "../member/member-options.js";
import { openTokens } from "../member/open-tokens.js";
import { exemplarsOf } from "../metrics/call-metrics.js";
import { collectBackup } from "../metrics/collect-backup.js";
import { collectDisks } from "../metrics/collect-disks.js";
import { collectIntegrity } from "../metrics/collect-integrity.js";
import { collectLoad } from "../metrics/collect-load.js";
import { collectMember } from "../metrics/collect-member.js";
import { collectMemory } from "../metrics/collect-memory.js";
import { collectClientLoad, sumOfLoads } from "../metrics/collect-traffic.js";
import { collectQuotas } from "../metrics/collect-quotas.js";
import { collectWitness } from "../metrics/collect-witness.js";
import { observeCore } from "../metrics/observe-core.js";
import { PrefixMetrics } from "../metrics/prefix-metrics.js";
import { watchCpuLimit } from "../ports/cpu-limit.js";
import { readThreadUsage } from "../ports/thread-usage.js";
import { measureWorkTime } from "../ports/work-time.js";
import { openRotatingFile } from "../ports/rotating-file.js";
import { MemoryLockedFile } from "../ports/memory-locked-file.js";
import { useBatchSchedulingForBackgroundThreads } from "./process/background-thread-policy.js";
import type { RunningMember, StartContext, StartMember } from "./process/daemon.js";
import { DiskSpaceMonitor } from "./process/disk-space-monitor.js";
import { lazyWitnessStores } from "./process/lazy-witness-store.js";
import { type ListenerDependencies, MemberListeners } from "./process/member-listeners.js";
import { checkBlockFile } from "./process/member-memory.js";
import { memberSettings, storageVersion } from "./process/member-settings.js";
import { directorySpaces, processCondition } from "./process/process-condition.js";
import { realRuntime } from "./process/real-runtime.js";
import { Runtime } from "./process/runtime.js";
import { createLogDirectory, hasLog, postponeLogDirectory, type LockedDirectories } from "./start/prepare-start.js";
import { DaemonHost } from "./process/start-host.js";
import { askPeer } from "./start/cluster/peer-get.js";
import { watchUnreachablePeers } from "./start/cluster/watch-unreachable-peers.js";
import type { PeerRepair } from "./start/peer-repair.js";
import { failureOfStart } from "./start/explain-rejection.js";
import { peerContactWaitMs } from "./start/first-contact.js";
import { runStart } from "./start/run.js";
import type { RepairResult } from "./start/host.js";

/** The injected dependencies of a member, in addition to its `StartContext`. */
export type ComposePorts = ListenerDependencies &
  Readonly<{
    /** The member is embedded in an application's process, so it does not manage that process's memory. */
    sharesProcess?: boolean;
    /** Defaults to `createPeerNetwork`. */
    createNetwork?: typeof createPeerNetwork;
    /** Awaited before the client ports open, and again when a member that opened them without a quorum is ready. */
    beforeServing?: (member: Member) => Promise<void>;
  }>;

/** The oldest server that this one can be in a cluster with. */
const minClusterVersion = "3.0.0";
/** Election timeouts after which a starting member stops expecting a leader. An election takes at most two. */
const quorumWaitElections = 3;

/**
 * Returns the function that starts a member: it binds the ports, locks the data directory, opens the WAL and the
 * database, and serves once it has found a leader or given up waiting for one. If a step fails, everything that was
 * opened is closed again.
 */
export function memberStarter(ports: ComposePorts): StartMember {
  return async (context) => {
    const serving = new ServingMember(context, ports);
    try {
      const failure = await serving.start();
      if (failure === undefined) return serving;
      await serving.close();
      return failure;
    } catch (error) {
      await serving.close();
      throw error;
    }
  };
}

class ServingMember implements RunningMember {
  readonly ready: Promise<void>;
  readonly ended: Promise<StartFailure | undefined>;
  readonly #context: StartContext;
  readonly #ports: ComposePorts;
  readonly #listeners: MemberListeners;
  readonly #directories: Directories;
  readonly #files: MemberFiles;
  readonly #diskSpace: DiskSpaceMonitor;
  readonly #spaces = () => directorySpaces(this.#diskSpace, this.#directories);
  /** Supplies the steps of the start with this process's files, locks and network. */
  readonly #host: DaemonHost;
  #preparedDirectory: LockedDirectories | undefined;
  #member: Member | undefined;
  /** Set if the start replaces a corrupt or missing database by a copy from a peer. */
  #repair: PeerRepair | undefined;
  #memoryLockedFile: MemoryLockedFile | undefined;
  readonly #cpuLimit: ReturnType<typeof watchCpuLimit>;
  /** Tunes V8 and keeps the process within its memory limit. Undefined for an embedded member. */
  readonly #runtime: Runtime | undefined;
  #threadPriorityTimer: Timer | undefined;
  #network: GrpcPeerNetwork | undefined;
  #createMixedNetwork: Awaited<ReturnType<typeof loadMixedNetwork>> | undefined;
  /** The peer network during a migration from etcd. It speaks both etcd's peer protocol and Quorate's. */
  #mixedNetwork: MixedNetwork | undefined;
  /** Checks whether an unreachable peer runs etcd. */
  #etcdProbeTimer: Timer | undefined;
  #quorumTimer: Timer | undefined;
  #isReady = false;
  #isEnding = false;
  #resolveReady: () => void = () => {};
  #resolveEnded: (failure: StartFailure | undefined) => void = () => {};

  constructor(context: StartContext, ports: ComposePorts) {
    this.#context = context;
    this.#ports = ports;
    const { config, logger } = context;
    this.#listeners = new MemberListeners(context, ports, {
      member: () => this.#member,
      etcdPages: () => this.#mixedNetwork,
      // What this member remembers of the others, from which a starting peer learns whether it has lost data.
      history: () => this.#host.history?.(),
    });
    this.#cpuLimit = watchCpuLimit(ports.clock);
    if (ports.sharesProcess !== true) {
      const { threads, clients } = this.#listeners;
      const onMemoryBudgetChanged = (): void => {
        clients.onMemoryBudgetChanged();
        threads.onMemoryBudgetChanged();
      };
      const host = realRuntime(config, { logger, cpuLimit: this.#cpuLimit, threads, onMemoryBudgetChanged });
      this.#runtime = new Runtime(host, { clock: ports.clock, logger });
    }
    this.#directories = directoriesOf(config.dataDir, config.walDir);
    this.#files = new MemberFiles(this.#directories);
    this.#diskSpace = new DiskSpaceMonitor([this.#directories.member, this.#directories.log], {
      clock: ports.clock,
      logger,
    });
    this.#host = new DaemonHost(context, {
      files: this.#files,
      instanceId: this.#listeners.instanceId,
      lock: () => this.#lock(),
      createLogDirectory: () => createLogDirectory(this.#directories),
      checkBeforeJoiningEtcd: () => this.#listeners.checkBeforeJoiningEtcd(),
      repair: (repair) => this.#serveRepair(repair),
    });
    this.ready = new Promise((resolve) => {
      this.#resolveReady = resolve;
    });
    this.ended = new Promise((resolve) => {
      this.#resolveEnded = resolve;
    });
  }

  /** @returns why it cannot start, or undefined when it runs. */
  async start(): Promise<StartFailure | undefined> {
    const { config, metrics, lifecycleLog } = this.#context;
    const peerUrls = config.bootstrap.advertisedPeerUrls.map(({ text }) => text);
    const createBackup =
      config.backup && (await import("./process/open-backup.js")).openBackup(config.backup, config.memory, peerUrls);
    if (typeof createBackup === "string") return fatal("invalid backup settings", { error: createBackup });
    const failure = checkBlockFile(config) ?? (await this.#listeners.audit?.open()) ?? (await this.#checkNewPeer());
    if (failure !== undefined) return failure;
    // Counts keys and traffic for each of the configured key prefixes.
    const prefixes = new PrefixMetrics(config.metrics.prefixes, metrics);
    collectIntegrity(metrics, () => (this.#member?.core.integrity ?? this.#repair)?.condition());
    const member = await runStart(
      memberSettings(config, this.#directories, this.#ports.process.heapBytesMax?.()),
      { ...this.#memberPorts(prefixes), createBackup, files: this.#files, logDisk: new RealDisk() },
      this.#host,
    );
    this.#member = member;
    const peerNameFailure = this.#checkGeneratedCertificate(member);
    if (peerNameFailure !== undefined) return peerNameFailure;
    this.#mixedNetwork?.open(member);
    this.#monitorMemory(member);
    if (config.store.isMemoryLocked) {
      const failure = await this.#keepInMemory(this.#directories.database);
      if (failure !== undefined) return failure;
    }
    const versions = { server: serverVersion, storage: storageVersion };
    const onProbed = (succeeded: boolean, seconds: number): void =>
      this.#listeners.clients.calls.onHealthProbe(succeeded, seconds);
    this.#listeners.view.attach(createMemberView(member, versions, { clock: this.#ports.clock, onProbed }));
    this.#listeners.clients.cpuLimit = this.#cpuLimit;
    this.#listeners.audit?.attach(member.state);
    this.#listeners.clients.attach(member.api, member.register, member.core.scheduling);
    this.#listeners.threads.attach(member);
    collectClientLoad(metrics, () => sumOfLoads([this.#listeners.clients.load(), this.#listeners.threads.load()]));
    collectMember(metrics, { member });
    collectLoad(metrics, member);
    collectDisks(metrics, { list: this.#spaces, isFull: () => !member.api.state.hasFreeSpace });
    collectWitness(metrics, member.core);
    collectQuotas(metrics, member.core);
    if (member.core.backup !== undefined) collectBackup(metrics, member.core.backup);
    metrics.exemplarsFrom(() => exemplarsOf(member.core.traces.list(), { isExporting: config.tracing !== undefined }));
    metrics.onCollect(() => prefixes.collect(member.state.mvcc));
    lifecycleLog.identified(member, this.#preparedDirectory?.isInitialised === true);
    lifecycleLog.listening(member.id);
    member.removed
      .then(
        () => this.#onRemoved(),
        (error: Error) => this.#refuseToServe(error),
      )
      .catch(this.#context.crash);
    // A learner would refuse most requests, so a joining member serves once it votes.
    member.joined
      .then(() => this.#awaitFirstContact(member))
      .then(
        () => this.#serve(member, "ready"),
        (error: Error) => this.#refuseToServe(error),
      )
      .catch(this.#context.crash);
    this.#awaitQuorum(member);
    return undefined;
  }

  /** Refuses a member that its peers would be unable to call, before it converts etcd's files or joins a cluster. */
  async #checkNewPeer(): Promise<StartFailure | undefined> {
    const { config } = this.#context;
    const { isNewCluster, join, forcesNewCluster } = config.bootstrap;
    if (forcesNewCluster) return undefined;
    const isJoining = (!isNewCluster || join !== undefined) && !hasLog(this.#directories.log);
    if (config.migrateFromEtcd && this.#host.etcd.find() === "member") return this.#listeners.checkMigration();
    return isJoining ? checkGeneratedCertificate(config) : undefined;
  }

  /** A port in use is reported at once, whereas a directory in use is waited for. */
  async #lock(): Promise<void> {
    const { config, lifecycleLog } = this.#context;
    await this.#listeners.open();
    const preparedDirectory = await this.#context.prepare();
    if (preparedDirectory.kind === "failure") throw new StartFailureError(preparedDirectory);
    this.#preparedDirectory = preparedDirectory;
    await this.#diskSpace.start();
    postponeLogDirectory(preparedDirectory);
    lifecycleLog.starting(preparedDirectory.directories, preparedDirectory.isInitialised);
    if (config.migrateFromEtcd)
      this.#createMixedNetwork = await (await import("@quorate/features/etcd-peers")).loadMixedNetwork();
  }

  #serveRepair(repair: PeerRepair): Promise<RepairResult> {
    this.#repair = repair;
    const ports = { ...this.#ports, logger: this.#context.logger, meter: silentMeter };
    return this.#listeners.serveRepair(repair, (onRemoved) =>
      (this.#ports.createNetwork ?? createPeerNetwork)({ ...this.#networkOptions(repair.identity), onRemoved }, ports),
    );
  }

  #memberPorts(prefixes: PrefixMetrics): MemberPorts {
    const { config, metrics } = this.#context;
    const flush = (): void => {
      this.#network?.flush();
      this.#listeners.clients.flush();
      this.#listeners.threads.flush();
    };
    const tracer = this.#context.tracing?.tracer("@quorate/server");
    return {
      ...this.#ports,
      logger: this.#context.logger,
      meter: createMeter(metrics),
      observe: observeCore(metrics, prefixes),
      tracer,
      verboseTracer: config.tracing?.isVerbose === true ? tracer : undefined,
      tracerOf: this.#context.tracing?.tracer,
      fatal: this.#context.crash,
      restart: (cause, options) => {
        flush();
        this.#context.restart(cause, options);
      },
      divertClients: (isDiverted) => this.#listeners.divertClients(isDiverted),
      tokens: openTokens(
        config.auth.tokens,
        { ...this.#ports, logger: this.#context.logger, readFile: readFileSync },
        config.memory,
      ),
      passwords: new Passwords({ cost: config.auth.bcryptCost, atOnceMax: Math.max(1, availableParallelism() - 1) }),
      certificates: this.#listeners.certificates.list,
      processCondition: () => processCondition(config, this.#listeners, this.#spaces(), this.#member?.core.live),
      settingsCatalog: settingsCatalog(config.localSettings, (settings) => {
        this.#context.logger.level = settings.logLevel;
        this.#context.tracing?.setSamplingRate(settings.samplingPerMillion);
        this.#listeners.threads.followSettings(settings);
      }),
      // Guards against a `--force-new-cluster` that was left in the configuration.
      confirmForce: this.#host.confirmForce,
      connect: (self, state) => this.#connect(self, state),
      openWitness: lazyWitnessStores(config.s3),
      hasFreeSpace: () => this.#diskSpace.hasFreeSpace(),
      freeDiskBytes: () => this.#diskSpace.freeBytes(),
      measureFreeBytes: () => this.#diskSpace.check().then(() => this.#diskSpace.freeBytes()),
      cpuLimit: this.#cpuLimit,
      workTime: measureWorkTime(),
      threadUsage: readThreadUsage,
      isShortOfCpu: () => this.#runtime?.isShortOfCpu === true,
      memoryGauge: {
        pressure: () => this.#runtime?.guard.pressure ?? "none",
        unsentBytes: () => this.#listeners.clients.unsentBytes(),
        // Closes the connection of a client that has read nothing for `stalledMs`.
        dropStalled: (stalledMs) => this.#listeners.clients.dropStalled(stalledMs),
        allocated: (bytes) => this.#runtime?.guard.allocated(bytes),
        receivingSnapshot: () => this.#runtime?.receivingSnapshot(),
      },
      revisionMetadataFile: openRotatingFile(join(this.#directories.member, "changes")),
      // Flush the output of an iteration at its end. Otherwise it would wait until the event loop has polled all
      // sockets again.
      turn: (run, after) =>
        this.#ports.turn(() => {
          run();
          flush();
          this.#runtime?.afterWork();
        }, after),
    };
  }

  fail(error: Error): void {
    (this.#member?.fail ?? this.#context.crash)(error);
  }

  #monitorMemory(member: Member): void {
    const { config, metrics } = this.#context;
    if (this.#runtime !== undefined) {
      this.#runtime.opened(member.state.mvcc, member.core.availability);
      process.on("worker", this.#runtime.guard.onThreadStart);
      this.#threadPriorityTimer = useBatchSchedulingForBackgroundThreads(this.#ports.clock);
    }
    const transport = () => ({
      requestBytes: this.#listeners.clients.requestBytes(),
      unsentBytes: this.#listeners.clients.unsentBytes(),
    });
    collectMemory(metrics, { budget: config.memory, member, guard: this.#runtime?.guard, transport });
  }

  async #refuseToServe(error: Error): Promise<void> {
    if (this.#isEnding) return;
    await this.close();
    this.#resolveEnded(failureOfStart(error, this.#context.config));
  }

  /** A new single-member cluster may be a member that has lost its data, so it gives former peers time to dial it. */
  async #awaitFirstContact({ state }: Member): Promise<void> {
    const { config, logger } = this.#context;
    const isNewAndAlone = this.#preparedDirectory?.isInitialised === false && state.membership.known().length === 1;
    const waitMs = isNewAndAlone && !this.#isEnding ? peerContactWaitMs(config.bootstrap) : 0;
    if (waitMs === 0) return;
    logger.info("waiting for calls from an existing cluster before serving a new one", { wait: `${waitMs / 1000}s` });
    this.#quorumTimer?.cancel();
    await new Promise<void>((resolve) => {
      this.#quorumTimer = this.#ports.clock.after(waitMs, resolve);
    });
  }

  /** A member that finds no leader opens its client ports all the same: operators need its status and diagnosis. */
  #awaitQuorum(member: Member): void {
    this.#quorumTimer = this.#ports.clock.after(quorumWaitElections * this.#context.config.raft.electionMs, () => {
      if (this.#isReady) return;
      if (member.canServeLocally()) this.#serve(member, "no-quorum").catch(this.#context.crash);
      else this.#awaitQuorum(member);
    });
  }

  /** Opens the client ports. A member that opened them without a quorum comes here again when it is ready. */
  async #serve(member: Member, readiness: Readiness): Promise<void> {
    const { config, lifecycleLog } = this.#context;
    const isChecked = config.checksDataAtStart && !this.#isEnding;
    // The peers whose data has a different hash than this member's.
    const differing = isChecked ? await member.core.corruptionCheck.findDifferences() : [];
    if (differing.length === 0 && !this.#isEnding) await this.#ports.beforeServing?.(member);
    if (this.#isEnding || this.#isReady) return;
    if (differing.length > 0) {
      await this.close();
      return this.#resolveEnded(this.#inconsistencyFailure(member, differing));
    }
    member.reportReadiness("no-quorum");
    this.#listeners.clients.open();
    this.#listeners.threads.open("no-quorum");
    this.#listeners.view.clientPortsOpened();
    // Checked even without a leader, since changed peer URLs on all members may be the reason that there is none.
    this.#checkPeerUrls(member);
    if (readiness === "no-quorum") return lifecycleLog.servingWithoutQuorum(member.id);
    this.#isReady = true;
    // A rolling restart goes on when this member says that it is ready, so it must first have caught up.
    await member.core.caughtUp();
    if (this.#isEnding) return;
    this.#checkS3Endpoint(member);
    member.reportReadiness("ready");
    this.#listeners.threads.open("ready");
    lifecycleLog.ready();
    for (const plan of config.clientListeners) lifecycleLog.servingClients(plan);
    this.#resolveReady();
  }

  #checkGeneratedCertificate({ id, state: { membership } }: Member): StartFailure | undefined {
    const hasPeers = membership.known().some((one) => one.id !== id);
    return hasPeers ? checkGeneratedCertificate(this.#context.config) : undefined;
  }

  /**
   * Only a member that has caught up knows whether its cluster has a witness, a tie-breaking bucket that also uses the
   * S3 endpoint.
   */
  #checkS3Endpoint({ state }: Member): void {
    const { config, logger } = this.#context;
    const isUsed = config.backup !== undefined || state.membership.witness !== undefined;
    if (config.s3.endpoint === undefined || isUsed) return;
    logger.warn("--backup-s3-endpoint is set without --backup-url, so this member makes no backup", {
      advice: "Set --backup-url, unless the endpoint is for a witness that you will add.",
    });
  }

  /** Warns if the advertised peer URLs differ from the member list. Peers keep dialing the URLs in the list. */
  #checkPeerUrls({ id, state }: Member): void {
    const listed = state.membership.get(id);
    const advertised = this.#context.config.bootstrap.advertisedPeerUrls.map(({ text }) => text);
    if (listed === undefined || hasPeerUrls(listed, advertised)) return;
    this.#context.lifecycleLog.peerUrlMismatch(listed);
  }

  /** @see etcd 3.7.1, where the database cannot be opened when it cannot be locked. */
  async #keepInMemory(path: string): Promise<StartFailure | undefined> {
    const { logger } = this.#context;
    try {
      this.#memoryLockedFile = await MemoryLockedFile.lock(path, { clock: this.#ports.clock, logger });
      return undefined;
    } catch (error) {
      const reason = codeOf(error) === undefined && error instanceof Error ? error.message : reasonOf(error);
      const advice = "a process may lock as much as LimitMEMLOCK= of its unit, or ulimit -l, says";
      return panic("failed to open database", { path, error: `mlock error: ${reason} (${advice})` });
    }
  }

  #inconsistencyFailure(member: Member, from: readonly MemberId[]): StartFailure {
    const failure = fatal("checkInitialHashKV failed", {
      error: `${member.id.toString(16)} found data inconsistency with peers`,
      "different-member-ids": from.map((id) => id.toString(16)),
    });
    const compare = 'Compare the running members with "quoratectl endpoint hashkv"';
    return withAdvice(failure, `${compare}. ${replaceOrRestoreAdvice(this.#context.config, "they agree")}`);
  }

  #networkOptions(self: Readonly<{ member: MemberId; cluster: ClusterId }>) {
    const { config, logger } = this.#context;
    return {
      self: self.member,
      cluster: self.cluster,
      version: { server: serverVersion, minCluster: minClusterVersion },
      tls: { ...peerTlsOf(config, { logger }), serverName: this.#host.peerServerName },
      limits: {
        ...peerLimitsFor(config.limits.requestBytesMax).network,
        keepAliveTimeoutMs: config.raft.writeTimeoutMs,
      },
      isRemoved: (member: MemberId) => this.#member?.state.membership.shouldDisconnect(member) === true,
      onRemoved: (by: MemberId) => {
        const core = this.#member?.core;
        // The peer `by` reports that this member was removed. The core decides whether to trust that report.
        if (core?.believesRemoval(by) === true) core.removal.wasRemoved();
      },
    };
  }

  #connect(self: Readonly<{ member: MemberId; cluster: ClusterId }>, state: MemberState): GrpcPeerNetwork {
    const { config, logger, metrics } = this.#context;
    this.#context.tracing?.addAttributes((span) => memberAttributes(state, span));
    const options = this.#networkOptions(self);
    const ports = { ...this.#ports, logger, meter: createMeter(metrics) };
    const nativeNetwork = (this.#ports.createNetwork ?? createPeerNetwork)(options, ports);
    if (state.compatibility.isMigrating)
      this.#mixedNetwork = this.#createMixedNetwork?.({ nativeNetwork, options, state, config }, ports);
    else {
      const httpGet = (url: string) => askPeer(url, { timeoutMs: 2000, tls: options.tls });
      this.#etcdProbeTimer = watchUnreachablePeers(
        { state, network: nativeNetwork, httpGet, foundEtcd: etcdPeerRejectionLogger(ports) },
        ports,
      );
    }
    const network = this.#mixedNetwork ?? nativeNetwork;
    network.register(this.#listeners.peerServices);
    this.#network = network;
    return network;
  }

  /** Ends a member that was removed from its cluster. It cannot start again with this data. */
  #onRemoved(): void {
    const { config, logger } = this.#context;
    logger.warn("server error", { error: "the member has been permanently removed from the cluster" });
    logger.warn("data-dir used by this member must be removed", {
      advice: `To join the cluster again, ${emptyDirectoriesAdvice(config)}, ${addMemberAdvice(config)} (if the member has been added again already, only start it).`,
    });
    this.#isEnding = true;
    this.#resolveEnded(undefined);
  }

  /** Ends streams at once, gives unary calls the request timeout, and closes all files. */
  async stop(): Promise<void> {
    this.#isEnding = true;
    this.#listeners.view.stopping();
    await this.#member?.transferLeadership();
    this.#member?.endStreams();
    this.#listeners.threads.endStreams();
    await this.#listeners.stopClients({ graceMs: this.#context.config.limits.requestTimeoutMs });
    await this.close();
  }

  /** Closes whatever is open, in the reverse order of the start. */
  async close(): Promise<void> {
    this.#isEnding = true;
    this.#quorumTimer?.cancel();
    this.#etcdProbeTimer?.cancel();
    this.#listeners.view.stopping();
    this.#threadPriorityTimer?.cancel();
    this.#runtime?.stop();
    if (this.#runtime !== undefined) process.off("worker", this.#runtime.guard.onThreadStart);
    this.#cpuLimit.cancel();
    await this.#listeners.stopClients({ graceMs: 0 });
    await Promise.all([this.#member?.stop(), this.#listeners.audit?.close()]);
    this.#memoryLockedFile?.stop();
    await this.#network?.stop();
    this.#preparedDirectory?.lock.release();
    await this.#listeners.stopPeerAndMetrics();
  }
}
