import type { MemberId, SpanContext, Term } from "@quorate/common";
import {
  emptyConfState,
  type EntryId,
  type Envelope,
  MemoryLog,
  type ProposedEntry,
  RaftError,
  RaftEventLog,
  type RaftInput,
  type RaftMessage,
  RaftNode,
  RaftSpans,
  type Ready,
  type RoleKind,
  type Snapshot,
} from "@quorate/raft";
import { isVoter, membersOf } from "@quorate/raft/internal";
import { Applier } from "./applier.js";
import type { Context } from "./context.js";
import { electionTicks, mebibyte } from "./options.js";
import { type Divergence, resolvedAtOf } from "./outcomes.js";
import { Peers } from "./peers.js";
import { traceOf } from "./proposal-codec.js";
import { Proposals, type Submission } from "./proposals.js";
import { Reads } from "./reads.js";
import { ReplicaError } from "./replica-error.js";
import type { Requests } from "./requests.js";
import { confStateOf, currentMembers, idOf, peerOf } from "./member-list.js";
import { SnapshotMutex } from "./snapshot-mutex.js";
import { decodeSnapshot, type RestartState, type StoredSnapshot, toRaftSnapshot } from "./storage.js";

/** A member with this many unapplied committed bytes drops further appends. The leader resends them. */
const backlogBytesMax = 32 * mebibyte;
/** A leader that has finished none of its writes for this long lets another member lead. */
const stallTicks = 3 * electionTicks;
/**
 * How often the digest (the running hash of the commands' results) is persisted, so that replay after a crash can be
 * checked against it.
 */
const digestTicks = 5 * electionTicks;

/** Connects a Raft node to the storage, the peers, the user's state machine and the user's requests. */
export class Driver {
  readonly node: RaftNode;
  readonly applier: Applier;
  readonly peers: Peers;
  /** Ticks since this member has led or has heard from a leader. */
  leaderlessTicks = 0;
  /** Whether the entries that were committed before this start have been applied. */
  isReplayed = false;
  readonly #requests: Requests;
  readonly #proposals: Proposals;
  readonly #reads: Reads;
  readonly #snapshotMutex: SnapshotMutex;
  readonly #context: Context;
  readonly #changed: () => void;
  readonly #log: MemoryLog;
  readonly #spans: RaftSpans;
  readonly #events: RaftEventLog;
  /** Resolves when `isReplayed` becomes true. */
  readonly #replayed = Promise.withResolvers<void>();
  /** This member's position in the member list, or -1. */
  #proposer = -1;
  #role: RoleKind = "follower";
  #term: Term;
  /** For so many ticks this member campaigns without waiting for its election timeout. */
  #fastCampaignTicks = 0;
  #ticks = 0;
  #unfinishedWrites = 0;
  /** Ticks for which writes have been waiting, and none has finished. */
  #stalledTicks = 0;
  /** Attempts to transfer the current leadership. */
  #transferAttempts = 0;
  #isScheduled = false;
  #isStopped = false;

  /** @param changed called when the leader or the member list may have changed. */
  constructor(context: Context, parts: { restart: RestartState; requests: Requests; changed: () => void }) {
    const { storage, ports } = context;
    const { hardState, entries } = parts.restart;
    const { id, snapshot } = storage;
    this.#context = context;
    this.#changed = parts.changed;
    this.#requests = parts.requests;
    this.#log = new MemoryLog({ ...(snapshot && { base: snapshot }), entries, snapshot: () => this.#snapshotToSend() });
    const confState = snapshot === undefined ? emptyConfState : confStateOf(snapshot.roster);
    this.node = new RaftNode(
      {
        id,
        start: { kind: "restart", hardState, confState },
        electionTicks,
        uncommittedBytesMax: 64 * mebibyte,
        copiesInput: false,
        isTracingOn: false,
      },
      { random: ports.random, log: this.#log },
    );
    this.#term = this.node.term;
    // With `hasForwardSpan`, a follower traces a forwarded proposal as one `raft.forward` span. The leader adds the
    // `raft.propose` and `raft.commit` spans to the same trace.
    this.#spans = new RaftSpans({ id, keyOf: (entry) => traceOf(entry)?.spanId ?? "", hasForwardSpan: true }, ports);
    this.#events = new RaftEventLog(ports);
    this.#proposals = new Proposals(parts.requests, storage);
    // The epoch is a number that grows with each start of this member.
    this.#reads = new Reads(parts.requests, storage.epoch);
    const replayIndex = hardState?.commit ?? 0;
    this.#snapshotMutex = new SnapshotMutex(context, {
      requestMemberReports: () => this.peers.requestMemberReports(),
      granted: () => this.applier.tick(),
    });
    this.applier = new Applier(context, {
      // The members take their snapshots in turn, one at a time.
      turn: this.#snapshotMutex,
      proposals: this.#proposals,
      replayIndex,
      propose: (data) => this.#step({ kind: "propose-batch", proposals: [{ data }] }),
      membersChanged: (change) => {
        if (change)
          this.#step({ kind: "conf-change-applied", change: { version: 1, change, context: new Uint8Array() } });
        this.#proposer = this.applier.roster.findIndex((record) => idOf(record) === id);
        this.peers.connect();
        this.#changed();
      },
      appliedAdvanced: () => {
        this.#step({ kind: "applied", index: this.applier.applied.index });
        this.#serveReads();
        this.isReplayed = this.applier.applied.index >= replayIndex;
        if (this.isReplayed) this.#replayed.resolve();
      },
      snapshotTaken: (taken) => {
        // Keep the entries since the previous snapshot in memory, for followers that lag or are still receiving it.
        const before = storage.snapshot as StoredSnapshot;
        storage.save(taken);
        if (before.index >= this.#log.firstIndex) this.#log.compact(before.index);
      },
    });
    this.peers = new Peers(context, {
      message: (from, message) => this.#receive(from, message),
      snapshot: (from, term, received) => this.#install(from, term, received),
      linkLost: (peer) => this.#linkLost(peer),
      connectionRefused: (peer) => {
        if (!this.#isLeader(peer)) return;
        this.#step({ kind: "forget-leader" });
        this.#fastCampaignTicks = electionTicks;
      },
      roster: () => this.applier.roster,
      // This member's part of the status report that other members poll. `turn` is its request for the snapshot mutex.
      state: (digestIndex) => {
        // `outcomes` keeps a running hash of the results of applied commands. Members compare it to detect divergence.
        const { applied, roster, outcomes } = this.applier;
        return {
          applied: applied.index,
          roster,
          last: this.last,
          digest: outcomes.at(digestIndex),
          epoch: storage.epoch,
          difference: this.difference,
          turn: this.#snapshotMutex.request,
        };
      },
    });
  }

  /** A divergence between members that the operator has not resolved yet. */
  get difference(): Divergence | undefined {
    return this.isReplayed ? this.applier.outcomes.unresolved(this.#context.storage.difference) : undefined;
  }

  /** The end of this member's log. */
  get last(): EntryId {
    const index = this.#log.lastIndex;
    return { index, term: this.#log.term(index) as Term };
  }

  /** Resolves when the entries that were committed before this start have been applied. */
  start(): Promise<void> {
    const { snapshot } = this.#context.storage;
    if (snapshot === undefined) {
      this.peers.connect();
      this.#replayed.resolve();
    } else this.applier.install(snapshot);
    return this.#replayed.promise;
  }

  propose<Result>(submission: Submission, signal: AbortSignal | undefined): Promise<Result> {
    return this.#requests.open(submission.payload.length, signal, (request) => {
      this.#proposals.add(request, submission);
      this.#schedule();
    });
  }

  read<Value>(query: () => Value, signal: AbortSignal | undefined, trace?: SpanContext): Promise<Value> {
    return this.#requests.open(0, signal, (request) => {
      this.#reads.add(request, query, trace);
      this.#schedule();
    });
  }

  /** Asks Raft to transfer the leadership to `to`. */
  transfer(to: MemberId): void {
    this.#step({ kind: "transfer", to });
  }

  /** Creates the cluster. Its first snapshot is installed as if a leader had sent it. */
  createCluster(snapshot: StoredSnapshot): void {
    const placeholderLeader = 1n as MemberId;
    this.#install(placeholderLeader, (this.node.term + 1) as Term, snapshot);
    if (this.node.leader === placeholderLeader) this.#step({ kind: "forget-leader" });
    this.#fastCampaignTicks = electionTicks;
  }

  tick(): void {
    this.#step({ kind: "tick" });
    const { node } = this;
    this.leaderlessTicks = node.isLeader ? 0 : this.leaderlessTicks + 1;
    if (node.leader !== undefined) this.#fastCampaignTicks = 0;
    // Campaign with probability 1/2, so that members that lost their leader at the same moment do not split the vote.
    const campaignsEarly = this.#fastCampaignTicks-- > 0 && this.#context.ports.random.integer(0, 1) === 1;
    if (
      (campaignsEarly || node.confState.voters.length === 1) &&
      node.leader === undefined &&
      this.#role !== "candidate"
    ) {
      if (isVoter(node.confState, node.id)) this.#step({ kind: "campaign" });
    }
    if (this.#unfinishedWrites > 0) this.#stalledTicks++;
    const shouldStepDown =
      !isVoter(node.confState, node.id) || this.#stalledTicks >= stallTicks || this.#hasApplyBacklog();
    if (node.isLeader && shouldStepDown) this.#transferLeadership();
    else this.#transferAttempts = 0;
    // While the applier is paused, a lack of progress does not mean that proposals were lost.
    if (!this.applier.isPaused) this.#proposals.tick();
    // An adoption is a running `adoptState`, which replaces all members' states with one member's.
    this.applier.adoption?.tick(node.isLeader);
    this.#reads.tick();
    this.#snapshotMutex.tick();
    if (++this.#ticks % digestTicks === 0) this.saveDigest();
    this.applier.tick();
  }

  saveDigest(): void {
    const { outcomes, applied } = this.applier;
    const digest = outcomes.at(applied.index);
    try {
      if (digest !== undefined) this.#context.storage.saveDigest(digest);
    } catch (error) {
      this.#context.fail(error);
    }
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    this.#spans.stop();
    return this.applier.stop();
  }

  #step(input: RaftInput): void {
    if (this.#isStopped) return;
    try {
      this.#spans.input(input);
      this.node.step(input);
      this.#schedule();
    } catch (cause) {
      const isLost = cause instanceof RaftError && cause.fault.code === "raft/log-lost";
      const message = `${this.#context.settings.directory} lacks entries that it has acknowledged; replace this member`;
      this.#context.fail(isLost ? new ReplicaError("replica/data-lost", message, { cause }) : cause);
    }
  }

  /** All inputs of one event loop iteration share one Ready, and so one write and one sync. */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    // `turn` runs its callback in the next event loop iteration.
    this.#context.ports.turn(() => {
      this.#isScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    try {
      if (this.node.leader !== undefined) this.#submit();
      while (!this.#isStopped) {
        const ready = this.node.takeReady();
        if (ready === undefined) return;
        this.#handle(ready);
      }
    } catch (error) {
      this.#context.fail(error);
    }
  }

  /** Passes the waiting proposals and reads to Raft. */
  #submit(): void {
    if (this.#proposer >= 0 && this.applier.adoption === undefined) {
      this.#proposals.send(this.#proposer, (input) => {
        if (input.kind === "propose-batch")
          for (const { data } of input.proposals) this.#trace({ kind: "normal", data });
        this.#step(input);
      });
    }
    // A round is a group of reads that share one ReadIndex request.
    const round = this.#reads.takeRound();
    if (round === undefined) return;
    if (round.traces.length > 0) this.#spans.readRequested(round.context, round.traces);
    this.#step({ kind: "read-index", context: round.context });
  }

  #handle(ready: Ready): void {
    const { softState, persist } = ready;
    this.#spans.ready(ready);
    for (const event of ready.events) this.#events.write(event);
    if (softState !== undefined || this.#term !== this.node.term) {
      this.#role = softState?.role ?? this.#role;
      this.#term = this.node.term;
      this.#proposals.resend();
      this.#reads.retry();
      this.#schedule();
      this.#changed();
    }
    this.#send(ready.sendNow);
    if (persist !== undefined) {
      if (persist.snapshot !== undefined) this.#log.applySnapshot(persist.snapshot);
      this.#log.append(persist.entries);
      const links: SpanContext[] = [];
      for (const entry of persist.entries) {
        const trace = traceOf(entry);
        if (trace !== undefined) links.push(trace);
      }
      this.#unfinishedWrites++;
      this.#context.storage.persist(persist, links, () => {
        this.#unfinishedWrites--;
        this.#stalledTicks = 0;
        this.#send(ready.sendAfterPersist);
        if (persist.done !== undefined) this.#step(persist.done);
      });
      if (persist.snapshot !== undefined) this.applier.install(decodeSnapshot(persist.snapshot));
    }
    for (const state of ready.readStates) this.#reads.handleReadState(state);
    this.applier.push(ready.committed);
    this.#serveReads();
  }

  #serveReads(): void {
    if (!this.applier.isRestoring) this.#reads.serve(this.applier.applied.index);
  }

  #send(envelopes: readonly Envelope[]): void {
    if (this.#isStopped) return;
    for (const envelope of envelopes) {
      const { to: peer, message } = envelope;
      if (message.kind === "snapshot") {
        this.peers.sendSnapshot(envelope, decodeSnapshot(message.snapshot), (result) => {
          if (result === "unreadable") this.applier.requestSnapshot();
          this.#step({ kind: "snapshot-status", peer, isDelivered: result === "delivered" });
        });
      } else if (!this.peers.send(envelope)) this.#step({ kind: "unreachable", peer });
    }
  }

  #receive(from: MemberId, message: RaftMessage): void {
    if (message.kind === "heartbeat") this.leaderlessTicks = 0;
    if (message.kind === "append" && this.applier.queuedBytes >= backlogBytesMax) return;
    if (message.kind === "propose" && this.node.isLeader) for (const entry of message.entries) this.#trace(entry);
    this.#step({ kind: "message", from, message });
  }

  /** Starts the Raft spans of a proposal, if it carries a trace context. */
  #trace(entry: ProposedEntry): void {
    const trace = traceOf(entry);
    if (trace !== undefined) this.#spans.proposed(trace.spanId, trace);
  }

  /** Passes a received snapshot to Raft, and deletes its file if Raft does not accept it. */
  #install(from: MemberId, term: Term, snapshot: StoredSnapshot): void {
    const { storage, settings, warn } = this.#context;
    // This member may have joined another cluster while the file was being written.
    if ((storage.snapshot ?? snapshot).cluster === snapshot.cluster) {
      this.#step({ kind: "message", from, message: { kind: "snapshot", term, snapshot: toRaftSnapshot(snapshot) } });
      this.#flush(); // at once, so that no older entry is applied to the snapshot's configuration
    }
    if (storage.snapshot?.file.name !== snapshot.file.name) storage.files.remove(snapshot.file.name);
    else if (storage.difference !== undefined && storage.difference.index >= resolvedAtOf(snapshot.outcomes)) {
      // The members have an unresolved divergence, and the snapshot has just replaced this member's state with the
      // sender's. Warn the operator, because the divergence report may still describe this member's previous state.
      const sender = snapshot.roster.find((record) => idOf(record) === from)?.name ?? "the leader";
      const message = `"${settings.name}" was behind while members differ, and now has a copy of the state of "${sender}"`;
      warn(new ReplicaError("replica/members-differ", message));
    }
  }

  /** A member ignores a snapshot from before it was added, so a new member needs a new snapshot. */
  #snapshotToSend(): Snapshot | undefined {
    const { storage } = this.#context;
    const snapshot = { ...(storage.snapshot as StoredSnapshot), difference: storage.difference };
    const included = currentMembers(snapshot.roster).map(idOf);
    if (membersOf(this.node.confState).every((member) => included.includes(member))) return toRaftSnapshot(snapshot);
    this.applier.requestSnapshot();
    return undefined;
  }

  /** The network knows a peer by a hash of its name. `peerOf` extracts that hash from the upper half of a Raft ID. */
  #linkLost(peer: MemberId): void {
    const member = membersOf(this.node.confState).find((id) => peerOf(id) === peer);
    if (member !== undefined) this.#step({ kind: "unreachable", peer: member });
  }

  #isLeader(peer: MemberId): boolean {
    const { leader } = this.node;
    return leader !== undefined && peerOf(leader) === peer;
  }

  /**
   * Whether committed entries are piling up while the applier is paused, for example to take a snapshot. A leader
   * refuses proposals once its unapplied entries reach a limit, so a long pause there would block all members' writes.
   */
  #hasApplyBacklog(): boolean {
    return this.applier.isPaused && this.applier.queuedBytes >= backlogBytesMax;
  }

  /**
   * Transfers leadership away from a removed, stalled or paused leader. It tries the other voters one after another,
   * longest log first, because any of them may be down or too busy to campaign.
   */
  #transferLeadership(): void {
    const { transferee, progress } = this.node.status();
    if (transferee !== undefined) return;
    // Only a voter that has stored more than a stalled leader is known to have a working disk.
    const stored = progress.find(({ member }) => member === this.node.id)?.match ?? -1;
    const voters = progress
      .filter((one) => !one.isLearner && one.member !== this.node.id && (one.match > stored || this.#hasApplyBacklog()))
      .sort((a, b) => b.match - a.match);
    const next = voters[this.#transferAttempts % voters.length];
    if (next === undefined) return;
    this.#transferAttempts++;
    this.#step({ kind: "transfer", to: next.member });
  }
}
