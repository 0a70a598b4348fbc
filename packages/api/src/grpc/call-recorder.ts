import type { Clock } from "@quorate/common";
import type { ToCore } from "@quorate/core/contract";
import { ifSampled } from "@quorate/core/tracing";
import type { TraceSpan } from "@quorate/proto/internal";
import { Code, Metadata } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import { type CallStep, CallSteps } from "./call-steps.js";

/** The metadata key with which a client asks for the stage timings of its request in the response's trailers. */
const traceRequestKey = "quorate-trace";
/** The metadata key that marks a periodic request of the web console. Such requests are not retained. */
export const pollKey = "quorate-poll";
/** The path prefix of the diagnostics service, whose own calls are not retained. */
export const diagnosticsPath = "/quoratepb.Insight/";
/** At most this many concurrent calls get their stage timings. Further ones are served without. */
const tracedCallsMax = 10_000;

/** A finished call whose trace is to be retained. Times are monotonic milliseconds. */
export type EndedCall = Readonly<{
  path: string;
  /** The request that was sent to the core, if any. */
  request: ToCore | undefined;
  /** The internal calls that a lock or election request has made. */
  steps?: readonly CallStep[] | undefined;
  startMs: number;
  endMs: number;
  /** The gRPC status code. */
  code: number;
  /** The error message that the client received, or an empty string. */
  rejection: string;
  /** The trace ID from the client's `traceparent`, or an empty string. */
  clientTraceId: string;
  /** The ID of the exported trace, or an empty text if the call is not sampled. */
  traceId: string;
  /** The client has asked for the stage timings. */
  wantsTrace: boolean;
}>;

/** Retains the traces of selected requests for diagnostics. */
export interface TraceStore {
  isSlow(path: string, endMs: number, tookMs: number): boolean;
  retain(call: EndedCall): void;
  /** Passes the stage timings of a call that is about to be answered to `callback`, possibly asynchronously. */
  getStages(call: EndedCall, callback: (stages: RequestStages) => void): void;
}

/** The stage timings of one request (how long each stage of its handling took), as they are returned to its client. */
export type RequestStages = Readonly<{ id: string; spans: readonly TraceSpan[] }>;

/** Selects the finished calls whose traces are retained: slow ones, failed ones, and those whose clients ask for it. */
export class CallRecorder {
  readonly #traceStore: TraceStore;
  readonly #clock: Clock;
  /** The start times of the calls whose clients have asked for stage timings. */
  readonly #tracedCalls = new Map<object, number>();
  readonly #steps = new WeakMap<object, CallSteps>();
  /** The error message of the call that is being failed right now. */
  #rejection: { readonly call: object; readonly message: string } | undefined;

  constructor(traceStore: TraceStore, ports: { clock: Clock }) {
    this.#traceStore = traceStore;
    this.#clock = ports.clock;
  }

  onCallStarted(call: CallInfo): void {
    if (call.metadata.get(traceRequestKey) === undefined || this.#tracedCalls.size >= tracedCallsMax) return;
    this.#tracedCalls.set(call, this.#clock.monotonicMs());
  }

  /** Begins the record of a call that is served in several steps. */
  recordSteps(call: object): CallSteps {
    const steps = new CallSteps(this.#clock);
    this.#steps.set(call, steps);
    return steps;
  }

  /** Records the error message with which a call is about to fail. */
  recordRejection(call: object, message: string): void {
    this.#rejection = { call, message };
  }

  /** A call has ended. */
  onCallEnded(call: CallInfo, code: number, startMs: number, endMs: number): void {
    const wantsTrace = this.#tracedCalls.size > 0 && this.#tracedCalls.delete(call);
    const isUnary = call.kind === "unary";
    if (code === Code.OK) {
      if (!wantsTrace && !(isUnary && this.#traceStore.isSlow(call.path, endMs, endMs - startMs))) return;
    } else if (code === Code.Canceled && !isUnary) return; // Clients normally end streams by cancelling.
    if (call.path.startsWith(diagnosticsPath) || call.metadata.get(pollKey) !== undefined) return;
    this.#traceStore.retain({ ...this.#describe(call, startMs, endMs), code, wantsTrace });
  }

  /** Whether the client wants the stage timings of this call in the response's trailers. */
  wantsTrace(call: object): boolean {
    return this.#tracedCalls.size > 0 && this.#tracedCalls.has(call);
  }

  /**
   * Builds the trailers with the stage timings of a call that is about to be answered.
   * @param rejection the error message if the call fails, or else an empty string.
   */
  getTraceTrailers(call: object, rejection: string, callback: (trailers: Metadata) => void): void {
    const endMs = this.#clock.monotonicMs();
    const described = this.#describe(call as CallInfo, this.#tracedCalls.get(call) ?? endMs, endMs);
    this.#traceStore.getStages({ ...described, rejection, code: Code.OK, wantsTrace: true }, ({ id, spans }) => {
      callback(
        new Metadata([
          ["quorate-trace-id", described.traceId || id],
          ["quorate-request-id", id],
          ["server-timing", spans.map(timingOf).join(", ")],
        ]),
      );
    });
  }

  #describe(call: CallInfo, startMs: number, endMs: number): Omit<EndedCall, "code" | "wantsTrace"> {
    const rejection = this.#rejection?.call === call ? this.#rejection.message : "";
    const clientTraceId = /^[0-9a-f]{2}-([0-9a-f]{32})-/.exec(call.metadata.get("traceparent") ?? "")?.[1] ?? "";
    const traceId = ifSampled(call.span?.spanContext())?.traceId ?? "";
    const request = call.context as ToCore | undefined;
    // Only a lock or election request has steps, which are the internal calls that it has made.
    const steps = this.#steps.get(call)?.list;
    return { path: call.path, request, steps, startMs, endMs, rejection, clientTraceId, traceId };
  }
}

/** A span in the form of the header `Server-Timing`, which browsers can show. */
function timingOf({ name, parentId, durationUs }: TraceSpan): string {
  return `${parentId === "" ? "total" : name};dur=${Number(durationUs) / 1000}`;
}
