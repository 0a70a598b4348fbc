import type { Clock } from "@quorate/common";
import type { TraceSpan } from "@quorate/proto";
import { Code, Metadata } from "@quorate/transport";
import type { CallInfo } from "@quorate/transport/internal";
import type { ToCore } from "../../core/contract/core-link.js";
import { ifSampled } from "../../core/tracing/sampled.js";
import { type CallStep, CallSteps } from "./call-steps.js";

/** Metadata by which a client asks for the stages of its request in the trailers of the answer. */
const askKey = "quorate-trace";
/** Metadata that marks a periodic request of the console. Those are not remembered. */
export const pollKey = "quorate-poll";
/** Paths of our own service. Its calls are not remembered themselves. */
export const insightPath = "/quoratepb.Insight/";
/** Calls whose stages are asked for at once. More of them go without. */
const askedMax = 10_000;

/** A client's call that has ended and is to be kept. Times are monotonic milliseconds. */
export type EndedCall = Readonly<{
  path: string;
  /** What the core was asked, if it was. */
  question: ToCore | undefined;
  steps?: readonly CallStep[] | undefined;
  startMs: number;
  endMs: number;
  /** The code of gRPC. */
  code: number;
  /** What the client was told of the failure. */
  refusal: string;
  /** The id of the trace that the client has begun, or an empty text. */
  clientTrace: string;
  /** The ID of the exported trace, or an empty text if the call is not sampled. */
  traceId: string;
  /** The client has asked for its stages. */
  isAsked: boolean;
}>;

/** What remembers requests. */
export interface RequestMemory {
  isSlow(path: string, endMs: number, tookMs: number): boolean;
  keep(call: EndedCall): void;
  /** Gives `take` the stages of a call that is being answered: at once, or when they are here. */
  stagesNow(call: EndedCall, take: (stages: RequestStages) => void): void;
}

/** What a client is told of its request that has asked for it. */
export type RequestStages = Readonly<{ id: string; spans: readonly TraceSpan[] }>;

/**
 * Picks out the calls that are worth remembering when they end: slow ones, failed ones, and those
 * whose clients ask for their stages.
 */
export class CallRecorder {
  readonly #memory: RequestMemory;
  readonly #clock: Clock;
  /** Calls whose stages are asked for, and when they began. */
  readonly #asked = new Map<object, number>();
  readonly #steps = new WeakMap<object, CallSteps>();
  /** What the client of the call that ends right now was told. */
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

  /** A call is about to be told why it fails. */
  refusing(call: object, message: string): void {
    this.#refusal = { call, message };
  }

  /** A call has ended. */
  ended(call: CallInfo, code: number, startMs: number, endMs: number): void {
    const isAsked = this.#asked.size > 0 && this.#asked.delete(call);
    const isUnary = call.kind === "unary";
    if (code === Code.OK) {
      if (!isAsked && !(isUnary && this.#memory.isSlow(call.path, endMs, endMs - startMs))) return;
    } else if (code === Code.Canceled && !isUnary) return; // that is how clients end their streams
    if (call.path.startsWith(insightPath) || call.metadata.get(pollKey) !== undefined) return;
    this.#memory.keep({ ...this.#describe(call, startMs, endMs), code, isAsked });
  }

  /** Whether the client wants the stages of this call in the trailers of its answer. */
  isAsked(call: object): boolean {
    return this.#asked.size > 0 && this.#asked.has(call);
  }

  /**
   * Finds the trailers with the stages of a call that is being answered, and whose client has asked
   * for them.
   * @param refusal what the client is told when the call fails, else an empty text.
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
