import {
  type Clock,
  type LeaseId,
  type MemberId,
  PeerError,
  type PeerNetwork,
  type SpanContext,
  type Timer,
} from "@quorate/common";
import type { LeaseExpiry, LeaseRequestSpan, LeaseSpans, Lessor } from "@quorate/lease";
import { type ErrorDetail, MessageBuilder } from "@quorate/state-machine";
import type { Caller } from "../contract/core-link.js";
import type { CoreObserver } from "../contract/core-options.js";
import type { Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import { decodeTrace, encodeTrace } from "../peers/peer-frame.js";
import { encodeQuestion, PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import { CostlyPlaces } from "../respond/costly-places.js";
import type { Flows } from "../schedule/flows.js";
import type { Account } from "../schedule/scheduler.js";
import { type LeaseKeyLists, tooManyKeys } from "./lease-key-lists.js";
import {
  decodeLeaseQuestion,
  encodeLeaseQuestion,
  leaseQuestionBytes,
  readSeconds,
  secondsToBytes,
} from "./lease-question.js";

/** The delay before a request is retried. */
const retryMs = 50;
/** The most renewals and TTL lookups in flight. A link to a peer allows 1,024 requests of all kinds. */
const askedMax = { renewals: 640, lookups: 320 };

/** The result of a lease request, or its error. */
export type LeaseAnswer<Result> = { result: Result } | { fault: ErrorDetail };

/** Undefined if this member cannot serve the request now, so that it must be retried. */
type LeaderAnswer = LeaseAnswer<Uint8Array> | undefined;

type TimeToLiveQuestion = Readonly<{ lease: LeaseId; wantsKeys: boolean; account: Account }>;

/** A lease request that the leader has to serve. */
type Errand = {
  readonly serial: number;
  readonly question: Uint8Array;
  readonly account: Account;
  /** The request needs one of these slots before it is sent to another member. */
  readonly places: CostlyPlaces<Errand>;
  readonly span: LeaseRequestSpan | undefined;
  readonly untilMs: number;
  /** Serves the request at this member, if it leads. */
  here(tell: (answer: LeaderAnswer) => void): void;
  tell(answer: LeaseAnswer<Uint8Array>): void;
  /** The leader whose response is outstanding. */
  askedOf: MemberId | undefined;
};

type ForwardingParts = Readonly<{
  member: MemberId;
  requests: Pick<Requests, "recheckPermission">;
  publishMember: Readonly<{ isReady: boolean }>;
  leadership: Leadership;
  lessor: Pick<Lessor, "timeToLive">;
  leaseExpiry: LeaseExpiry;
  leaseKeys: LeaseKeyLists;
  flows: Flows;
  questions: PeerQuestions;
  spans?: LeaseSpans | undefined;
}>;

/**
 * Forwards lease renewals and TTL lookups to the leader, the only member that tracks expiry times. As in etcd, a
 * request waits while there is no leader. It is retried when it or its response is lost, when the leader cannot serve
 * it, and when the leader changes.
 */
export class LeaseForwarding {
  readonly #parts: ForwardingParts;
  readonly #network: PeerNetwork | undefined;
  readonly #clock: Clock;
  readonly timeoutMs: number;
  readonly #onRenewed: () => void;
  readonly #errands = new Set<Errand>();
  #retry: Timer | undefined;
  readonly #renewals = new CostlyPlaces<Errand>(askedMax.renewals, () => 1);
  readonly #lookups = new CostlyPlaces<Errand>(askedMax.lookups, () => 1);

  constructor(
    parts: ForwardingParts,
    options: { requestTimeoutMs: number },
    ports: { clock: Clock; observe: Pick<CoreObserver, "leaseRenewed">; network?: PeerNetwork | undefined },
  ) {
    this.#parts = parts;
    this.#network = ports.network;
    this.#clock = ports.clock;
    this.#onRenewed = () => ports.observe.leaseRenewed();
    this.timeoutMs = options.requestTimeoutMs;
    const account = { flow: parts.flows.internal, request: undefined };
    parts.questions.register(PeerQuestion.leaseRenew, (body) =>
      this.#answer("renew", body, (tell) => this.#renewHere(decodeLeaseQuestion(body).lease, tell)),
    );
    parts.questions.register(PeerQuestion.leaseTimeToLive, (body) =>
      this.#answer("time-to-live", body, (tell) =>
        this.#timeToLiveHere({ ...decodeLeaseQuestion(body), account }, tell),
      ),
    );
  }

  get timeoutFault(): ErrorDetail {
    return { code: this.#parts.leadership.leader === undefined ? "server/no-leader" : "server/timed-out" };
  }

  /** The number of pending requests. */
  get size(): number {
    return this.#errands.size;
  }

  /** Renews a lease. @param tell gets the granted TTL in seconds, or 0 for an unknown or expired lease. */
  renew(
    { serial, lease, caller }: Readonly<{ serial: number; lease: LeaseId; caller: Caller }>,
    trace: SpanContext | undefined,
    tell: (answer: LeaseAnswer<number>) => void,
  ): void {
    const span = trace && this.#parts.spans?.request("renew", trace, lease);
    const granted = this.#parts.leaseExpiry.renewNow(lease);
    if (granted !== undefined) {
      this.#onRenewed();
      span?.end({ ttlSeconds: granted });
      return tell({ result: granted });
    }
    this.#send({
      serial,
      question: encodeQuestion(PeerQuestion.leaseRenew, encodeLeaseQuestion(lease)),
      account: { flow: this.#parts.flows.of(caller), request: undefined },
      places: this.#renewals,
      span,
      here: (answer) => this.#renewHere(lease, answer),
      tell: (answer) => {
        const outcome = "fault" in answer ? answer : secondsOf(answer.result);
        span?.end("fault" in outcome ? { fault: outcome.fault.code } : { ttlSeconds: outcome.result });
        tell(outcome);
      },
    });
  }

  /**
   * Looks up a lease's remaining TTL.
   * @param asked its `sinceMs` is when the request's timeout began, if not now.
   * @param tell gets the encoded `LeaseTimeToLiveResponse` without its header.
   */
  timeToLive(
    asked: TimeToLiveQuestion & Readonly<{ serial: number; sinceMs?: number | undefined }>,
    trace: SpanContext | undefined,
    tell: (answer: LeaseAnswer<Uint8Array>) => void,
  ): void {
    const { lease, wantsKeys, sinceMs } = asked;
    const span = trace && this.#parts.spans?.request("time-to-live", trace, lease);
    this.#send(
      {
        question: encodeQuestion(PeerQuestion.leaseTimeToLive, encodeLeaseQuestion(lease, wantsKeys)),
        serial: asked.serial,
        account: asked.account,
        places: this.#lookups,
        here: (answer) => this.#timeToLiveHere(asked, answer),
        span,
        tell: (answer) => {
          span?.end("fault" in answer ? { fault: answer.fault.code } : {});
          tell(answer);
        },
      },
      sinceMs,
    );
  }

  stop(): void {
    this.#retry?.cancel();
    for (const errand of [...this.#errands].reverse()) this.#end(errand, { fault: { code: "server/stopped" } });
  }

  #send(errand: Omit<Errand, "untilMs" | "askedOf">, sinceMs = this.#clock.monotonicMs()): void {
    const sent: Errand = { ...errand, untilMs: sinceMs + this.timeoutMs, askedOf: undefined };
    this.#errands.add(sent);
    this.#try(sent);
  }

  #try(errand: Errand): void {
    const { leadership, member } = this.#parts;
    const network = this.#network;
    const leftMs = errand.untilMs - this.#clock.monotonicMs();
    const fault = this.#parts.requests.recheckPermission(errand.serial);
    if (fault !== undefined) return this.#end(errand, { fault });
    // A member that has started without a quorum first learns what has happened to users and roles.
    const leader = this.#parts.publishMember.isReady ? leadership.leader : undefined;
    if (leftMs <= 0) return this.#end(errand, { fault: this.timeoutFault });
    this.#retryLater();
    errand.askedOf = leader;
    if (leader === undefined) return;
    const again = (): void => {
      if (errand.askedOf === leader) errand.askedOf = undefined;
    };
    if (leader === member) {
      errand.here((answer) => (answer === undefined ? again() : this.#end(errand, answer)));
    } else if (network !== undefined) {
      if (!errand.places.take(errand)) {
        // Only the timer ends requests that have waited for a slot. Otherwise each would admit the next, recursively.
        const mayAsk = (): boolean => leadership.leader === leader && errand.untilMs > this.#clock.monotonicMs();
        return errand.places.wait(errand, () => (mayAsk() ? this.#try(errand) : again()));
      }
      const hop = errand.span?.forward(leader);
      const question = hop === undefined ? errand.question : Buffer.concat([errand.question, encodeTrace(hop.context)]);
      const asked = network.ask(leader, question, { timeoutMs: leftMs });
      if (hop !== undefined)
        asked.then(
          () => hop.end(),
          () => hop.end({ fault: "server/no-response" }),
        );
      asked.then(
        (result) => this.#end(errand, { result }),
        // Any other error is retried until the deadline.
        (error) => (isTooManyKeys(error) ? this.#end(errand, { fault: tooManyKeys }) : again()),
      );
    }
  }

  #end(errand: Errand, answer: LeaseAnswer<Uint8Array>): void {
    if (!this.#errands.delete(errand)) return;
    errand.places.leave(errand);
    errand.tell(answer);
  }

  #retryLater(): void {
    this.#retry ??= this.#clock.after(retryMs, () => {
      this.#retry = undefined;
      for (const errand of [...this.#errands]) {
        const isUnderWay = errand.askedOf !== undefined && errand.askedOf === this.#parts.leadership.leader;
        if (!isUnderWay || errand.untilMs <= this.#clock.monotonicMs()) this.#try(errand);
      }
      if (this.#errands.size > 0) this.#retryLater();
    });
  }

  #renewHere(lease: LeaseId, tell: (answer: LeaderAnswer) => void): void {
    this.#parts.leaseExpiry.renew(lease, (ttlSeconds) => {
      if (ttlSeconds !== undefined && ttlSeconds > 0) this.#onRenewed();
      tell(ttlSeconds === undefined ? undefined : { result: secondsToBytes(ttlSeconds) });
    });
  }

  #timeToLiveHere({ lease, wantsKeys, account }: TimeToLiveQuestion, tell: (answer: LeaderAnswer) => void): void {
    const { leaseExpiry, leaseKeys } = this.#parts;
    leaseExpiry.whenReadable((isReadable) => {
      if (!isReadable) return tell(undefined);
      if (!wantsKeys) return tell({ result: this.#encodeTimeToLive(lease) });
      leaseKeys.read(lease, account, (keys) => {
        if ("fault" in keys) return tell(keys);
        if (!leaseExpiry.canServe) return tell(undefined);
        tell({ result: Buffer.concat([this.#encodeTimeToLive(lease), ...keys.result]) });
      });
    });
  }

  /** The `LeaseTimeToLiveResponse` without its header and keys. An unknown lease has a TTL of -1. */
  #encodeTimeToLive(id: LeaseId): Uint8Array {
    const message = new MessageBuilder().int64(2, id);
    const found = this.#parts.lessor.timeToLive(id, this.#clock.monotonicMs());
    if (found === undefined) return message.int64(3, -1n).take();
    return message.number(3, found.remainingSeconds).number(4, found.grantedSeconds).take();
  }

  /** Serves the request of another member. If this member cannot serve it now, it rejects, and the sender retries. */
  #answer(
    operation: "renew" | "time-to-live",
    body: Uint8Array,
    here: (tell: (answer: LeaderAnswer) => void) => void,
  ): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const trace = body.length > leaseQuestionBytes ? decodeTrace(body.subarray(leaseQuestionBytes)) : undefined;
      const span = trace && this.#parts.spans?.request(operation, trace, decodeLeaseQuestion(body).lease);
      here((answer) => {
        span?.end(answer === undefined ? { fault: "server/not-leader" } : {});
        if (answer !== undefined && "result" in answer) resolve(answer.result);
        else reject(new Error(answer?.fault.code ?? "server/not-leader"));
      });
    });
  }
}

function isTooManyKeys(error: unknown): boolean {
  return (
    error instanceof PeerError && error.fault.code === "peer/refused" && error.fault.reason.includes(tooManyKeys.code)
  );
}

function secondsOf(bytes: Uint8Array): LeaseAnswer<number> {
  const result = readSeconds(bytes);
  return result === undefined ? { fault: { code: "server/timed-out" } } : { result };
}
