import type { Clock, MemberId, PeerNetwork, Term } from "@quorate/common";
import type { RaftInput, RaftNode } from "@quorate/raft";
import { isBeforeElection } from "../origin/machine.js";
import type { RaftOptions } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { Capabilities } from "./capabilities.js";
import { encodePeerRequest, PeerRequestKind, type PeerRequests } from "./peer-requests.js";
import { leaderLeaseMs } from "../lead/leader-lease.js";

/** Further messages are dropped, as the network may drop any. */
const delayedMax = 64;
/** The leader's clock may run this much slower than a follower's. */
const driftFactor = 1.25;
const requestTimeoutMs = 1000;

type Options = Pick<RaftOptions, "heartbeatMs" | "electionTicks">;
type Dependencies = Readonly<{
  raft: Pick<RaftNode, "term" | "leader" | "isLeader">;
  inputQueue: Pick<InputQueue, "pushAll">;
  peerRequests: Pick<PeerRequests, "register">;
  capabilities: Pick<Capabilities, "of">;
}>;
/** This member's last confirmation of the leader of a term, and how long that leader relies on it. */
type Confirmation = { readonly term: Term; atMs: number; leaseMs: number; isLeaseRequested: boolean };

/**
 * Keeps this member from electing a leader while the previous one may still rely on its confirmation, which is its
 * response to a ReadIndex heartbeat (`LeaderLease`). Raft ignores candidates while it knows a leader; this covers a
 * member that has restarted or has forgotten its leader early. Delaying vote responses withholds its own vote too.
 */
export class VoteDelay {
  readonly #dependencies: Dependencies;
  readonly #clock: Clock;
  readonly #network: PeerNetwork | undefined;
  /** The lease that is assumed for a leader that has not reported its own. */
  readonly #longestLeaseMs: number;
  /** A restarted member withholds its vote until then, because it may have confirmed a leader just before. */
  readonly #restartUntilMs: number;
  #confirmation: Confirmation | undefined;
  #delayed: RaftInput[] = [];

  constructor(
    dependencies: Dependencies,
    options: Options,
    ports: { clock: Clock; network?: PeerNetwork | undefined },
  ) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    this.#network = ports.network;
    this.#longestLeaseMs = Math.min(3, (options.electionTicks - 1) / 2) * options.heartbeatMs;
    const isRestart = !isBeforeElection(dependencies.raft.term);
    this.#restartUntilMs = isRestart ? ports.clock.monotonicMs() + this.#longestLeaseMs : Number.NEGATIVE_INFINITY;
    dependencies.peerRequests.register(PeerRequestKind.leaderLease, async () => {
      return encodeLease(dependencies.raft.isLeader ? dependencies.raft.term : 0, leaderLeaseMs(options));
    });
  }

  /** How long this member still withholds its vote once it has no leader. */
  get remainingMs(): number {
    return Math.max(0, Math.max(this.#restartUntilMs, this.#leaseUntilMs) - this.#clock.monotonicMs());
  }

  /** @returns true if the input must not be stepped now. It returns to the input queue later. */
  delays(input: RaftInput): boolean {
    if (input.kind !== "message") return false;
    const { message } = input;
    const { raft } = this.#dependencies;
    switch (message.kind) {
      case "heartbeat":
        if (message.read !== undefined && message.term >= raft.term) this.#confirmed(input.from, message.term);
        return false;
      case "timeout-now":
        // A leader gives up its lease when it starts a transfer.
        if (message.term === this.#confirmation?.term) this.#confirmation.atMs = Number.NEGATIVE_INFINITY;
        return false;
      case "vote":
      case "vote-response": {
        const isExempt = raft.leader !== undefined || (message.kind === "vote" && message.isTransfer);
        return this.#delay(input, isExempt ? this.#restartUntilMs - this.#clock.monotonicMs() : this.remainingMs);
      }
      default:
        return false;
    }
  }

  get #leaseUntilMs(): number {
    const last = this.#confirmation;
    return last === undefined ? Number.NEGATIVE_INFINITY : last.atMs + last.leaseMs * driftFactor;
  }

  #delay(input: RaftInput, delayMs: number): boolean {
    if (delayMs <= 0) return false;
    if (this.#delayed.length === 0)
      this.#clock.after(delayMs + 1, () => this.#dependencies.inputQueue.pushAll(this.#delayed.splice(0)));
    if (this.#delayed.length < delayedMax) this.#delayed.push(input);
    return true;
  }

  /** A leader of a later term was elected after all earlier leases had ended, so only the last one counts. */
  #confirmed(leader: MemberId, term: Term): void {
    if (this.#confirmation?.term !== term) {
      this.#confirmation = { term, atMs: 0, leaseMs: this.#longestLeaseMs, isLeaseRequested: false };
    }
    this.#confirmation.atMs = this.#clock.monotonicMs();
    if (!this.#confirmation.isLeaseRequested) this.#requestLeaseLength(leader, this.#confirmation);
  }

  #requestLeaseLength(leader: MemberId, confirmation: Confirmation): void {
    confirmation.isLeaseRequested = true;
    const request = encodePeerRequest(PeerRequestKind.leaderLease, new Uint8Array(0));
    this.#network?.ask(leader, request, { timeoutMs: requestTimeoutMs }).then(
      (response) => {
        confirmation.leaseMs = decodeLease(response, confirmation.term) ?? confirmation.leaseMs;
      },
      () => {
        if (this.#dependencies.capabilities.of(leader, "leader-lease") === "no") return;
        this.#clock.after(requestTimeoutMs, () => {
          confirmation.isLeaseRequested = false;
        });
      },
    );
  }
}

/** @param term in which the member leads; 0 when it does not. */
function encodeLease(term: number, leaseMs: number): Uint8Array {
  const view = new DataView(new ArrayBuffer(16));
  view.setFloat64(0, term);
  view.setFloat64(8, leaseMs);
  return new Uint8Array(view.buffer);
}

/** Undefined unless the response comes from the leader of `term`: a restarted process may have another lease. */
function decodeLease(bytes: Uint8Array, term: Term): number | undefined {
  if (bytes.length < 16) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const leaseMs = view.getFloat64(8);
  return view.getFloat64(0) === term && Number.isFinite(leaseMs) && leaseMs >= 0 ? leaseMs : undefined;
}
