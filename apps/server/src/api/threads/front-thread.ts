import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { assert, collectGarbage, RealRandom } from "@quorate/common";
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
import { ClientSide } from "../connections/client-side.js";
import type { ToCore } from "../../core/contract/core-link.js";
import { schedulingOf } from "../../core/contract/core-options.js";
import { Flows } from "../../core/schedule/flows.js";
import { Scheduler } from "../../core/schedule/scheduler.js";
import { RequestIds } from "../../core/wire/request-ids.js";
import { ThreadLoad } from "../../features/usage/thread-load.js";
import { Front } from "../grpc/front.js";
import { observeClients } from "../listen/observe-clients.js";
import { observeCore } from "../../metrics/observe-core.js";
import { FrontServices } from "../../lifecycle/member/front-services.js";
import { sumOfLoads } from "../../metrics/collect-traffic.js";
import { countedMethods } from "../../metrics/daemon-metrics.js";
import { ThreadClock } from "../../ports/thread-clock.js";
import { realTurn } from "../../ports/turn.js";
import { OwnReads } from "./own-reads.js";
import { readAnswers } from "./packed-answers.js";
import { QuestionPacker } from "./packed-questions.js";
import { PendingCalls } from "./pending-calls.js";
import { RemoteMemory } from "./remote-memory.js";
import { RemotePages } from "./remote-pages.js";
import type { FromFrontThread, FrontThreadData, ToFrontThread } from "./thread-messages.js";

/** Calls that may wait before a thread pauses flooding connections. Each takes memory here and in the core. */
const waitingCalls = { max: 5000, limitBytesEach: 128 * 1024 };

/**
 * A worker thread that serves client connections (`--front-threads`). It runs its own listeners and API layer, and
 * exchanges batches of requests and responses with the core on the main thread.
 */
class FrontThread {
  readonly #data: FrontThreadData;
  readonly #port: MessagePort;
  readonly #questions = new QuestionPacker();
  readonly #flows = new Flows();
  readonly #pending = new PendingCalls(this.#flows);
  readonly #scheduler: Scheduler;
  readonly #clock: ThreadClock;
  readonly #logger: AppLogger;
  readonly #metrics: Metrics;
  readonly #memory = new RemoteMemory({
    tell: (call) => this.#post({ kind: "ended", call }),
    ask: (id, call) => this.#post({ kind: "stages", id, call }),
  });
  readonly #pages = new RemotePages({
    ask: (id, request) => this.#post({ kind: "page", id, request }),
    forget: (id) => this.#post({ kind: "page-gone", id }),
  });
  #tracing: Tracing | undefined;
  #clients: ClientSide | undefined;
  #front: Front | undefined;
  #reads: OwnReads | undefined;
  #isAsking = false;
  #services: FrontServices | undefined;

  constructor(data: FrontThreadData, port: MessagePort) {
    const { config } = data;
    this.#data = data;
    this.#port = port;
    this.#clock = new ThreadClock(data.clockOriginMs);
    const affordable = Math.ceil(config.memory.limitBytes / config.frontThreads / waitingCalls.limitBytesEach);
    const queuedMax = Math.min(waitingCalls.max, affordable);
    const scheduling = { ...schedulingOf({}), queuedMax };
    this.#scheduler = new Scheduler(scheduling, { clock: this.#clock, turn: realTurn, recordWait: () => {} });
    this.#scheduler.writes = this.#pending;
    const outputs: LogOutput = {
      write: (line, facts) => this.#post({ kind: "line", line, facts }),
      close: () => {},
    };
    this.#logger = createLogger({ ...config.log, outputs });
    this.#metrics = createMetrics({ grpcMethods: countedMethods(), isExtensive: config.metrics.isExtensive });
  }

  async listen(): Promise<void> {
    const { config, plans, room } = this.#data;
    this.#tracing =
      config.tracing === undefined ? undefined : await startTracing(config.tracing, { logger: this.#logger });
    this.#clients = new ClientSide(config, {
      clock: this.#clock,
      random: new RealRandom(),
      turn: realTurn,
      logger: this.#logger,
      metrics: this.#metrics,
      tracer: this.#tracing?.tracer("@quorate/transport"),
      pages: this.#pages.handle,
      threads: config.frontThreads,
      room: new ConnectionRoom(room),
      observeClient: observeClients((sighting) => this.#post({ kind: "client-certificate", sighting }), this.#clock),
    });
    const failure = await this.#clients.listen(plans);
    this.#port.on("message", (message: ToFrontThread) => this.#receive(message));
    this.#post({ kind: "listening", failure });
  }

  #receive(message: ToFrontThread): void {
    if (message instanceof ArrayBuffer) {
      readAnswers(message, (answer) => {
        this.#pending.answered(answer);
        if (this.#reads?.receive(answer) !== true) this.#front?.receive(answer);
      });
      this.#scheduler.writesDequeued();
      this.#clients?.flush();
      return;
    }
    switch (message.kind) {
      case "join":
        return this.#join(message);
      case "open":
        this.#services?.reportReadiness(message.readiness);
        return this.#clients?.open();
      case "divert":
        return this.#clients?.divert(message.isDiverted);
      case "collect-garbage":
        return collectGarbage(message.scope);
      case "resized":
        Object.assign(this.#data.config.memory, message.memory);
        return this.#clients?.resized();
      case "count":
        return void this.#count();
      case "page":
        return this.#pages.answered(message.id, message.answer);
      case "stages":
        return this.#memory.answered(message.id, message.stages);
      case "end-streams":
        return this.#services?.endStreams();
      case "stop":
        return void this.#stop(message);
    }
  }

  #join({ member, startMs, store }: Extract<ToFrontThread, { kind: "join" }>): void {
    const { config, place } = this.#data;
    const { auth, memory } = config;
    const limits = {
      ...config.limits,
      get heapShareBytes() {
        return memory.heapBytes / config.frontThreads;
      },
    };
    const ports = { clock: this.#clock, logger: this.#logger };
    const ids = new RequestIds(member, startMs, place);
    const observe = observeCore(this.#metrics);
    const front = new Front(
      { link: this.#link, ids, memory: this.#memory },
      { limits, auth, memory },
      { ...ports, observe, tracer: this.#tracing?.tracer("@quorate/server") },
    );
    const services = new FrontServices(front, ports);
    this.#clients?.join(front, (all) => services.register(all), { scheduler: this.#scheduler, flows: this.#flows });
    const unsentBytesMax = memory.responseBytes / (4 * config.frontThreads);
    this.#reads = new OwnReads(
      store,
      {
        ...ports,
        ids,
        ask: (message) => this.#addQuestion(message),
        wake: () => this.#askSoon(),
        answer: (message) => front.receive(message),
        isOpenToAll: () => !front.state.isAuthEnabled,
        isTraced: (serial) => front.isTraced(serial),
        hasMemory: () => (this.#clients?.unsentBytes() ?? 0) < unsentBytesMax,
        ranged: observe.rangeServed,
        served: new ThreadLoad(this.#clock, (period) => this.#post({ kind: "load", period })).served,
      },
      config.memory.replicaCacheBytes,
    );
    this.#front = front;
    this.#services = services;
  }

  /** The link to the core. All requests of one event loop iteration are posted as one batch. */
  readonly #link = {
    send: (message: ToCore): void => {
      if (this.#reads?.take(message) !== true) this.#addQuestion(message);
    },
  };

  #addQuestion(message: ToCore): void {
    this.#askSoon();
    this.#pending.asked(message);
    if (message.kind === "cancel") this.#scheduler.writesDequeued();
    this.#questions.add(message);
  }

  #askSoon(): void {
    if (this.#isAsking) return;
    this.#isAsking = true;
    realTurn(this.#ask);
  }

  readonly #ask = (): void => {
    this.#reads?.leave();
    this.#isAsking = false;
    if (this.#questions.isEmpty) return;
    const packed = this.#questions.take();
    this.#port.postMessage(packed, [packed]);
  };

  async #count(): Promise<void> {
    const counts = await this.#metrics.takeCounts();
    const load = this.#clients?.load() ?? sumOfLoads([]);
    const activeSeconds = performance.eventLoopUtilization().active / 1000;
    this.#post({ kind: "counted", counts, load, totals: { activeSeconds, ownReads: this.#reads?.answered ?? 0 } });
  }

  async #stop({ graceMs }: { graceMs: number }): Promise<void> {
    await this.#clients?.stop({ graceMs });
    this.#front?.stop();
    this.#reads?.close();
    await this.#tracing?.shutdown();
    await this.#count();
    this.#post({ kind: "stopped" });
  }

  #post(message: FromFrontThread): void {
    this.#port.postMessage(message);
  }
}

assert(parentPort !== null, "a front thread is started by the main thread");
// An exception here ends the thread, and thereby fails the member's start.
void new FrontThread(workerData as FrontThreadData, parentPort).listen();
