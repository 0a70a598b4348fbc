import { type Client, type Clock, createClient } from "@quorate/client";
import type { CallFailure, CallSettings, DuplexStream, StreamHandlers, Transport } from "@quorate/client/internal";
import type { MemberId, Timer } from "@quorate/common";
import { Code } from "@quorate/transport";
import { connect } from "../call.js";
import type { CallEnd, SimWorld } from "../sim-world.js";

const broken: CallFailure = { status: Code.Unavailable, message: "connection lost", wasSent: true };
const refused: CallFailure = { status: Code.Unavailable, message: "connection refused", wasSent: false };
const cancelled: CallFailure = { status: Code.Canceled, message: "cancelled", wasSent: true };
const timedOut: CallFailure = { status: Code.DeadlineExceeded, message: "deadline exceeded", wasSent: true };

type PendingTimer = { dueMs: number; run: () => void; timer: Timer | undefined };

/**
 * A machine that runs `@quorate/client` against the simulated cluster. It can be cut off, and it can outlive its
 * cluster: after `moveTo`, the same endpoints lead to another one.
 */
export class LibraryHost implements Clock {
  readonly client: Client;
  readonly #number: number;
  readonly #timers = new Set<PendingTimer>();
  /** Ends each open call. */
  readonly #calls = new Set<(failure: CallFailure) => void>();
  #world: SimWorld;
  #offsetMs = 0;
  #isCutOff = false;

  constructor(world: SimWorld, number: number) {
    this.#world = world;
    this.#number = number;
    const random = world.random.fork();
    this.client = createClient(
      { endpoints: world.cluster.members.map((member) => `http://member:${member}`) },
      {
        clock: this,
        random: () => random.fraction(),
        transport: ({ port }) => this.#transport(BigInt(port ?? 0) as MemberId),
      },
    );
  }

  nowMs(): number {
    return this.#world.nowMs() + this.#offsetMs;
  }

  after(delayMs: number, run: () => void): Timer {
    const pending: PendingTimer = { dueMs: this.nowMs() + delayMs, run, timer: undefined };
    this.#timers.add(pending);
    this.#arm(pending);
    return { cancel: () => void (this.#timers.delete(pending) && pending.timer?.cancel()) };
  }

  cutOff(forMs: number): void {
    if (this.#isCutOff) return;
    this.#isCutOff = true;
    this.#breakCalls();
    this.after(forMs, () => {
      this.#isCutOff = false;
    });
  }

  /** No time passes for the client, so it cannot tell this from a broken connection. */
  moveTo(world: SimWorld): void {
    this.#offsetMs = this.nowMs() - world.nowMs();
    this.#world = world;
    for (const pending of this.#timers) this.#arm(pending);
    this.#breakCalls();
  }

  #arm(pending: PendingTimer): void {
    pending.timer?.cancel();
    if (!Number.isFinite(pending.dueMs)) return;
    pending.timer = this.#world.cluster.clock.after(Math.max(0, pending.dueMs - this.nowMs()), () => {
      if (this.#timers.delete(pending)) pending.run();
    });
  }

  #breakCalls(): void {
    for (const end of [...this.#calls]) end(broken);
  }

  #transport(member: MemberId): Transport {
    const connectionOf = ({ metadata }: CallSettings) => connect(this.#number, Object.fromEntries(metadata));
    const open = (
      path: string,
      settings: CallSettings,
      handlers: StreamHandlers,
      request?: Uint8Array,
    ): DuplexStream => {
      const end = this.#track(settings, (failure) => {
        stream?.close();
        queueMicrotask(() => handlers.onEnd(failure));
      });
      // Members send from within their own work, which the client must not interrupt.
      const later = (run: () => void) => void this.after(0.1, () => this.#calls.has(end) && run());
      const stream = this.#isCutOff
        ? undefined
        : this.#world.stream(member, path, {
            ...(request && { request }),
            connection: connectionOf(settings),
            message: (message) => {
              const copy = new Uint8Array(message);
              later(() => handlers.onMessage(copy));
            },
            ended: (status) =>
              later(() =>
                end(status?.code === Code.OK ? undefined : failureOf(status ? { status } : { silence: "lost" })),
              ),
          });
      if (stream === undefined) later(() => end(refused));
      return {
        send: (message) => stream?.write(message),
        cancel: () => end(cancelled),
        pause() {},
        resume() {},
        endSending() {},
      };
    };
    return {
      bidi: open,
      serverStream: (path, request, settings, handlers) => open(path, settings, handlers, request),
      unary: (path, request, settings) =>
        new Promise((resolve) => {
          const end = this.#track(settings, (failure = broken) => resolve({ kind: "failed", failure }));
          if (this.#isCutOff) return void this.after(1, () => end(refused));
          const ended = (outcome: CallEnd) => {
            if ("message" in outcome) resolve({ kind: "answer", message: outcome.message });
            end(failureOf(outcome));
          };
          const timeoutMs = settings.timeoutMs ?? 60_000;
          this.#world.unary(member, path, request, ended, { timeoutMs, connection: connectionOf(settings) });
        }),
      close: () => this.#breakCalls(),
    };
  }

  /** @returns a function that ends the call once. */
  #track({ signal }: CallSettings, onEnd: (failure: CallFailure | undefined) => void) {
    const abort = () => end(cancelled);
    const end = (failure: CallFailure | undefined): void => {
      signal?.removeEventListener("abort", abort);
      if (this.#calls.delete(end)) onEnd(failure);
    };
    this.#calls.add(end);
    signal?.addEventListener("abort", abort);
    return end;
  }
}

function failureOf(end: CallEnd): CallFailure | undefined {
  if ("message" in end) return undefined;
  if ("silence" in end) return { lost: broken, timeout: timedOut, unsent: refused }[end.silence];
  return { status: end.status.code, message: end.status.message, wasSent: true };
}
