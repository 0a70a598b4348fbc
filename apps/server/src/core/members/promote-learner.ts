import {
  type Clock,
  type Logger,
  type MemberId,
  PeerError,
  type PeerNetwork,
  type Timer,
  type SpanContext,
} from "@quorate/common";
import { MemberListResponse } from "@quorate/proto";
import type { RaftNode } from "@quorate/raft";
import { type ErrorDetail, type MemberState, MessageBuilder, type Outcome, publicError } from "@quorate/state-machine";
import type { CoreObserver, RaftOptions, Limits, ReconfigOptions } from "../contract/core-options.js";
import { reachableSinceMs } from "../contract/peer-reach.js";
import type { Progress } from "../contract/progress.js";
import type { RequestOwner, Requests } from "../contract/requests.js";
import type { Leadership } from "../lead/leadership.js";
import { encodeQuestion, PeerQuestion, type PeerQuestions } from "../peers/peer-questions.js";
import type { ForwardedProposals } from "../propose/forwarded-proposals.js";
import type { PermissionBarrier } from "../propose/permission-barrier.js";
import type { RequestIds } from "../wire/request-ids.js";
import type { ChangeMembers } from "./change-members.js";
import { mayPromote } from "./reconfig-guard.js";
import { decodeTrace, encodeTrace } from "../peers/peer-frame.js";
import { ifSampled } from "../tracing/sampled.js";

/** A learner may be promoted when it has this fraction of the leader's log. */
const readyShare = 0.9;
/** How long the leader waits to apply its committed entries before it checks a learner. */
const caughtUpMs = 1000;

type PromoteParts = Readonly<{
  state: MemberState;
  raft: RaftNode;
  ids: RequestIds;
  progress: Progress;
  requests: Requests;
  leadership: Leadership;
  questions: PeerQuestions;
  changeMembers: ChangeMembers;
  forwarded: ForwardedProposals;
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
  readonly #parts: PromoteParts;
  readonly #options: Options;
  readonly #ports: Ports;
  /** The retry or deadline timer of each request that has not been sent to the leader yet. */
  readonly #retries = new Map<number, Timer>();
  #isStopped = false;

  constructor(parts: PromoteParts, options: Options, ports: Ports) {
    this.#parts = parts;
    this.#options = options;
    this.#ports = ports;
    parts.questions.register(PeerQuestion.memberPromote, (body) =>
      this.#answerPeer(decodeId(body.subarray(0, 8)), decodeTrace(body.subarray(8))),
    );
  }

  /** Handles a client's request. The token is forwarded because an etcd leader checks it again. */
  request(serial: number, learner: MemberId, token?: string, trace?: SpanContext): void {
    this.#parts.requests.enter(serial, this);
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
    this.#parts.changeMembers.cancel(serial);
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
    const { requests, leadership, changeMembers, forwarded, state, raft } = this.#parts;
    const { clock, network } = this.#ports;
    if (leadership.isLeader) {
      return this.#promote(serial, learner, trace, (outcome) => changeMembers.answer(serial, outcome));
    }
    const { leader } = leadership;
    const leftMs = deadlineMs - clock.monotonicMs();
    if (leftMs <= 0) {
      return requests.fail(serial, { code: leader === undefined ? "server/no-leader" : "server/timed-out" });
    }
    const retry = (nextTrace: SpanContext | undefined): void => {
      const waitMs = Math.min(this.#options.raft.heartbeatMs, leftMs);
      const timer = clock.after(waitMs, () => {
        this.#retries.delete(serial);
        this.#try(serial, learner, deadlineMs, token, nextTrace);
      });
      this.#retries.set(serial, timer);
    };
    if (leader === undefined || network === undefined) return retry(trace);
    // A leader that is not listed yet has no status, but may be reached on its own connection.
    if (network.status(leader) !== undefined && reachableSinceMs(network, leader) === undefined) return retry(trace);
    const context = trace === undefined || state.compatibility.isMigrating ? [] : [encodeTrace(trace)];
    const question = encodeQuestion(PeerQuestion.memberPromote, Buffer.concat([encodeId(learner), ...context]));
    const ask = () =>
      network.ask(leader, question, { timeoutMs: leftMs, token }).then(
        (members) => {
          forwarded.delete(serial);
          const header = state.headers.field(0, raft.term);
          requests.reply(serial, [new MessageBuilder().raw(header).raw(members).take()]);
        },
        (error: unknown) => {
          const isAwaited = forwarded.delete(serial);
          const fault = refusalOf(error);
          if (!isAwaited) return;
          if (fault === undefined) retry(trace);
          else requests.fail(serial, fault);
        },
      );
    const deadline = clock.after(leftMs, () => {
      this.cancel(serial);
      requests.fail(serial, { code: "server/timed-out" });
    });
    this.#retries.set(serial, deadline);
    this.#parts.barrier.pass(serial, () => {
      deadline.cancel();
      this.#retries.delete(serial);
      if (leadership.leader !== leader) return retry(trace);
      forwarded.add(serial);
      void ask();
    });
  }

  /** Checks the learner's progress, and proposes its promotion. */
  #promote(serial: number, learner: MemberId, trace: SpanContext | undefined, tell: (outcome: Outcome) => void): void {
    const { progress, changeMembers } = this.#parts;
    const end = (outcome: Outcome): void => {
      const refusal = outcome.kind === "refused" ? publicError(outcome.errorDetail).message : undefined;
      this.#ports.observe.learnerPromoted(refusal);
      tell(outcome);
    };
    progress.whenCaughtUp(caughtUpMs, (isApplied) => {
      const fault: ErrorDetail | undefined = isApplied ? this.#findFault(learner) : { code: "server/timed-out-apply" };
      if (fault !== undefined) end({ kind: "refused", errorDetail: fault });
      else changeMembers.propose(serial, { kind: "promote", id: learner }, end, trace);
    });
  }

  #findFault(id: MemberId): ErrorDetail | undefined {
    const { raft, state } = this.#parts;
    const { progress } = raft.status();
    const own = progress.find(({ member }) => member === state.member);
    if (own === undefined) return { code: "server/not-leader" };
    const learner = progress.find(({ member }) => member === id);
    if (learner === undefined) return { code: "server/member-not-found" };
    if (learner.match < own.match * readyShare) {
      this.#ports.logger.error("rejecting promote learner: learner is not ready", {
        "learner-id": id.toString(16),
        "learner-ready-percent": learner.match / own.match,
        "ready-percent-threshold": readyShare,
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
  #answerPeer(learner: MemberId, trace: SpanContext | undefined): Promise<Uint8Array> {
    const { leadership, ids, changeMembers } = this.#parts;
    return new Promise((resolve, reject) => {
      const refuse = (fault: ErrorDetail): void => reject(new Error(`${promotionRefused}${fault.code}`));
      if (!leadership.isLeader) return refuse({ code: "server/not-leader" });
      const serial = ids.next();
      // The other member has timed out by then. The change may have been lost with the leadership.
      const timer = this.#ports.clock.after(this.#options.limits.requestTimeoutMs, () => {
        changeMembers.cancel(serial);
        refuse({ code: "server/not-leader" });
      });
      this.#promote(serial, learner, trace, (outcome) => {
        timer.cancel();
        if (outcome.kind === "refused") return refuse(outcome.errorDetail);
        const { members } = MemberListResponse.decode(outcome.response);
        resolve(MemberListResponse.encode({ members }));
      });
    });
  }
}

/** Precedes the error code in the message that is returned to the forwarding member. */
export const promotionRefused = "refused: ";

/** The errors that are not retried. They have no fields besides their code, so only the code is sent. */
const finalFaults = [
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
function refusalOf(error: unknown): ErrorDetail | undefined {
  if (!(error instanceof PeerError) || error.fault.code === "peer/unknown") return undefined;
  // The leader may have proposed the promotion, so it is not requested again.
  if (error.fault.code === "peer/timeout") return { code: "server/timed-out" };
  if (error.fault.code === "peer/unreachable") return { code: "server/timed-out-connection-lost" };
  const told = error.fault.reason.split(promotionRefused)[1];
  const code = finalFaults.find((known) => known === told);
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
