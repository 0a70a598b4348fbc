import type { Clock, Logger, MemberId, MessageUrgency, PeerReceiver, Random, Term } from "@quorate/common";
import { ByteSlab, type OriginChecker, type SnapshotSink } from "@quorate/common/internal";
import type { EntryId, Envelope, RaftInput, RaftMessage, RaftNode } from "@quorate/raft";
import { MessageEncoder } from "@quorate/raft/internal";
import type { Turn } from "../../ports/turn.js";
import type { Inbox } from "../contract/inbox.js";
import type { Binding, ClientProposal, ForwardedProposals, ProposeMessage } from "../propose/forwarded-proposals.js";
import type { HeldInput } from "../propose/held-proposals.js";
import type { Proposals } from "../propose/proposals.js";
import type { ProposalSpans } from "../tracing/proposal-spans.js";
import type { Capabilities } from "./capabilities.js";
import { OldPeers } from "./old-peers.js";
import type { DirectRoute, RoutedNetwork } from "./direct-route.js";
import { FrameWindow } from "./frame-window.js";
import type { LinkObserver, SendReport } from "./link-observer.js";
import {
  currentLifeMin,
  decodeFrameBody,
  decodeFrameHead,
  type Delivered,
  encodeBoundHead,
  encodeFrameHead,
  encodeMessageHead,
  encodeTraces,
  isFrameFault,
  unwrapReport,
  wrapReport,
} from "./peer-frame.js";
import type { PeerQuestions } from "./peer-questions.js";
import { Postponed } from "./postponed.js";
import { withAskedIn } from "../wire/read-question.js";

/** A delayed message that is due this soon is sent now, which saves a timer. */
const soonMs = 0.5;

/** The shortest time between two warnings about unreadable batches. */
const complainEveryMs = 10_000;

/** The shortest time between two resends of the batches that a link may have lost. */
const repeatEveryMs = 1000;

/**
 * The most returned proposals that are kept for a resend, for each member. An older one whose batch was lost times out.
 */
const returnsKeptMax = 1024;
/**
 * The largest request that is forwarded with its permission check, which bounds the memory of returned proposals. Only
 * unknown fields or a very long user name make such a request larger.
 */
const checkedBytesMax = 1024;

/** The components that `PeerMail` depends on. */
export type MailParts = Readonly<{
  member: MemberId;
  network: RoutedNetwork;
  raft: Pick<RaftNode, "confState" | "term">;
  forwarded?: Pick<ForwardedProposals, "bind" | "bindChecked" | "returned" | "framesTo">;
  links?: LinkObserver;
  inbox: Pick<Inbox, "pushAll">;
  proposals: Pick<Proposals, "hold">;
  questions: PeerQuestions;
  origins?: OriginChecker;
  capabilities?: Pick<Capabilities, "own">;
  spans: Pick<ProposalSpans, "raft" | "isQuiet" | "leaving" | "arrived" | "returned">;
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
type Box = {
  readonly to: MemberId;
  readonly parts: Record<MessageUrgency, Uint8Array[]>;
  /** The proposals in the next batch, which are held for a retry if it cannot be sent. */
  proposals: HeldInput[];
  /** The proposals that were last returned to this member, with the term of each return. */
  readonly returns: { message: ProposeMessage; onlyInTerm: Term }[];
  number: number;
  /** Batches may have been lost since the last resend. */
  hasLost: boolean;
  repeatedAtMs: number;
  readonly window: FrameWindow;
  readonly postponed: Postponed;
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
export class PeerMail implements PeerReceiver {
  readonly #parts: MailParts;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #turn: Turn;
  readonly #life: number;
  readonly #oldPeers: OldPeers;
  readonly #direct: DirectRoute | undefined;
  readonly #encoder = new MessageEncoder();
  /** Its chunks are small, because an entry keeps the batches around it in memory. */
  readonly #slab = new ByteSlab(4096);
  readonly #boxes = new Map<MemberId, Box>();
  /** The outboxes that have something to send. */
  #nonEmpty: Box[] = [];
  #complainedAtMs = Number.NEGATIVE_INFINITY;
  #unreadable = 0;
  #isStopped = false;
  #isPostponing = false;
  /** The only member that has forwarded writes in this event loop iteration. Its batches are sent first. */
  #servedFirst: MemberId | undefined;

  constructor(parts: MailParts, ports: { clock: Clock; random: Random; logger: Logger; turn: Turn }) {
    this.#parts = parts;
    this.#clock = ports.clock;
    this.#turn = ports.turn;
    this.#logger = ports.logger;
    this.#life = currentLifeMin + ports.random.integer(0, 2 ** 46 - 1);
    this.#oldPeers = new OldPeers(parts.network, ports);
    parts.links?.attach((to, report, way) => this.#putReport(to, report, way));
    parts.network.receive(this);
    this.#direct = parts.network.direct;
  }

  get origins(): OriginChecker | undefined {
    return this.#parts.origins;
  }

  get capabilities(): readonly string[] | undefined {
    return this.#parts.capabilities?.own;
  }

  /** The number of batches that could not be decoded. */
  get unreadable(): number {
    return this.#unreadable;
  }

  /** Queues messages in the outboxes of their receivers. */
  put(envelopes: readonly Envelope[]): void {
    for (let i = 0; i < envelopes.length; i++) this.#put(envelopes[i] as Envelope);
  }

  /** @returns false if the request is large or cannot be bound, or if the leader is etcd or has not sent a frame yet. */
  forwardChecked(to: MemberId, proposal: ClientProposal, { term, index }: EntryId): boolean {
    const { forwarded, spans, member } = this.#parts;
    const box = this.#box(to);
    if (this.#direct?.carries(to) === true || box.window.life === 0) return false;
    if (proposal.data.length > checkedBytesMax) return false;
    if (forwarded?.bindChecked(proposal, { to, parts: box.parts.ordered }) !== true) return false;
    const message = { kind: "propose", entries: [{ kind: "normal", data: proposal.data }] } as const;
    spans.raft?.sending({ from: member, to, message });
    this.#encode(box, message, undefined, { onlyInTerm: term, checkedAt: index });
    // If the batch is not sent, the request is held with its `checkedAt`, so that it is checked again.
    box.proposals.push(proposal);
    return true;
  }

  returnProposal(to: MemberId, { entries }: ProposeMessage): void {
    const [box, onlyInTerm] = [this.#box(to), this.#parts.raft.term];
    // The entries are copied, because a view would keep its whole batch in memory.
    const copies = entries.map(({ kind, data }) => ({ kind, data: new Uint8Array(data) }));
    const message = { kind: "propose", entries: copies } as const;
    if (box.returns.push({ message, onlyInTerm }) > returnsKeptMax) box.returns.shift();
    this.#parts.spans.returned(entries);
    this.#encode(box, message, undefined, { onlyInTerm, isReturned: true });
  }

  /**
   * Sends each outbox as one batch, plus one for its urgent messages. While one peer has priority, the ordered messages
   * for the others may wait until the end of the event loop iteration.
   */
  flush(): void {
    if (this.#nonEmpty.length === 0) return;
    const boxes = this.#nonEmpty;
    this.#nonEmpty = [];
    for (const box of boxes) {
      if (this.#servedFirst !== undefined && box.to !== this.#servedFirst && box.parts.urgent.length === 0) {
        this.#nonEmpty.push(box);
        continue;
      }
      if (!box.postponed.isEmpty) for (const message of box.postponed.release()) this.#write(box, message);
      const { proposals } = box;
      if (proposals.length > 0) box.proposals = [];
      const isUrgentSent = this.#send(box, "urgent");
      const isOrderedSent = this.#send(box, "ordered");
      if (!isUrgentSent || !isOrderedSent) this.linkLost(box.to);
      if (!isOrderedSent && proposals.length > 0) this.#parts.proposals.hold(proposals);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#nonEmpty = [];
  }

  message(from: MemberId, frame: Uint8Array): void {
    if (this.#isStopped) return;
    const bytes = this.#slab.take(frame.length);
    bytes.set(frame); // a copy, since entries stay views of it
    let delivered: readonly Delivered[];
    try {
      delivered = this.#open(from, bytes);
    } catch (error) {
      if (!isFrameFault(error)) throw error;
      return this.#complain(from, error.message);
    }
    if (delivered.length === 0) return this.flush();
    if (delivered.some(({ message }) => hasEntries(message))) this.#parts.links?.entriesReceived(from, bytes.length);
    const inputs: RaftInput[] = [];
    for (const { from: origin, message, traces } of delivered) {
      if (message.kind === "append-response" && message.rejection === undefined)
        this.#parts.links?.entriesAcknowledged(from, message.index);
      if (message.kind === "propose" && "isReturned" in message) {
        this.#parts.forwarded?.returned(message as ProposeMessage);
        continue;
      }
      if (message.kind === "propose") this.#proposedBy(from);
      if (traces !== undefined) this.#parts.spans.arrived(origin, message, traces);
      inputs.push({ kind: "message", from: origin, message });
    }
    this.#parts.inbox.pushAll(inputs, "read");
  }

  /** Receives a message from the direct route. */
  deliver(from: MemberId, message: RaftMessage): void {
    if (this.#isStopped) return;
    this.#parts.inbox.pushAll([{ kind: "message", from, message }], "read");
  }

  /**
   * Drops the state of members that the network refuses permanently. For any other, that would let a duplicate batch
   * through.
   */
  forget(isGone: (member: MemberId) => boolean): void {
    for (const member of this.#boxes.keys()) if (isGone(member)) this.#boxes.delete(member);
  }

  linkLost(member: MemberId): void {
    this.#box(member).hasLost = true;
    if (!this.#isStopped) this.#parts.inbox.pushAll([{ kind: "unreachable", peer: member }]);
  }

  connectionRefused(member: MemberId): void {
    if (!this.#isStopped) this.#parts.links?.connectionRefused(member);
  }

  snapshot(from: MemberId, header: Uint8Array, sizeBytes: number): SnapshotSink | undefined {
    return this.#isStopped ? undefined : this.#parts.snapshotReceiver.begin(from, header, sizeBytes);
  }

  answer(from: MemberId, question: Uint8Array): Promise<Uint8Array> {
    if (this.#isStopped) return Promise.reject(new Error("the member stops"));
    return this.#parts.questions.answer(from, new Uint8Array(question));
  }

  /**
   * Gives priority to a member that has forwarded a write. It has to store the entry before it responds, so where two
   * members are a quorum, the write needs no third. The others get their batches at the end of the iteration, so that
   * they do not delay the sync of a fast disk.
   */
  #proposedBy(member: MemberId): void {
    this.#box(member).postponed.proposed(this.#clock.monotonicMs());
    if (this.#servedFirst === member) return;
    if (this.#servedFirst !== undefined || this.#parts.raft.confState.voters.length > 3) {
      this.#servedFirst = undefined;
      return;
    }
    this.#servedFirst = member;
    this.#turn(() => {
      this.#servedFirst = undefined;
      if (!this.#isStopped) this.flush();
    });
  }

  #send(box: Box, urgency: MessageUrgency): boolean {
    const parts = box.parts[urgency];
    if (parts.length === 0) return true;
    box.parts[urgency] = [];
    parts[0] = this.#nextHead(box);
    if (this.#oldPeers.has(box.to)) return false;
    const { network, links } = this.#parts;
    if (urgency === "urgent" && links?.needsBypass(box.to) === true) return network.sendSeparately(box.to, parts);
    return network.send(box.to, parts, urgency);
  }

  #nextHead(box: Box): Uint8Array {
    return encodeFrameHead({ life: this.#life, to: box.window.life, number: ++box.number });
  }

  #put(envelope: Envelope): void {
    const { from, to, message } = envelope;
    if (message.kind === "snapshot") return this.#parts.snapshotSender.send(envelope);
    if (this.#direct?.carries(to) === true) return this.#sendDirect(this.#direct, envelope);
    const box = this.#box(to);
    if (from !== this.#parts.member) return this.#write(box, message, from);
    if (message.kind === "propose" && box.window.life !== 0) return this.#writeProposals(box, message);
    const nowMs = this.#clock.monotonicMs();
    if (box.postponed.takes(message, nowMs)) this.#releaseAfter(box.postponed.remainingMs(nowMs));
    else this.#write(box, message);
  }

  /** The requests of clients are bound to the current term, so that they can be proposed again after it. */
  #writeProposals(box: Box, message: ProposeMessage): void {
    const { forwarded, raft } = this.#parts;
    const frame = { to: box.to, parts: box.parts.ordered };
    const { bound, free } = Object.groupBy(message.entries, (entry) =>
      forwarded?.bind(entry, frame) ? "bound" : "free",
    );
    if (free !== undefined) this.#write(box, { kind: "propose", entries: free });
    if (bound !== undefined)
      this.#write(box, { kind: "propose", entries: bound }, undefined, { onlyInTerm: raft.term });
  }

  /**
   * An ordinary link report waits behind entries, since it measures their path. A bypass report is sent at once, in its
   * own batch.
   */
  #putReport(to: MemberId, report: Uint8Array, way: Parameters<SendReport>[2]): void {
    if (this.#isStopped || this.#direct?.carries(to) === true || this.#oldPeers.has(to)) return;
    if (way === "behind-entries") return this.#write(this.#box(to), wrapReport(report));
    const body = Buffer.concat(this.#encoder.encodeParts(wrapReport(report)));
    const frame = [this.#nextHead(this.#box(to)), encodeMessageHead(body.length, undefined), body];
    this.#parts.network.sendSeparately(to, frame);
  }

  /** Resends proposals once a link works again. The batches keep their numbers, so the leader drops duplicates. */
  #repeatProposals(box: Box): void {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - box.repeatedAtMs < repeatEveryMs) return;
    box.repeatedAtMs = nowMs;
    box.hasLost = false;
    for (const parts of this.#parts.forwarded?.framesTo(box.to) ?? [])
      if (parts !== box.parts.ordered && !this.#parts.network.send(box.to, parts, "ordered")) box.hasLost = true;
    // A follower ignores a returned proposal that it has already received.
    for (const { message, onlyInTerm } of box.returns)
      if (onlyInTerm === this.#parts.raft.term) this.#encode(box, message, undefined, { onlyInTerm, isReturned: true });
  }

  #sendDirect(route: DirectRoute, envelope: Envelope): void {
    if (route.send(envelope)) return;
    const { from, to, message } = envelope;
    this.linkLost(to);
    if (message.kind === "propose") this.#parts.proposals.hold([{ kind: "message", from, message }]);
  }

  /** Sets the timer that sends delayed messages if no later message has replaced them. */
  #releaseAfter(delayMs: number): void {
    if (this.#isPostponing) return;
    this.#isPostponing = true;
    this.#clock.after(delayMs, () => {
      this.#isPostponing = false;
      if (!this.#isStopped) this.#releaseDue();
    });
  }

  #releaseDue(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const box of this.#boxes.values()) {
      if (box.postponed.isEmpty) continue;
      const remainingMs = box.postponed.remainingMs(nowMs);
      if (remainingMs < soonMs) for (const message of box.postponed.expired()) this.#write(box, message);
      else nextMs = Math.min(nextMs, remainingMs);
    }
    this.flush();
    if (nextMs !== Number.POSITIVE_INFINITY) this.#releaseAfter(nextMs);
  }

  /** @param from the member that the message comes from, if it is forwarded. */
  #write(box: Box, message: RaftMessage, from?: MemberId, binding?: Binding): void {
    this.#encode(box, message, from, binding);
    if (message.kind === "propose") box.proposals.push({ kind: "message", from: from ?? this.#parts.member, message });
  }

  #encode(box: Box, message: RaftMessage, from: MemberId | undefined, binding: Binding | undefined): void {
    const { spans } = this.#parts;
    if (box.parts.ordered.length + box.parts.urgent.length === 0) this.#nonEmpty.push(box);
    const parts = box.parts[unwrapReport(message) === undefined ? urgencyOf[message.kind] : "ordered"];
    if (parts.length === 0) parts.push(new Uint8Array(0)); // A placeholder for the batch header.
    const bytes = this.#encoder.encodeParts(message.kind === "read-index" ? withAskedIn(message) : message);
    let length = 0;
    for (const part of bytes) length += part.length;
    parts.push(binding === undefined ? encodeMessageHead(length, from) : encodeBoundHead(length, binding), ...bytes);
    if (hasEntries(message)) this.#parts.links?.entriesSent(box.to, length);
    if (spans.isQuiet) return;
    const leaving = spans.leaving(message, box.to);
    if (leaving !== undefined) parts.push(encodeTraces(leaving));
  }

  #open(from: MemberId, bytes: Uint8Array): readonly Delivered[] {
    const { head, start } = decodeFrameHead(bytes);
    const box = this.#box(from);
    const { life } = box.window;
    if (head.life !== life && !this.#oldPeers.admits(from)) return [];
    const all = decodeFrameBody(bytes, start, from);
    if (!box.window.take(head.life, head.number)) return [];
    if (head.life !== life) this.#parts.links?.restarted(from);
    // Returned proposals are resent only in their own term.
    while (box.returns[0] !== undefined && box.returns[0].onlyInTerm < this.#parts.raft.term) box.returns.shift();
    if (box.hasLost) this.#repeatProposals(box);
    const delivered = all.filter(({ message }) => {
      const report = unwrapReport(message);
      if (report !== undefined) this.#parts.links?.reported(from, report, head.to === this.#life);
      return report === undefined;
    });
    if (head.to === this.#life) return delivered;
    // The batch was sent to an earlier incarnation of this member, which may have processed it. Only proposals are
    // unsafe to process twice.
    return delivered.filter(({ message }) => message.kind !== "propose");
  }

  #box(member: MemberId): Box {
    let box = this.#boxes.get(member);
    if (box === undefined) {
      const parts = { ordered: [], urgent: [] };
      box = {
        to: member,
        parts,
        proposals: [],
        returns: [],
        number: 0,
        hasLost: false,
        repeatedAtMs: Number.NEGATIVE_INFINITY,
        window: new FrameWindow(),
        postponed: new Postponed(),
      };
      this.#boxes.set(member, box);
    }
    return box;
  }

  #complain(from: MemberId, problem: string): void {
    this.#unreadable += 1;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#complainedAtMs < complainEveryMs) return;
    this.#complainedAtMs = nowMs;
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
