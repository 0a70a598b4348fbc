import {
  type Clock,
  type Logger,
  type MemberId,
  PeerError,
  type PeerNetwork,
  type Timer,
  type SpanContext,
} from "@quorate/common";
import { formatId } from "@quorate/common/internal";
import { MemberListResponse } from "@quorate/proto";
import type { RaftNode } from "@quorate/raft";
import { type Fault, type MemberState, MessageBuilder, type Outcome, publicError } from "@quorate/state-machine";
import type { CoreObserver, RaftOptions, Limits, ReconfigOptions } from "../contract/core-options.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { RequestOwner, PendingRequests } from "../contract/pending-requests.js";
import type { Requesters } from "../contract/requesters.js";
import type { Leadership } from "../lead/leadership.js";
import { encodePeerRequest, PeerRequestKind, type PeerRequests } from "../peers/peer-requests.js";
import type { ForwardedProposals } from "../propose/forwarded-proposals.js";
import type { PermissionBarrier } from "../propose/permission-barrier.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ChangeMembers } from "./change-members.js";
import { mayPromote } from "./reconfig-guard.js";
import { decodeTrace, encodeTrace } from "../peers/message-batch.js";
import { ifSampled } from "../tracing/sampled.js";

/** A learner may be promoted when it has this fraction of the leader's log. */
const readyLogFraction = 0.9;
/** How long the leader waits to apply its committed entries before it checks a learner. */
const applyWaitMs = 1000;

type PromoteDependencies = Readonly<{
  state: MemberState;
  raft: RaftNode;
  ids: RequestIds;
  progress: ApplyProgress;
  requests: PendingRequests;
  leadership: Leadership;
  peerRequests: PeerRequests;
  changeMembers: ChangeMembers;
  requesters: Requesters;
  /** Fails a request that was sent to a leader which has since been replaced. */
  forwarded: ForwardedProposals;
  /** Repeats the permission check after a ReadIndex, before the request is sent to the leader. */
  barrier: PermissionBarrier;
}>;
type Options = Readonly<{ raft: RaftOptions; limits: Limits; bootstrap: ReconfigOptions }>;
type Ports = Readonly<{
  clock: Clock;
  logger: Logger;
  observe: Pick<CoreObserver, "learnerPromoted">;
  network?: PeerNetwork | undefined;
}>;

/**
 * Promotes a learner to a voter. Only the leader knows a learner's progress, so other members forward the request to
 * it.
 */
export class PromoteLearner implements RequestOwner {
  readonly #dependencies: PromoteDependencies;
  readonly #options: Options;
  readonly #ports: Ports;
  /** The retry or deadline timer of each request that has not been sent to the leader yet. */
  readonly #retries = new Map<number, Timer>();
  #isStopped = false;

  constructor(dependencies: PromoteDependencies, options: Options, ports: Ports) {
    this.#dependencies = dependencies;
    this.#options = options;
    this.#ports = ports;
    dependencies.peerRequests.register(PeerRequestKind.memberPromote, (payload) =>
      this.#servePeer(decodeId(payload.subarray(0, 8)), decodeTrace(payload.subarray(8))),
    );
  }

  /** Handles a client's request. The token is forwarded because an etcd leader checks it again. */
  request(serial: number, learner: MemberId, token?: string, trace?: SpanContext): void {
    this.#dependencies.requests.register(serial, this);
    this.#try(
      serial,
      learner,
      this.#ports.clock.monotonicMs() + this.#options.limits.requestTimeoutMs,
      token,
      ifSampled(trace),
    );
  }

  cancel(serial: number): void {
    this.#retries.get(serial)?.cancel();
    this.#retries.delete(serial);
    this.#dependencies.changeMembers.cancel(serial);
  }

  stop(): void {
    this.#isStopped = true;
    for (const serial of [...this.#retries.keys()]) this.cancel(serial);
  }

  /**
   * Promotes here if this member leads. Otherwise asks the leader, and waits for one while there is
   * none.
   */
  #try(serial: number, learner: MemberId, deadlineMs: number, token: string | undefined, trace?: SpanContext): void {
    if (this.#isStopped) return;
    const { requests, leadership, changeMembers, forwarded, state, raft } = this.#dependencies;
    const { clock, network } = this.#ports;
    if (leadership.isLeader) {
      return this.#promote(serial, learner, trace, (outcome) => changeMembers.respond(serial, outcome));
    }
    const { leader } = leadership;
    const remainingMs = deadlineMs - clock.monotonicMs();
    if (remainingMs <= 0) {
      return requests.fail(serial, { code: leader === undefined ? "server/no-leader" : "server/timed-out" });
    }
    const retry = (nextTrace: SpanContext | undefined): void => {
      requests.waits?.begin(serial, "core.wait-leader");
      const waitMs = Math.min(this.#options.raft.heartbeatMs, remainingMs);
      const timer = clock.after(waitMs, () => {
        this.#retries.delete(serial);
        this.#try(serial, learner, deadlineMs, token, nextTrace);
      });
      this.#retries.set(serial, timer);
    };
    if (leader === undefined || network === undefined) return retry(trace);
    // A leader that is not listed yet has no status, but may be reached on its own connection.
    if (network.status(leader) !== undefined && reachableSinceMs(network, leader) === undefined) return retry(trace);
    // While the cluster migrates from etcd, the leader may be an etcd member, which takes no trace context.
    const context = trace === undefined || state.compatibility.isMigrating ? [] : [encodeTrace(trace)];
    const request = encodePeerRequest(PeerRequestKind.memberPromote, Buffer.concat([encodeId(learner), ...context]));
    const send = () =>
      network.ask(leader, request, { timeoutMs: remainingMs, token }).then(
        (members) => {
          forwarded.delete(serial);
          // The entry has the leader's request ID, so the line that its apply logs cannot name the client.
          this.#ports.logger.info("leader has promoted member on request", {
            "promoted-member-id": formatId(learner),
            ...this.#dependencies.requesters.fieldsOf(serial),
          });
          const header = state.headers.field(0, raft.term);
          requests.respond(serial, [new MessageBuilder().raw(header).raw(members).take()]);
        },
        (error: unknown) => {
          const isAwaited = forwarded.delete(serial);
          const fault = finalErrorOf(error);
          if (!isAwaited) return;
          if (fault === undefined) retry(trace);
          else requests.fail(serial, fault);
        },
      );
    const deadline = clock.after(remainingMs, () => {
      this.cancel(serial);
      requests.fail(serial, { code: "server/timed-out" });
    });
    this.#retries.set(serial, deadline);
    this.#dependencies.barrier.pass(serial, () => {
      deadline.cancel();
      this.#retries.delete(serial);
      if (leadership.leader !== leader) return retry(trace);
      forwarded.markSent(serial);
      requests.waits?.begin(serial, "core.ask");
      void send();
    });
  }

  /** Checks the learner's progress, and proposes its promotion. */
  #promote(
    serial: number,
    learner: MemberId,
    trace: SpanContext | undefined,
    onOutcome: (outcome: Outcome) => void,
  ): void {
    const { progress, changeMembers, requests } = this.#dependencies;
    const end = (outcome: Outcome): void => {
      const rejectionMessage = outcome.kind === "refused" ? publicError(outcome.fault).message : undefined;
      this.#ports.observe.learnerPromoted(rejectionMessage);
      onOutcome(outcome);
    };
    requests.waits?.begin(serial, "core.wait-applied");
    progress.whenCaughtUp(applyWaitMs, (isApplied) => {
      requests.waits?.end(serial);
      const fault: Fault | undefined = isApplied ? this.#checkPromotable(learner) : { code: "server/timed-out-apply" };
      if (fault !== undefined) end({ kind: "refused", fault });
      else changeMembers.propose(serial, { kind: "promote", id: learner }, end, trace);
    });
  }

  #checkPromotable(id: MemberId): Fault | undefined {
    const { raft, state } = this.#dependencies;
    const { progress } = raft.status();
    // `progress` has each member's replication state, and is empty unless this member leads.
    const own = progress.find(({ member }) => member === state.member);
    if (own === undefined) return { code: "server/not-leader" };
    const learner = progress.find(({ member }) => member === id);
    if (learner === undefined) return { code: "server/member-not-found" };
    if (learner.match < own.match * readyLogFraction) {
      this.#ports.logger.error("rejecting promote learner: learner is not ready", {
        "learner-id": id.toString(16),
        "learner-ready-percent": learner.match / own.match,
        "ready-percent-threshold": readyLogFraction,
      });
      return { code: "server/learner-not-ready" };
    }
    if (!this.#options.bootstrap.strictReconfigCheck || mayPromote(state.membership.list())) return undefined;
    return { code: "server/not-enough-started" };
  }

  /**
   * Serves a promotion that another member has forwarded. @returns the encoded member list, or rejects with the error
   * code.
   */
  #servePeer(learner: MemberId, trace: SpanContext | undefined): Promise<Uint8Array> {
    const { leadership, ids, changeMembers } = this.#dependencies;
    return new Promise((resolve, reject) => {
      const fail = (fault: Fault): void => reject(new Error(`${promotionRejectedPrefix}${fault.code}`));
      if (!leadership.isLeader) return fail({ code: "server/not-leader" });
      const serial = ids.next();
      // The other member has timed out by then. The change may have been lost with the leadership.
      const timer = this.#ports.clock.after(this.#options.limits.requestTimeoutMs, () => {
        changeMembers.cancel(serial);
        fail({ code: "server/not-leader" });
      });
      this.#promote(serial, learner, trace, (outcome) => {
        timer.cancel();
        if (outcome.kind === "refused") return fail(outcome.fault);
        const { members } = MemberListResponse.decode(outcome.response);
        resolve(MemberListResponse.encode({ members }));
      });
    });
  }
}

/** Precedes the error code in the message that is returned to the forwarding member. */
export const promotionRejectedPrefix = "refused: ";

/** The errors that are not retried. They have no fields besides their code, so only the code is sent. */
const finalErrorCodes = [
  "server/third-voter",
  "server/member-not-found",
  "server/member-removed",
  "server/member-not-learner",
  "server/learner-not-ready",
  "server/not-enough-started",
  "server/timed-out-apply",
  "server/promote-at-leader",
] as const;

/** Why the request has failed, or undefined when it is safe to try again. */
function finalErrorOf(error: unknown): Fault | undefined {
  if (!(error instanceof PeerError) || error.fault.code === "peer/unknown") return undefined;
  // The leader may have proposed the promotion, so it is not requested again.
  if (error.fault.code === "peer/timeout") return { code: "server/timed-out" };
  if (error.fault.code === "peer/unreachable") return { code: "server/timed-out-connection-lost" };
  const reportedCode = error.fault.reason.split(promotionRejectedPrefix)[1];
  const code = finalErrorCodes.find((known) => known === reportedCode);
  return code === undefined ? undefined : { code };
}

function encodeId(id: MemberId): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, id);
  return bytes;
}

function decodeId(bytes: Uint8Array): MemberId {
  if (bytes.length !== 8) throw new Error("a member id has eight bytes");
  return new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0) as MemberId;
}
