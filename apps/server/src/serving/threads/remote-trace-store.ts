import type { EndedCall, TraceStore, RequestStages } from "@quorate/api/grpc";
import type { ToCore } from "@quorate/core/contract";
import { type EndedRequest, RetainedRequests } from "@quorate/features/diagnosis";

const noBytes = new Uint8Array(0);

/**
 * An API thread's proxy for the retained traces on the main thread. A call that is among the slowest of all threads is
 * also among the slowest of its own, so of the successful calls only those need to be sent.
 */
export class RemoteTraceStore implements TraceStore {
  readonly #slowest = new RetainedRequests<EndedRequest>();
  /** The callbacks of `getStages` that wait for the main thread, by the ID of their message. */
  readonly #waiting = new Map<number, (stages: RequestStages) => void>();
  readonly #sendCall: (call: EndedCall) => void;
  readonly #requestStages: (id: number, call: EndedCall) => void;
  #lastId = 0;

  constructor(ports: { sendCall(call: EndedCall): void; requestStages(id: number, call: EndedCall): void }) {
    this.#sendCall = ports.sendCall;
    this.#requestStages = ports.requestStages;
  }

  isSlow(path: string, endMs: number, tookMs: number): boolean {
    return this.#slowest.isSlow(path, endMs, tookMs);
  }

  retain(call: EndedCall): void {
    const { path, startMs, endMs, code } = call;
    const tookMs = endMs - startMs;
    if (code === 0 && this.isSlow(path, endMs, tookMs)) {
      this.#slowest.add({ path, endMs, tookMs, hasFailed: false });
    }
    this.#sendCall(withoutContent(call));
  }

  /** Fetches from the main thread how long each stage of a call took. */
  getStages(call: EndedCall, callback: (stages: RequestStages) => void): void {
    const id = ++this.#lastId;
    this.#waiting.set(id, callback);
    this.#requestStages(id, withoutContent(call));
  }

  onStages(id: number, stages: RequestStages): void {
    const callback = this.#waiting.get(id);
    this.#waiting.delete(id);
    callback?.(stages);
  }
}

/** Drops the payload, because a retained trace needs only the ID and the kind of a request. */
function withoutContent({ request, ...call }: EndedCall): EndedCall {
  return { ...call, request: request === undefined ? undefined : withoutPayload(request) };
}

function withoutPayload(request: ToCore): ToCore {
  if (request.kind === "propose") return { ...request, entry: noBytes, trace: undefined };
  if (request.kind === "read-txn") return { ...request, request: noBytes, trace: undefined };
  return request.kind === "range" ? { ...request, trace: undefined } : request;
}
