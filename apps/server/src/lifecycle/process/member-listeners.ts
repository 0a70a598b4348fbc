import { unroutedResponse } from "@quorate/api/gateway";
import { rejectClientsAtPeerPort } from "@quorate/api/grpc";
import { type Clock, type MemberId, type Random, silentLogger, silentMeter } from "@quorate/common";
import type { Turn } from "@quorate/core/contract";
import { historyPath, type PeerHistory } from "@quorate/core/origin";
import type { EtcdPages } from "@quorate/features/etcd-peers";
import { createMeter } from "@quorate/telemetry";
import {
  type GrpcPeerNetwork,
  GrpcServices,
  type HttpHandler,
  type ListenerOptions,
  type ListenerPorts,
} from "@quorate/transport";
import { RefusedPeers } from "../../certificates/refused-peers.js";
import { ensureSelfSignedCertificate } from "../../certificates/self-signed.js";
import { ClientServer } from "../../serving/connections/client-server.js";
import type { ListenerPlan } from "../../config/config.js";
import { httpPolicy } from "../../config/listener-policy.js";
import { serverVersion } from "../../config/usage.js";
import { pathErrorAdvice } from "../../failure/advice.js";
import { discoveryFailed, StartFailureError, type StartFailure, withAdvice } from "../../failure/start-failure.js";
import { reasonOf } from "../../failure/system-error.js";
import type { ProcessInfo } from "../../serving/http/debug-pages.js";
import { etcdPeerRejectionLogger } from "../../serving/http/etcd-rejection.js";
import type { HealthPorts } from "../../serving/http/health-page.js";
import { createClientHandler, createMetricsHandler } from "../../serving/http/http-handler.js";
import { monitoringCalls } from "../../serving/http/monitoring-calls.js";
import { DeferredMemberView } from "../../serving/http/deferred-member-view.js";
import { createPeerHandler, type EtcdPeerHandling, peerCalls } from "../../serving/http/peer-pages.js";
import type { Wait } from "../../serving/http/profiles.js";
import { CertificateInventory, certificateFilesOf } from "../../serving/listen/certificate-inventory.js";
import { type ConnectionLimits, connectionLimits } from "../../serving/listen/connection-limits.js";
import { checkCertificates } from "../../serving/listen/check-certificates.js";
import { listenerOptions, type OpenListener, openListeners } from "../../serving/listen/open-listeners.js";
import type { Member } from "../../member/member.js";
import { collectCertificates } from "../../metrics/collect-certificates.js";
import { realConsoleFiles } from "../../ports/console-files.js";
import type { PeerRepair } from "../start/peer-repair.js";
import type { RepairResult } from "../start/host.js";
import { ApiThreads } from "../../serving/threads/api-threads.js";
import type { StartContext } from "./daemon.js";
import { MemberAudit } from "./member-audit.js";
import { serveRepair } from "./serve-repair.js";

export type ListenerDependencies = Readonly<{
  clock: Clock;
  random: Random;
  /** Runs a callback at the end of the current event loop iteration. */
  turn: Turn;
  wait: Wait;
  process: ProcessInfo;
}>;

/** The data that the peer port serves. It becomes available when the member is open. */
type PeerPortSources = Readonly<{
  member(): Member | undefined;
  /** The HTTP routes of etcd's peer protocol, during a migration from etcd. */
  etcdPages(): EtcdPages | undefined;
  /** What this member remembers of the others. A starting peer fetches it to find out whether it has lost data. */
  history(): PeerHistory | undefined;
}>;

/** The peer, client and metrics listeners of a member. They are bound before its data directory is opened. */
export class MemberListeners {
  /** With `borrowsMessages`, a handler receives a view into the connection's read buffer instead of a copy. */
  readonly peerServices = new GrpcServices({ borrowsMessages: true });
  readonly clients: ClientServer;
  readonly threads: ApiThreads;
  readonly certificates: CertificateInventory;
  /** Present with `--audit-log`. */
  readonly audit: MemberAudit | undefined;
  readonly refusedPeers: RefusedPeers;
  /** What the HTTP endpoints know of the member. It exists before the member is open. */
  readonly view: DeferredMemberView;
  /** A random ID that the peer port reports, by which this process recognizes itself behind a URL. */
  readonly instanceId: string;
  readonly #context: StartContext;
  readonly #ports: ListenerDependencies;
  readonly #peerPortSources: PeerPortSources;
  readonly #peerAndMetricsListeners: OpenListener[] = [];
  readonly #connectionLimits: ConnectionLimits;

  constructor(context: StartContext, ports: ListenerDependencies, peerPortSources: PeerPortSources) {
    this.#context = context;
    this.#ports = ports;
    this.#peerPortSources = peerPortSources;
    const { config, logger, metrics, tracing, crash: fatal } = context;
    rejectClientsAtPeerPort(this.peerServices, { clock: ports.clock, logger });
    const counts = {
      clients: config.clientListeners.length,
      peers: config.peerListeners.length,
      metrics: config.metricsListeners.length,
    };
    this.#connectionLimits = connectionLimits(ports.process.fileDescriptorLimit(), counts, config.apiThreads);
    this.instanceId = Buffer.from(ports.random.bytes(16)).toString("hex");
    const connectionLimit = this.#connectionLimits.clients;
    this.view = new DeferredMemberView({ serverVersion, waitMs: config.limits.requestTimeoutMs }, ports);
    const pages = this.#clientPages();
    const tracer = tracing?.tracer("@quorate/transport");
    this.refusedPeers = new RefusedPeers(ports.clock);
    this.certificates = new CertificateInventory(certificateFilesOf(config), ports.clock);
    const { observeClient, recordClient, list } = this.certificates;
    collectCertificates(metrics, list);
    const audit = config.audit && new MemberAudit(config.audit, context, ports.clock);
    this.audit = audit;
    this.clients = new ClientServer(config, {
      ...ports,
      logger,
      metrics,
      tracer,
      pages,
      connectionLimit,
      observeClient,
      auditor: audit?.createAuditor(),
    });
    this.threads = new ApiThreads(config, {
      ...ports,
      tracer: tracing?.tracer("@quorate/server"),
      logger,
      metrics,
      pages,
      connectionLimit,
      fatal,
      recordClient,
      audit,
    });
  }

  /** @throws StartFailureError. */
  async open(): Promise<void> {
    const failure = (await this.#makeCertificates()) ?? (await this.#listen());
    if (failure !== undefined) throw new StartFailureError(failure);
  }

  /** Tests the peer port of a member that is about to take part in a migration from etcd. Call it before `open`. */
  async checkMigration(): Promise<StartFailure | undefined> {
    const { config, logger } = this.#context;
    const { checkMigration } = await import("../start/check-migration.js");
    return (await this.#makeCertificates()) ?? checkMigration(config, { ...this.#ports, logger, meter: silentMeter });
  }

  /** The checks of a migration for a member without data, which learns only from its peers that they run etcd. @throws StartFailureError. */
  async checkBeforeJoiningEtcd(): Promise<void> {
    await this.stopClients({ graceMs: 0 });
    await this.stopPeerAndMetrics();
    const failure =
      (await checkCertificates(this.#context.config, { logger: silentLogger }, true)) ??
      (await this.checkMigration()) ??
      (await this.#listen());
    if (failure !== undefined) throw new StartFailureError(failure);
  }

  /** Closes the listeners, runs a repair that uses their addresses, and opens them again. @throws StartFailureError. */
  async serveRepair(
    repair: PeerRepair,
    connect: (onRemoved: (by: MemberId) => void) => GrpcPeerNetwork,
  ): Promise<RepairResult> {
    await this.stopClients({ graceMs: 0 });
    await this.stopPeerAndMetrics();
    // A string is the result of the repair. Anything else is a failure to listen.
    const end = await serveRepair(repair, this.#context, {
      ...this.#ports,
      connectionLimit: this.#connectionLimits.clients,
      connect,
      peerOptions: (plan, http) => this.#peerOptions(plan, http),
      metricsOptions: (plan, http) => this.#metricsOptions(plan, http),
    });
    if (typeof end !== "string") throw new StartFailureError(end);
    const failure = await this.#listen();
    if (failure !== undefined) throw new StartFailureError(failure);
    return end;
  }

  /** Closes the peer and metrics ports. */
  async stopPeerAndMetrics(): Promise<void> {
    await Promise.all(this.#peerAndMetricsListeners.splice(0).map(({ listener }) => listener.stop({ graceMs: 0 })));
  }

  /** Starts or stops turning clients away, so that they use other members. */
  divertClients(isDiverted: boolean): void {
    this.view.divert(isDiverted);
    this.clients.divert(isDiverted);
    this.threads.divert(isDiverted);
  }

  async stopClients(options: { graceMs: number }): Promise<void> {
    await Promise.all([this.clients.stop(options), this.threads.stop(options)]);
  }

  async #makeCertificates(): Promise<StartFailure | undefined> {
    const { config, logger } = this.#context;
    try {
      for (const tls of [config.peerTls, config.tls]) {
        if (tls?.selfSigned === undefined) continue;
        await ensureSelfSignedCertificate(tls.selfSigned, { ...this.#ports, logger });
      }
    } catch (error) {
      const reason = reasonOf(error);
      return withAdvice(discoveryFailed(`could not get certs: ${reason}`), pathErrorAdvice(config.dataDir, reason));
    }
    return undefined;
  }

  async #listen(): Promise<StartFailure | undefined> {
    const { config, lifecycleLog } = this.#context;
    const ports = this.#listenerPorts();
    // Load the files now, so that the inventory keeps their last good state as the listeners do.
    this.certificates.list();
    const { member, etcdPages } = this.#peerPortSources;
    const health = this.#healthPorts();
    const peerPorts = { ...health, instanceId: this.instanceId };
    const etcd: EtcdPeerHandling = {
      pages: () => (config.migrateFromEtcd && member() === undefined ? "starting" : etcdPages()),
      onRejected: etcdPeerRejectionLogger(ports),
    };
    const peerPages = createPeerHandler(peerPorts, member, etcd);
    const httpCalls = peerCalls(peerPorts, member, etcd);
    const peerHandler: HttpHandler = (request, info, body) => {
      const history =
        info.method === "GET" && request.url.endsWith(historyPath) ? this.#peerPortSources.history() : undefined;
      return history === undefined ? peerPages(request, info, body) : new Response(JSON.stringify(history));
    };
    const metricsHandler = createMetricsHandler(health);
    const failure =
      (await openListeners(
        {
          kind: "peer",
          plans: config.peerListeners,
          optionsFor: (plan) => ({ ...this.#peerOptions(plan, peerHandler), httpCalls }),
        },
        this.#peerAndMetricsListeners,
        ports,
      )) ??
      (await this.#listenToClients()) ??
      (await openListeners(
        {
          kind: "metrics",
          plans: config.metricsListeners,
          optionsFor: (plan) => ({ ...this.#metricsOptions(plan, metricsHandler), httpCalls: monitoringCalls(health) }),
        },
        this.#peerAndMetricsListeners,
        ports,
      ));
    if (failure === undefined) for (const plan of config.metricsListeners) lifecycleLog.servingMetrics(plan);
    return failure;
  }

  async #listenToClients(): Promise<StartFailure | undefined> {
    const { clientListeners } = this.#context.config;
    // A plan describes one socket to listen on. The API threads serve some of them, and the main thread serves the
    // rest.
    const shared = await this.threads.choosePlans(clientListeners);
    const mainThreadPlans = clientListeners.filter((plan) => !shared.includes(plan));
    return (await this.clients.listen(mainThreadPlans)) ?? this.threads.listen(shared);
  }

  /** The handler for HTTP requests on client ports that are not RPCs. */
  #clientPages(): HttpHandler {
    const health = this.#healthPorts();
    const { process, wait } = this.#ports;
    return createClientHandler(httpPolicy(this.#context.config), {
      ...health,
      process,
      wait,
      unroutedResponse,
      console: { files: realConsoleFiles, clientUrls: () => health.member.clientUrls() },
    });
  }

  #healthPorts(): HealthPorts {
    const { metrics, logger } = this.#context;
    return { member: this.view, metrics, logger };
  }

  #listenerPorts(): ListenerPorts {
    const { clock, random } = this.#ports;
    const { logger, metrics, tracing } = this.#context;
    const ports = { clock, random, logger, meter: createMeter(metrics) };
    return tracing === undefined ? ports : { ...ports, tracer: tracing.tracer("@quorate/transport") };
  }

  #peerOptions(plan: ListenerPlan, http: HttpHandler): ListenerOptions {
    const options = listenerOptions(this.#context.config, "peer", plan, this.#context);
    const onHandshakeFailed = this.refusedPeers.record;
    // `room` is the limit on the number of connections.
    return { ...options, services: this.peerServices, http, onHandshakeFailed, room: this.#connectionLimits.peers };
  }

  #metricsOptions(plan: ListenerPlan, http: HttpHandler): ListenerOptions {
    const { config, logger } = this.#context;
    const { observeClient } = this.certificates;
    return {
      ...listenerOptions(config, "metrics", plan, { logger, observeClient }),
      http,
      room: this.#connectionLimits.metrics,
    };
  }
}
