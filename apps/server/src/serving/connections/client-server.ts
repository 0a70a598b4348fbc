import { Gateway } from "@quorate/api/gateway";
import { type ApiLayer, logRequestStats, registerInterceptors } from "@quorate/api/grpc";
import type { Clock, Random, Tracer } from "@quorate/common";
import type { CpuLimit, Turn } from "@quorate/core/contract";
import type { CallAuditor } from "@quorate/features/audit";
import { type AppLogger, createMeter, type Metrics } from "@quorate/telemetry";
import {
  type ConnectionRoom,
  GrpcServices,
  type HttpHandler,
  type ListenerOptions,
  type ListenerPorts,
  LocalCaller,
} from "@quorate/transport";
import type { Config, ListenerPlan } from "../../config/config.js";
import { clientMemoryLimits, httpPolicy } from "../../config/listener-policy.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { ClientObserver } from "../listen/observe-clients.js";
import { listenerOptions, type OpenListener, openListeners } from "../listen/open-listeners.js";
import { CallMetrics } from "../../metrics/call-metrics.js";
import { type ClientLoad, collectTraffic } from "../../metrics/collect-traffic.js";
import { ConnectionBudget } from "./connection-budget.js";
import { ConnectionScheduler, type Scheduling } from "./connection-scheduler.js";
import { livenessOnly } from "./liveness-only.js";
import { WarningBudget } from "./warning-budget.js";

/**
 * When clients are diverted to other members, open streams are cut after this time, since they never end by themselves.
 */
const divertGraceMs = 500;
/**
 * The estimated CPU time of an HTTP page (a response that is no RPC), which is built asynchronously and cannot be
 * measured. `/metrics` takes longest.
 */
const pageCostMs = 1;
const probePaths = /^\/(health|livez|readyz)\b/;

/** The injected dependencies of `ClientServer`. */
export type ClientServerPorts = Readonly<{
  clock: Clock;
  random: Random;
  /** Runs a callback at the end of the current event loop iteration. */
  turn: Turn;
  logger: AppLogger;
  metrics: Metrics;
  tracer?: Tracer | undefined;
  /** Handles the HTTP requests on a client port that are not RPCs, such as `/health`. */
  pages: HttpHandler;
  /** The limit on client connections. */
  connectionLimit: ConnectionRoom;
  /** The number of threads among which the OS spreads the connections of these ports. Default 1. */
  threads?: number;
  /** Is notified of the certificates that clients present. */
  observeClient?: ClientObserver | undefined;
  /** Present with `--audit-log`. */
  auditor?: CallAuditor | undefined;
}>;

/**
 * The network server for clients on one thread: the listeners with their TLS, the gRPC services, the JSON gateway, and
 * the metrics and log lines of calls. It binds its ports before the member's data is opened, so that a port in use
 * fails the start early. The API layer is attached afterwards.
 */
export class ClientServer {
  /** The process's CPU quota. While the process is throttled, fewer slow calls are logged. */
  cpuLimit: CpuLimit | undefined;
  readonly #warnings = new WarningBudget();
  /** Counts calls. */
  readonly calls: CallMetrics;
  readonly #config: Config;
  readonly #ports: ClientServerPorts;
  // With `borrowsMessages`, a handler receives a view into the connection's input buffer instead of a copy.
  readonly #services = new GrpcServices({ borrowsMessages: true });
  readonly #gateway: Gateway;
  readonly #connectionScheduler: ConnectionScheduler;
  readonly #connectionBudget: ConnectionBudget;
  readonly #listeners: OpenListener[] = [];
  #api: ApiLayer | undefined;

  constructor(config: Config, ports: ClientServerPorts) {
    this.#config = config;
    this.#ports = ports;
    this.calls = new CallMetrics(ports.metrics);
    this.#connectionScheduler = new ConnectionScheduler(ports);
    const { clock, threads = 1 } = ports;
    this.#connectionBudget = new ConnectionBudget({
      clock,
      connectionBytes: () => config.memory.connectionBytes / threads,
      heapBytes: () => config.memory.heapBytes / threads,
      state: () => this.#api?.state,
      queuedRequests: () => this.#connectionScheduler.scheduling?.scheduler.backlog ?? 0,
    });
    this.#gateway = this.#openGateway();
  }

  /** Binds the ports. Connections are accepted, but not served until `open`. */
  listen(plans: readonly ListenerPlan[]): Promise<StartFailure | undefined> {
    const optionsFor = (plan: ListenerPlan): ListenerOptions => this.#optionsFor(plan);
    return openListeners({ kind: "client", plans, optionsFor }, this.#listeners, this.#listenerPorts());
  }

  /**
   * Attaches the API layer that handles calls.
   * @param register adds the gRPC methods.
   */
  attach(api: ApiLayer, register: (services: GrpcServices) => void, scheduling?: Scheduling): void {
    this.#api = api;
    this.#connectionScheduler.scheduling = scheduling;
    this.#ports.auditor?.attach(this.#services, api);
    registerInterceptors(this.#services, api, (call) => this.calls.onCallStart(call));
    register(this.#services);
    const listeners = this.#listeners.map(({ listener }) => listener);
    collectTraffic(this.#ports.metrics, { listeners, services: this.#services });
  }

  /** Counts the pending proposals and the open connections and streams. */
  load(): ClientLoad {
    const stats = this.#listeners.map(({ listener }) => listener.stats());
    return {
      proposals: this.#api?.pendingProposals ?? 0,
      connections: stats.reduce((sum, { connections }) => sum + connections, 0),
      streams: stats.reduce((sum, { streams }) => sum + streams, 0),
    };
  }

  /** Bytes of responses that are buffered because their clients have not read them yet. */
  unsentBytes(): number {
    let bytes = 0;
    for (const { listener } of this.#listeners) bytes += listener.unsentBytes();
    return bytes;
  }

  /** The memory budget has changed. */
  onMemoryBudgetChanged(): void {
    for (const { listener } of this.#listeners) listener.resize(clientMemoryLimits(this.#config));
  }

  /** Closes the connection of a client that has read nothing for `stalledMs`. @see Listener.dropStalled */
  dropStalled(stalledMs: number): boolean {
    return this.#listeners.some(({ listener }) => listener.dropStalled(stalledMs));
  }

  /** Bytes of requests that are being received or handled. */
  requestBytes(): number {
    const stats = this.#listeners.map(({ listener }) => listener.stats());
    return stats.reduce(
      // These are the bytes of incomplete or unread messages, of large requests in a handler, and of unparsed input.
      (sum, { heldBytes, handledBytes, inputBytes }) => sum + heldBytes + handledBytes + inputBytes,
      0,
    );
  }

  /** Starts serving the connections that were already accepted, and new ones. */
  open(): void {
    for (const { listener } of this.#listeners) listener.open();
  }

  /** While clients are diverted to other members, the ports serve only HTTP/1.1 and gRPC health checks. */
  divert(isDiverted: boolean): void {
    for (const { listener } of this.#listeners) {
      if (isDiverted) listener.suspendHttp2({ graceMs: divertGraceMs });
      else listener.resumeHttp2();
    }
  }

  /** Writes the buffered responses now, instead of at the end of this event loop iteration. */
  flush(): void {
    for (const { listener } of this.#listeners) listener.flush();
  }

  /** Stops accepting connections, gives running calls `graceMs` to finish, and closes all connections. */
  async stop({ graceMs }: { graceMs: number }): Promise<void> {
    await Promise.all(this.#listeners.splice(0).map(({ listener }) => listener.stop({ graceMs })));
  }

  #listenerPorts(): ListenerPorts {
    const { clock, random, logger, metrics, tracer } = this.#ports;
    const ports = { clock, random, logger, meter: createMeter(metrics) };
    return tracer === undefined ? ports : { ...ports, tracer };
  }

  #optionsFor(plan: ListenerPlan): ListenerOptions {
    return {
      ...listenerOptions(this.#config, "client", plan, this.#ports),
      services: this.#services,
      // `probes` answers health checks while clients are diverted, and refuses other calls. A gRPC client repeats a
      // refused call only once. With API threads it could reach another thread's listener and be refused again, so
      // `probes` is omitted.
      ...(this.#config.apiThreads ? {} : { probes: livenessOnly() }),
      scheduler: this.#connectionScheduler,
      http: this.#servePage,
      ...(this.#config.http.isGatewayOn ? { httpCalls: this.#gateway } : {}),
      startsPaused: true,
      // A call may start a trace even if its client has sent no trace context.
      tracesRoots: true,
      // `gate` limits the connections by their memory, and `room` by their number.
      gate: this.#connectionBudget,
      room: this.#ports.connectionLimit,
      onHandled: this.#onHandled,
    };
  }

  readonly #servePage: HttpHandler = async (request, info, body) => {
    if (!probePaths.test(info.target))
      await new Promise<void>((resolve) => this.#connectionScheduler.defer(info, resolve, pageCostMs));
    return this.#ports.pages(request, info, body);
  };

  readonly #onHandled: NonNullable<ListenerOptions["onHandled"]> = (call, code, startedMs, response) => {
    const { clock, logger, auditor } = this.#ports;
    auditor?.ended(call, code, response);
    const endedMs = clock.monotonicMs();
    const tookMs = endedMs - startedMs;
    this.#api?.recorder.onCallEnded(call, code, startedMs, endedMs);
    this.calls.onCallEnd(call, code, tookMs / 1000);
    if (code !== 0 && this.#api?.isAbandonedProposal(call) === true) this.calls.proposalAbandoned();
    // The client no longer waits, so the work that is still pending for this call can be dropped.
    if (code !== 0) this.#api?.abandon(call);
    // As in etcd, every request is logged at the level debug.
    const level = logger.level === "debug" ? "debug" : "warn";
    if (call.kind !== "unary" || (tookMs <= this.#config.limits.slowRequestMs && level === "warn")) return;
    const isOverloaded = this.cpuLimit?.isThrottled === true || this.#api?.failover.isServing === false;
    if (level === "warn" && !this.#warnings.take(endedMs, isOverloaded)) return;
    logRequestStats({ call, response, tookMs, endedWallMs: clock.wallMs() }, { logger, level });
  };

  #openGateway(): Gateway {
    const policy = httpPolicy(this.#config);
    const options = { services: this.#services, maxReceiveBytes: policy.messageBytesMax, onHandled: this.#onHandled };
    const caller = new LocalCaller({ ...options, tracesRoots: true }, this.#listenerPorts());
    const isAuthEnabled = (): boolean => this.#api?.state.isAuthEnabled === true;
    return new Gateway(policy, {
      caller,
      isAuthEnabled,
      defer: (run, peer) => this.#connectionScheduler.defer(peer, run),
      unsentBytes: () => this.unsentBytes(),
      onRefused: this.#ports.auditor?.refused.bind(this.#ports.auditor),
    });
  }
}
