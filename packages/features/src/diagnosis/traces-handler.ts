import type { MemberId, SpanContext } from "@quorate/common";
import type { RpcResult } from "@quorate/core/contract";
import { type OtherMembers, PeerRequestKind, type PeerRequests } from "@quorate/core/peers";
import {
  TraceRequest,
  TraceResponse,
  TracesRequest,
  TracesRequest_Order as Order,
  TracesResponse,
} from "@quorate/proto";
import type { TraceSummary } from "@quorate/proto/internal";
import type { RequestTraces } from "./request-traces.js";

const limitDefault = 100;
const limitMax = 1000;
/** Allows for the peer to collect spans from the other members before it responds. */
const peerTimeoutMs = 3000;

const unknownTraceError = { fault: { code: "server/unknown-trace" } } as const;

/**
 * Serves `Traces` and `Trace`: lists the slow and failed requests that members retain, and shows one with its spans.
 */
export class TracesHandler {
  readonly #traces: RequestTraces;
  readonly #otherMembers: OtherMembers;

  constructor(parts: { traces: RequestTraces; otherMembers: OtherMembers; peerRequests: PeerRequests }) {
    this.#traces = parts.traces;
    this.#otherMembers = parts.otherMembers;
    parts.peerRequests.register(PeerRequestKind.traces, async (payload) =>
      TracesResponse.encode({ traces: await this.#listLocal(TracesRequest.decode(payload)) }),
    );
    parts.peerRequests.register(PeerRequestKind.trace, async (payload) =>
      TraceResponse.encode((await this.#findLocal(TraceRequest.decode(payload))) ?? {}),
    );
  }

  /** The traces of all members in one list. */
  async list(request: TracesRequest): Promise<RpcResult<TracesResponse>> {
    const otherMembers = this.#otherMembers;
    // The peers to query. Those that do not respond are reported as `silentMembers`.
    const asked = request.local ? [] : otherMembers.ids;
    // Peers return everything up to `limitMax`, since pagination applies to the merged list.
    const query = TracesRequest.encode({ ...request, local: true, after: "", limit: BigInt(limitMax) });
    const [own, responses] = await Promise.all([
      this.#listLocal(request),
      otherMembers.requestAll(PeerRequestKind.traces, query, TracesResponse, {
        members: asked,
        timeoutMs: peerTimeoutMs,
      }),
    ]);
    const all = [...own, ...responses.flatMap(({ response }) => response.traces)];
    all.sort(request.order === Order.NEWEST ? newestFirst : slowestFirst);
    const start = request.after === "" ? 0 : all.findIndex(({ id }) => id === request.after) + 1;
    if (start === 0 && request.after !== "") return unknownTraceError;
    const limit = request.limit <= 0n ? limitDefault : Math.min(limitMax, Number(request.limit));
    const responded = new Set<MemberId>(responses.map(({ member }) => member));
    return {
      response: TracesResponse.create({
        traces: all.slice(start, start + limit),
        more: start + limit < all.length,
        count: BigInt(all.length),
        silentMembers: asked.filter((id) => !responded.has(id)),
      }),
    };
  }

  /**
   * Finds a request at any member. For the ID of a client's trace, returns its slowest request and lists the others.
   */
  async show(asked: TraceRequest, trace?: SpanContext): Promise<RpcResult<TraceResponse>> {
    const own = await this.#findLocal(asked);
    if (own?.trace?.id === asked.id) return { response: own };
    const request = TraceRequest.encode(asked);
    const responses = await this.#otherMembers.requestAll(PeerRequestKind.trace, request, TraceResponse, {
      timeoutMs: peerTimeoutMs,
      trace,
    });
    const found = [...(own === undefined ? [] : [own]), ...responses.map(({ response }) => response)];
    const all = found.flatMap((one) => (one.trace === undefined ? [] : [one.trace, ...one.related]));
    const [slowest] = found.flatMap((one) => one.trace ?? []).sort(slowestFirst);
    const shown = slowest && found.find((one) => one.trace === slowest);
    const related = all
      .filter((one) => one !== slowest)
      .sort(slowestFirst)
      .slice(0, limitDefault);
    return shown === undefined ? unknownTraceError : { response: { ...shown, related } };
  }

  async #listLocal({ method, failed, minDurationUs, order }: TracesRequest): Promise<TraceSummary[]> {
    // Take the list first: requests that end during the collection would have no peer spans yet.
    const kept = this.#traces.list();
    await this.#traces.collectOutstanding();
    return kept
      .map((request) => this.#traces.summaryOf(request))
      .filter((trace) => method === "" || trace.method === method)
      .filter((trace) => !failed || trace.code !== 0)
      .filter((trace) => trace.durationUs >= minDurationUs)
      .sort(order === Order.NEWEST ? newestFirst : slowestFirst)
      .slice(0, limitMax);
  }

  async #findLocal(asked: TraceRequest): Promise<TraceResponse | undefined> {
    const [request, ...related] = this.#traces.find(asked.id);
    if (request === undefined) return undefined;
    await this.#traces.complete(request);
    const spans = this.#traces.spansOf(request, asked);
    return TraceResponse.create({
      trace: this.#traces.summaryOf(request),
      spans,
      silentMembers: [...new Set((request.steps ?? [request]).flatMap(({ silentMembers }) => silentMembers))],
      related: related.slice(0, limitDefault).map((one) => this.#traces.summaryOf(one)),
    });
  }
}

function slowestFirst(a: TraceSummary, b: TraceSummary): number {
  return Number(b.durationUs - a.durationUs) || (a.id < b.id ? -1 : 1);
}

function newestFirst(a: TraceSummary, b: TraceSummary): number {
  return Number(b.startUs - a.startUs) || (a.id < b.id ? -1 : 1);
}
