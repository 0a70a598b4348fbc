import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto";
import type { RaftStatus } from "@quorate/raft";
import type { LeaderChange } from "./decide-leader.js";
import type { Facts, LinkFacts, Office } from "./facts.js";
import type { Timing } from "./timing.js";

const slowDiskPollMs = 15_000;
/** A transfer that fails blocks proposals for one election timeout. The pause after it doubles up to the maximum. */
const retryElections = { first: 2, max: 64 };
const triedMax = 16;

type Start = Readonly<{
  term: number;
  isByTransfer: boolean;
  /** From when a slow disk is a reason to hand over. */
  slowDiskFromMs: number;
  poll(): Promise<readonly MemberCondition[]>;
}>;

/** What a leader remembers between the decisions of one term. */
export class TermOfOffice {
  readonly term: number;
  readonly #start: Start;
  readonly #timing: Timing;
  /** The end of the log when the present disk wait began. */
  #waitIndex: number | undefined;
  #conditions: readonly MemberCondition[] | undefined;
  #polledAtMs = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #wasStalled = false;
  #isAppointed: boolean;
  #tried: MemberId[] = [];
  #triedAtMs = Number.NEGATIVE_INFINITY;
  /** The part of its wait that a change has completed. */
  #evidence = 0;
  #wasSteppingDown = false;

  constructor(start: Start, timing: Timing) {
    this.term = start.term;
    this.#start = start;
    this.#timing = timing;
    this.#isAppointed = start.isByTransfer;
  }

  ticked(nowMs: number, status: RaftStatus, disk: Facts["disk"], links: readonly LinkFacts[]): Office {
    const { electionMs } = this.#timing;
    const isStalled = disk.stall !== undefined;
    const mayLeaveSlowDisk = nowMs >= this.#start.slowDiskFromMs;
    if (isStalled && !this.#wasStalled) this.#conditions = undefined;
    this.#wasStalled = isStalled;
    this.#waitIndex = disk.waitMs === 0 ? undefined : (this.#waitIndex ?? status.lastIndex);
    if (isStalled || mayLeaveSlowDisk) this.#poll(nowMs, isStalled ? electionMs / 2 : slowDiskPollMs);
    if (!links.some(({ grade }) => grade === "slow")) this.#isAppointed = false;
    if (this.#tried.length > 0 && nowMs - this.#triedAtMs > 2 * retryElections.max * electionMs) this.#tried = [];
    return {
      current: membersWith(status, this.#waitIndex ?? status.commit),
      conditions: this.#conditions,
      tried: this.#tried,
      isAppointed: this.#isAppointed,
      isStopping: false,
      mayLeaveSlowDisk,
    };
  }

  /** Takes each tick's decision. @returns true when it is to be carried out now. */
  isDue(change: LeaderChange | undefined, nowMs: number): boolean {
    const { heartbeatMs, periodMs } = this.#timing;
    // The grades of a lossy link flicker, so the evidence for a transfer fades. Silence has to be unbroken.
    const isSteppingDown = change?.reason === "no-quorum";
    if (isSteppingDown !== this.#wasSteppingDown) this.#evidence = 0;
    this.#wasSteppingDown = isSteppingDown;
    const gained = change === undefined ? -heartbeatMs / periodMs : heartbeatMs / change.afterMs;
    this.#evidence = Math.min(1, Math.max(0, this.#evidence + gained));
    if (change === undefined || this.#evidence < 1 || nowMs - this.#triedAtMs < this.#pauseMs(change)) return false;
    if (change.to !== undefined) this.#tried = [...this.#tried.slice(1 - triedMax), change.to];
    this.#triedAtMs = nowMs;
    this.#evidence = 0;
    return true;
  }

  #pauseMs({ to, reason }: LeaderChange): number {
    const { electionMs } = this.#timing;
    if (to === undefined) return electionMs;
    const doublings = reason === "disk-stalled" ? 0 : this.#tried.length - 1;
    return Math.min(retryElections.first * 2 ** doublings, retryElections.max) * electionMs;
  }

  /** Disks are compared by a poll, which earlier releases answer too. */
  #poll(nowMs: number, everyMs: number): void {
    if (this.#isPolling || nowMs - this.#polledAtMs < everyMs) return;
    this.#isPolling = true;
    this.#polledAtMs = nowMs;
    void this.#start.poll().then((conditions) => {
      this.#isPolling = false;
      this.#conditions = conditions;
    });
  }
}

/** The members that have stored the leader's log up to an index. */
export function membersWith({ progress }: RaftStatus, index: number): MemberId[] {
  return progress.filter(({ match }) => match >= index).map(({ member }) => member);
}
