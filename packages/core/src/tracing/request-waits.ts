import type { SpanContext } from "@opentelemetry/api";
import { startPastWait, type WaitName, type WaitPorts } from "./wait-span.js";

/** Requests traced at once. With more, the oldest are not traced any further. */
const tracedMax = 10_000;

/** What a response that is produced in steps can wait for, and the attribute with the total of those waits. */
const totalAttributes = {
  queue: "wait.queue_ms",
  slot: "wait.slot_ms",
  memory: "wait.memory_ms",
  disk: "wait.disk_ms",
  client: "wait.client_ms",
} as const;

export type ResponsePhase = keyof typeof totalAttributes | "work";

type Wait = {
  readonly name: WaitName;
  readonly sinceMs: number;
  readonly links: SpanContext[];
  readonly totals: Record<string, number>;
  phase: ResponsePhase;
  phaseSinceMs: number;
};

type Request = Readonly<{ parent: SpanContext; arrivedMs: number; needsLeader: boolean }> & { wait: Wait | undefined };

/**
 * Creates the spans of the waits that no package reports. A component needs only the request's serial, and cannot leave
 * a span open: a wait also ends with the request's next wait, and with the request. While no sampled request is in
 * progress, each method finds an empty map and returns.
 */
export class RequestWaits {
  readonly #ports: WaitPorts;
  readonly #requests = new Map<number, Request>();
  #leaderlessSinceMs: number | undefined = Number.NEGATIVE_INFINITY;

  constructor(ports: WaitPorts) {
    this.#ports = ports;
  }

  /** True when no sampled request is in progress. */
  get isIdle(): boolean {
    return this.#requests.size === 0;
  }

  /** A sampled request has reached the core. */
  arrived(serial: number, parent: SpanContext, { needsLeader }: { needsLeader: boolean }): void {
    if (this.#requests.has(serial)) return;
    if (this.#requests.size >= tracedMax) this.#requests.delete(this.#requests.keys().next().value as number);
    this.#requests.set(serial, { parent, arrivedMs: this.#ports.clock.wallMs(), needsLeader, wait: undefined });
  }

  /** @param cause the span of what the request waits for. */
  begin(serial: number, name: WaitName, cause?: SpanContext): void {
    const request = this.#find(serial);
    if (request === undefined) return;
    this.end(serial);
    const sinceMs = this.#ports.clock.wallMs();
    request.wait = { name, sinceMs, links: cause ? [cause] : [], totals: {}, phase: "work", phaseSinceMs: sinceMs };
  }

  /** A response can have thousands of steps, so they share one span, which has the total time of each kind of wait. */
  responding(serial: number, phase: ResponsePhase): void {
    const request = this.#find(serial);
    if (request === undefined) return;
    if (request.wait?.name !== "core.respond") this.begin(serial, "core.respond");
    this.#enter(request.wait as Wait, phase);
  }

  /** @param cause the span of what has ended the wait. */
  end(serial: number, cause?: SpanContext): void {
    const request = this.#find(serial);
    if (request?.wait === undefined) return;
    const { wait } = request;
    request.wait = undefined;
    this.#enter(wait, "work");
    startPastWait(this.#ports, wait.name, request.parent, wait.sinceMs)
      ?.setAttributes(wait.totals)
      .addLinks([...wait.links, ...(cause ? [cause] : [])].map((context) => ({ context })))
      .end();
  }

  /** The request has its response, or its caller has gone. */
  finished(serial: number): void {
    const request = this.#find(serial);
    if (request === undefined) return;
    this.end(serial);
    this.#requests.delete(serial);
    // `ElectionWaitTracer` reports the waits that end with a new leader.
    if (!request.needsLeader || this.#leaderlessSinceMs === undefined) return;
    const sinceMs = Math.max(request.arrivedMs, this.#leaderlessSinceMs);
    const span = startPastWait(this.#ports, "core.wait-leader", request.parent, sinceMs);
    span?.setAttribute("error.type", "server/no-leader").end();
  }

  leaderChanged({ hasLeader }: { hasLeader: boolean }): void {
    this.#leaderlessSinceMs = hasLeader ? undefined : (this.#leaderlessSinceMs ?? this.#ports.clock.wallMs());
  }

  #find(serial: number): Request | undefined {
    return this.isIdle ? undefined : this.#requests.get(serial);
  }

  #enter(wait: Wait, phase: ResponsePhase): void {
    const nowMs = this.#ports.clock.wallMs();
    if (wait.phase !== "work") {
      const name = totalAttributes[wait.phase];
      wait.totals[name] = (wait.totals[name] ?? 0) + nowMs - wait.phaseSinceMs;
    }
    wait.phase = phase;
    wait.phaseSinceMs = nowMs;
  }
}
