import type { ToCore } from "../../core/contract/core-link.js";
import { type EndedRequest, RetainedRequests } from "../../features/diagnosis/retained-requests.js";
import type { EndedCall, RequestMemory, RequestStages } from "../grpc/call-recorder.js";

const noBytes = new Uint8Array(0);

/**
 * An API thread's proxy for the retained traces on the main thread. A call that is among the slowest of all threads is
 * also among the slowest of its own, so of the successful calls only those need to be sent.
 */
export class RemoteMemory implements RequestMemory {
  readonly #slowest = new RetainedRequests<EndedRequest>();
  readonly #waiting = new Map<number, (stages: RequestStages) => void>();
  readonly #tell: (call: EndedCall) => void;
  readonly #ask: (id: number, call: EndedCall) => void;
  #last = 0;

  constructor(ports: { tell(call: EndedCall): void; ask(id: number, call: EndedCall): void }) {
    this.#tell = ports.tell;
    this.#ask = ports.ask;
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
    this.#tell(withoutContent(call));
  }

  stagesNow(call: EndedCall, take: (stages: RequestStages) => void): void {
    const id = ++this.#last;
    this.#waiting.set(id, take);
    this.#ask(id, withoutContent(call));
  }

  answered(id: number, stages: RequestStages): void {
    const take = this.#waiting.get(id);
    this.#waiting.delete(id);
    take?.(stages);
  }
}

/** Drops the payload, because a retained trace needs only the ID and the kind of a request. */
function withoutContent({ question, ...call }: EndedCall): EndedCall {
  return { ...call, question: question === undefined ? undefined : shortened(question) };
}

function shortened(question: ToCore): ToCore {
  if (question.kind === "propose") return { ...question, entry: noBytes, trace: undefined };
  if (question.kind === "read-txn") return { ...question, request: noBytes, trace: undefined };
  return question.kind === "range" ? { ...question, trace: undefined } : question;
}
