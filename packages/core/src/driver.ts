// The write path. Raft is a pure state machine that does no I/O, and this file is the equivalent of etcd's `Ready` loop.
//
// 1. The API layer validates a request, and wraps its bytes in a log entry with a request ID. After the wait for its
//    client's fair share, `propose/proposals.ts` puts the entry into the input queue.
// 2. At the end of the event loop iteration, the driver steps Raft with all queued inputs, and takes one `Ready`. A
//    burst of requests thus becomes one write to the WAL and one message to each peer. A follower forwards its
//    proposals to the leader in that message.
// 3. The WAL thread persists the entries with one write and one sync. A leader sends them meanwhile (`sendNow`), so
//    all members write in parallel. That is safe, because Raft counts the leader's own copy only once the driver has
//    reported it durable.
// 4. A message that acknowledges entries or grants a vote (`sendAfterPersist`) is a promise that must survive a crash.
//    It is sent only after its write and all earlier ones are durable. If a write records a snapshot, the snapshot
//    must also be installed.
// 5. An entry that a quorum has on disk is committed. `apply/applier.ts` applies it to the store's write buffer, and
//    watchers get its events. The member that holds the client's call finds it by the request ID, and responds.
// 6. Later the store thread flushes the buffer to SQLite, in one transaction with the applied index. The response does
//    not wait for that, because a restart replays the WAL from that index.
//
// A new commit index alone needs no sync, so `commit-index-writer.ts` postpones it. A proposal is repeated only if it
// is known to be in no log, so a write never runs twice.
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
import { CommitIndexWriter } from "./commit-index-writer.js";
import type { CoreObserver } from "./contract/core-options.js";
import type { InputQueue } from "./contract/input-queue.js";
import type { ApplyProgress } from "./contract/apply-progress.js";
import type { LeaderLease } from "./lead/leader-lease.js";
import type { ReadIndexQueue } from "./lead/read-index-queue.js";
import type { VoteDelay } from "./peers/vote-delay.js";
import type { RaftHooks } from "./raft-hooks.js";
import type { DeferredProposals } from "./propose/deferred-proposals.js";
import type { Peers } from "./peers/peers.js";
import type { ClientProposal, ForwardedProposals, ProposeMessage } from "./propose/forwarded-proposals.js";
import { type HeldInput, isRetryableWithLeader } from "./propose/held-proposals.js";
import type { LeaderPermissions } from "./propose/leader-permissions.js";
import type { Proposals } from "./propose/proposals.js";
import type { InstallSnapshot } from "./snapshot/install-snapshot.js";
import type { LogCompaction } from "./snapshot/log-compaction.js";
import type { ProposalSpans } from "./tracing/proposal-spans.js";
import type { LogWrite, StageRecorder } from "./tracing/stages.js";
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
const dependentsMax = 4096;

/** A write that Raft has requested, and the messages that may be sent once it is durable. */
type WalWrite = Readonly<{
  request: PersistRequest;
  afterPersist: readonly Envelope[];
  /** The timestamps of this write, which explain slow requests. */
  timing: LogWrite | undefined;
  /** Later requests that have nothing to write, and only wait for this one. */
  dependents: WalWrite[];
}>;

type DriverDependencies = Readonly<{
  inputQueue: InputQueue;
  raft: RaftNode;
  log: MemoryLog;
  wal: Wal;
  progress: ApplyProgress;
  spans: ProposalSpans;
  /** Records when each request passes each stage, to explain slow ones. */
  stages: StageRecorder;
  readIndexQueue: ReadIndexQueue;
  leaderLease: LeaderLease;
  /** Holds back vote requests while a leader may rely on a lease that this member has confirmed. */
  voteDelay: VoteDelay;
  /** Moves clients and the leadership away from a faulty member. */
  availability: Pick<Availability, "shouldDrop" | "stepped" | "handleRaftEvent">;
  /** Lets one of two voters become a quorum by itself, through a claim at the witness. */
  witness: Pick<ClaimKeeper, "shouldDrop" | "handleRaftEvent">;
  /** Keeps the proposals that this member has sent to the leader, to repeat those that a leader change loses. */
  forwarded: ForwardedProposals;
  /** Tells a leader whether users, roles or permissions have changed since a log index. */
  permissions: LeaderPermissions;
  /** Forwarded proposals that wait until the leader's log has capacity for them. */
  deferred: DeferredProposals;
  stall: DiskStall;
  proposals: Proposals;
  peers: Peers;
  applier: Applier;
  installSnapshot: InstallSnapshot;
  logCompaction: Pick<LogCompaction, "isOverLimit" | "isFull">;
  hooks: RaftHooks;
}>;

/**
 * Steps Raft, and has the entries of each `Ready` persisted, its messages sent and its committed entries applied.
 *
 * Only this class takes a `Ready`. A leader's own lease entries, applied membership changes and witness claims are
 * stepped elsewhere.
 */
export class Driver {
  readonly #dependencies: DriverDependencies;
  readonly #raft: RaftNode;
  readonly #clock: Clock;
  readonly #eventLog: RaftEventLog;
  readonly #observe: Pick<CoreObserver, "committed">;
  readonly #encoder = new EntryEncoder();
  readonly #commitIndexWriter: CommitIndexWriter;
  #isStopped = false;
  #isReadConfirmationScheduled = false;
  /** Write completions that arrived while a snapshot is being installed; they run afterwards. */
  #heldCompletions: (() => void)[] | undefined;
  /** The newest write to the log, until it is acknowledged. */
  #lastWrite: WalWrite | undefined;

  constructor(
    dependencies: DriverDependencies,
    ports: { clock: Clock; logger: Logger; observe: Pick<CoreObserver, "committed"> },
  ) {
    this.#dependencies = dependencies;
    this.#raft = dependencies.raft;
    this.#clock = ports.clock;
    this.#eventLog = new RaftEventLog(ports);
    this.#observe = ports.observe;
    this.#commitIndexWriter = new CommitIndexWriter(dependencies.wal, ports);
    const stepInputs = (inputs: readonly RaftInput[]): boolean => {
      this.#stepAll(inputs);
      return this.#processReady();
    };
    // With peers, each early step would cost an extra round of messages to every one of them.
    dependencies.inputQueue.open(stepInputs, () => !this.#hasPeers());
  }

  /** WAL writes that complete later are ignored. */
  stop(): void {
    this.#isStopped = true;
    this.#commitIndexWriter.stop();
  }

  #stepAll(inputs: readonly RaftInput[]): void {
    if (inputs.length > 0) this.#dependencies.stages.iterationStarted();
    const { spans, voteDelay, availability, witness } = this.#dependencies;
    spans.stepping(inputs);
    for (let i = 0; i < inputs.length; i++) {
      const input = inputs[i] as RaftInput;
      if (input.kind === "propose") i = this.#proposeBatch(inputs, i);
      else if (
        voteDelay.delays(input) ||
        availability.shouldDrop(input) ||
        witness.shouldDrop(input) ||
        this.#dropIfLogFull(input)
      )
        continue;
      else this.#step(input);
    }
    if (!this.#dependencies.deferred.isEmpty && inputs.some(({ kind }) => kind === "applied" || kind === "tick"))
      this.#stepDeferred();
  }

  #stepDeferred(): void {
    if (this.#dependencies.progress.backlog > 0 && this.#dependencies.logCompaction.isFull) return;
    for (const { input, sinceMs } of this.#dependencies.deferred.takeAll(this.#raft.term, this.#clock.monotonicMs())) {
      this.#step(input, sinceMs);
    }
  }

  /** @param sinceMs when a deferred proposal arrived. */
  #step(input: RaftInput, sinceMs?: number): void {
    if (this.#dependencies.forwarded.isOutdated(input) || this.#returnIfCheckOutdated(input)) return;
    const fault = this.#raft.step(input);
    this.#dependencies.availability.stepped(input);
    if (fault === undefined) this.#dependencies.forwarded.stepped(input);
    else if (isRetryable(fault)) this.#dependencies.proposals.hold([input as HeldInput]);
    else if (fault.code === "raft/proposal-dropped" && fault.reason === "uncommitted-limit")
      this.#defer(input, sinceMs);
  }

  /** Returns a forwarded proposal to its sender if that may have checked it against outdated permissions. */
  #returnIfCheckOutdated(input: RaftInput): boolean {
    if (input.kind !== "message" || input.message.kind !== "propose") return false;
    // `checkedAt` is the index that the sender had applied when it checked the client's permissions.
    const { checkedAt } = input.message as ProposeMessage;
    if (checkedAt === undefined || this.#dependencies.permissions.isUnchangedSince(checkedAt)) return false;
    this.#dependencies.peers.returnProposal(input.from, input.message);
    return true;
  }

  /** Queues a forwarded proposal for a later attempt, because its sender would not learn that it was dropped. */
  #defer(input: RaftInput, sinceMs = this.#clock.monotonicMs()): void {
    if (input.kind !== "message" || input.message.kind !== "propose" || input.from === this.#raft.id) return;
    this.#dependencies.deferred.add(input, input.message.entries, this.#raft.term, sinceMs);
  }

  /**
   * Entries stay in memory until they are applied. A member whose apply is too far behind drops
   * further ones, as the network may. The leader sends appends again, or a snapshot; a forwarded
   * proposal is deferred. Nothing is dropped unless apply has work, or the log could never drain.
   */
  #dropIfLogFull(input: RaftInput): boolean {
    const { stall, progress, logCompaction } = this.#dependencies;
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
    let position = first;
    for (; position < inputs.length && bytes < batchBytesMax; position++) {
      const input = inputs[position] as RaftInput;
      if (input.kind !== "propose") break;
      if (!this.#divertIfUnconfirmed(input as ClientProposal)) proposals.push(input);
      bytes += input.data.length;
    }
    if (proposals.length === 0) return position - 1;
    const fault = this.#raft.step({ kind: "propose-batch", proposals });
    if (isRetryable(fault)) this.#dependencies.proposals.hold(proposals);
    else if (fault === undefined) for (const proposal of proposals) this.#dependencies.forwarded.stepped(proposal);
    return position - 1;
  }

  /**
   * A request whose permissions were checked without a ReadIndex may enter Raft only at a leader that confirms that
   * they have not changed since.
   * @returns true if the proposal was instead sent to the leader directly, or is being checked again.
   */
  #divertIfUnconfirmed(proposal: ClientProposal): boolean {
    const { checkedAt } = proposal;
    if (checkedAt === undefined) return false;
    const { permissions, peers, proposals, stall } = this.#dependencies;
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
  #processReady(): boolean {
    const ready = this.#raft.takeReady();
    if (ready === undefined) {
      // Reports that measure the links to peers are sent even if Raft has nothing to send.
      this.#dependencies.peers.flush();
      return false;
    }
    const { hooks, proposals, peers, spans, readIndexQueue, leaderLease } = this.#dependencies;
    spans.ready(ready);
    if (ready.softState !== undefined) hooks.leaderChanged(ready.softState);
    for (const event of ready.events) this.#handleEvent(event);
    for (const fault of ready.refused) proposals.handleRejection(fault);
    peers.enqueue(ready.sendNow);
    // Entries are sent to the followers as soon as the local write has started, so that all members write in parallel.
    if (ready.persist !== undefined) this.#persist(ready.persist, ready.sendAfterPersist);
    peers.flush();
    spans.sent();
    if (ready.committed.length > 0) this.#apply(ready.committed);
    for (const state of ready.readStates)
      if (!leaderLease.handleReadState(state)) readIndexQueue.handleReadState(state);
    // These are the ReadIndex requests that have so far gone only to the fastest quorum.
    if (this.#raft.hasHopefulReads) this.#scheduleReadConfirmation();
    return true;
  }

  /** Sends unconfirmed ReadIndex requests to all members after a delay, so that one silent member blocks no read. */
  #scheduleReadConfirmation(): void {
    if (this.#isReadConfirmationScheduled) return;
    this.#isReadConfirmationScheduled = true;
    this.#clock.after(readConfirmationMs, () => {
      this.#isReadConfirmationScheduled = false;
      if (this.#isStopped || !this.#raft.hasHopefulReads) return;
      this.#dependencies.inputQueue.stepNow({ kind: "confirm-reads" });
      if (this.#raft.hasHopefulReads) this.#scheduleReadConfirmation();
    });
  }

  #handleEvent(event: RaftEvent): void {
    if (event.kind === "commit-advanced") {
      this.#dependencies.progress.commit = event.commit;
      this.#dependencies.spans.committed(event.commit, event.by);
      this.#dependencies.stages.committed(event.commit, event.by);
      return; // It comes with every write, so it is not logged.
    }
    if (event.kind === "transfer-started") this.#dependencies.leaderLease.transferStarted();
    this.#dependencies.availability.handleRaftEvent(event);
    this.#dependencies.witness.handleRaftEvent(event);
    this.#eventLog.write(event);
  }

  #apply(entries: readonly Entry[]): void {
    const { progress, applier } = this.#dependencies;
    this.#observe.committed?.(entries);
    const last = entries[entries.length - 1] as Entry;
    if (last.index > progress.commit) progress.commit = last.index;
    if (entries.some(({ kind }) => kind !== "normal")) this.#commitIndexWriter.sync();
    applier.push(entries);
    this.#dependencies.hooks.committed(entries);
  }

  /**
   * Appends to the WAL.
   * @param afterPersist the messages to send once the write is durable.
   */
  #persist(request: PersistRequest, afterPersist: readonly Envelope[]): void {
    const { log, wal, spans, stages, stall, installSnapshot } = this.#dependencies;
    const { entries, snapshot, mustSync } = request;
    if (!mustSync && snapshot === undefined) return this.#acknowledgeAfterLastWrite(request, afterPersist);
    if (snapshot !== undefined) {
      log.applySnapshot(snapshot);
      installSnapshot.begin(snapshot);
    }
    if (entries.length > 0) {
      log.append(entries);
      this.#dependencies.applier.prefetch(entries);
    }
    const records = new Array<WalEntry>(entries.length);
    for (let i = 0; i < entries.length; i++) records[i] = this.#recordOf(entries[i] as Entry);
    const isWriting = entries.length > 0 || request.hardState !== undefined;
    const hardState = isWriting ? this.#commitIndexWriter.takePending(request.hardState) : undefined;
    const batch = {
      entries: records,
      mustSync: true,
      // The trace spans to which the WAL links the span of its write.
      links: spans.persisting(entries),
      ...(hardState === undefined ? {} : { state: encodeHardState(hardState) }),
      ...(snapshot === undefined ? {} : { reset: encodeMark(snapshot) }),
    };
    const timing = stages.writing(entries, this.#raft.isLeader);
    const write: WalWrite = { request, afterPersist, timing, dependents: [] };
    this.#lastWrite = write;
    stall.writeBegun();
    wal.append(batch, () => {
      stall.writeDone();
      if (timing !== undefined) stages.written(timing);
      this.#written(write);
    });
    if (this.#raft.isLeader) this.#dependencies.hooks.appendedAsLeader(entries);
  }

  /**
   * Handles a request in which at most the commit index is new. It needs no write of its own, so its messages may be
   * sent as soon as the previous writes are durable.
   */
  #acknowledgeAfterLastWrite(request: PersistRequest, afterPersist: readonly Envelope[]): void {
    if (request.hardState !== undefined)
      this.#commitIndexWriter.postpone(request.hardState, { isAlone: !this.#hasPeers() });
    if (request.done === undefined && afterPersist.length === 0) return;
    const write: WalWrite = { request, afterPersist, timing: undefined, dependents: [] };
    if (this.#lastWrite === undefined) this.#acknowledge(write);
    else if (this.#lastWrite.dependents.length < dependentsMax) this.#lastWrite.dependents.push(write);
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
  #written(write: WalWrite): void {
    const { request } = write;
    if (this.#isStopped) return;
    if (this.#heldCompletions !== undefined) {
      this.#heldCompletions.push(() => this.#written(write));
      return;
    }
    if (request.snapshot === undefined) return this.#acknowledge(write);
    this.#heldCompletions = [];
    this.#dependencies.stall.installing({ isInstalling: true });
    this.#dependencies.installSnapshot.install(request.snapshot, () => {
      const held = this.#heldCompletions ?? [];
      this.#heldCompletions = undefined;
      this.#dependencies.stall.installing({ isInstalling: false });
      if (this.#isStopped) return;
      this.#acknowledge(write);
      for (const run of held) run();
    });
  }

  /** Sends the messages that depend on a write, and notifies Raft that the write is durable. */
  #acknowledge(write: WalWrite): void {
    const { request, afterPersist, timing, dependents } = write;
    const { inputQueue, peers, spans, stages } = this.#dependencies;
    spans.persisted(request.entries);
    peers.enqueue(afterPersist);
    inputQueue.stepNow(request.done);
    peers.flush();
    spans.sent();
    if (timing !== undefined && afterPersist.length > 0) stages.acknowledged(timing);
    for (const next of dependents) this.#acknowledge(next); // This includes those that are added during the loop.
    if (this.#lastWrite === write) this.#lastWrite = undefined;
  }
}

/**
 * True when a proposal was dropped because there is no leader: it is in no log, so it can be
 * proposed again.
 */
function isRetryable(fault: RaftFault | undefined): boolean {
  return fault?.code === "raft/proposal-dropped" && isRetryableWithLeader(fault.reason);
}
