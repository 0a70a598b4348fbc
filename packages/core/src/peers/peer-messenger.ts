import type { Clock, Logger, MemberId, MessageUrgency, PeerReceiver, Random, Term } from "@quorate/common";
import { ByteSlab, type OriginChecker, type SnapshotSink } from "@quorate/common/internal";
import type { EntryId, Envelope, RaftInput, RaftMessage, RaftNode } from "@quorate/raft";
import { MessageEncoder } from "@quorate/raft/internal";
import type { Turn } from "../contract/process-ports.js";
import type { InputQueue } from "../contract/input-queue.js";
import type {
  TermBinding,
  ClientProposal,
  ForwardedProposals,
  ProposeMessage,
} from "../propose/forwarded-proposals.js";
import type { HeldInput } from "../propose/held-proposals.js";
import type { Proposals } from "../propose/proposals.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import { AcknowledgementFilter } from "./acknowledgement-filter.js";
import type { Capabilities } from "./capabilities.js";
import { OldPeers } from "./old-peers.js";
import type { DirectRoute, RoutedNetwork } from "./direct-route.js";
import { DuplicateFilter } from "./duplicate-filter.js";
import type { LinkObserver, SendReport } from "./link-observer.js";
import {
  decodeBatchMessages,
  decodeBatchHeader,
  type DecodedMessage,
  encodeBoundSectionHeader,
  encodeBatchHeader,
  encodeSectionHeader,
  encodeTraces,
  extendedProtocolIncarnationMin,
  isMalformedBatchError,
  unwrapReport,
  wrapReport,
} from "./message-batch.js";
import type { PeerRequests } from "./peer-requests.js";
import { MessageCoalescer } from "./message-coalescer.js";
import { encodeRequestTerm } from "../wire/read-index-context.js";

/** A delayed message that is due this soon is sent now, which saves a timer. */
const timerDelayMsMin = 0.5;

/** The shortest time between two warnings about unreadable batches. */
const warningIntervalMs = 10_000;

/** The shortest time between two resends of the batches that a link may have lost. */
const resendIntervalMs = 1000;

/**
 * The most returned proposals that are kept for a resend, for each member. A leader returns a forwarded proposal if its
 * sender may have checked it against outdated permissions. An older one whose batch was lost times out.
 */
const returnedProposalsMax = 1024;
/**
 * The largest request that is forwarded with its permission check, which bounds the memory of returned proposals. Only
 * unknown fields or a very long user name make such a request larger.
 */
const checkedBytesMax = 1024;

/** Stands for the header of a batch until that is sent. */
const headerPlaceholder = new Uint8Array(0);

/** The components that `PeerMessenger` depends on. */
export type MessengerDependencies = Readonly<{
  member: MemberId;
  network: RoutedNetwork;
  raft: Pick<RaftNode, "confState" | "term">;
  /**
   * Tracks the proposals that were sent to the leader. To bind one means to let only the current term's leader append
   * it.
   */
  forwarded?: Pick<ForwardedProposals, "bind" | "bindChecked" | "returned" | "batchesTo">;
  /** Measures the network path (link) to each peer, with small reports that travel in the batches. */
  links?: LinkObserver;
  inputQueue: Pick<InputQueue, "pushAll">;
  proposals: Pick<Proposals, "hold">;
  peerRequests: PeerRequests;
  /** Checks at the handshake that a peer's data comes from the same bootstrap or restore as this member's. */
  origins?: OriginChecker;
  capabilities?: Pick<Capabilities, "own">;
  spans: Pick<ProposalSpans, "raft" | "isIdle" | "sending" | "received" | "returned">;
  snapshotSender: {
    /** Sends a snapshot that Raft has requested, and reports the outcome to Raft. */
    send(envelope: Envelope): void;
  };
  snapshotReceiver: {
    /** A member begins to send a snapshot, or continues it. @returns undefined to refuse it. */
    begin(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined;
  };
}>;

/** The outgoing messages and the protocol state for one peer. */
type PeerOutbox = {
  readonly to: MemberId;
  /** The encoded parts of the next batch of each urgency. */
  readonly parts: Record<MessageUrgency, Uint8Array[]>;
  /** The proposals in the next batch, which are held for a retry if it cannot be sent. */
  proposals: HeldInput[];
  /** The proposals that were last returned to this member, with the term of each return. */
  readonly returnedProposals: { message: ProposeMessage; onlyInTerm: Term }[];
  /** The number of the last batch that was sent. */
  number: number;
  /** Batches may have been lost since the last resend. */
  mayHaveLostBatches: boolean;
  resentAtMs: number;
  readonly duplicateFilter: DuplicateFilter;
  /** Delays a commit notification that the next append is likely to supersede. */
  readonly coalescer: MessageCoalescer;
  readonly acknowledgements: AcknowledgementFilter;
};

/**
 * Urgent messages do not wait behind megabytes of entries, and may overtake them: heartbeats, votes and ReadIndex
 * messages. A heartbeat refers to no entry that its receiver has not acknowledged, so it may overtake appends.
 */
const urgencyOf: Readonly<Record<RaftMessage["kind"], MessageUrgency>> = {
  append: "ordered",
  "append-response": "ordered",
  vote: "urgent",
  "pre-vote": "urgent",
  "vote-response": "urgent",
  "pre-vote-response": "urgent",
  snapshot: "ordered",
  heartbeat: "urgent",
  "heartbeat-response": "urgent",
  "timeout-now": "ordered",
  transfer: "ordered",
  propose: "ordered",
  "read-index": "urgent",
  "read-index-response": "urgent",
};

/**
 * Carries Raft messages between members. The messages queued for one peer are sent as one batch, with entries encoded
 * once for all peers. The messages of a received batch are stepped together. A batch that cannot be sent or decoded is
 * dropped, since Raft tolerates message loss.
 */
export class PeerMessenger implements PeerReceiver {
  readonly #dependencies: MessengerDependencies;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #atIterationEnd: Turn;
  /** A random ID of this run of the process. */
  readonly #incarnation: number;
  readonly #oldPeers: OldPeers;
  /** Carries messages to etcd members during a migration from etcd. */
  readonly #direct: DirectRoute | undefined;
  readonly #encoder = new MessageEncoder();
  /**
   * Holds the copies of received batches. Its chunks are small, because an entry keeps the batches around it in memory.
   */
  readonly #slab = new ByteSlab(4096);
  readonly #outboxes = new Map<MemberId, PeerOutbox>();
  /** The outboxes that have something to send. */
  #nonEmpty: PeerOutbox[] = [];
  #warnedAtMs = Number.NEGATIVE_INFINITY;
  #unreadable = 0;
  #isStopped = false;
  #isReleaseTimerSet = false;
  /** The only member that has forwarded writes in this event loop iteration. Its batches are sent first. */
  #priorityPeer: MemberId | undefined;

  constructor(
    dependencies: MessengerDependencies,
    ports: { clock: Clock; random: Random; logger: Logger; turn: Turn },
  ) {
    this.#dependencies = dependencies;
    this.#clock = ports.clock;
    this.#atIterationEnd = ports.turn;
    this.#logger = ports.logger;
    this.#incarnation = extendedProtocolIncarnationMin + ports.random.integer(0, 2 ** 46 - 1);
    this.#oldPeers = new OldPeers(dependencies.network, ports);
    dependencies.links?.attach((to, report, route) => this.#enqueueReport(to, report, route));
    dependencies.network.receive(this);
    this.#direct = dependencies.network.direct;
  }

  get origins(): OriginChecker | undefined {
    return this.#dependencies.origins;
  }

  get capabilities(): readonly string[] | undefined {
    return this.#dependencies.capabilities?.own;
  }

  /** The number of batches that could not be decoded. */
  get unreadable(): number {
    return this.#unreadable;
  }

  /** Queues messages in the outboxes of their receivers. */
  enqueue(envelopes: readonly Envelope[]): void {
    for (let i = 0; i < envelopes.length; i++) this.#enqueue(envelopes[i] as Envelope);
  }

  /**
   * Forwards a request with the entry at which its permissions were checked, for the leader of that term only. @returns
   * false if the request is large or cannot be bound to the term, or if the leader is etcd or has not sent a batch yet.
   */
  forwardChecked(to: MemberId, proposal: ClientProposal, { term, index }: EntryId): boolean {
    const { forwarded, spans, member } = this.#dependencies;
    const outbox = this.#outboxOf(to);
    if (this.#direct?.carries(to) === true || outbox.duplicateFilter.incarnation === 0) return false;
    if (proposal.data.length > checkedBytesMax) return false;
    if (forwarded?.bindChecked(proposal, { to, parts: outbox.parts.ordered }) !== true) return false;
    const message = { kind: "propose", entries: [{ kind: "normal", data: proposal.data }] } as const;
    spans.raft?.sending({ from: member, to, message });
    this.#encode(outbox, message, undefined, { onlyInTerm: term, checkedAt: index });
    // If the batch is not sent, the request is held with its `checkedAt`, so that it is checked again.
    outbox.proposals.push(proposal);
    return true;
  }

  returnProposal(to: MemberId, { entries }: ProposeMessage): void {
    const [outbox, onlyInTerm] = [this.#outboxOf(to), this.#dependencies.raft.term];
    // The entries are copied, because a view would keep its whole batch in memory.
    const copies = entries.map(({ kind, data }) => ({ kind, data: new Uint8Array(data) }));
    const message = { kind: "propose", entries: copies } as const;
    if (outbox.returnedProposals.push({ message, onlyInTerm }) > returnedProposalsMax) outbox.returnedProposals.shift();
    this.#dependencies.spans.returned(entries);
    this.#encode(outbox, message, undefined, { onlyInTerm, isReturned: true });
  }

  /**
   * Sends each outbox as one batch, plus one for its urgent messages. While one peer has priority, the ordered messages
   * for the others may wait until the end of the event loop iteration.
   */
  flush(): void {
    if (this.#nonEmpty.length === 0) return;
    const outboxes = this.#nonEmpty;
    this.#nonEmpty = [];
    for (const outbox of outboxes) {
      if (this.#priorityPeer !== undefined && outbox.to !== this.#priorityPeer && outbox.parts.urgent.length === 0) {
        this.#nonEmpty.push(outbox);
        continue;
      }
      if (!outbox.coalescer.isEmpty) for (const message of outbox.coalescer.release()) this.#write(outbox, message);
      const { proposals } = outbox;
      if (proposals.length > 0) outbox.proposals = [];
      const isUrgentSent = this.#send(outbox, "urgent");
      const isOrderedSent = this.#send(outbox, "ordered");
      if (!isUrgentSent || !isOrderedSent) this.linkLost(outbox.to);
      if (!isOrderedSent && proposals.length > 0) this.#dependencies.proposals.hold(proposals);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#nonEmpty = [];
  }

  /** Receives a batch from the network. */
  message(from: MemberId, batch: Uint8Array): void {
    if (this.#isStopped) return;
    const bytes = this.#slab.take(batch.length);
    bytes.set(batch); // a copy, since entries stay views of it
    let messages: readonly DecodedMessage[];
    try {
      messages = this.#decodeBatch(from, bytes);
    } catch (error) {
      if (!isMalformedBatchError(error)) throw error;
      return this.#warnUnreadable(from, error.message);
    }
    if (messages.length === 0) return this.flush();
    if (messages.some(({ message }) => hasEntries(message)))
      this.#dependencies.links?.entriesReceived(from, bytes.length);
    const inputs: RaftInput[] = [];
    const { acknowledgements } = this.#outboxOf(from);
    for (const { from: origin, message, traces } of messages) {
      acknowledgements.received(message);
      if (message.kind === "append-response" && message.rejection === undefined)
        this.#dependencies.links?.entriesAcknowledged(from, message.index);
      if (message.kind === "propose" && "isReturned" in message) {
        this.#dependencies.forwarded?.returned(message as ProposeMessage);
        continue;
      }
      if (message.kind === "propose") this.#proposedBy(from);
      if (traces !== undefined) this.#dependencies.spans.received(origin, message, traces);
      inputs.push({ kind: "message", from: origin, message });
    }
    this.#dependencies.inputQueue.pushAll(inputs, "read");
  }

  /** Receives a message from the direct route. */
  deliver(from: MemberId, message: RaftMessage): void {
    if (this.#isStopped) return;
    this.#dependencies.inputQueue.pushAll([{ kind: "message", from, message }], "read");
  }

  /**
   * Drops the state of members that the network refuses permanently. For any other, that would let a duplicate batch
   * through.
   */
  forget(isGone: (member: MemberId) => boolean): void {
    for (const member of this.#outboxes.keys()) if (isGone(member)) this.#outboxes.delete(member);
    this.#oldPeers.forget(isGone);
  }

  linkLost(member: MemberId): void {
    this.#outboxOf(member).mayHaveLostBatches = true;
    if (!this.#isStopped) this.#dependencies.inputQueue.pushAll([{ kind: "unreachable", peer: member }]);
  }

  connectionRefused(member: MemberId): void {
    if (!this.#isStopped) this.#dependencies.links?.connectionRefused(member);
  }

  snapshot(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    return this.#isStopped ? undefined : this.#dependencies.snapshotReceiver.begin(from, header, sizeBytes);
  }

  /** Serves a request of another member, outside Raft. */
  answer(from: MemberId, request: Uint8Array): Promise<Uint8Array> {
    if (this.#isStopped) return Promise.reject(new Error("the member stops"));
    return this.#dependencies.peerRequests.handle(from, new Uint8Array(request));
  }

  /**
   * Gives priority to a member that has forwarded a write. It has to store the entry before it responds, so where two
   * members are a quorum, the write needs no third. The others get their batches at the end of the iteration, so that
   * they do not delay the sync of a fast disk.
   */
  #proposedBy(member: MemberId): void {
    this.#outboxOf(member).coalescer.proposed(this.#clock.monotonicMs());
    if (this.#priorityPeer === member) return;
    if (this.#priorityPeer !== undefined || this.#dependencies.raft.confState.voters.length > 3) {
      this.#priorityPeer = undefined;
      return;
    }
    this.#priorityPeer = member;
    this.#atIterationEnd(() => {
      this.#priorityPeer = undefined;
      if (!this.#isStopped) this.flush();
    });
  }

  #send(outbox: PeerOutbox, urgency: MessageUrgency): boolean {
    const parts = outbox.parts[urgency];
    if (parts.length === 0) return true;
    outbox.parts[urgency] = [];
    parts[0] = this.#nextBatchHeader(outbox);
    if (this.#oldPeers.has(outbox.to)) return false;
    const { network, links } = this.#dependencies;
    if (urgency === "urgent" && links?.needsBypass(outbox.to) === true) return network.sendSeparately(outbox.to, parts);
    return network.send(outbox.to, parts, urgency);
  }

  #nextBatchHeader(outbox: PeerOutbox): Uint8Array {
    return encodeBatchHeader({
      incarnation: this.#incarnation,
      to: outbox.duplicateFilter.incarnation,
      number: ++outbox.number,
    });
  }

  #enqueue(envelope: Envelope): void {
    const { from, to, message } = envelope;
    if (message.kind === "snapshot") return this.#dependencies.snapshotSender.send(envelope);
    if (this.#direct?.carries(to) === true) return this.#sendDirect(this.#direct, envelope);
    const outbox = this.#outboxOf(to);
    if (from !== this.#dependencies.member) return this.#write(outbox, message, from);
    if (message.kind === "propose" && outbox.duplicateFilter.incarnation !== 0)
      return this.#writeProposals(outbox, message);
    if (outbox.acknowledgements.isRedundant(message)) return;
    const nowMs = this.#clock.monotonicMs();
    if (outbox.coalescer.tryDelay(message, nowMs)) this.#releaseAfter(outbox.coalescer.remainingMs(nowMs));
    else this.#write(outbox, message);
  }

  /** The requests of clients are bound to the current term, so that they can be proposed again after it. */
  #writeProposals(outbox: PeerOutbox, message: ProposeMessage): void {
    const { forwarded, raft } = this.#dependencies;
    const batch = { to: outbox.to, parts: outbox.parts.ordered };
    const { bound, free: unbound } = Object.groupBy(message.entries, (entry) =>
      forwarded?.bind(entry, batch) ? "bound" : "free",
    );
    if (unbound !== undefined) this.#write(outbox, { kind: "propose", entries: unbound });
    if (bound !== undefined)
      this.#write(outbox, { kind: "propose", entries: bound }, undefined, { onlyInTerm: raft.term });
  }

  /**
   * An ordinary link report waits behind entries, since it measures their path. A bypass report is for when that path
   * is blocked, so it is sent at once, in its own batch and on a second connection.
   */
  #enqueueReport(to: MemberId, report: Uint8Array, route: Parameters<SendReport>[2]): void {
    if (this.#isStopped || this.#direct?.carries(to) === true || this.#oldPeers.has(to)) return;
    if (route === "behind-entries") return this.#write(this.#outboxOf(to), wrapReport(report));
    const payload = Buffer.concat(this.#encoder.encodeParts(wrapReport(report)));
    const batch = [this.#nextBatchHeader(this.#outboxOf(to)), encodeSectionHeader(payload.length, undefined), payload];
    this.#dependencies.network.sendSeparately(to, batch);
  }

  /** Resends proposals once a link works again. The batches keep their numbers, so the leader drops duplicates. */
  #resendProposals(outbox: PeerOutbox): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - outbox.resentAtMs < resendIntervalMs) return;
    outbox.resentAtMs = nowMs;
    outbox.mayHaveLostBatches = false;
    for (const parts of this.#dependencies.forwarded?.batchesTo(outbox.to) ?? [])
      if (parts !== outbox.parts.ordered && !this.#dependencies.network.send(outbox.to, parts, "ordered"))
        outbox.mayHaveLostBatches = true;
    // A follower ignores a returned proposal that it has already received.
    for (const { message, onlyInTerm } of outbox.returnedProposals)
      if (onlyInTerm === this.#dependencies.raft.term)
        this.#encode(outbox, message, undefined, { onlyInTerm, isReturned: true });
  }

  #sendDirect(route: DirectRoute, envelope: Envelope): void {
    if (route.send(envelope)) return;
    const { from, to, message } = envelope;
    this.linkLost(to);
    if (message.kind === "propose") this.#dependencies.proposals.hold([{ kind: "message", from, message }]);
  }

  /** Sets the timer that sends delayed messages if no later message has replaced them. */
  #releaseAfter(delayMs: number): void {
    if (this.#isReleaseTimerSet) return;
    this.#isReleaseTimerSet = true;
    this.#clock.after(delayMs, () => {
      this.#isReleaseTimerSet = false;
      if (!this.#isStopped) this.#releaseDue();
    });
  }

  #releaseDue(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const outbox of this.#outboxes.values()) {
      if (outbox.coalescer.isEmpty) continue;
      const remainingMs = outbox.coalescer.remainingMs(nowMs);
      if (remainingMs < timerDelayMsMin) for (const message of outbox.coalescer.expired()) this.#write(outbox, message);
      else nextMs = Math.min(nextMs, remainingMs);
    }
    this.flush();
    if (nextMs !== Number.POSITIVE_INFINITY) this.#releaseAfter(nextMs);
  }

  /** @param from the member that the message comes from, if it is forwarded. */
  #write(outbox: PeerOutbox, message: RaftMessage, from?: MemberId, binding?: TermBinding): void {
    this.#encode(outbox, message, from, binding);
    if (message.kind === "propose")
      outbox.proposals.push({ kind: "message", from: from ?? this.#dependencies.member, message });
  }

  #encode(
    outbox: PeerOutbox,
    message: RaftMessage,
    from: MemberId | undefined,
    binding: TermBinding | undefined,
  ): void {
    const { spans } = this.#dependencies;
    if (outbox.parts.ordered.length + outbox.parts.urgent.length === 0) this.#nonEmpty.push(outbox);
    const parts = outbox.parts[unwrapReport(message) === undefined ? urgencyOf[message.kind] : "ordered"];
    if (parts.length === 0) parts.push(headerPlaceholder);
    const bytes = this.#encoder.encodeParts(message.kind === "read-index" ? encodeRequestTerm(message) : message);
    let length = 0;
    for (const part of bytes) length += part.length;
    parts.push(
      binding === undefined ? encodeSectionHeader(length, from) : encodeBoundSectionHeader(length, binding),
      ...bytes,
    );
    if (hasEntries(message)) this.#dependencies.links?.entriesSent(outbox.to, length);
    const traces = spans.sending(message, outbox.to);
    if (traces !== undefined) parts.push(encodeTraces(traces));
  }

  #decodeBatch(from: MemberId, bytes: Uint8Array): readonly DecodedMessage[] {
    const { header, start } = decodeBatchHeader(bytes);
    const outbox = this.#outboxOf(from);
    if (!this.#oldPeers.admits(from, header.incarnation)) return [];
    const { incarnation } = outbox.duplicateFilter;
    const decoded = decodeBatchMessages(bytes, start, from);
    if (!outbox.duplicateFilter.accept(header.incarnation, header.number)) return [];
    if (header.incarnation !== incarnation) this.#dependencies.links?.restarted(from);
    // Returned proposals are resent only in their own term.
    while (
      outbox.returnedProposals[0] !== undefined &&
      outbox.returnedProposals[0].onlyInTerm < this.#dependencies.raft.term
    )
      outbox.returnedProposals.shift();
    if (outbox.mayHaveLostBatches) this.#resendProposals(outbox);
    const messages = decoded.filter(({ message }) => {
      const report = unwrapReport(message);
      if (report !== undefined) this.#dependencies.links?.reported(from, report, header.to === this.#incarnation);
      return report === undefined;
    });
    if (header.to === this.#incarnation) return messages;
    // The batch was sent to an earlier incarnation of this member, which may have processed it. Only proposals are
    // unsafe to process twice.
    return messages.filter(({ message }) => message.kind !== "propose");
  }

  #outboxOf(member: MemberId): PeerOutbox {
    let outbox = this.#outboxes.get(member);
    if (outbox === undefined) {
      const parts = { ordered: [], urgent: [] };
      outbox = {
        to: member,
        parts,
        proposals: [],
        returnedProposals: [],
        number: 0,
        mayHaveLostBatches: false,
        resentAtMs: Number.NEGATIVE_INFINITY,
        duplicateFilter: new DuplicateFilter(),
        coalescer: new MessageCoalescer(),
        acknowledgements: new AcknowledgementFilter(),
      };
      this.#outboxes.set(member, outbox);
    }
    return outbox;
  }

  #warnUnreadable(from: MemberId, problem: string): void {
    this.#unreadable += 1;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#warnedAtMs < warningIntervalMs) return;
    this.#warnedAtMs = nowMs;
    this.#logger.warn("a frame of another member cannot be read", {
      "remote-peer-id": from.toString(16),
      problem,
      "peer.unreadable.frames": this.#unreadable,
    });
  }
}

function hasEntries(message: RaftMessage): boolean {
  return (message.kind === "append" || message.kind === "propose") && message.entries.length > 0;
}
