import type { Clock, MemberId, PeerNetwork, SpanContext, Tracer } from "@quorate/common";
import type { MessageCodec } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { encodeQuestion } from "./peer-questions.js";
import { startChildSpan } from "../tracing/child-span.js";

/** How long another member has to answer. One that is away must not hold up the others' answers. */
const answerMs = 1000;

/** An answer, and what the question's way has taken. */
export type MemberAnswer<T> = Readonly<{ member: MemberId; answer: T; roundTripMs: number }>;

export type AskOptions = Readonly<{
  /** All others when absent. */
  members?: readonly MemberId[];
  timeoutMs?: number;
  /** The span of the request that needs the answers. */
  trace?: SpanContext | undefined;
  /** Hears of each member that has no answer, or one that cannot be read. */
  failed?: (member: MemberId, error: unknown) => void;
}>;

/** Asks the other members of the cluster, all at the same time. */
export class OtherMembers {
  readonly #state: Pick<MemberState, "member" | "membership">;
  readonly #clock: Clock;
  readonly #network: PeerNetwork | undefined;
  readonly #tracer: Tracer | undefined;
  #trace: SpanContext | undefined;

  constructor(
    state: Pick<MemberState, "member" | "membership">,
    ports: { clock: Clock; network?: PeerNetwork | undefined; tracer?: Tracer | undefined },
  ) {
    this.#state = state;
    this.#clock = ports.clock;
    this.#network = ports.network;
    this.#tracer = ports.tracer;
  }

  /** Questions that `run` asks before it returns belong to this trace. Later ones must name it themselves. */
  traced(trace: SpanContext | undefined, run: () => void): void {
    this.#trace = trace;
    try {
      run();
    } finally {
      this.#trace = undefined;
    }
  }

  get ids(): readonly MemberId[] {
    const { member, membership } = this.#state;
    return membership
      .list()
      .map(({ id }) => id)
      .filter((id) => id !== member);
  }

  /** What people call a member. One that has not started has no name yet. */
  readonly nameOf = (member: MemberId): string => {
    const name = this.#state.membership.get(member)?.name ?? "";
    return name === "" ? member.toString(16) : name;
  };

  /**
   * @param kind a number of `PeerQuestion`.
   * @param codec of the answers.
   * @returns the answers that came in time; whoever has none is silent, or does not know the question.
   */
  async ask<T>(
    kind: number,
    body: Uint8Array,
    codec: Pick<MessageCodec<T>, "decode">,
    { members = this.ids, timeoutMs = answerMs, failed, trace = this.#trace }: AskOptions = {},
  ): Promise<readonly MemberAnswer<T>[]> {
    const question = encodeQuestion(kind, body);
    const asked = members.map(async (member): Promise<MemberAnswer<T> | undefined> => {
      const startMs = this.#clock.monotonicMs();
      const span = startChildSpan(this.#tracer, "core.ask", trace)?.setAttribute("raft.peer", member.toString(16));
      try {
        const answer = await this.#network?.ask(member, question, { timeoutMs });
        const roundTripMs = this.#clock.monotonicMs() - startMs;
        return answer && { member, answer: codec.decode(answer), roundTripMs };
      } catch (error) {
        span?.setAttribute("error.type", "peer/no-answer");
        failed?.(member, error);
        return undefined; // it is told by its absence
      } finally {
        span?.end();
      }
    });
    return (await Promise.all(asked)).filter((answer) => answer !== undefined);
  }
}
