import { ROOT_CONTEXT, type SpanContext, type Tracer, trace } from "@opentelemetry/api";
import type { Clock, MemberId, Term } from "@quorate/common";
import type { RaftNode, RaftSpans } from "@quorate/raft";
import type { OtherMembers } from "./other-members.js";
import { PeerRequestKind, type PeerRequests } from "./peer-requests.js";
import { ifSampled } from "../tracing/sampled.js";
import type { StageRecorder } from "../tracing/stages.js";
import type { WaitingRequest } from "../tracing/waiting-request.js";

type Waiting = Readonly<{ waitingRequests: readonly WaitingRequest[] }>;
type Dependencies = Readonly<{
  raft: Pick<RaftNode, "id" | "leader" | "term">;
  /** `spans` and `readSpans` list the traced writes and reads that are waiting. */
  spans: Waiting & Readonly<{ raft: Pick<RaftSpans, "electionContext"> | undefined }>;
  readSpans: Waiting;
  /** Records the events that hold up requests, such as an election, to explain slow ones. */
  stages: Pick<StageRecorder, "interruptions">;
  peerRequests: PeerRequests;
  otherMembers: Pick<OtherMembers, "requestAll">;
  /** The history of leader changes, which knows whether a change was a transfer, and why. */
  leaders: { transferReason(to: MemberId): string | undefined; wasTransferred(term: number): boolean };
}>;

/**
 * Links the traces of requests to the election that they have waited for. An election is a separate trace at its
 * winner, so the other members request its span context from there, and only if they need it.
 */
export class ElectionWaitTracer {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #tracer: Tracer | undefined;
  #leader: MemberId | undefined;

  constructor(dependencies: Dependencies, ports: { clock: Clock; tracer?: Tracer | undefined }) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    this.#tracer = ports.tracer;
    dependencies.peerRequests.register(PeerRequestKind.electionSpan, async (payload) =>
      encodeContext(dependencies.spans.raft?.electionContext(Number(Buffer.from(payload).toString()) as Term)),
    );
  }

  /** This member has learned of a leader, and the waiting requests have not been sent there yet. */
  leaderChanged(): void {
    const { raft, spans, readSpans, leaders } = this.#dependencies;
    const { leader, term } = raft;
    const tracer = this.#tracer;
    if (leader === undefined) return;
    const reason = leaders.transferReason(leader);
    const transferReason = reason ?? (leader === raft.id && leaders.wasTransferred(term) ? "transfer" : undefined);
    this.#dependencies.stages.interruptions.leaderKnown({
      leader,
      term,
      sinceMs: this.#clock.monotonicMs(),
      reason: transferReason,
    });
    if (tracer === undefined) return;
    const old = this.#leader;
    this.#leader = leader;
    const waiting = [...spans.waitingRequests, ...readSpans.waitingRequests];
    if (waiting.length === 0 && reason === undefined) return;
    const endMs = this.#clock.wallMs();
    const attributes = { "raft.term": term, "raft.leader": leader.toString(16), "raft.leader.old": old?.toString(16) };
    void this.#findElection(leader, term).then((context) => {
      const links = context === undefined ? [] : [{ context }];
      for (const { parent, sinceMs } of waiting)
        tracer.startSpan("core.wait-leader", { attributes, links, startTime: sinceMs }, parent).end(endMs);
      if (context === undefined || reason === undefined) return;
      // Only the old leader knows why it transferred the leadership.
      const options = { attributes: { ...attributes, reason }, startTime: endMs };
      tracer.startSpan("core.hand-over", options, trace.setSpanContext(ROOT_CONTEXT, context)).end(endMs);
    });
  }

  async #findElection(leader: MemberId, term: Term): Promise<SpanContext | undefined> {
    const { raft, spans, otherMembers } = this.#dependencies;
    if (leader === raft.id) return ifSampled(spans.raft?.electionContext(term));
    const codec = { decode: decodeContext };
    const [found] = await otherMembers.requestAll(PeerRequestKind.electionSpan, Buffer.from(`${term}`), codec, {
      members: [leader],
    });
    return found?.response;
  }
}

/** Empty unless the span is exported. */
function encodeContext(spanContext: SpanContext | undefined): Uint8Array {
  const context = ifSampled(spanContext);
  return Buffer.from(context === undefined ? "" : context.traceId + context.spanId, "hex");
}

function decodeContext(bytes: Uint8Array): SpanContext | undefined {
  const hex = Buffer.from(bytes).toString("hex");
  if (hex.length !== 48) return undefined;
  return { traceId: hex.slice(0, 32), spanId: hex.slice(32), traceFlags: 1, isRemote: true };
}
