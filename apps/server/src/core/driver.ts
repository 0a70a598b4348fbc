import type { Clock, Logger } from "@quorate/common";
import { encodeMark } from "@quorate/datadir";
import {
  encodeHardState,
  type Entry,
  type Envelope,
  type MemoryLog,
  type PersistRequest,
  type RaftEvent,
  RaftEventLog,
  type RaftFault,
  type RaftInput,
  type RaftNode,
} from "@quorate/raft";
import { encodeEntryHeader, EntryEncoder } from "@quorate/raft/internal";
import type { Wal, WalEntry } from "@quorate/wal";
import type { Applier } from "./apply/applier.js";
import type { Availability } from "./availability/availability.js";
import type { DiskStall } from "./availability/disk-stall.js";
import { CommitRecord } from "./commit-record.js";
import type { CoreObserver } from "./contract/core-options.js";
import type { Inbox } from "./contract/inbox.js";
import type { Progress } from "./contract/progress.js";
import type { LeaderLease } from "./lead/leader-lease.js";
import type { ReadGate } from "./lead/read-gate.js";
import type { VoteDelay } from "./peers/vote-delay.js";
import type { Milestones } from "./milestones.js";
import type { DeferredProposals } from "./propose/deferred-proposals.js";
import type { Peers } from "./peers/peers.js";
import type { ClientProposal, ForwardedProposals, ProposeMessage } from "./propose/forwarded-proposals.js";
import { type HeldInput, isWorthHolding } from "./propose/held-proposals.js";
import type { LeaderPermissions } from "./propose/leader-permissions.js";
import type { Proposals } from "./propose/proposals.js";
import type { InstallSnapshot } from "./snapshot/install-snapshot.js";
import type { LogCompaction } from "./snapshot/log-compaction.js";
import type { ProposalSpans } from "./tracing/proposal-spans.js";
import type { LogWrite, Stages } from "./tracing/stages.js";
import type { ClaimKeeper } from "./witness/claim-keeper.js";

type Proposal = Extract<RaftInput, { kind: "propose" }>;

/** The most bytes of proposals in one batch. A follower forwards a batch to the leader as one message. */
const batchBytesMax = 1_048_576;

/** An entry with more data is passed to the WAL separately from its header, which saves a copy. */
const joinedBytesMax = 8192;

/** A ReadIndex request first goes only to the fastest quorum. After this many milliseconds it goes to all members. */
const readConfirmationMs = 1;

/**
 * The most acknowledgements that wait behind one write on a stalled disk. Further ones are dropped, which is safe
 * because the leader retries.
 */
const followingMax = 4096;

/** A write that Raft has requested, and the messages that may be sent once it is durable. */
type Write = Readonly<{
  request: PersistRequest;
  after: readonly Envelope[];
  timing: LogWrite | undefined;
  /** Later requests that have nothing to write, and only wait for this one. */
  following: Write[];
}>;

type DriverParts = Readonly<{
  inbox: Inbox;
  raft: RaftNode;
  log: MemoryLog;
  wal: Wal;
  progress: Progress;
  spans: ProposalSpans;
  stages: Stages;
  gate: ReadGate;
  leaderLease: LeaderLease;
  voteDelay: VoteDelay;
  availability: Pick<Availability, "drops" | "stepped" | "noted">;
  claims: Pick<ClaimKeeper, "drops" | "noted">;
  forwarded: ForwardedProposals;
  permissions: LeaderPermissions;
  deferred: DeferredProposals;
  stall: DiskStall;
  proposals: Proposals;
  peers: Peers;
  applier: Applier;
  installSnapshot: InstallSnapshot;
  logCompaction: Pick<LogCompaction, "isOverLimit" | "isFull">;
  milestones: Milestones;
}>;

/**
 * The Raft driver: the equivalent of etcd's `Ready` loop. Raft is a pure state machine that does no I/O. The driver
 * steps it with all inputs of one event loop iteration, takes one `Ready`, and has its entries persisted, its
 * messages sent and its committed entries applied. A message that acknowledges entries or grants a vote is sent only
 * after the write that it depends on is durable.
 *
 * Only this class takes a `Ready`. A leader's own lease entries, applied membership changes and witness claims are
 * stepped elsewhere.
 */
export class Driver {
  readonly #parts: DriverParts;
  readonly #raft: RaftNode;
  readonly #clock: Clock;
  readonly #eventLog: RaftEventLog;
  readonly #observe: Pick<CoreObserver, "committed">;
  readonly #encoder = new EntryEncoder();
  readonly #commitRecord: CommitRecord;
  #isStopped = false;
  #isWatchingReads = false;
  /** Write completions that arrived while a snapshot is being installed; they run afterwards. */
  #held: (() => void)[] | undefined;
  /** The newest write to the log, until it is acknowledged. */
  #lastWrite: Write | undefined;

  constructor(parts: DriverParts, ports: { clock: Clock; logger: Logger; observe: Pick<CoreObserver, "committed"> }) {
    this.#parts = parts;
    this.#raft = parts.raft;
    this.#clock = ports.clock;
    this.#eventLog = new RaftEventLog(ports);
    this.#observe = ports.observe;
    this.#commitRecord = new CommitRecord(parts.wal, ports);
    const take = (inputs: readonly RaftInput[]): boolean => {
      this.#stepAll(inputs);
      return this.#carryOut();
    };
    // With peers, each early step would cost an extra round of messages to every one of them.
    parts.inbox.open(take, () => !this.#hasPeers());
  }

  /** WAL writes that complete later are ignored. */
  stop(): void {
    this.#isStopped = true;
    this.#commitRecord.stop();
  }

  #stepAll(inputs: readonly RaftInput[]): void {
    if (inputs.length > 0) this.#parts.stages.turn();
    const { spans, voteDelay, availability, claims } = this.#parts;
    spans.stepping(inputs);
    for (let i = 0; i < inputs.length; i++) {
      const input = inputs[i] as RaftInput;
      if (input.kind === "propose") i = this.#proposeBatch(inputs, i);
      else if (
        voteDelay.delays(input) ||
        availability.drops(input) ||
        claims.drops(input) ||
        this.#isOverflowing(input)
      )
        continue;
      else this.#step(input);
    }
    if (!this.#parts.deferred.isEmpty && inputs.some(({ kind }) => kind === "applied" || kind === "tick"))
      this.#stepDeferred();
  }

  #stepDeferred(): void {
    if (this.#parts.progress.backlog > 0 && this.#parts.logCompaction.isFull) return;
    for (const { input, sinceMs } of this.#parts.deferred.take(this.#raft.term, this.#clock.monotonicMs())) {
      this.#step(input, sinceMs);
    }
  }

  /** @param sinceMs when a deferred proposal arrived. */
  #step(input: RaftInput, sinceMs?: number): void {
    if (this.#parts.forwarded.isOutdated(input) || this.#returns(input)) return;
    const fault = this.#raft.step(input);
    this.#parts.availability.stepped(input);
    if (fault === undefined) this.#parts.forwarded.stepped(input);
    else if (isRetryable(fault)) this.#parts.proposals.hold([input as HeldInput]);
    else if (fault.code === "raft/proposal-dropped" && fault.reason === "uncommitted-limit")
      this.#defer(input, sinceMs);
  }

  /** Returns a forwarded proposal to its sender if that may have checked it against outdated permissions. */
  #returns(input: RaftInput): boolean {
    if (input.kind !== "message" || input.message.kind !== "propose") return false;
    const { checkedAt } = input.message as ProposeMessage;
    if (checkedAt === undefined || this.#parts.permissions.isUnchangedSince(checkedAt)) return false;
    this.#parts.peers.returnProposal(input.from, input.message);
    return true;
  }

  /** Queues a forwarded proposal for a later attempt, because its sender would not learn that it was dropped. */
  #defer(input: RaftInput, sinceMs = this.#clock.monotonicMs()): void {
    if (input.kind !== "message" || input.message.kind !== "propose" || input.from === this.#raft.id) return;
    this.#parts.deferred.add(input, input.message.entries, this.#raft.term, sinceMs);
  }

  /**
   * Entries stay in memory until they are applied. A member whose apply is too far behind drops
   * further ones, as the network may. The leader sends appends again, or a snapshot; a forwarded
   * proposal is deferred. Nothing is dropped unless apply has work, or the log could never drain.
   */
  #isOverflowing(input: RaftInput): boolean {
    const { stall, progress, logCompaction } = this.#parts;
    if (input.kind !== "message" || (progress.backlog === 0 && stall.cause !== "database")) return false;
    const { message } = input;
    if (message.kind === "propose") {
      if (logCompaction.isFull) this.#defer(input);
      return logCompaction.isFull;
    }
    const isDropped = message.kind === "append" && message.entries.length > 0 && logCompaction.isOverLimit;
    if (isDropped && progress.halt !== undefined) progress.isHaltedAndFull = true;
    return isDropped;
  }

  /**
   * Steps consecutive proposals as one batch, so that they go to each follower in one message.
   * @returns the position in `inputs` of the last proposal in the batch.
   */
  #proposeBatch(inputs: readonly RaftInput[], first: number): number {
    const proposals: Proposal[] = [];
    let bytes = 0;
    let at = first;
    for (; at < inputs.length && bytes < batchBytesMax; at++) {
      const input = inputs[at] as RaftInput;
      if (input.kind !== "propose") break;
      if (!this.#diverts(input as ClientProposal)) proposals.push(input);
      bytes += input.data.length;
    }
    if (proposals.length === 0) return at - 1;
    const fault = this.#raft.step({ kind: "propose-batch", proposals });
    if (isRetryable(fault)) this.#parts.proposals.hold(proposals);
    else if (fault === undefined) for (const one of proposals) this.#parts.forwarded.stepped(one);
    return at - 1;
  }

  /**
   * A request whose permissions were checked without a ReadIndex may enter Raft only at a leader that confirms that
   * they have not changed since.
   * @returns true if the proposal was instead sent to the leader directly, or is being checked again.
   */
  #diverts(proposal: ClientProposal): boolean {
    const { checkedAt } = proposal;
    if (checkedAt === undefined) return false;
    const { permissions, peers, proposals, stall } = this.#parts;
    const { isLeader, leader, term } = this.#raft;
    if (checkedAt.term === term && leader !== undefined) {
      if (isLeader && permissions.isUnchangedSince(checkedAt.index)) return false;
      // A stalled follower could not respond. The ReadIndex of a second check rejects the request before it has an
      // effect.
      if (!isLeader && !stall.isStalled && peers.forwardChecked(leader, proposal, checkedAt)) return true;
    }
    proposals.checkAgain(proposal);
    return true;
  }

  #hasPeers(): boolean {
    const { voters, learners } = this.#raft.confState;
    return voters.length + learners.length > 1;
  }

  /** Takes Raft's `Ready` and processes it. @returns false if there was none. */
  #carryOut(): boolean {
    const ready = this.#raft.takeReady();
    if (ready === undefined) {
      this.#parts.peers.flush(); // Link reports leave also when Raft has nothing to send.
      return false;
    }
    const { milestones, proposals, peers, spans, gate, leaderLease } = this.#parts;
    spans.ready(ready);
    if (ready.softState !== undefined) milestones.leaderChanged(ready.softState);
    for (const event of ready.events) this.#note(event);
    for (const fault of ready.refused) proposals.refused(fault);
    peers.put(ready.sendNow);
    // Entries are sent to the followers as soon as the local write has started, so that all members write in parallel.
    if (ready.persist !== undefined) this.#persist(ready.persist, ready.sendAfterPersist);
    peers.flush();
    spans.sent();
    if (ready.committed.length > 0) this.#apply(ready.committed);
    for (const state of ready.readStates) if (!leaderLease.answered(state)) gate.allowed(state);
    if (this.#raft.hasHopefulReads) this.#watchReads();
    return true;
  }

  /** Sends unconfirmed ReadIndex requests to all members after a delay, so that one silent member blocks no read. */
  #watchReads(): void {
    if (this.#isWatchingReads) return;
    this.#isWatchingReads = true;
    this.#clock.after(readConfirmationMs, () => {
      this.#isWatchingReads = false;
      if (this.#isStopped || !this.#raft.hasHopefulReads) return;
      this.#parts.inbox.stepNow({ kind: "confirm-reads" });
      this.#watchReads();
    });
  }

  #note(event: RaftEvent): void {
    if (event.kind === "commit-advanced") {
      this.#parts.progress.commit = event.commit;
      this.#parts.spans.committed(event.commit, event.by);
      this.#parts.stages.committed(event.commit, event.by);
      return; // It comes with every write, so it is not logged.
    }
    if (event.kind === "transfer-started") this.#parts.leaderLease.transferStarted();
    this.#parts.availability.noted(event);
    this.#parts.claims.noted(event);
    this.#eventLog.write(event);
  }

  #apply(entries: readonly Entry[]): void {
    const { progress, applier } = this.#parts;
    this.#observe.committed?.(entries);
    const last = entries[entries.length - 1] as Entry;
    if (last.index > progress.commit) progress.commit = last.index;
    if (entries.some(({ kind }) => kind !== "normal")) this.#commitRecord.sync();
    applier.push(entries);
    this.#parts.milestones.committed(entries);
  }

  /**
   * Appends to the WAL.
   * @param after the messages to send once the write is durable.
   */
  #persist(request: PersistRequest, after: readonly Envelope[]): void {
    const { log, wal, spans, stages, stall, installSnapshot } = this.#parts;
    const { entries, snapshot, mustSync } = request;
    if (!mustSync && snapshot === undefined) return this.#followLastWrite(request, after);
    if (snapshot !== undefined) {
      log.applySnapshot(snapshot);
      installSnapshot.begin(snapshot);
    }
    if (entries.length > 0) {
      log.append(entries);
      this.#parts.applier.prefetch(entries);
    }
    const records = new Array<WalEntry>(entries.length);
    for (let i = 0; i < entries.length; i++) records[i] = this.#recordOf(entries[i] as Entry);
    const isWriting = entries.length > 0 || request.hardState !== undefined;
    const hardState = isWriting ? this.#commitRecord.take(request.hardState) : undefined;
    const batch = {
      entries: records,
      mustSync: true,
      links: spans.persisting(entries),
      ...(hardState === undefined ? {} : { state: encodeHardState(hardState) }),
      ...(snapshot === undefined ? {} : { reset: encodeMark(snapshot) }),
    };
    const timing = stages.writing(entries, this.#raft.isLeader);
    const write: Write = { request, after, timing, following: [] };
    this.#lastWrite = write;
    stall.writeBegun();
    wal.append(batch, () => {
      stall.writeDone();
      if (timing !== undefined) stages.written(timing);
      this.#written(write);
    });
    if (this.#raft.isLeader) this.#parts.milestones.appendedAsLeader(entries);
  }

  /**
   * Handles a request in which at most the commit index is new. It needs no write of its own, so its messages may be
   * sent as soon as the previous writes are durable.
   */
  #followLastWrite(request: PersistRequest, after: readonly Envelope[]): void {
    if (request.hardState !== undefined) this.#commitRecord.postpone(request.hardState, { isAlone: !this.#hasPeers() });
    if (request.done === undefined && after.length === 0) return;
    const write: Write = { request, after, timing: undefined, following: [] };
    if (this.#lastWrite === undefined) this.#acknowledge(write);
    else if (this.#lastWrite.following.length < followingMax) this.#lastWrite.following.push(write);
  }

  /** Encodes an entry for the WAL. The WAL copies the data of a large entry directly from its buffer. */
  #recordOf(entry: Entry): WalEntry {
    const { index, data } = entry;
    if (data.length > joinedBytesMax) return { index, head: encodeEntryHeader(entry), data };
    return { index, data: this.#encoder.encode(entry) };
  }

  /**
   * A write is durable. If it has a snapshot's record, the snapshot is installed now. Until that is
   * done, no acknowledgement is sent that depends on it, and later writes wait.
   */
  #written(write: Write): void {
    const { request } = write;
    if (this.#isStopped) return;
    if (this.#held !== undefined) {
      this.#held.push(() => this.#written(write));
      return;
    }
    if (request.snapshot === undefined) return this.#acknowledge(write);
    this.#held = [];
    this.#parts.stall.installing({ isInstalling: true });
    this.#parts.installSnapshot.install(request.snapshot, () => {
      const held = this.#held ?? [];
      this.#held = undefined;
      this.#parts.stall.installing({ isInstalling: false });
      if (this.#isStopped) return;
      this.#acknowledge(write);
      for (const run of held) run();
    });
  }

  /** Sends the messages that depend on a write, and notifies Raft that the write is durable. */
  #acknowledge(write: Write): void {
    const { request, after, timing, following } = write;
    const { inbox, peers, spans, stages } = this.#parts;
    spans.persisted(request.entries);
    peers.put(after);
    inbox.stepNow(request.done);
    peers.flush();
    spans.sent();
    if (timing !== undefined && after.length > 0) stages.told(timing);
    for (const next of following) this.#acknowledge(next); // This includes those that are added during the loop.
    if (this.#lastWrite === write) this.#lastWrite = undefined;
  }
}

/**
 * True when a proposal was dropped because there is no leader: it is in no log, so it can be
 * proposed again.
 */
function isRetryable(fault: RaftFault | undefined): boolean {
  return fault?.code === "raft/proposal-dropped" && isWorthHolding(fault.reason);
}
