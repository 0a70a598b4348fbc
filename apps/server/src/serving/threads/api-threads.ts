import type { EndedCall, Readiness } from "@quorate/api/grpc";
import type { Tracer, Clock } from "@quorate/common";
import type { AuditEvent } from "@quorate/features/audit";
import type { AppLogger, Metrics } from "@quorate/telemetry";
import type { CounterCell, Family } from "@quorate/telemetry/internal";
import type { ConnectionRoom, HttpHandler } from "@quorate/transport";
import type { ClientObservation } from "../../certificates/recent-clients.js";
import type { ProcessSettings } from "../../config/cluster-settings.js";
import type { Config, ListenerPlan } from "../../config/config.js";
import { listenFailed } from "../../failure/listen-failure.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { Member } from "../../member/member.js";
import { type ClientLoad, sumOfLoads } from "../../metrics/collect-traffic.js";
import { clockOriginMs } from "../../ports/thread-clock.js";
import { ApiThreadHandle } from "./api-thread-handle.js";
import { RequestUnpacker } from "./packed-requests.js";
import { servePage } from "./remote-pages.js";
import { canSharePorts, reservePort } from "./shared-port.js";
import type { FromApiThread, PageRequest, ThreadTotals } from "./thread-messages.js";

type ApiThreadsPorts = Readonly<{
  clock: Clock;
  logger: AppLogger;
  tracer?: Tracer | undefined;
  metrics: Metrics;
  /** Handles the HTTP requests on a client port that are not RPCs, such as `/health`. */
  pages: HttpHandler;
  /** The limit on client connections. */
  connectionLimit: ConnectionRoom;
  recordClient?: (observation: ClientObservation) => void;
  audit?: Readonly<{ receive(threadIndex: number, event: AuditEvent): void }> | undefined;
  /** Called when a thread has died. The member must stop, or some of its connections would go unserved. */
  fatal: (error: Error) => void;
}>;

/** One API thread, and the callbacks that wait for its messages. */
type Thread = {
  readonly threadIndex: number;
  readonly handle: ApiThreadHandle;
  readonly requestUnpacker: RequestUnpacker;
  /** The HTTP pages (responses other than to RPCs) that are being built for the thread, by its request ID. */
  readonly pages: Map<number, AbortController>;
  load: ClientLoad;
  /** The thread's cumulative counters, as it last reported them. */
  totals: ThreadTotals;
  /** Called when the thread has bound its ports, or has failed to. */
  listening: (failure: StartFailure | undefined) => void;
  failed: (error: Error) => void;
  /** The callers that wait for the thread's metrics, in request order. */
  readonly metricsWaiters: (() => void)[];
  stopped: () => void;
};

/**
 * Manages a member's API threads, the workers that serve clients with `--front-threads`. They share its client ports,
 * and the OS spreads the connections among them.
 */
export class ApiThreads {
  readonly #config: Config;
  readonly #ports: ApiThreadsPorts;
  readonly #threads: Thread[] = [];
  #member: Member | undefined;
  #counters: Readonly<Record<keyof ThreadTotals, Family<CounterCell>>> | undefined;

  constructor(config: Config, ports: ApiThreadsPorts) {
    this.#config = config;
    this.#ports = ports;
  }

  /** The open connections, streams and proposals of all threads, as of the last metrics collection. */
  load(): ClientLoad {
    return sumOfLoads(this.#threads.map(({ load }) => load));
  }

  /**
   * Selects the listeners that the threads can share. That excludes Unix sockets, and all ports on an OS without
   * SO_REUSEPORT balancing.
   */
  async choosePlans(plans: readonly ListenerPlan[]): Promise<readonly ListenerPlan[]> {
    if (this.#config.apiThreads === 0) return [];
    const shared = plans.filter(({ address }) => "port" in address);
    if (shared.length === 0 || (await canSharePorts())) return shared;
    this.#ports.logger.warn("this system does not spread connections over threads: --front-threads has no effect");
    return [];
  }

  /** Starts the threads and has them bind these ports. Connections wait until `open`. */
  async listen(plans: readonly ListenerPlan[]): Promise<StartFailure | undefined> {
    if (plans.length === 0) return undefined;
    const reserved: ListenerPlan[] = [];
    for (const plan of plans) {
      if (!("port" in plan.address)) continue;
      try {
        reserved.push({ ...plan, address: await reservePort(plan.address) });
      } catch (error) {
        return listenFailed("client", plan.address, error);
      }
    }
    const threadIndexes = Array.from({ length: this.#config.apiThreads }, (_, at) => at + 1);
    const started = await Promise.allSettled(threadIndexes.map((threadIndex) => this.#start(threadIndex, reserved)));
    for (const one of started) {
      if (one.status === "rejected") throw one.reason;
      if (one.value !== undefined) return one.value;
    }
    return undefined;
  }

  /** Connects the threads to the member's core. */
  attach(member: Member): void {
    this.#member = member;
    this.onMemoryBudgetChanged(); // A thread misses a change while it starts.
    const { id, startMs } = member;
    // Tells the threads where to open their read replicas of the store.
    const store = member.state.mvcc.replicaLocation;
    for (const { threadIndex, handle } of this.#threads) {
      handle.post({ kind: "join", member: id, startMs, store });
      member.attachApiThread(threadIndex, (message) => handle.receive(message));
    }
    if (this.#threads.length === 0) return;
    const counter = (name: string, help: string): Family<CounterCell> =>
      // `own` registers a metric of Quorate's own, as opposed to one of etcd's.
      this.#ports.metrics.own(name, { type: "counter", help, labels: ["thread"] }) as Family<CounterCell>;
    this.#counters = {
      activeSeconds: counter(
        "quorate_front_thread_active_seconds_total",
        "Total time that the event loop of an API thread was busy.",
      ),
      ownReads: counter(
        "quorate_front_thread_own_reads_total",
        "Total number of range requests that an API thread served itself, with only recent changes supplied by the main thread.",
      ),
    };
    this.#ports.metrics.onCollect(() => this.#collectMetrics());
  }

  open(readiness: Readiness): void {
    for (const { handle } of this.#threads) handle.post({ kind: "open", readiness });
  }

  /** Starts or stops turning clients away, so that they use other members. */
  divert(isDiverted: boolean): void {
    for (const { handle } of this.#threads) handle.post({ kind: "divert", isDiverted });
  }

  /** The memory budget has changed. Each thread has a copy of it. */
  onMemoryBudgetChanged(): void {
    for (const { handle } of this.#threads) handle.post({ kind: "resized", memory: this.#config.memory });
  }

  followSettings(settings: ProcessSettings): void {
    for (const { handle } of this.#threads) handle.post({ kind: "settings", settings });
  }

  /** Has each thread collect its own heap, in parallel with the caller. */
  collectGarbage(scope: "all" | "all-and-shrink"): void {
    for (const { handle } of this.#threads) handle.post({ kind: "collect-garbage", scope });
  }

  /** Posts the queued responses now. */
  flush(): void {
    for (const { handle } of this.#threads) handle.flush();
  }

  endStreams(): void {
    for (const { handle } of this.#threads) handle.post({ kind: "end-streams" });
  }

  /** Stops accepting connections, gives running calls `graceMs` to finish, and ends the threads. */
  async stop({ graceMs }: { graceMs: number }): Promise<void> {
    const threads = this.#threads.splice(0);
    await Promise.all(
      threads.map(async (thread) => {
        await new Promise<void>((resolve) => {
          if (thread.handle.hasEnded) return resolve();
          thread.stopped = resolve;
          thread.failed = () => resolve(); // A thread that fails has stopped too.
          thread.handle.post({ kind: "stop", graceMs });
        });
        for (const resolve of thread.metricsWaiters) resolve();
        await thread.handle.end();
      }),
    );
  }

  #start(threadIndex: number, plans: readonly ListenerPlan[]): Promise<StartFailure | undefined> {
    // The slot keeps the thread's request IDs distinct from those of the other threads, including the main one.
    const threadSlot = { threadIndex, threadCount: 1 + this.#config.apiThreads };
    return new Promise((resolve, reject) => {
      const thread: Thread = {
        threadIndex,
        handle: new ApiThreadHandle(
          {
            config: this.#config,
            plans,
            connectionLimit: this.#ports.connectionLimit.size,
            threadSlot,
            clockOriginMs: clockOriginMs(),
          },
          {
            clock: this.#ports.clock,
            tracer: this.#ports.tracer,
            receive: (message) => this.#receive(thread, message),
            failed: (error) => thread.failed(error),
          },
        ),
        requestUnpacker: new RequestUnpacker(),
        pages: new Map(),
        load: sumOfLoads([]),
        totals: { activeSeconds: 0, ownReads: 0 },
        listening: (failure) => {
          thread.failed = this.#ports.fatal;
          this.#threads.push(thread);
          resolve(failure);
        },
        failed: reject,
        metricsWaiters: [],
        stopped: () => {},
      };
    });
  }

  #receive(thread: Thread, message: FromApiThread): void {
    if (message instanceof ArrayBuffer) {
      const core = this.#member?.core;
      if (core === undefined) return;
      return thread.requestUnpacker.read(message, (request) => {
        thread.handle.waits?.handlingRequest(request);
        core.send(request);
      });
    }
    switch (message.kind) {
      case "waits":
        return thread.handle.waits?.received(message);
      case "listening":
        return thread.listening(message.failure);
      case "line":
        // `facts` holds the line's level and source location, which the systemd journal stores beside the text.
        return this.#ports.logger.relay(message.line, message.facts);
      case "counted":
        return this.#onMetrics(thread, message);
      case "page":
        return void this.#servePage(thread, message.id, message.request);
      case "page-gone":
        return thread.pages.get(message.id)?.abort();
      case "ended":
        return this.#retainTrace(message.call);
      // A client has asked how long each stage of its request took.
      case "stages":
        return this.#member?.core.traces.getStages(message.call, (stages) => {
          thread.handle.post({ kind: "stages", id: message.id, stages });
        });
      case "load":
        // `period` holds the load of the reads that the thread has recently served itself, by client and key prefix.
        return this.#member?.core.addLoad(message.period);
      case "client-certificate":
        return this.#ports.recordClient?.(message.observation);
      case "audit":
        for (const event of message.events) this.#ports.audit?.receive(thread.threadIndex, event);
        return;
      case "stopped":
        return thread.stopped();
    }
  }

  #onMetrics(thread: Thread, { counts, load, totals }: Extract<FromApiThread, { kind: "counted" }>): void {
    this.#ports.metrics.addCounts(counts);
    thread.load = load;
    for (const name of ["activeSeconds", "ownReads"] as const) {
      this.#counters?.[name].with(String(thread.threadIndex)).add(totals[name] - thread.totals[name]);
    }
    thread.totals = totals;
    thread.metricsWaiters.shift()?.();
  }

  /**
   * A thread knows only that a call is slow among its own, so that is checked again against the calls of all threads.
   */
  #retainTrace(call: EndedCall): void {
    const traces = this.#member?.core.traces;
    const { path, startMs, endMs, code, wantsTrace } = call;
    if (code !== 0 || wantsTrace || traces?.isSlow(path, endMs, endMs - startMs) === true) traces?.retain(call);
  }

  async #servePage(thread: Thread, id: number, request: PageRequest): Promise<void> {
    const controller = new AbortController();
    thread.pages.set(id, controller);
    const response = await servePage(request, this.#ports.pages, controller.signal);
    thread.pages.delete(id);
    thread.handle.post({ kind: "page", id, response });
  }

  /** Fetches the metrics of all threads. */
  async #collectMetrics(): Promise<void> {
    await Promise.all(
      this.#threads.map(
        (thread) =>
          new Promise<void>((resolve) => {
            thread.metricsWaiters.push(resolve);
            thread.handle.post({ kind: "count" });
          }),
      ),
    );
  }
}
