import type { Clock } from "@quorate/common";
import type { TraceSpan } from "@quorate/proto";
import { Code, Metadata } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import type { ToCore } from "../../core/contract/core-link.js";
import { ifSampled } from "../../core/tracing/sampled.js";
import { type CallStep, CallSteps } from "./call-steps.js";

/** The metadata key with which a client asks for the stage timings of its request in the response's trailers. */
const askKey = "quorate-trace";
/** The metadata key that marks a periodic request of the web console. Such requests are not retained. */
export const pollKey = "quorate-poll";
/** The path prefix of the diagnostics service, whose own calls are not retained. */
export const insightPath = "/quoratepb.Insight/";
/** At most this many concurrent calls get their stage timings. Further ones are served without. */
const askedMax = 10_000;

/** A finished call whose trace is to be retained. Times are monotonic milliseconds. */
export type EndedCall = Readonly<{
  path: string;
  /** The request that was sent to the core, if any. */
  question: ToCore | undefined;
  steps?: readonly CallStep[] | undefined;
  startMs: number;
  endMs: number;
  /** The gRPC status code. */
  code: number;
  /** The error message that the client received, or an empty string. */
  refusal: string;
  /** The trace ID from the client's `traceparent`, or an empty string. */
  clientTrace: string;
  /** The ID of the exported trace, or an empty text if the call is not sampled. */
  traceId: string;
  /** The client has asked for the stage timings. */
  isAsked: boolean;
}>;

/** Retains the traces of selected requests for diagnostics. */
export interface RequestMemory {
  isSlow(path: string, endMs: number, tookMs: number): boolean;
  retain(call: EndedCall): void;
  /** Passes the stage timings of a call that is about to be answered to `take`, possibly asynchronously. */
  stagesNow(call: EndedCall, take: (stages: RequestStages) => void): void;
}

/** The stage timings of one request, as they are returned to its client. */
export type RequestStages = Readonly<{ id: string; spans: readonly TraceSpan[] }>;

/** Selects the finished calls whose traces are retained: slow ones, failed ones, and those whose clients ask for it. */
export class CallRecorder {
  readonly #memory: RequestMemory;
  readonly #clock: Clock;
  /** The start times of the calls whose clients have asked for stage timings. */
  readonly #asked = new Map<object, number>();
  readonly #steps = new WeakMap<object, CallSteps>();
  /** The error message of the call that is being failed right now. */
  #refusal: { readonly call: object; readonly message: string } | undefined;

  constructor(memory: RequestMemory, ports: { clock: Clock }) {
    this.#memory = memory;
    this.#clock = ports.clock;
  }

  begun(call: CallInfo): void {
    if (call.metadata.get(askKey) === undefined || this.#asked.size >= askedMax) return;
    this.#asked.set(call, this.#clock.monotonicMs());
  }

  /** Begins the record of a call that is served in several steps. */
  recordSteps(call: object): CallSteps {
    const steps = new CallSteps(this.#clock);
    this.#steps.set(call, steps);
    return steps;
  }

  /** Records the error message with which a call is about to fail. */
  refusing(call: object, message: string): void {
    this.#refusal = { call, message };
  }

  /** A call has ended. */
  ended(call: CallInfo, code: number, startMs: number, endMs: number): void {
    const isAsked = this.#asked.size > 0 && this.#asked.delete(call);
    const isUnary = call.kind === "unary";
    if (code === Code.OK) {
      if (!isAsked && !(isUnary && this.#memory.isSlow(call.path, endMs, endMs - startMs))) return;
    } else if (code === Code.Canceled && !isUnary) return; // Clients normally end streams by cancelling.
    if (call.path.startsWith(insightPath) || call.metadata.get(pollKey) !== undefined) return;
    this.#memory.retain({ ...this.#describe(call, startMs, endMs), code, isAsked });
  }

  /** Whether the client wants the stage timings of this call in the response's trailers. */
  isAsked(call: object): boolean {
    return this.#asked.size > 0 && this.#asked.has(call);
  }

  /**
   * Builds the trailers with the stage timings of a call that is about to be answered.
   * @param refusal the error message if the call fails, or else an empty string.
   */
  findTrailers(call: object, refusal: string, take: (trailers: Metadata) => void): void {
    const endMs = this.#clock.monotonicMs();
    const described = this.#describe(call as CallInfo, this.#asked.get(call) ?? endMs, endMs);
    this.#memory.stagesNow({ ...described, refusal, code: Code.OK, isAsked: true }, ({ id, spans }) => {
      take(
        new Metadata([
          ["quorate-trace-id", described.traceId || id],
          ["quorate-request-id", id],
          ["server-timing", spans.map(timingOf).join(", ")],
        ]),
      );
    });
  }

  #describe(call: CallInfo, startMs: number, endMs: number): Omit<EndedCall, "code" | "isAsked"> {
    const refusal = this.#refusal?.call === call ? this.#refusal.message : "";
    const clientTrace = /^[0-9a-f]{2}-([0-9a-f]{32})-/.exec(call.metadata.get("traceparent") ?? "")?.[1] ?? "";
    const traceId = ifSampled(call.span?.spanContext())?.traceId ?? "";
    const question = call.context as ToCore | undefined;
    const steps = this.#steps.get(call)?.list;
    return { path: call.path, question, steps, startMs, endMs, refusal, clientTrace, traceId };
  }
}

/** A span in the form of the header `Server-Timing`, which browsers can show. */
function timingOf({ name, parentId, durationUs }: TraceSpan): string {
  return `${parentId === "" ? "total" : name};dur=${Number(durationUs) / 1000}`;
}
