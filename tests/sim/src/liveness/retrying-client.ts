import type { MemberId } from "@quorate/common";
import { PutResponse, RangeRequest, RangeResponse } from "@quorate/proto";
import type { SimulatedRandom } from "@quorate/testkit";
import { Code } from "@quorate/transport";
import { type Connection, connect } from "../call.js";
import { isRefused, keyName } from "../client-work.js";
import type { OperationLog } from "../operation-log.js";
import type { CallEnd, SimWorld } from "../sim-world.js";
import { encodePut, keyStateOf, spanOf } from "../wire.js";
import type { Route } from "./draw-clients.js";

export const timeoutMs = 5000;
const pauseMs = 25;
/** Stands for no deadline. It is longer than any episode. */
const foreverMs = 120_000;
const proxyHost = 200;
const libraries = {
  go: { attempts: 100, metadata: { "client-api-version": "3.7", "user-agent": "grpc-go/1.82.1" } },
  plain: { attempts: 1, metadata: {} },
  /** It asks to be refused and never retries, so the history shows whether a refused write took effect. */
  probe: { attempts: 1, metadata: { "quorate-failover": "true" } },
};

/** `at` got the last attempt. */
export type Outcome = Readonly<{
  id: number;
  beganMs: number;
  tookMs: number;
  at: MemberId;
  error: string | undefined;
}>;
type Options = Readonly<{
  host: number;
  library: keyof typeof libraries;
  endpoints: readonly MemberId[];
  route?: Route;
  /** The connections of the merging proxy. */
  merged?: Map<string, Connection>;
  timeoutMs?: number | "none";
  /** Decides what is sent, and when. Default: the world's. */
  random?: SimulatedRandom;
}>;
type Call = Readonly<{
  isWrite: boolean;
  message: Uint8Array;
  untilMs: number;
  ended(end: CallEnd, at: MemberId): void;
}>;

/** Sends unique writes and linearizable reads, and picks endpoints and retries as etcd's Go client does. */
export class RetryingClient {
  readonly outcomes: Outcome[] = [];
  redirects = 0;
  pending = 0;
  readonly #world: SimWorld;
  readonly #log: OperationLog;
  readonly #options: Options;
  readonly #random: SimulatedRandom;
  readonly #connections: Map<string, Connection>;
  #picks = 0;

  constructor({ world, log }: { world: SimWorld; log: OperationLog }, options: Options) {
    this.#world = world;
    this.#log = log;
    this.#options = options;
    this.#random = options.random ?? world.random;
    this.#connections = (options.route === "merging" ? options.merged : undefined) ?? new Map();
  }

  /** The member and the connection of the next attempt. */
  route(): Readonly<{ at: MemberId; connection: Connection }> {
    const { endpoints, library, host, route = "direct" } = this.#options;
    const ready = endpoints.filter((member) => this.#world.cluster.find(member) !== undefined);
    const at = (ready[route === "balancer" ? 0 : this.#picks++ % ready.length] ?? endpoints[0]) as MemberId;
    const key = `${library} ${at}`;
    const kept = route === "splitting" || route === "resetting" ? undefined : this.#connections.get(key);
    const connection = kept ?? connect(route === "direct" ? host : proxyHost, libraries[library].metadata);
    this.#connections.set(key, connection);
    return { at, connection };
  }

  /** Sends at a steady average rate, without waiting for responses. */
  run(everyMs: number, untilMs: number): void {
    const world = this.#world;
    world.cluster.clock.after(everyMs * (0.5 + this.#random.fraction()), () => {
      if (world.nowMs() >= untilMs) return;
      this.#send(this.#random.chance(0.6));
      this.run(everyMs, untilMs);
    });
  }

  #send(isWrite: boolean): void {
    const world = this.#world;
    const id = this.#log.nextId();
    const key = keyName(id % 8);
    const request = isWrite
      ? ({ kind: "put", key, value: this.#valueOf(id), lease: 0n } as const)
      : ({ kind: "range", key } as const);
    const message = request.kind === "put" ? encodePut(request) : RangeRequest.encode(spanOf(request));
    const beganMs = world.nowMs();
    this.#log.begin(id, request);
    const ended = (end: CallEnd, at: MemberId): void => {
      const tookMs = Math.round(world.nowMs() - beganMs);
      const error = errorOf(end);
      world.note(`${id}: ${request.kind} of client ${this.#options.host} at ${at}, ${tookMs} ms: ${error ?? "done"}`);
      this.#log.end(id, historyOutcome(end, isWrite));
      this.pending--;
      this.outcomes.push({ id, beganMs, tookMs, at, error });
    };
    const { timeoutMs: ownMs = timeoutMs } = this.#options;
    this.pending++;
    this.#attempt({ isWrite, message, untilMs: beganMs + (ownMs === "none" ? foreverMs : ownMs), ended }, 1);
  }

  /** Some values are larger than a packet. */
  #valueOf(id: number): string {
    const random = this.#random;
    return `v${id} ${Buffer.from(random.bytes(random.pick([10, 200, 1500]))).toString("base64")}`;
  }

  #attempt(call: Call, attempt: number): void {
    const world = this.#world;
    const { endpoints, library, route = "direct" } = this.#options;
    const { at, connection } = this.route();
    // Behind a balancer or a proxy the client knows one endpoint, and pauses after each attempt.
    const quorum = route === "direct" ? Math.floor(endpoints.length / 2) + 1 : 1;
    const ended = (end: CallEnd): void => {
      if (isRedirect(end)) this.redirects++;
      const waitMs = attempt % quorum === 0 ? pauseMs : 0;
      const isLast = attempt >= libraries[library].attempts || world.nowMs() + waitMs >= call.untilMs;
      if (isLast || !isRetryable(end, call.isWrite)) return call.ended(end, at);
      world.cluster.clock.after(waitMs, () => this.#attempt(call, attempt + 1));
    };
    const leftMs = call.untilMs - world.nowMs();
    world.unary(at, `/etcdserverpb.KV/${call.isWrite ? "Put" : "Range"}`, call.message, ended, {
      timeoutMs: route === "resetting" ? Math.min(leftMs, 15_000) : leftMs,
      hasDeadline: route === "resetting" || this.#options.timeoutMs !== "none",
      connection,
    });
  }
}

const redirectText = "there is no connection available";

function isRedirect(end: CallEnd): boolean {
  return "status" in end && end.status.code === Code.Unavailable && end.status.message === redirectText;
}

function isRetryable(end: CallEnd, isWrite: boolean): boolean {
  if ("silence" in end) return end.silence === "unsent" || (end.silence === "lost" && !isWrite);
  return isRedirect(end) || (!isWrite && "status" in end && end.status.code === Code.Unavailable);
}

function errorOf(end: CallEnd): string | undefined {
  if ("message" in end) return undefined;
  return "status" in end ? end.status.message : end.silence;
}

function historyOutcome(end: CallEnd, isWrite: boolean): Parameters<OperationLog["end"]>[1] {
  if (!("message" in end)) return { kind: isRedirect(end) || isRefused(end) ? "refused" : "unknown" };
  if (isWrite)
    return {
      kind: "done",
      revision: Number(PutResponse.decode(end.message).header?.revision),
      result: { kind: "put" },
    };
  const { header, kvs } = RangeResponse.decode(end.message);
  return { kind: "done", revision: Number(header?.revision), result: { kind: "range", keys: kvs.map(keyStateOf) } };
}
