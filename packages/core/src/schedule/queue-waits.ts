import { ROOT_CONTEXT, type Tracer, trace } from "@opentelemetry/api";
import type { Clock } from "@quorate/common";
import { ifSampled } from "../tracing/sampled.js";
import type { StageRecorder } from "../tracing/stages.js";
import { waitMsMin } from "../tracing/wait-span.js";
import type { WorkAccount } from "./scheduler.js";

/** A large response is built in steps, and waits before each. Only the first waits get spans. */
const spansMax = 64;

/** Records in a request's traces how long it has waited in the scheduler or the write queue. */
export class QueueWaits {
  /** Keeps the timestamps of all requests, to explain slow ones. */
  readonly #stages: StageRecorder;
  readonly #ports: { clock: Clock; tracer?: Tracer | undefined };
  readonly #spanCounts = new WeakMap<object, number>();

  constructor(stages: StageRecorder, ports: { clock: Clock; tracer?: Tracer | undefined }) {
    this.#stages = stages;
    this.#ports = ports;
  }

  readonly record = ({ request }: WorkAccount, sinceMs: number, nowMs: number): void => {
    const ms = nowMs - sinceMs;
    if (ms < waitMsMin || request === undefined) return;
    if ("serial" in request) this.#stages.queued(request.serial, sinceMs, ms);
    const { tracer, clock } = this.#ports;
    const parent = tracer !== undefined && "trace" in request ? ifSampled(request.trace) : undefined;
    if (parent === undefined) return;
    const count = this.#spanCounts.get(request) ?? 0;
    if (count >= spansMax) return;
    this.#spanCounts.set(request, count + 1);
    const endMs = clock.wallMs();
    tracer?.startSpan("core.queue", { startTime: endMs - ms }, trace.setSpanContext(ROOT_CONTEXT, parent)).end(endMs);
  };
}
