import type { MemberId } from "@quorate/common";
import { PutResponse, RangeRequest, RangeResponse } from "@quorate/proto";
import { Code } from "@quorate/transport";
import { type Connection, connect } from "../call.js";
import { isRefused, keyName } from "../client-work.js";
import type { OperationLog } from "../operation-log.js";
import type { CallEnd, SimWorld } from "../sim-world.js";
import { encodePut, keyStateOf, spanOf } from "../wire.js";

export const timeoutMs = 5000;
const pauseMs = 25;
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
type Options = Readonly<{ host: number; library: keyof typeof libraries; endpoints: readonly MemberId[] }>;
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
  readonly #world: SimWorld;
  readonly #log: OperationLog;
  readonly #options: Options;
  readonly #connections: ReadonlyMap<MemberId, Connection>;
  #picks = 0;

  constructor({ world, log }: { world: SimWorld; log: OperationLog }, options: Options) {
    this.#world = world;
    this.#log = log;
    this.#options = options;
    const { metadata } = libraries[options.library];
    this.#connections = new Map(options.endpoints.map((at) => [at, connect(options.host, metadata)]));
  }

  /** Sends at a steady average rate, without waiting for responses. */
  run(everyMs: number, untilMs: number): void {
    const world = this.#world;
    world.cluster.clock.after(everyMs * (0.5 + world.random.fraction()), () => {
      if (world.nowMs() >= untilMs) return;
      this.#send(world.random.chance(0.6));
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
      this.outcomes.push({ id, beganMs, tookMs, at, error });
    };
    this.#attempt({ isWrite, message, untilMs: beganMs + timeoutMs, ended }, 1);
  }

  /** Some values are larger than a packet. */
  #valueOf(id: number): string {
    const { random } = this.#world;
    return `v${id} ${Buffer.from(random.bytes(random.pick([10, 200, 1500]))).toString("base64")}`;
  }

  #attempt(call: Call, attempt: number): void {
    const world = this.#world;
    const { endpoints, library } = this.#options;
    const ready = endpoints.filter((member) => world.cluster.find(member) !== undefined);
    const at = (ready.length === 0 ? endpoints[0] : ready[this.#picks++ % ready.length]) as MemberId;
    const ended = (end: CallEnd): void => {
      if (isRedirect(end)) this.redirects++;
      const waitMs = attempt % (Math.floor(endpoints.length / 2) + 1) === 0 ? pauseMs : 0;
      const isLast = attempt >= libraries[library].attempts || world.nowMs() + waitMs >= call.untilMs;
      if (isLast || !isRetryable(end, call.isWrite)) return call.ended(end, at);
      world.cluster.clock.after(waitMs, () => this.#attempt(call, attempt + 1));
    };
    world.unary(at, `/etcdserverpb.KV/${call.isWrite ? "Put" : "Range"}`, call.message, ended, {
      timeoutMs: call.untilMs - world.nowMs(),
      connection: this.#connections.get(at) as Connection,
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
