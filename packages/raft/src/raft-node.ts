import { assert, checkBytes, checkInteger, checkType, type LogIndex, type MemberId, type Term } from "@quorate/common";
import { assertNever } from "@quorate/common/internal";
import { actAlone, isOwnVoteStored } from "./act-alone.js";
import { becomeFollower, drawElectionTimeout, forgetLeader } from "./role-transitions.js";
import { bootstrap, recover } from "./bootstrap.js";
import { restoreConfiguration } from "./change-configuration.js";
import { checkConfChange, checkMember, checkStart } from "./check-input.js";
import { type ConfState, emptyConfState, isMember } from "./conf-change.js";
import { copyInput } from "./copy-input.js";
import { startElection } from "./election.js";
import type { EntryId, HardState } from "./entry.js";
import { readIndexOf } from "./early-commit.js";
import { handleEntriesLoaded, handleSnapshotStatus, handleUnreachable } from "./leader.js";
import type { CompactedEntries } from "./log-source.js";
import type { OutboxContents } from "./outbox.js";
import { handleApplied, receivePersisted } from "./persisted.js";
import { proposeBatch, proposeConfChange, proposeData } from "./propose.js";
import type { RaftFault } from "./raft-error.js";
import type { Persisted, RaftInput } from "./raft-input.js";
import { type RaftOptions, type RaftPorts, resolveSettings } from "./raft-options.js";
import { createState, leaderOf, type RaftState } from "./raft-state.js";
import { type RaftStatus, statusOf } from "./raft-status.js";
import { confirmStuckReads, findSingleVoterReadIndex, requestRead } from "./read-index.js";
import type { PersistRequest, Ready, SoftState } from "./ready.js";
import { receiveMessage } from "./receive.js";
import { applyConfChange } from "./reconfigure.js";
import { tick } from "./tick.js";
import { ActiveSpans } from "./tracing/active-spans.js";
import { requestTransfer } from "./transfer.js";

const initialHardState: HardState = { term: 0 as Term, vote: undefined, commit: 0 as LogIndex };

/**
 * The Raft state machine of one member (`RawNode` in etcd's Raft). The driver passes inputs to `step` and collects the
 * resulting work from `takeReady`. The node does no I/O, never blocks and measures time only in ticks, so the same
 * inputs and random numbers always produce the same output.
 * @see Ongaro and Ousterhout, In Search of an Understandable Consensus Algorithm (2014); Ongaro's thesis (2014).
 */
export class RaftNode {
  readonly #raft: RaftState;
  readonly #copiesInput: boolean;
  readonly #spans: ActiveSpans | undefined;
  /** The states as of the last `Ready`, used to detect changes. */
  #softState: SoftState = { leader: undefined, role: "follower" };
  #hardState: HardState = initialHardState;

  /** @throws RaftError "raft/invalid-options"; AssertionError when what was recovered contradicts itself. */
  constructor(options: RaftOptions, ports: RaftPorts) {
    checkStart(options, ports);
    const settings = resolveSettings(options);
    this.#copiesInput = options.copiesInput !== false;
    this.#spans = options.isTracingOn === false ? undefined : new ActiveSpans(options.id);
    const { start } = options;
    const confState = start.kind === "restart" ? restoreConfiguration(start.confState) : emptyConfState;
    this.#raft = createState(settings, ports, confState);
    if (start.kind === "bootstrap") {
      bootstrap(this.#raft, start.peers);
      return;
    }
    const raft = this.#raft;
    recover(raft, start);
    drawElectionTimeout(raft);
    // Start from the stored hard state, so that the next `Ready` persists any correction that recovery made.
    this.#hardState = start.hardState ?? { ...initialHardState, commit: raft.log.committed };
  }

  get id(): MemberId {
    return this.#raft.id;
  }

  get term(): Term {
    return this.#raft.term;
  }

  /** The leader as this member knows it; itself when it leads. */
  get leader(): MemberId | undefined {
    return leaderOf(this.#raft);
  }

  get isLeader(): boolean {
    return this.#raft.role.kind === "leader";
  }

  /** True while this leader counts as a quorum by itself, which an "act-alone" input has permitted. */
  get isActingAlone(): boolean {
    const { role } = this.#raft;
    return role.kind === "leader" && role.soloQuorum !== undefined;
  }

  /** True for a leader, and for a candidate whose term and vote are on disk. */
  get isOwnVoteStored(): boolean {
    return isOwnVoteStored(this.#raft);
  }

  /** The last entry that is known to be on disk. Undefined while a received snapshot is not. */
  get lastStored(): EntryId | undefined {
    const { log } = this.#raft;
    const index = (log.unstable.offset - 1) as LogIndex;
    return log.unstable.snapshot === undefined ? { index, term: log.term(index) ?? (0 as Term) } : undefined;
  }

  /**
   * True while this leader has quorum-only reads pending: reads that it asked only its fastest followers to confirm.
   */
  get hasHopefulReads(): boolean {
    const { role } = this.#raft;
    return role.kind === "leader" && role.reads.hasQuorumOnlyReads;
  }

  /**
   * The read index, if this member is the leader and a quorum by itself. Otherwise undefined: step "read-index" and
   * wait for the read state.
   */
  get singleVoterReadIndex(): LogIndex | undefined {
    return findSingleVoterReadIndex(this.#raft);
  }

  /**
   * On a leader, the highest index that any member may have applied. It can exceed the commit index because of early
   * commit, in which a follower is told in advance the commit index that holds once it has persisted its entries.
   */
  get furthestCommit(): LogIndex {
    return readIndexOf(this.#raft);
  }

  get confState(): ConfState {
    return this.#raft.confState;
  }

  /**
   * Turns early commit (the option `isCommitForetold`) on or off. It requires that all members apply only persisted
   * entries.
   */
  foretellCommits(isCommitForetold: boolean): void {
    const { settings } = this.#raft;
    assert(!isCommitForetold || !settings.mayApplyUnstable, "entries are stored before a foretold commit applies them");
    this.#raft.settings = { ...settings, isCommitForetold };
  }

  /** Sets the source from which a leader tries to read compacted entries before it sends a snapshot. */
  useCompactedEntries(compacted: CompactedEntries): void {
    this.#raft.compacted = compacted;
  }

  /** True if `member` is a voter or learner in the current configuration. */
  hasMember(member: MemberId): boolean {
    return isMember(this.#raft.confState, member);
  }

  /** Returns a copy of the current state, for diagnostics, metrics and tests. */
  status(): RaftStatus {
    return statusOf(this.#raft);
  }

  /**
   * Takes one input.
   * @returns the error if the input is rejected. The next `Ready` lists it too.
   * @throws TypeError for a value of the wrong type; nothing has changed then.
   * @throws AssertionError, RaftError "raft/invalid-conf-change": broken invariants, after which the process must stop.
   */
  step(input: RaftInput): RaftFault | undefined {
    const owned = this.#copiesInput ? copyInput(input) : input;
    if (this.#spans === undefined) return this.#step(owned);
    const { lastIndex } = this.#raft.log;
    const fault = this.#step(owned);
    this.#spans.stepped(owned, fault, this.#raft.log.lastIndex - lastIndex);
    return fault;
  }

  #step(input: RaftInput): RaftFault | undefined {
    const raft = this.#raft;
    switch (input.kind) {
      case "propose":
        checkBytes(input.data, "input.data");
        return proposeData(raft, input);
      case "propose-batch":
        for (const { data } of input.proposals) checkBytes(data, "the data of a proposal");
        return proposeBatch(raft, input.proposals);
      case "persisted":
        receivePersisted(raft, input);
        return undefined;
      case "applied":
        checkInteger(input.index, "input.index");
        handleApplied(raft, input.index);
        return undefined;
      case "message":
        checkMember(input.from, "input.from");
        checkType(input.message?.kind, "the kind of a decoded message", "string");
        return receiveMessage(raft, input.from, input.message);
      case "tick":
        tick(raft);
        return undefined;
      case "read-index":
        checkBytes(input.context, "input.context");
        return requestRead(raft, input.context);
      case "confirm-reads":
        confirmStuckReads(raft);
        return undefined;
      case "propose-conf-change":
        checkConfChange(input.change);
        return proposeConfChange(raft, input);
      case "conf-change-applied":
        checkConfChange(input.change);
        applyConfChange(raft, input.change);
        return undefined;
      case "stalled":
        if (!input.isStalled) raft.stalledOn = undefined;
        else raft.stalledOn = input.canPersist === true ? "apply" : "persist";
        return undefined;
      case "campaign":
        startElection(raft, false, { skipsPreVote: input.skipsPreVote === true });
        return undefined;
      case "act-alone":
        checkInteger(input.term, "input.term");
        actAlone(raft, input.term);
        return undefined;
      case "stop-acting-alone":
        if (raft.role.kind === "leader") raft.role.soloQuorum = undefined;
        return undefined;
      case "transfer":
        checkMember(input.to, "input.to");
        return requestTransfer(raft, input.to);
      case "step-down":
        if (this.isLeader) becomeFollower(raft, raft.term, undefined);
        return undefined;
      case "forget-leader":
        forgetLeader(raft);
        return undefined;
      case "unreachable":
        checkMember(input.peer, "input.peer");
        handleUnreachable(raft, input.peer);
        return undefined;
      case "entries-loaded":
        checkMember(input.peer, "input.peer");
        handleEntriesLoaded(raft, input.peer);
        return undefined;
      case "snapshot-status":
        checkMember(input.peer, "input.peer");
        handleSnapshotStatus(raft, input);
        return undefined;
      default:
        return assertNever(input, "input");
    }
  }

  /** True if there is work for the driver. Rejections and events alone do not count. */
  get hasWork(): boolean {
    const { log, outbox } = this.#raft;
    return (
      outbox.hasWork ||
      log.unstable.hasNextEntries ||
      log.hasEntriesToApply ||
      log.unstable.nextSnapshot !== undefined ||
      !isSameHardState(this.#hardState, this.#raft) ||
      this.#softState.role !== this.#raft.role.kind ||
      this.#softState.leader !== leaderOf(this.#raft)
    );
  }

  /** Returns the work that has accumulated since the last call, or undefined if there is none. */
  takeReady(): Ready | undefined {
    const { log, outbox } = this.#raft;
    if (outbox.isEmpty && !this.hasWork) return undefined;
    const committed = log.entriesToApply();
    const contents = outbox.take();
    const ready: Ready = {
      softState: this.#takeSoftState(),
      readStates: contents.readStates,
      persist: this.#takePersist(contents),
      sendNow: contents.sendNow,
      sendAfterPersist: contents.sendAfterPersist,
      committed,
      refused: contents.refused,
      events: contents.events,
    };
    // Mark the entries of this `Ready` as being persisted or applied, so that the next one does not repeat them.
    log.unstable.accept();
    log.acceptApplying(committed);
    this.#spans?.ready(ready);
    return ready;
  }

  /**
   * Sets the randomised election timeout until it is drawn again: for tests that need to know who campaigns first.
   * @param ticks at least 1.
   */
  setElectionTimeout(ticks: number): void {
    this.#raft.electionTimeoutTicks = ticks;
  }

  #takeSoftState(): SoftState | undefined {
    const leader = leaderOf(this.#raft);
    const role = this.#raft.role.kind;
    if (leader === this.#softState.leader && role === this.#softState.role) return undefined;
    this.#softState = { leader, role };
    return this.#softState;
  }

  #takePersist({ selfAcks, sendAfterPersist }: OutboxContents): PersistRequest | undefined {
    const { log, term, vote } = this.#raft;
    const { unstable } = log;
    const entries = unstable.nextEntries();
    const snapshot = unstable.nextSnapshot;
    const before = this.#hardState;
    const hardState = isSameHardState(before, this.#raft) ? undefined : hardStateOf(this.#raft);
    const hasResponsesToPersist = selfAcks.length > 0 || sendAfterPersist.length > 0;
    if (entries.length === 0 && hardState === undefined && snapshot === undefined && !hasResponsesToPersist)
      return undefined;
    if (hardState !== undefined) this.#hardState = hardState;
    const mustSync = entries.length > 0 || term !== before.term || vote !== before.vote;
    // Cover all unstable entries even if none are new: completions of writes from an earlier term are ignored.
    const upTo = unstable.entries.length > 0 ? log.lastId : undefined;
    const needsCompletion = upTo !== undefined || snapshot !== undefined || selfAcks.length > 0;
    const done: Persisted | undefined = needsCompletion
      ? { kind: "persisted", issuedInTerm: term, upTo, snapshot: snapshot?.index, own: selfAcks }
      : undefined;
    return { hardState, entries, snapshot, mustSync, done };
  }
}

function hardStateOf(raft: RaftState): HardState {
  return { term: raft.term, vote: raft.vote, commit: raft.log.committed };
}

function isSameHardState(hardState: HardState, raft: RaftState): boolean {
  return hardState.term === raft.term && hardState.vote === raft.vote && hardState.commit === raft.log.committed;
}
