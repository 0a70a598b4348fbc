import type { Clock, MemberId, PeerNetwork, SpanContext, Tracer } from "@quorate/common";
import type { MessageCodec } from "@quorate/proto";
import type { MemberState } from "@quorate/state-machine";
import { encodePeerRequest } from "./peer-requests.js";
import { startChildSpan } from "../tracing/child-span.js";

/** The default timeout of a peer request. A member that is down must not delay the others' responses for long. */
const responseTimeoutMs = 1000;

/** A member's response, with the round-trip time of the request. */
export type MemberResponse<T> = Readonly<{ member: MemberId; response: T; roundTripMs: number }>;

export type PeerRequestOptions = Readonly<{
  /** All others when absent. */
  members?: readonly MemberId[];
  timeoutMs?: number;
  /** The span of the client request that needs the responses. */
  trace?: SpanContext | undefined;
  /** Called for each member whose response is missing or malformed. */
  onFailure?: (member: MemberId, error: unknown) => void;
}>;

/** Sends a request to the other members of the cluster in parallel, and collects their responses. */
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

  /** Requests that `run` sends synchronously belong to this trace. Later ones must pass it themselves. */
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

  /** A member's name, or its ID if it has never started and so has no name. */
  readonly nameOf = (member: MemberId): string => {
    const name = this.#state.membership.get(member)?.name ?? "";
    return name === "" ? member.toString(16) : name;
  };

  /**
   * @param kind a value of `PeerRequestKind`.
   * @param codec decodes the responses.
   * @returns the responses that arrived in time. A member without one is unreachable, or does not know the request.
   */
  async requestAll<T>(
    kind: number,
    payload: Uint8Array,
    codec: Pick<MessageCodec<T>, "decode">,
    { members = this.ids, timeoutMs = responseTimeoutMs, onFailure, trace = this.#trace }: PeerRequestOptions = {},
  ): Promise<readonly MemberResponse<T>[]> {
    const request = encodePeerRequest(kind, payload);
    const pending = members.map(async (member): Promise<MemberResponse<T> | undefined> => {
      const startMs = this.#clock.monotonicMs();
      const span = startChildSpan(this.#tracer, "core.ask", trace)?.setAttribute("raft.peer", member.toString(16));
      try {
        const response = await this.#network?.ask(member, request, { timeoutMs });
        const roundTripMs = this.#clock.monotonicMs() - startMs;
        return response && { member, response: codec.decode(response), roundTripMs };
      } catch (error) {
        span?.setAttribute("error.type", "peer/no-answer");
        onFailure?.(member, error);
        return undefined; // The caller sees only that the response is missing.
      } finally {
        span?.end();
      }
    });
    return (await Promise.all(pending)).filter((response) => response !== undefined);
  }
}
