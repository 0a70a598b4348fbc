import type { Clock, LeaseId, SpanContext } from "@quorate/common";
import { type MemberState, MessageBuilder } from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import type { AnswerHeaders } from "../contract/answer-headers.js";
import type { ToCore } from "../contract/core-link.js";
import type { Progress } from "../contract/progress.js";
import type { Requests } from "../contract/requests.js";
import { ifSampled } from "../tracing/sampled.js";
import type { ResponseParts } from "../respond/responses.js";
import type { Flows } from "../schedule/flows.js";
import { KeyListQueue } from "./key-list-queue.js";
import { applyWaitMs, type LeaseForwarding } from "./lease-forwarding.js";

type LeaseRequest = Extract<ToCore, { kind: "lease-renew" | "lease-time-to-live" | "lease-list" }>;
type TimeToLiveRequest = Extract<LeaseRequest, { kind: "lease-time-to-live" }>;

/**
 * Answers what clients ask about leases outside of the log. Each question has a deadline of its
 * own.
 */
export class LeaseRequests {
  readonly #state: MemberState;
  readonly #progress: Progress;
  readonly #requests: Requests;
  readonly #headers: AnswerHeaders;
  readonly #forwarding: LeaseForwarding;
  readonly #access: Access;
  readonly #keyLists: KeyListQueue;
  readonly #flows: Flows;
  readonly #clock: Clock;

  constructor(
    parts: {
      state: MemberState;
      progress: Progress;
      requests: Requests;
      headers: AnswerHeaders;
      leaseForwarding: LeaseForwarding;
      access: Access;
      responses: ResponseParts;
      flows: Flows;
    },
    ports: { clock: Clock },
  ) {
    this.#clock = ports.clock;
    this.#keyLists = new KeyListQueue(parts.responses, ports.clock);
    this.#flows = parts.flows;
    this.#state = parts.state;
    this.#progress = parts.progress;
    this.#requests = parts.requests;
    this.#headers = parts.headers;
    this.#forwarding = parts.leaseForwarding;
    this.#access = parts.access;
  }

  take(request: LeaseRequest): void {
    switch (request.kind) {
      case "lease-renew":
        return this.#renew(request.serial, request.lease, ifSampled(request.trace));
      case "lease-time-to-live":
        return request.keys ? this.#queueKeyList(request) : this.#timeToLive(request);
      case "lease-list":
        return this.#list(request.serial);
    }
  }

  /** The list is this member's own, as in etcd, but never older than what it knows to be committed. */
  #list(serial: number): void {
    this.#progress.whenCaughtUp(applyWaitMs, (isApplied) => {
      if (!isApplied) return this.#requests.fail(serial, { code: "server/timed-out-apply" });
      this.#requests.reply(serial, [encodeLeases(this.#headers.now(), this.#state.lessor.list())]);
    });
  }

  #renew(serial: number, lease: LeaseId, trace: SpanContext | undefined): void {
    const header = this.#headers.now(); // made before the renewal, as etcd's is
    this.#forwarding.renew(lease, trace, (answer) => {
      if ("fault" in answer) return this.#requests.fail(serial, answer.fault);
      this.#requests.replyPiece(serial, [encodeKeepAlive(header, lease, answer.result)], { isLast: true });
    });
  }

  #queueKeyList(request: TimeToLiveRequest): void {
    const { serial } = request;
    const sinceMs = this.#clock.monotonicMs();
    const isWaiting = this.#keyLists.add(serial, (done) => this.#timeToLive(request, { sinceMs, done }));
    if (isWaiting) this.#requests.enter(serial, { cancel: () => this.#keyLists.remove(serial) });
  }

  #timeToLive(
    { serial, caller, lease, keys, trace }: TimeToLiveRequest,
    queued?: { sinceMs: number; done(bytes: number): void },
  ): void {
    const asked = { lease, wantsKeys: keys, sinceMs: queued?.sinceMs };
    this.#forwarding.timeToLive(asked, ifSampled(trace), (answer) => {
      queued?.done("fault" in answer ? 0 : answer.result.length);
      if ("fault" in answer) return this.#requests.fail(serial, answer.fault);
      if (keys && this.#access.isEnabled) {
        // The keys come from the leader, which may know of more than this member has applied.
        const refusal = this.#access.findKeysRefusal(caller, keysIn(answer.result));
        if (refusal !== undefined) return this.#requests.fail(serial, refusal);
      }
      this.#keyLists.send(serial, { flow: this.#flows.of(caller), request: undefined }, [
        this.#headers.now(),
        answer.result,
      ]);
    });
  }
}

/** The keys of an encoded `LeaseTimeToLiveResponse`, one at a time: decoded together, they take ten times its size. */
function* keysIn(response: Uint8Array): Generator<Uint8Array> {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = response[at++] ?? 0;
      value += (byte & 0x7f) * scale;
    }
    return value;
  };
  while (at < response.length) {
    const [tag, value] = [varint(), varint()];
    if (tag % 8 === 0) continue;
    at += value;
    if (tag >> 3 === 5) yield response.subarray(at - value, at);
  }
}

/** The encoded `LeaseKeepAliveResponse`. @param header its field 1. */
function encodeKeepAlive(header: Uint8Array, id: LeaseId, ttlSeconds: number): Uint8Array {
  return new MessageBuilder().raw(header).wide(2, id).number(3, ttlSeconds).take();
}

/** The encoded `LeaseLeasesResponse`. */
function encodeLeases(header: Uint8Array, ids: readonly LeaseId[]): Uint8Array {
  const message = new MessageBuilder().raw(header);
  for (const id of ids) message.bytes(2, new MessageBuilder().wide(1, id).take());
  return message.take();
}
