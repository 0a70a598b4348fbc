import type { Clock, MemberId, SpanContext, Timer } from "@quorate/common";
import type { ConfChange, RaftFault, RaftNode } from "@quorate/raft";
import { encodeEntry, type Fault, type RequestId } from "@quorate/state-machine";
import type { CoreObserver } from "../contract/core-options.js";
import type { InputQueue } from "../contract/input-queue.js";
import type { ApplyProgress } from "../contract/apply-progress.js";
import type { PendingRequests } from "../contract/pending-requests.js";
import type { Leadership } from "../lead/leadership.js";
import type { ReadIndexQueue } from "../lead/read-index-queue.js";
import { describeInternal } from "../tracing/internal-operations.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import { stampConfChange } from "../wire/conf-change-id.js";
import type { RequestIds } from "../wire/request-ids.js";
import { type ClientProposal, type ForwardedProposals, serialOf } from "./forwarded-proposals.js";
import { type HeldInput, HeldProposals, isRetryableWithLeader } from "./held-proposals.js";
import { PermissionBarrier } from "./permission-barrier.js";

/** The delay before a membership change is proposed again while another one is in progress. */
const confChangeRetryMs = 100;

type ProposalDependencies = Readonly<{
  member: MemberId;
  ids: RequestIds;
  readIndexQueue: ReadIndexQueue;
  inputQueue: InputQueue;
  requests: PendingRequests;
  leadership: Leadership;
  spans: ProposalSpans;
  /** Tracks the proposals that a leader has been given, to find those that a leader change loses. */
  forwarded: ForwardedProposals;
  progress: Pick<ApplyProgress, "applied">;
}>;

/** A membership change that is not applied yet. `retry` is set while it waits for another change to finish. */
type PendingChange = { readonly change: ConfChange; retry: Timer | undefined };

/**
 * Submits this member's proposals to Raft's input queue: client requests, membership changes and internal entries.
 * A proposal is retried only when it is known not to be in any log: it was dropped for lack of a leader
 * (`HeldProposals`), or lost in a leader change (`ForwardedProposals`). This class sends only errors to clients. The
 * applier sends the response of a successful request, which it finds by the request ID in the entry.
 */
export class Proposals {
  /** Repeats a request's permission check after a ReadIndex, before the request is sent to the leader. */
  readonly barrier: PermissionBarrier;
  readonly #dependencies: ProposalDependencies;
  readonly #held: HeldProposals;
  readonly #clock: Clock;
  readonly #observe: Pick<CoreObserver, "proposalFailed" | "proposedAgain">;
  readonly #confChanges = new Map<number, PendingChange>();

  constructor(
    dependencies: ProposalDependencies,
    options: { requestTimeoutMs: number; heldBytes?: number | undefined },
    ports: { clock: Clock; observe: Pick<CoreObserver, "proposalFailed" | "proposedAgain"> },
  ) {
    this.#dependencies = dependencies;
    this.barrier = new PermissionBarrier({
      ...dependencies,
      fail: (serial, fault) => this.#reject(serial, fault),
    });
    this.#held = new HeldProposals(options, ports);
    this.#clock = ports.clock;
    this.#observe = ports.observe;
  }

  /** Proposes a client's request. @param entry the encoded request, whose request ID has the same serial. */
  propose(serial: number, entry: Uint8Array, trace: SpanContext | undefined): void {
    this.#dependencies.spans.proposed(serial, trace);
    const input = { kind: "propose", data: entry, proposalId: serial } as const;
    this.#dependencies.forwarded.register(input);
    if (this.#dependencies.requests.hasPermissionCheck(serial)) this.#proposeChecked(input);
    else this.#dependencies.inputQueue.push(input);
  }

  /** The leader that had this request has been replaced without committing it. */
  proposeAgain(proposal: ClientProposal): void {
    this.#observe.proposedAgain?.();
    this.#dependencies.spans.proposedAgain(proposal.proposalId);
    this.#submit(proposal);
  }

  /** No leader has confirmed this request's permission check, so it is repeated after a ReadIndex. */
  checkAgain(proposal: ClientProposal): void {
    this.#submit(proposal);
  }

  /** True while proposals wait for a leader, or for the end of a transfer. */
  get isHolding(): boolean {
    return this.#held.size > 0;
  }

  /** Steps all queued proposals now. */
  flush(): void {
    this.#dependencies.inputQueue.stepNow();
  }

  /**
   * Proposes an internal request for which no client waits: expired leases, checkpoints, alarms, the member's name.
   * @param field the request type, a value of `EntryField`.
   * @param request the encoded request.
   * @param operation describes the root span of its trace, which ends when the entry is applied.
   */
  proposeInternal(field: number, request: Uint8Array, operation = describeInternal(field, request)): RequestId {
    const { ids, inputQueue, spans } = this.#dependencies;
    const id = ids.nextId();
    const rootSpan = operation && spans.start(operation);
    if (rootSpan !== undefined) spans.proposedInternal(id.serial, rootSpan);
    inputQueue.push({ kind: "propose", data: encodeEntry(field, request, id), proposalId: id.serial });
    return id;
  }

  /** Like `proposeInternal`, for an entry that is not an `InternalRaftRequest`. */
  proposeEncoded(encode: (id: RequestId) => Uint8Array): void {
    const id = this.#dependencies.ids.nextId();
    this.#dependencies.inputQueue.push({ kind: "propose", data: encode(id), proposalId: id.serial });
  }

  /**
   * Appends entries at once if this member leads, and drops them otherwise. They are never held or
   * forwarded, so they cannot take effect under another leader's term.
   */
  appendAsLeader(raft: Pick<RaftNode, "isLeader" | "step">, encode: (ids: RequestIds) => readonly Uint8Array[]): void {
    if (!raft.isLeader) return;
    raft.step({ kind: "propose-batch", proposals: encode(this.#dependencies.ids).map((data) => ({ data })) });
    // Raft was stepped directly, so this only schedules the processing of its `Ready`.
    this.#dependencies.inputQueue.pushAll([], "read");
  }

  /** Proposes a membership change. While another one is in progress, it retries until `cancel` is called. */
  proposeConfChange(serial: number, change: ConfChange, trace?: SpanContext): void {
    this.#dependencies.spans.proposed(serial, trace);
    const stamped = stampConfChange(change, { proposer: this.#dependencies.ids.proposer, serial });
    this.#confChanges.set(serial, { change: stamped, retry: undefined });
    this.#submit({ kind: "propose-conf-change", change: stamped, proposalId: serial });
  }

  /** Stops retrying a proposal for which no caller waits. If it is already in the log, it will still be applied. */
  cancel(serial: number): void {
    this.#dependencies.forwarded.delete(serial);
    this.#held.remove(serial);
    this.barrier.cancel(serial);
    this.#confChanges.get(serial)?.retry?.cancel();
    if (this.#confChanges.delete(serial)) this.#dependencies.spans.cancelled(serial);
  }

  /**
   * The client has gone. A proposal that has not been sent is dropped. The API layer has already counted its failure.
   */
  abandon(serial: number): void {
    this.#dependencies.forwarded.abandon(serial);
    if (!this.barrier.cancel(serial) && !this.#held.remove(serial)) return;
    this.#dependencies.forwarded.delete(serial);
    this.#dependencies.spans.cancelled(serial);
    this.#dependencies.requests.fail(serial, { code: "server/deadline" });
  }

  /** Fails a proposal that has timed out. */
  timeOut(serial: number, waitedMs: number): void {
    this.#dependencies.forwarded.delete(serial);
    if (this.barrier.cancel(serial)) return this.timedOutUnproposed(serial, waitedMs);
    if (this.#held.remove(serial)) return this.#fail(serial, { code: "server/deadline" });
    this.#fail(serial, this.#dependencies.leadership.timeoutError(this.#clock.monotonicMs() - waitedMs));
  }

  /** Like `timeOut`, for a write that was still queued. */
  timedOutUnproposed(serial: number, waitedMs: number): void {
    if (this.#dependencies.leadership.leader === undefined) this.#fail(serial, { code: "server/deadline" });
    else this.#fail(serial, this.#dependencies.leadership.timeoutError(this.#clock.monotonicMs() - waitedMs));
  }

  /** A request went to a leader that has been replaced. It may still be applied. */
  lost(serial: number): void {
    this.#reject(serial, { code: "server/timed-out-leader-failed" });
  }

  /**
   * These proposals were dropped because there is no leader. They are not in any log, and are kept
   * until there is one.
   */
  hold(inputs: readonly HeldInput[]): void {
    for (const input of inputs) this.#dependencies.forwarded.markUnsent(input);
    for (const input of inputs.flatMap((one) => this.#separateChecked(one))) {
      if (this.#held.hold(input) || input.kind === "message" || input.proposalId === undefined) continue;
      this.#fail(input.proposalId, { code: "server/too-many-requests" });
    }
  }

  /** Proposes again what was held, if there is a leader. */
  releaseHeld(): void {
    if (this.#held.size === 0 || this.#dependencies.leadership.leader === undefined) return;
    for (const input of this.#held.release()) this.#submit(input);
  }

  /** Fails a proposal that Raft has rejected. Raft also reports those that `hold` has kept, which are ignored here. */
  handleRejection(fault: RaftFault): void {
    if (!("proposalId" in fault) || fault.proposalId === undefined) return;
    const serial = fault.proposalId;
    if (fault.code === "raft/conf-change-refused" && this.#retryChange(serial)) return;
    if (fault.code !== "raft/proposal-dropped") return this.#fail(serial, fault);
    if (isRetryableWithLeader(fault.reason)) return;
    const isOverload = fault.reason === "uncommitted-limit";
    this.#fail(serial, isOverload ? { code: "server/too-many-requests" } : fault);
  }

  stop(): void {
    for (const serial of [...this.#confChanges.keys()]) this.cancel(serial);
  }

  /** Only the first attempt may skip the permission barrier, and only if the leader confirms the check. */
  #proposeChecked(proposal: ClientProposal): void {
    const { inputQueue, progress, requests } = this.#dependencies;
    if (requests.recheckPermission(proposal.proposalId) !== undefined) return this.#submit(proposal);
    proposal.checkedAt = progress.applied;
    inputQueue.push(proposal);
  }

  #submit(input: HeldInput | ClientProposal): void {
    const { inputQueue, requests } = this.#dependencies;
    if ("checkedAt" in input) {
      // A request that has ended can no longer be checked.
      if (!requests.hasPermissionCheck(input.proposalId)) return;
      input.checkedAt = undefined;
    }
    if (input.kind === "message" || input.proposalId === undefined) inputQueue.push(input);
    else this.barrier.pass(input.proposalId, () => inputQueue.push(input));
  }

  /** Takes the requests that must pass the barrier again out of a message that could not be sent. */
  #separateChecked(input: HeldInput): HeldInput[] {
    const { member, requests } = this.#dependencies;
    if (input.kind !== "message" || input.message.kind !== "propose" || input.from !== member) return [input];
    const checked: HeldInput[] = [];
    const entries = input.message.entries.filter((entry) => {
      const proposalId = serialOf(entry);
      if (proposalId === undefined || !requests.hasPermissionCheck(proposalId)) return true;
      const change = this.#confChanges.get(proposalId)?.change;
      if (entry.kind === "normal") checked.push({ kind: "propose", data: entry.data, proposalId });
      else if (change !== undefined) checked.push({ kind: "propose-conf-change", change, proposalId });
      return false;
    });
    return entries.length === 0 ? checked : [{ ...input, message: { ...input.message, entries } }, ...checked];
  }

  /** Like `#fail`, and first cancels the request at the component that has registered it. */
  #reject(serial: number, fault: Fault): void {
    this.#dependencies.requests.cancel(serial);
    this.#fail(serial, fault);
  }

  #retryChange(serial: number): boolean {
    const pending = this.#confChanges.get(serial);
    if (pending === undefined) return false;
    pending.retry = this.#clock.after(confChangeRetryMs, () => {
      this.#submit({ kind: "propose-conf-change", change: pending.change, proposalId: serial });
    });
    return true;
  }

  #fail(serial: number, fault: Fault): void {
    this.#dependencies.forwarded.delete(serial);
    this.#observe.proposalFailed();
    this.#dependencies.spans.dropped(serial, fault.code);
    this.#dependencies.requests.fail(serial, fault);
  }
}
