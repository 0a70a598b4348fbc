import { EventEmitter } from "node:events";
import { isDeepStrictEqual } from "node:util";
import { context as traceContext, type SpanContext } from "@opentelemetry/api";
import type { Timer } from "@quorate/common";
import { adoptState } from "./adopt-state.js";
import type { Context } from "./context.js";
import { Discovery } from "./discovery.js";
import { Driver } from "./driver.js";
import { DivergenceDetector } from "./divergence-detector.js";
import { LeadershipTransfers } from "./leadership.js";
import { Monitor } from "./monitor.js";
import { Membership } from "./membership.js";
import { checkName, mebibyte, parseAddress, type RequestOptions, signalOf } from "./options.js";
import type { Member, Replica, ReplicaEvents, ReplicaStatus } from "./replica.js";
import { check, ReplicaError } from "./replica-error.js";
import { Requests } from "./requests.js";
import { currentMembers, idOf } from "./member-list.js";
import type { RestartState } from "./storage.js";
import { type Operation, traceCall } from "./tracing.js";

const commandBytesMax = 16 * mebibyte;

/** The public methods, the events and the lifecycle of a replica. */
export class RunningReplica<Command, Result> extends EventEmitter<ReplicaEvents> implements Replica<Command, Result> {
  readonly name: string;
  leader: string | undefined;
  members: readonly Member[] = [];
  readonly #context: Context;
  readonly #release: () => Promise<void>;
  readonly #requests: Requests;
  readonly #driver: Driver;
  readonly #discovery: Discovery;
  readonly #membership: Membership;
  readonly #leadership: LeadershipTransfers;
  readonly #divergenceDetector: DivergenceDetector;
  readonly #monitor: Monitor;
  /** The latest event of each kind, until the caller of `openReplica` has had a chance to listen. */
  #heldEvents: Map<string, () => void> | undefined = new Map();
  /** The promise of `start`, until the log has been replayed. */
  #starting: PromiseWithResolvers<void> | undefined;
  #ticker: Timer | undefined;
  #closing: Promise<void> | undefined;

  /** @param release frees the port and the directory. */
  constructor(parts: Omit<Context, "warn" | "fail">, restart: RestartState, release: () => Promise<void>) {
    super();
    const context: Context = { ...parts, warn: (error) => this.#warn(error), fail: (cause) => this.fail(cause) };
    this.name = parts.settings.name;
    this.#context = context;
    this.#release = release;
    this.#requests = new Requests(parts.settings, parts.ports.clock);
    this.#driver = new Driver(context, { restart, requests: this.#requests, changed: () => this.#emitChanges() });
    this.#discovery = new Discovery(context, this.#driver, (mayStop) => this.#removed(mayStop));
    this.#membership = new Membership(context, this.#driver, this.#requests);
    this.#leadership = new LeadershipTransfers(context, this.#driver, this.#requests);
    this.#divergenceDetector = new DivergenceDetector(context, this.#driver);
    this.#monitor = new Monitor(context, this.#driver, this.#divergenceDetector);
  }

  get isLeader(): boolean {
    return this.leader === this.name;
  }

  /** Resolves when the machine has the state that this member knew to be committed. */
  start(): Promise<void> {
    const starting = Promise.withResolvers<void>();
    this.#starting = starting;
    void this.#driver.start().then(() => {
      if (this.#closing !== undefined) return;
      this.#starting = undefined;
      this.#divergenceDetector.report();
      starting.resolve();
      // `turn` waits for the next event loop iteration, by which time the caller has added its listeners.
      this.#context.ports.turn(() => this.#releaseEvents());
    });
    this.#tick();
    return starting.promise;
  }

  async propose(command: Command, options?: RequestOptions): Promise<Result> {
    const signal = signalOf(options);
    let payload: Uint8Array;
    try {
      payload = this.#context.settings.codec.encode(command);
    } catch (cause) {
      throw new ReplicaError("replica/invalid-argument", "cannot encode the command", { cause });
    }
    if (payload.length > commandBytesMax) check(false, `the command has ${payload.length} bytes; the limit is 16 MiB`);
    return this.#traced("replica.propose", (trace) =>
      this.#driver.propose({ payload, isMembershipChange: false, trace }, signal),
    );
  }

  async read<Value>(query: () => Value, options?: RequestOptions): Promise<Awaited<Value>> {
    check(typeof query === "function", "read takes a function, such as () => state");
    const signal = signalOf(options);
    const caller = traceContext.active();
    const run = () => traceContext.with(caller, query);
    return await this.#traced("replica.read", (trace) => this.#driver.read(run, signal, trace));
  }

  async addMember(name: string, address: string, options?: RequestOptions): Promise<void> {
    checkName(name);
    parseAddress("the address", address);
    const signal = signalOf(options);
    await this.#traced("replica.add-member", () => this.#membership.add(name, address, signal));
  }

  async removeMember(name: string, options?: RequestOptions): Promise<void> {
    checkName(name);
    const signal = signalOf(options);
    await this.#traced("replica.remove-member", () => this.#membership.remove(name, signal));
  }

  status(): ReplicaStatus {
    const status = { name: this.name, leader: this.leader, ...this.#monitor.status() };
    return this.#closing === undefined ? status : { ...status, role: "closed" };
  }

  async transferLeadership(name?: string, options?: RequestOptions): Promise<void> {
    if (name !== undefined) checkName(name);
    const signal = signalOf(options);
    await this.#traced("replica.transfer-leadership", () => this.#leadership.transfer(name, signal));
  }

  async resetComparison(options?: RequestOptions): Promise<void> {
    const signal = signalOf(options);
    await this.#traced("replica.reset-comparison", () =>
      this.#divergenceDetector.reset({ signal, keepsDifference: false }),
    );
  }

  async adoptState(name: string, options?: RequestOptions): Promise<void> {
    checkName(name);
    const signal = signalOf(options);
    const parts = { context: this.#context, driver: this.#driver, requests: this.#requests };
    await this.#traced("replica.adopt-state", () => adoptState(parts, name, signal));
  }

  close(): Promise<void> {
    if (this.#closing === undefined) this.#driver.saveDigest();
    return this.#close(new ReplicaError("replica/closed", "the replica is closed"));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  fail(cause: unknown): void {
    if (this.#closing !== undefined) return;
    const error =
      cause instanceof ReplicaError ? cause : new ReplicaError("replica/failed", "the replica has stopped", { cause });
    this.#context.ports.logger.error("replica failed", { error: error.message });
    void this.#close(error, { isFailure: true });
  }

  #close(reason: ReplicaError, { isFailure = false } = {}): Promise<void> {
    if (this.#closing !== undefined) return this.#closing;
    this.#ticker?.cancel();
    this.#releaseEvents();
    this.#requests.stop(reason);
    const stopping = [this.#driver.stop(), this.#discovery.stop()];
    // Continue in a microtask, because the user's state machine or the WAL may be the caller and still be running.
    this.#closing = Promise.resolve().then(async () => {
      await Promise.allSettled([...stopping, this.#context.storage.close()]);
      await this.#release();
      if (this.#starting !== undefined) return this.#starting.reject(reason);
      if (isFailure) queueMicrotask(() => this.emit("error", reason));
      queueMicrotask(() => this.emit("close", reason));
    });
    this.#setLeader(undefined);
    return this.#closing;
  }

  /** Rejects all requests after this member's removal, and closes it once the others no longer need its vote. */
  #removed(mayStop: boolean): void {
    const reason = new ReplicaError("replica/removed", `"${this.name}" was removed from the cluster`);
    if (mayStop) void this.#close(reason);
    else this.#requests.stop(reason);
  }

  #tick(): void {
    const { ports, settings } = this.#context;
    this.#ticker = ports.clock.after(settings.tickMs, () => this.#tick());
    this.#driver.tick();
    this.#discovery.tick();
    this.#leadership.tick();
    this.#monitor.tick();
    this.#requests.expire(() => this.#discovery.explain());
  }

  /** Listeners run in microtasks, so that one that throws or calls back finds the replica in a consistent state. */
  #queueEvent(kind: string, emit: () => void): void {
    if (this.#heldEvents === undefined) queueMicrotask(emit);
    else this.#heldEvents.set(kind, emit);
  }

  #releaseEvents(): void {
    for (const emit of this.#heldEvents?.values() ?? []) queueMicrotask(emit);
    this.#heldEvents = undefined;
  }

  #emitChanges(): void {
    if (this.#closing !== undefined) return;
    const { node, applier } = this.#driver;
    const members = (currentMembers(applier.roster) as Member[])
      .map(({ name, address, role }) => ({ name, address, role }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    if (!isDeepStrictEqual(members, this.members)) {
      this.members = members;
      this.#queueEvent("members", () => this.emit("members", members));
    }
    this.#setLeader(applier.roster.find((record) => idOf(record) === node.leader)?.name);
  }

  #setLeader(leader: string | undefined): void {
    if (leader === this.leader) return;
    this.leader = leader;
    this.#queueEvent("leader", () => this.emit("leader", leader));
  }

  #warn(error: ReplicaError): void {
    if (this.#closing !== undefined) return;
    this.#context.ports.logger.warn("replica needs attention", { error: error.message });
    this.#queueEvent(error.message, () => this.emit("warning", error) || process.emitWarning(error));
  }

  #traced<Value>(name: Operation, work: (trace: SpanContext | undefined) => Promise<Value>): Promise<Value> {
    return traceCall(this.#context.ports.tracer, { operation: name, member: this.name }, work);
  }
}
