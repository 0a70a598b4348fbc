import type { MemberId } from "@quorate/common";
import { MemberCondition } from "@quorate/proto/internal";
import type { RaftEvent, RaftInput } from "@quorate/raft";
import type { Action, TimerName } from "../../../src/availability/action.js";
import type { Facts, Settings } from "../../../src/availability/facts.js";
import { AvailabilityMachine } from "../../../src/availability/machine.js";
import type { ThreadUsage } from "../../../src/contract/process-ports.js";
import type { Agenda, Wire } from "./network.js";

export type World = Readonly<{
  agenda: Agenda;
  members: readonly Member[];
  /** The connection for entries, or the other one. */
  wire(from: Member, to: Member, isBypass?: boolean): Wire;
  say(member: Member, text: string): void;
  /** The size of the entry that a leader appends with each tick; 0 for none. */
  entryBytes: number;
  /** Whether transfers and campaigns can succeed. */
  elects: boolean;
}>;

const headerBytes = 50;
export const noUsage: ThreadUsage = { cpuMs: 0, activeMs: 0, queuedMs: 0, blocksRead: 0 };

/** One machine, and just enough of Raft and of a disk to give it facts. */
export class Member {
  readonly id: MemberId;
  readonly machine: AvailabilityMachine;
  term = 0;
  leader: MemberId | undefined;
  isDown = false;
  /** Release 0.4 sends no reports, and those of 0.5 say nothing about CPU time. */
  release: string | undefined;
  witness: Facts["witness"];
  disk = { isLogStalled: false, isDatabaseStalled: false, isFull: false, syncMs: 1, appliesEvery: 1 };
  cpu = { hasLimit: false, isThrottled: false, wasThrottled: false, isOftenThrottled: false };
  /** What each tick adds to the thread's totals. */
  usagePerTick = noUsage;
  /** The process stands still for `forMs` in every `everyMs`. */
  pauses = { fromMs: 0, forMs: 0, everyMs: 1 };
  readonly #settings: Settings;
  readonly #world: World;
  readonly #timers = new Map<TimerName, object>();
  readonly #match = new Map<MemberId, number>();
  #log = { last: 0, stored: 0, commit: 0, applied: 0, isWriting: false };
  #transfer: { to: MemberId; untilMs: number } | undefined;
  readonly #usage = { ...noUsage };
  #ticks = 0;
  #silentTicks = 0;

  constructor(settings: Settings, world: World) {
    this.id = settings.self;
    this.#settings = settings;
    this.#world = world;
    this.machine = new AvailabilityMachine(settings);
  }

  start(): void {
    this.machine.election.started(this.facts());
    // The members tick at different moments.
    this.#after(10 * Number(this.id), () => this.#tick());
    this.#carryOut();
  }

  /** Runs a task in this process, as soon as that is not paused. */
  enter(run: () => void): void {
    if (this.isDown) return;
    const { fromMs, forMs, everyMs } = this.pauses;
    const restMs = forMs - ((this.#nowMs - fromMs) % everyMs);
    if (restMs > 0) return this.#after(restMs, run);
    run();
    this.#carryOut();
  }

  lead({ isTransfer }: { isTransfer: boolean }): void {
    this.term = 1 + Math.max(...this.#world.members.map(({ term }) => term));
    this.#note({ kind: "became-candidate", term: this.term, isTransfer });
    this.#follow(this.id);
    this.#match.clear();
    this.#log.last = Math.max(...this.#world.members.map((member) => member.#log.last));
    this.#world.say(this, `leads in term ${this.term}`);
    this.#replicate(0);
  }

  facts(): Facts {
    const { last, commit, applied } = this.#log;
    const ids = this.#world.members.map(({ id }) => id);
    const progress = this.#peers.map(({ id }) => ({ member: id, match: this.#match.get(id) ?? 0, state: "replicate" }));
    const transferee = this.#nowMs < (this.#transfer?.untilMs ?? 0) ? this.#transfer?.to : undefined;
    return {
      nowMs: this.#nowMs,
      term: this.term as Facts["term"],
      leader: this.leader,
      voters: { ids },
      confState: { voters: ids, votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false },
      lastEntry: { index: last, term: this.term },
      replication: this.leader === this.id && ids.length > 1 ? { commit, transferee, progress } : undefined,
      peers: this.#peers.map(({ id }) => id),
      connected: this.#peers.filter((peer) => this.#reaches(peer)).map(({ id }) => id),
      witness: this.witness,
      voteDelayMs: 0,
      apply: { index: applied, steps: 0, backlog: commit - applied, isHalted: false },
      isDiskFull: this.disk.isFull,
      cpu: { ...this.cpu, usage: { ...this.#usage } },
    };
  }

  get #nowMs(): number {
    return this.#world.agenda.nowMs;
  }

  get #peers(): Member[] {
    return this.#world.members.filter((member) => member !== this);
  }

  #reaches(peer: Member): boolean {
    const { wire } = this.#world;
    return !peer.isDown && wire(this, peer).fault.isCut !== true && wire(peer, this).fault.isCut !== true;
  }

  #after(delayMs: number, run: () => void): void {
    this.#world.agenda.at(this.#nowMs + delayMs, () => this.enter(run));
  }

  #send(to: Member, bytes: number, run: () => void): void {
    this.#world.wire(this, to).send(headerBytes + bytes, () => to.enter(run));
  }

  #bypass(to: Member, run: () => void): void {
    this.#world.wire(this, to, true).send(headerBytes, () => to.enter(run));
  }

  #note(event: Readonly<{ kind: RaftEvent["kind"] }> & Record<string, unknown>): void {
    this.machine.handleRaftEvent(event as RaftEvent, this.#nowMs);
  }

  #drops(from: MemberId, message: object): boolean {
    const { election } = this.machine;
    return election.isFiltering && election.shouldDrop({ kind: "message", from, message } as RaftInput, this.facts());
  }

  #follow(leader: MemberId | undefined): void {
    if (leader === this.leader) return;
    this.leader = leader;
    this.#silentTicks = 0;
    this.#note({ kind: "leader-changed", term: this.term, leader });
  }

  #tick(): void {
    const { heartbeatMs, electionTicks } = this.#settings.timing;
    this.#after(heartbeatMs, () => this.#tick());
    const log = this.#log;
    this.#store();
    if (!this.disk.isDatabaseStalled && ++this.#ticks % this.disk.appliesEvery === 0)
      log.applied = this.disk.appliesEvery > 1 ? Math.min(log.applied + 1, log.commit) : log.commit;
    for (const name of Object.keys(noUsage) as (keyof ThreadUsage)[]) this.#usage[name] += this.usagePerTick[name];
    const isCounted = this.machine.ticked(this.facts());
    if (this.leader === this.id) this.#replicate(this.#world.entryBytes);
    // Raft's random timeout is one and a half election timeouts here, plus a tick for each ID.
    else if (isCounted && ++this.#silentTicks >= 1.5 * electionTicks + Number(this.id)) {
      if (this.leader !== undefined) this.#world.say(this, "Raft's election timeout passes");
      this.#follow(undefined);
      this.#silentTicks = 0;
      this.#campaign();
    }
  }

  #store(): void {
    const log = this.#log;
    if (log.stored < log.last && !log.isWriting) this.machine.stall.writeBegun();
    log.isWriting = log.stored < log.last;
    if (!log.isWriting || this.disk.isLogStalled) return;
    this.machine.stall.writeDone();
    log.stored = log.last;
    log.isWriting = false;
  }

  #replicate(bytes: number): void {
    if (bytes > 0) this.#log.last++;
    const { term } = this;
    const { last, commit } = this.#log;
    for (const peer of this.#peers) {
      if (bytes > 0) this.machine.links.entriesSent(peer.id, bytes);
      this.#send(peer, bytes, () => peer.#append(this, { term, last, commit, bytes }));
      if (this.machine.links.needsBypass(peer.id)) this.#bypass(peer, () => peer.#hear(this, term, commit));
    }
  }

  #append(from: Member, { term, last, commit, bytes }: Record<"term" | "last" | "commit" | "bytes", number>): void {
    if (bytes > 0) this.machine.links.entriesReceived(from.id, bytes);
    if (!this.#hear(from, term, commit, last)) return;
    this.#store();
    const { stored } = this.#log;
    this.#send(from, 0, () => from.#acknowledged(this, stored));
  }

  #hear(from: Member, term: number, commit: number, last = this.#log.last): boolean {
    if (term < this.term || this.#drops(from.id, { kind: "append", term })) return false;
    this.term = term;
    this.#follow(from.id);
    this.#silentTicks = 0;
    this.machine.election.leaderContacted(from.id, term);
    this.#log.last = last;
    this.#log.commit = Math.max(this.#log.commit, Math.min(commit, last));
    return true;
  }

  #acknowledged(from: Member, index: number): void {
    this.machine.links.entriesAcknowledged(from.id, index);
    this.#match.set(from.id, index);
    this.#store();
    const stored = [this.#log.stored, ...this.#match.values()].sort((one, other) => other - one);
    this.#log.commit = Math.max(this.#log.commit, stored[this.#world.members.length >> 1] ?? 0);
  }

  /** A campaign is won at once if a quorum has no leader and can exchange messages. */
  #campaign(): void {
    const granted = { kind: "pre-vote-response", isGranted: true };
    const voters = this.#peers.filter((peer) => peer.leader === undefined && this.#reaches(peer));
    if (!this.#world.elects || this.machine.stall.isStalled) return;
    if (1 + voters.filter(({ id }) => !this.#drops(id, granted)).length > this.#world.members.length / 2)
      this.lead({ isTransfer: false });
  }

  #condition(): MemberCondition {
    const { waitMs, longestWaitMs } = this.machine.stall;
    return MemberCondition.create({
      memberId: this.id,
      leader: this.leader === this.id,
      silent: this.isDown,
      syncs: 100n,
      syncMedianUs: BigInt(1000 * this.disk.syncMs),
      diskWaitUs: BigInt(1000 * waitMs),
      diskWaitMaxUs: BigInt(1000 * longestWaitMs),
    });
  }

  #carryOut(): void {
    for (const action of this.machine.takeActions()) this.#perform(action);
  }

  #perform(action: Action): void {
    const { members, say, wire } = this.#world;
    const member = (id: MemberId): Member => members[Number(id) - 1] as Member;
    if (action.kind === "send-report" && this.release !== "0.4") {
      const to = member(action.to);
      const status = {
        ...action.report.status,
        ...(this.release === "0.5" && { hasSpareCpu: false, isUnlimited: false }),
      };
      this.#send(to, action.report.paddingBytes, () => {
        if (to.release !== "0.4") to.machine.links.reported(this.id, { ...action.report, status }, this.#nowMs);
      });
    } else if (action.kind === "send-bypass-report") {
      const to = member(action.to);
      if (this.release === undefined && to.release === undefined)
        this.#bypass(to, () => to.machine.links.bypassReported(this.id, action.report, this.#nowMs));
    } else if (action.kind === "set-timer") {
      this.#timers.set(action.name, action);
      this.#after(action.delayMs, () => {
        if (this.#timers.get(action.name) === action) this.machine.timerFired(action.name, this.facts());
      });
    } else if (action.kind === "probe-small") {
      const passes = this.#reaches(member(action.peer)) && wire(this, member(action.peer)).fault.bytesMax !== undefined;
      this.#after(passes ? 2 : action.timeoutMs, () => this.machine.links.smallProbeEnded(action.peer, passes));
    } else if (action.kind === "poll-conditions") {
      this.#after(2, () =>
        this.machine.conditionsPolled(
          action.term,
          members.map((one) => one.#condition()),
        ),
      );
    } else if (action.kind === "hand-over")
      this.#handOver(action.to === undefined ? undefined : member(action.to), action.reason);
    else if (action.kind === "forget-leader") {
      if (this.leader !== undefined) say(this, `forgets leader ${action.leader}`);
      this.#follow(undefined);
    } else if (action.kind === "campaign") {
      say(this, "campaigns");
      this.#campaign();
    } else if (action.kind === "skip-ticks") say(this, `skips ${action.ticks} ticks`);
  }

  #handOver(to: Member | undefined, reason: string): void {
    this.#world.say(this, `${to === undefined ? "steps down" : `transfers to ${to.id}`}: ${reason}`);
    if (to === undefined) return this.#follow(undefined);
    this.#transfer = { to: to.id, untilMs: this.#nowMs + this.#settings.timing.electionMs };
    const { term } = this;
    if (this.#world.elects) this.#send(to, 0, () => to.term === term && to.lead({ isTransfer: true }));
  }
}
