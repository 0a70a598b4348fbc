import type { Clock } from "@quorate/common";
import type { AppLogger, Metrics } from "@quorate/telemetry";
import type { CounterCell, Family } from "@quorate/telemetry/internal";
import type { ConnectionRoom, HttpHandler } from "@quorate/transport";
import type { ClientSighting } from "../../certificates/recent-clients.js";
import type { Config, ListenerPlan } from "../../config/config.js";
import type { EndedCall } from "../grpc/call-recorder.js";
import { listenFailed } from "../../failure/listen-failure.js";
import type { StartFailure } from "../../failure/start-failure.js";
import type { Readiness } from "../grpc/health-service.js";
import type { Member } from "../../lifecycle/member/member.js";
import { type ClientLoad, sumOfLoads } from "../../metrics/collect-traffic.js";
import { clockOriginMs } from "../../ports/thread-clock.js";
import { FrontLine } from "./front-line.js";
import { QuestionUnpacker } from "./packed-questions.js";
import { answerPage } from "./remote-pages.js";
import { canSharePorts, claimPort } from "./shared-port.js";
import type { FromFrontThread, PageRequest, ThreadTotals } from "./thread-messages.js";

type FrontThreadsPorts = Readonly<{
  clock: Clock;
  logger: AppLogger;
  metrics: Metrics;
  /** Handles the HTTP requests on a client port that are not RPCs, such as `/health`. */
  pages: HttpHandler;
  /** The limit on client connections. */
  room: ConnectionRoom;
  recordClient?: (sighting: ClientSighting) => void;
  /** Called when a thread has died. The member must stop, or some of its connections would go unserved. */
  fatal: (error: Error) => void;
}>;

/** One API thread, and the callbacks that wait for its messages. */
type Thread = {
  readonly front: number;
  readonly line: FrontLine;
  readonly questions: QuestionUnpacker;
  /** The HTTP pages that are being built for the thread, by its request ID. */
  readonly pages: Map<number, AbortController>;
  load: ClientLoad;
  totals: ThreadTotals;
  listening: (failure: StartFailure | undefined) => void;
  failed: (error: Error) => void;
  /** The callers that wait for the thread's metrics, in request order. */
  readonly counting: (() => void)[];
  stopped: () => void;
};

/** Manages a member's API threads. They share its client ports, and the OS spreads the connections among them. */
export class FrontThreads {
  readonly #config: Config;
  readonly #ports: FrontThreadsPorts;
  readonly #threads: Thread[] = [];
  #member: Member | undefined;
  #counters: Readonly<Record<keyof ThreadTotals, Family<CounterCell>>> | undefined;

  constructor(config: Config, ports: FrontThreadsPorts) {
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
    if (this.#config.frontThreads === 0) return [];
    const shared = plans.filter(({ address }) => "port" in address);
    if (shared.length === 0 || (await canSharePorts())) return shared;
    this.#ports.logger.warn("this system does not spread connections over threads: --front-threads has no effect");
    return [];
  }

  /** Starts the threads and has them bind these ports. Connections wait until `open`. */
  async listen(plans: readonly ListenerPlan[]): Promise<StartFailure | undefined> {
    if (plans.length === 0) return undefined;
    const claimed: ListenerPlan[] = [];
    for (const plan of plans) {
      if (!("port" in plan.address)) continue;
      try {
        claimed.push({ ...plan, address: await claimPort(plan.address) });
      } catch (error) {
        return listenFailed("client", plan.address, error);
      }
    }
    const fronts = Array.from({ length: this.#config.frontThreads }, (_, at) => at + 1);
    const started = await Promise.allSettled(fronts.map((front) => this.#start(front, claimed)));
    for (const one of started) {
      if (one.status === "rejected") throw one.reason;
      if (one.value !== undefined) return one.value;
    }
    return undefined;
  }

  /** Connects the threads to the member's core. */
  join(member: Member): void {
    this.#member = member;
    this.resized(); // A thread misses a change while it starts.
    const { id, startMs } = member;
    const store = member.state.mvcc.replicaLocation;
    for (const { front, line } of this.#threads) {
      line.tell({ kind: "join", member: id, startMs, store });
      member.joinFront(front, (message) => line.receive(message));
    }
    if (this.#threads.length === 0) return;
    const counter = (name: string, help: string): Family<CounterCell> =>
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
    this.#ports.metrics.onCollect(() => this.#count());
  }

  open(readiness: Readiness): void {
    for (const { line } of this.#threads) line.tell({ kind: "open", readiness });
  }

  divert(isDiverted: boolean): void {
    for (const { line } of this.#threads) line.tell({ kind: "divert", isDiverted });
  }

  /** The memory budget has changed. Each thread has a copy of it. */
  resized(): void {
    for (const { line } of this.#threads) line.tell({ kind: "resized", memory: this.#config.memory });
  }

  /** Has each thread collect its own heap, in parallel with the caller. */
  collectGarbage(scope: "all" | "all-and-shrink"): void {
    for (const { line } of this.#threads) line.tell({ kind: "collect-garbage", scope });
  }

  /** Posts the queued responses now. */
  flush(): void {
    for (const { line } of this.#threads) line.flush();
  }

  endStreams(): void {
    for (const { line } of this.#threads) line.tell({ kind: "end-streams" });
  }

  /** Stops accepting connections, gives running calls `graceMs` to finish, and ends the threads. */
  async stop({ graceMs }: { graceMs: number }): Promise<void> {
    const threads = this.#threads.splice(0);
    await Promise.all(
      threads.map(async (thread) => {
        await new Promise<void>((resolve) => {
          if (thread.line.hasEnded) return resolve();
          thread.stopped = resolve;
          thread.failed = () => resolve(); // A thread that fails has stopped too.
          thread.line.tell({ kind: "stop", graceMs });
        });
        for (const resolve of thread.counting) resolve();
        await thread.line.end();
      }),
    );
  }

  #start(front: number, plans: readonly ListenerPlan[]): Promise<StartFailure | undefined> {
    const place = { threadIndex: front, threadCount: 1 + this.#config.frontThreads };
    return new Promise((resolve, reject) => {
      const thread: Thread = {
        front,
        line: new FrontLine(
          { config: this.#config, plans, room: this.#ports.room.size, place, clockOriginMs: clockOriginMs() },
          {
            clock: this.#ports.clock,
            receive: (message) => this.#receive(thread, message),
            failed: (error) => thread.failed(error),
          },
        ),
        questions: new QuestionUnpacker(),
        pages: new Map(),
        load: sumOfLoads([]),
        totals: { activeSeconds: 0, ownReads: 0 },
        listening: (failure) => {
          thread.failed = this.#ports.fatal;
          this.#threads.push(thread);
          resolve(failure);
        },
        failed: reject,
        counting: [],
        stopped: () => {},
      };
    });
  }

  #receive(thread: Thread, message: FromFrontThread): void {
    if (message instanceof ArrayBuffer) {
      const core = this.#member?.core;
      if (core !== undefined) thread.questions.read(message, (question) => core.send(question));
      return;
    }
    switch (message.kind) {
      case "listening":
        return thread.listening(message.failure);
      case "line":
        return this.#ports.logger.relay(message.line, message.facts);
      case "counted":
        return this.#counted(thread, message);
      case "page":
        return void this.#answerPage(thread, message.id, message.request);
      case "page-gone":
        return thread.pages.get(message.id)?.abort();
      case "ended":
        return this.#remember(message.call);
      case "stages":
        return this.#member?.core.traces.stagesNow(message.call, (stages) => {
          thread.line.tell({ kind: "stages", id: message.id, stages });
        });
      case "load":
        return this.#member?.core.addLoad(message.period);
      case "client-certificate":
        return this.#ports.recordClient?.(message.sighting);
      case "stopped":
        return thread.stopped();
    }
  }

  #counted(thread: Thread, { counts, load, totals }: Extract<FromFrontThread, { kind: "counted" }>): void {
    this.#ports.metrics.addCounts(counts);
    thread.load = load;
    for (const name of ["activeSeconds", "ownReads"] as const) {
      this.#counters?.[name].with(String(thread.front)).add(totals[name] - thread.totals[name]);
    }
    thread.totals = totals;
    thread.counting.shift()?.();
  }

  /**
   * A thread knows only that a call is slow among its own, so that is checked again against the calls of all threads.
   */
  #remember(call: EndedCall): void {
    const traces = this.#member?.core.traces;
    const { path, startMs, endMs, code, isAsked } = call;
    if (code !== 0 || isAsked || traces?.isSlow(path, endMs, endMs - startMs) === true) traces?.retain(call);
  }

  async #answerPage(thread: Thread, id: number, request: PageRequest): Promise<void> {
    const controller = new AbortController();
    thread.pages.set(id, controller);
    const answer = await answerPage(request, this.#ports.pages, controller.signal);
    thread.pages.delete(id);
    thread.line.tell({ kind: "page", id, answer });
  }

  /** Fetches the metrics of all threads. */
  async #count(): Promise<void> {
    await Promise.all(
      this.#threads.map(
        (thread) =>
          new Promise<void>((resolve) => {
            thread.counting.push(resolve);
            thread.line.tell({ kind: "count" });
          }),
      ),
    );
  }
}
