import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { ApiLayer } from "@quorate/api/grpc";
import { assert, collectGarbage, RealRandom } from "@quorate/common";
import { bufferBound } from "@quorate/common/internal";
import { schedulingOf, type ToCore } from "@quorate/core/contract";
import { Flows, Scheduler } from "@quorate/core/schedule";
import { RequestIds } from "@quorate/core/wire";
import { type AuditEvent, CallAuditor } from "@quorate/features/audit";
import { ThreadLoad } from "@quorate/features/usage";
import {
  type AppLogger,
  createLogger,
  createMetrics,
  type LogOutput,
  type Metrics,
  startTracing,
  type Tracing,
} from "@quorate/telemetry";
import { ConnectionRoom } from "@quorate/transport";
import { ClientServer } from "../connections/client-server.js";
import { observeClients } from "../listen/observe-clients.js";
import { observeCore } from "../../metrics/observe-core.js";
import { ApiServices } from "../../member/api-services.js";
import { sumOfLoads } from "../../metrics/collect-traffic.js";
import { countedMethods } from "../../metrics/daemon-metrics.js";
import { ThreadClock } from "../../ports/thread-clock.js";
import { realTurn } from "../../ports/turn.js";
import { LocalReads } from "./local-reads.js";
import { readResponses } from "./packed-responses.js";
import { RequestPacker } from "./packed-requests.js";
import { PendingCalls } from "./pending-calls.js";
import { RemoteTraceStore } from "./remote-trace-store.js";
import { RemotePages } from "./remote-pages.js";
import type { FromApiThread, ApiThreadData, ToApiThread } from "./thread-messages.js";
import { ThreadWaits } from "./thread-waits.js";

/**
 * The calls that may wait before a thread pauses flooding connections: one for each `limitBytesEach` of the memory
 * limit, up to `max`. Each takes memory here and in the core.
 */
const waitingCalls = { max: 5000, limitBytesEach: 128 * 1024 };

const boundYoungBuffers = bufferBound("young");

/**
 * A worker thread that serves client connections (`--front-threads`). It runs its own listeners and API layer, and
 * exchanges batches of requests and responses with the core on the main thread.
 */
class ApiThread {
  /** What the main thread has passed to this worker at its start. */
  readonly #data: ApiThreadData;
  readonly #port: MessagePort;
  readonly #requests = new RequestPacker();
  /** A flow, the unit of fair scheduling, has the requests of one user on one connection. */
  readonly #flows = new Flows();
  readonly #pendingCalls = new PendingCalls(this.#flows);
  readonly #scheduler: Scheduler;
  readonly #clock: ThreadClock;
  readonly #logger: AppLogger;
  readonly #metrics: Metrics;
  readonly #traceStore = new RemoteTraceStore({
    sendCall: (call) => this.#post({ kind: "ended", call }),
    requestStages: (id, call) => this.#post({ kind: "stages", id, call }),
  });
  /** Forwards HTTP requests that are not RPCs to the main thread. */
  readonly #pages = new RemotePages({
    sendRequest: (id, request) => this.#post({ kind: "page", id, request }),
    cancel: (id) => this.#post({ kind: "page-gone", id }),
  });
  readonly #auditEvents: AuditEvent[] = [];
  #tracing: Tracing | undefined;
  #waits: ThreadWaits | undefined;
  #clientServer: ClientServer | undefined;
  #api: ApiLayer | undefined;
  /** Serves range requests on this thread, from a read replica of the store. */
  #localReads: LocalReads | undefined;
  #isFlushScheduled = false;
  #services: ApiServices | undefined;

  constructor(data: ApiThreadData, port: MessagePort) {
    const { config } = data;
    this.#data = data;
    this.#port = port;
    this.#clock = new ThreadClock(data.clockOriginMs);
    const affordableCalls = Math.ceil(config.memory.limitBytes / config.apiThreads / waitingCalls.limitBytesEach);
    const queuedMax = Math.min(waitingCalls.max, affordableCalls);
    const scheduling = { ...schedulingOf({}), queuedMax };
    this.#scheduler = new Scheduler(scheduling, { clock: this.#clock, turn: realTurn, recordWait: () => {} });
    // The scheduler counts the calls that wait in the core, also reads, toward the bound of its queue.
    this.#scheduler.writes = this.#pendingCalls;
    const outputs: LogOutput = {
      // The main thread writes the log. `facts` is the line's metadata, such as its level.
      write: (line, metadata) => this.#post({ kind: "line", line, facts: metadata }),
      close: () => {},
    };
    this.#logger = createLogger({ ...config.log, outputs });
    this.#metrics = createMetrics({ grpcMethods: countedMethods(), isExtensive: config.metrics.isExtensive });
  }

  async listen(): Promise<void> {
    const { config, plans, connectionLimit } = this.#data;
    this.#tracing =
      config.tracing === undefined ? undefined : await startTracing(config.tracing, { logger: this.#logger });
    this.#waits =
      this.#tracing && new ThreadWaits({ clock: this.#clock, tracer: this.#tracing.tracer("@quorate/server") });
    this.#clientServer = new ClientServer(config, {
      clock: this.#clock,
      random: new RealRandom(),
      turn: realTurn,
      logger: this.#logger,
      metrics: this.#metrics,
      tracer: this.#tracing?.tracer("@quorate/transport"),
      pages: this.#pages.handle,
      threads: config.apiThreads,
      auditor:
        config.audit &&
        new CallAuditor((event) => {
          this.#auditEvents.push(event);
          this.#scheduleFlush();
        }),
      connectionLimit: new ConnectionRoom(connectionLimit),
      observeClient: observeClients(
        (observation) => this.#post({ kind: "client-certificate", observation }),
        this.#clock,
      ),
    });
    const failure = await this.#clientServer.listen(plans);
    this.#port.on("message", (message: ToApiThread) => this.#receive(message));
    this.#post({ kind: "listening", failure });
  }

  #receive(message: ToApiThread): void {
    if (message instanceof ArrayBuffer) {
      readResponses(message, (response) => {
        this.#waits?.handlingResponse(response);
        this.#pendingCalls.onResponse(response);
        if (this.#localReads?.receive(response) !== true) this.#api?.receive(response);
      });
      this.#scheduler.writesDequeued();
      this.#clientServer?.flush();
      this.#boundBuffers();
      return;
    }
    switch (message.kind) {
      case "waits":
        return this.#waits?.received(message);
      case "join":
        return this.#attach(message);
      case "open":
        this.#services?.reportReadiness(message.readiness);
        return this.#clientServer?.open();
      case "divert":
        return this.#clientServer?.divert(message.isDiverted);
      case "collect-garbage":
        return collectGarbage(message.scope);
      case "resized":
        Object.assign(this.#data.config.memory, message.memory);
        return this.#clientServer?.onMemoryBudgetChanged();
      case "settings":
        this.#logger.level = message.settings.logLevel;
        return this.#tracing?.setSamplingRate(message.settings.samplingPerMillion);
      case "count":
        return void this.#reportMetrics();
      case "page":
        return this.#pages.onResponse(message.id, message.response);
      case "stages":
        return this.#traceStore.onStages(message.id, message.stages);
      case "end-streams":
        return this.#services?.endStreams();
      case "stop":
        return void this.#stop(message);
    }
  }

  #attach({ member, startMs, store }: Extract<ToApiThread, { kind: "join" }>): void {
    const { config, threadSlot } = this.#data;
    const { auth, memory } = config;
    const limits = {
      ...config.limits,
      get heapShareBytes() {
        return memory.heapBytes / config.apiThreads;
      },
    };
    const ports = { clock: this.#clock, logger: this.#logger };
    const ids = new RequestIds(member, startMs, threadSlot);
    const observe = observeCore(this.#metrics);
    const api = new ApiLayer(
      { link: this.#link, ids, memory: this.#traceStore },
      { limits, auth, memory },
      { ...ports, observe, tracer: this.#tracing?.tracer("@quorate/server") },
    );
    const services = new ApiServices(api, ports);
    this.#clientServer?.attach(api, (all) => services.register(all), {
      scheduler: this.#scheduler,
      flows: this.#flows,
    });
    const unsentBytesMax = memory.responseBytes / (4 * config.apiThreads);
    this.#localReads = new LocalReads(
      store,
      {
        ...ports,
        ids,
        sendToCore: (message) => this.#queueRequest(message),
        scheduleFlush: () => this.#scheduleFlush(),
        respond: (message) => api.receive(message),
        isAuthDisabled: () => !api.state.isAuthEnabled,
        isTraced: (serial) => api.isTraced(serial),
        hasMemory: () => (this.#clientServer?.unsentBytes() ?? 0) < unsentBytesMax,
        rangeServed: observe.rangeServed,
        recordLoad: new ThreadLoad(this.#clock, (period) => this.#post({ kind: "load", period })).served,
      },
      config.memory.replicaCacheBytes,
    );
    this.#api = api;
    this.#services = services;
  }

  /** The link to the core. All requests of one event loop iteration are posted as one batch. */
  readonly #link = {
    send: (message: ToCore): void => {
      if (this.#localReads?.intercept(message) !== true) this.#queueRequest(message);
    },
  };

  #queueRequest(message: ToCore): void {
    this.#scheduleFlush();
    this.#pendingCalls.onRequest(message);
    if (message.kind === "cancel") this.#scheduler.writesDequeued();
    this.#requests.add(message);
    this.#waits?.sendingRequest(message);
  }

  #scheduleFlush(): void {
    if (this.#isFlushScheduled) return;
    this.#isFlushScheduled = true;
    realTurn(this.#flushRequests);
  }

  #boundBuffers(): void {
    boundYoungBuffers(this.#data.config.memory.youngBufferBytes);
  }

  readonly #flushRequests = (): void => {
    this.#localReads?.flush();
    this.#boundBuffers();
    this.#isFlushScheduled = false;
    this.#flushAuditEvents();
    if (this.#requests.isEmpty) return;
    const waits = this.#waits?.take();
    if (waits !== undefined) this.#post(waits);
    const packed = this.#requests.take();
    this.#port.postMessage(packed, [packed]);
  };

  /** The audit log must learn of a request before the core runs it. */
  #flushAuditEvents(): void {
    if (this.#auditEvents.length > 0) this.#post({ kind: "audit", events: this.#auditEvents.splice(0) });
  }

  async #reportMetrics(): Promise<void> {
    const counts = await this.#metrics.takeCounts();
    const load = this.#clientServer?.load() ?? sumOfLoads([]);
    const activeSeconds = performance.eventLoopUtilization().active / 1000;
    this.#post({
      kind: "counted",
      counts,
      load,
      // `ownReads` counts the ranges that this thread has served itself.
      totals: { activeSeconds, ownReads: this.#localReads?.servedCount ?? 0 },
    });
  }

  async #stop({ graceMs }: { graceMs: number }): Promise<void> {
    await this.#clientServer?.stop({ graceMs });
    this.#api?.stop();
    this.#flushAuditEvents();
    this.#localReads?.close();
    await this.#tracing?.shutdown();
    await this.#reportMetrics();
    this.#post({ kind: "stopped" });
  }

  #post(message: FromApiThread): void {
    this.#port.postMessage(message);
  }
}

assert(parentPort !== null, "a front thread is started by the main thread");
// An exception here ends the thread, and thereby fails the member's start.
void new ApiThread(workerData as ApiThreadData, parentPort).listen();
