import type { Clock, LeaseId, Steps } from "@quorate/common";
import { VarintReader } from "@quorate/common/internal";
import { lengthOf, type MemberState, MessageBuilder } from "@quorate/state-machine";
import type { Access } from "../access/access.js";
import type { ResponseHeaders } from "../contract/response-headers.js";
import type { Caller, ToCore } from "../contract/core-link.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { PermissionBarrier } from "../propose/permission-barrier.js";
import { ifSampled } from "../tracing/sampled.js";
import type { ResponseDependencies } from "../respond/responses.js";
import type { ResponsePacer } from "../respond/pacer.js";
import { type Outcome, runPaced } from "../respond/stepped-work.js";
import type { Flows } from "../schedule/flows.js";
import type { WorkAccount } from "../schedule/scheduler.js";
import { KeyListQueue } from "./key-list-queue.js";
import type { LeaseForwarding } from "./lease-forwarding.js";

type LeaseRequest = Extract<ToCore, { kind: "lease-renew" | "lease-time-to-live" | "lease-list" }>;
type TimeToLiveRequest = Extract<LeaseRequest, { kind: "lease-time-to-live" }>;
/** The parts of an encoded response. */
type ListResult = Outcome<Uint8Array[]>;

/** Bytes of the list of leases that are encoded in one step, after which other work may run. */
const stepBytes = 16_384;
/** How long the list of leases waits for entries that may grant or revoke one. */
const applyWaitMs = 1000;

/**
 * Serves the lease requests that do not go through the log: renewals, TTL lookups and the list of leases. Each enforces
 * its own timeout.
 */
export class LeaseRequests {
  readonly #state: MemberState;
  readonly #progress: ApplyProgress;
  readonly #requests: PendingRequests;
  readonly #headers: ResponseHeaders;
  readonly #forwarding: LeaseForwarding;
  readonly #access: Access;
  /** Repeats a request's permission check after a ReadIndex. */
  readonly #barrier: PermissionBarrier;
  readonly #keyLists: KeyListQueue;
  /**
   * Lists of all leases need no leader, so they must not queue behind the lists of a lease's keys, which wait for one.
   */
  readonly #leaseLists: KeyListQueue;
  readonly #pacer: ResponsePacer;
  /** Maps a caller to its flow: the requests of one user on one connection, which are scheduled as a unit. */
  readonly #flows: Flows;
  readonly #clock: Clock;

  constructor(
    parts: {
      state: MemberState;
      progress: ApplyProgress;
      requests: PendingRequests;
      headers: ResponseHeaders;
      leaseForwarding: LeaseForwarding;
      access: Access;
      barrier: PermissionBarrier;
      responses: ResponseDependencies;
      flows: Flows;
    },
    ports: { clock: Clock },
  ) {
    this.#clock = ports.clock;
    this.#keyLists = new KeyListQueue(parts.responses, ports.clock);
    this.#leaseLists = new KeyListQueue(parts.responses, ports.clock);
    this.#pacer = parts.responses.pacer;
    this.#flows = parts.flows;
    this.#state = parts.state;
    this.#progress = parts.progress;
    this.#requests = parts.requests;
    this.#headers = parts.headers;
    this.#forwarding = parts.leaseForwarding;
    this.#access = parts.access;
    this.#barrier = parts.barrier;
  }

  handle(request: LeaseRequest): void {
    switch (request.kind) {
      case "lease-renew":
        return this.#renew(request);
      case "lease-time-to-live":
        return request.keys ? this.#listKeysWhenCurrent(request) : this.#timeToLive(request);
      case "lease-list":
        return this.#listLeases(request);
    }
  }

  /** As in etcd, the list comes from the local state, but only after everything known to be committed is applied. */
  #listLeases(request: LeaseRequest): void {
    this.#requests.waits?.begin(request.serial, "core.wait-applied");
    this.#progress.whenCaughtUp(applyWaitMs, (isApplied) => {
      if (!isApplied) return this.#requests.fail(request.serial, { code: "server/timed-out-apply" });
      // The scheduler charges the time spent on the list to `account`, which names the caller's flow and this request.
      this.#queue(request, (account, done) => runPaced(this.#pacer, account, this.#encodeLeases(request.caller), done));
    });
  }

  *#encodeLeases(caller: Caller): Steps<ListResult> {
    const message = new MessageBuilder().raw(this.#headers.current());
    const ids = yield* this.#state.lessor.listInSteps();
    const fault = yield* this.#access.findLeasesRejection(caller, ids);
    if (fault !== undefined) return { fault };
    const parts: Uint8Array[] = [];
    // Encodes the `LeaseStatus` message of each lease.
    const status = new MessageBuilder();
    for (const id of ids) {
      if (message.length >= stepBytes) {
        parts.push(message.take());
        yield;
      }
      message.bytes(2, status.int64(1, id).take());
    }
    return { result: [...parts, message.take()] };
  }

  #renew(request: Extract<LeaseRequest, { kind: "lease-renew" }>): void {
    const { serial, lease, trace } = request;
    const header = this.#headers.current(); // made before the renewal, as etcd's is
    this.#forwarding.renew(request, ifSampled(trace), (outcome) => {
      if ("fault" in outcome) return this.#requests.fail(serial, outcome.fault);
      // Each renewal is a separate request to the core, and `isLast` ends only that. The client's stream stays open.
      this.#requests.respondStreamMessage(serial, [encodeKeepAlive(header, lease, outcome.result)], { isLast: true });
    });
  }

  #timeToLive(request: TimeToLiveRequest): void {
    const { serial, caller, lease, trace } = request;
    const account = { flow: this.#flows.of(caller), request };
    this.#forwarding.timeToLive({ serial, lease, wantsKeys: false, account }, ifSampled(trace), (outcome) => {
      if ("fault" in outcome) this.#requests.fail(serial, outcome.fault);
      else this.#requests.respond(serial, [this.#headers.current(), outcome.result]);
    });
  }

  /** The leader's keys must not be checked against outdated permissions. */
  #listKeysWhenCurrent(request: TimeToLiveRequest): void {
    const sinceMs = this.#clock.monotonicMs();
    const deadline = this.#clock.after(this.#forwarding.timeoutMs, () => {
      if (this.#barrier.cancel(request.serial)) this.#requests.fail(request.serial, this.#forwarding.timeoutError);
    });
    this.#barrier.pass(request.serial, () => {
      deadline.cancel();
      this.#listKeys(request, sinceMs);
    });
  }

  #listKeys(request: TimeToLiveRequest, sinceMs: number): void {
    const { serial, caller, lease, trace } = request;
    this.#queue(request, (account, done) => {
      this.#forwarding.timeToLive({ serial, lease, wantsKeys: true, sinceMs, account }, ifSampled(trace), (outcome) => {
        if ("fault" in outcome) done(outcome);
        else runPaced(this.#pacer, account, this.#checkKeys(caller, outcome.result), done);
      });
    });
  }

  /** The keys come from the leader, which may know of more than this member has applied. */
  *#checkKeys(caller: Caller, response: Uint8Array): Steps<ListResult> {
    const header = this.#headers.current();
    const fault = yield* this.#access.findKeysRejection(caller, keysIn(response));
    return fault === undefined ? { result: [header, response] } : { fault };
  }

  /**
   * Builds a list when there is memory for it, and sends it. The `WorkAccount` names the request and the flow (one
   * user's requests on one connection) to which the time of this work is charged.
   */
  #queue(request: LeaseRequest, build: (account: WorkAccount, done: (listResult: ListResult) => void) => void): void {
    const { serial, caller } = request;
    const lists = request.kind === "lease-list" ? this.#leaseLists : this.#keyLists;
    const account = { flow: this.#flows.of(caller), request };
    this.#requests.register(serial, { cancel: () => lists.remove(serial), timeOut: () => {} });
    this.#requests.waits?.begin(serial, "core.queue");
    lists.add(serial, account.flow, (done) => {
      this.#requests.waits?.end(serial);
      build(account, (listResult) => {
        done("fault" in listResult ? 0 : lengthOf(listResult.result));
        if ("fault" in listResult) this.#requests.fail(serial, listResult.fault);
        else lists.send(serial, account, listResult.result);
      });
    });
  }
}

/** The keys of an encoded `LeaseTimeToLiveResponse`, one at a time: decoded together, they take ten times its size. */
function* keysIn(response: Uint8Array): Generator<Uint8Array> {
  const reader = new VarintReader(response);
  while (reader.at < response.length) {
    const [tag, value] = [reader.next(), reader.next()];
    // A protobuf varint field is complete now. In any other field, `value` is the length. Field 5 is `keys`.
    if (tag % 8 === 0) continue;
    reader.at += value;
    if (tag >> 3 === 5) yield response.subarray(reader.at - value, reader.at);
  }
}

/** Encodes a `LeaseKeepAliveResponse`. @param header the encoded response header. */
function encodeKeepAlive(header: Uint8Array, id: LeaseId, ttlSeconds: number): Uint8Array {
  return new MessageBuilder().raw(header).int64(2, id).number(3, ttlSeconds).take();
}
