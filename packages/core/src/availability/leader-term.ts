import type { MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto/internal";
import { thresholds } from "../contract/thresholds.js";
import type { Emit } from "./action.js";
import { decideLeader, type LeaderChange, type LeaderView } from "./decide-leader.js";
import type { Facts, Replication, Settings } from "./facts.js";
import type { AvailabilityView } from "./view.js";

const { leader: limits, disk, time } = thresholds;

/**
 * Decides during one term when a leader acts on the change that `decideLeader` proposes. The reason must persist, and
 * failed transfers back off. Times are counted in ticks.
 */
export class LeaderTerm {
  readonly term: number;
  readonly #settings: Settings;
  readonly #emit: Emit;
  /** The time from which a slow disk is a reason for a transfer. */
  readonly #slowDiskFromMs: number;
  /** The end of the log when the present disk wait began. */
  #waitIndex: number | undefined;
  /** The members' status reports from the last poll. */
  #conditions: readonly MemberCondition[] | undefined;
  #polledAtMs = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #wasStalled = false;
  /** This member got the leadership by a transfer, and has been short of CPU time or had a slow link ever since. */
  #isAppointed: boolean;
  #failedTransferees: MemberId[] = [];
  /** The number of transfers that were tried in this term, and when the last change was tried. */
  #transfers = 0;
  #triedAtMs = Number.NEGATIVE_INFINITY;
  /** How long the reason for a change has persisted, as a fraction of its `afterMs`. At 1 the change is made. */
  #evidence = 0;
  #wasSteppingDown = false;

  constructor(start: { term: number; isByTransfer: boolean; nowMs: number }, settings: Settings, emit: Emit) {
    const { term, isByTransfer, nowMs } = start;
    this.term = term;
    this.#settings = settings;
    this.#emit = emit;
    this.#isAppointed = isByTransfer;
    // Only the first leader after a start may leave a slow disk at once. A later one waits for the longest backoff.
    const backoffMs = limits.backoff * limits.backoffFactorMax * thresholds.periodMsMin;
    const fromMs = nowMs < slowDiskPollMs() ? slowDiskPollMs() : nowMs + backoffMs;
    this.#slowDiskFromMs = settings.transfersFromSlowDisk ? fromMs : Number.POSITIVE_INFINITY;
  }

  /** @returns the change that is to be carried out now. */
  ticked(nowMs: number, view: AvailabilityView, { replication, lastEntry }: Facts): LeaderChange | undefined {
    if (replication === undefined) return undefined;
    this.#waitIndex = view.stall.waitMs === 0 ? undefined : (this.#waitIndex ?? lastEntry.index);
    /** Updates the state for this tick, starts a poll if one is due, and returns the inputs for `decideLeader`. */
    const change = decideLeader(view, this.#observe(nowMs, view, replication));
    const wanted = replication.transferee === undefined || change?.to === undefined ? change : undefined;
    this.#updateEvidence(wanted);
    if (wanted === undefined || this.#evidence < 1 || nowMs - this.#triedAtMs < this.#pauseMs(wanted)) return undefined;
    if (wanted.to !== undefined) {
      this.#failedTransferees = [...this.#failedTransferees.filter((id) => id !== wanted.to), wanted.to];
      this.#transfers++;
    }
    this.#triedAtMs = nowMs;
    this.#evidence = 0;
    return wanted;
  }

  conditionsPolled(conditions: readonly MemberCondition[]): void {
    this.#isPolling = false;
    this.#conditions = conditions;
  }

  #observe(nowMs: number, { stall, links, starvation }: AvailabilityView, replication: Replication): LeaderView {
    const { electionMs } = this.#settings.timing;
    const isStalled = stall.cause !== undefined;
    const mayLeaveSlowDisk = nowMs >= this.#slowDiskFromMs;
    if (isStalled && !this.#wasStalled) this.#conditions = undefined;
    this.#wasStalled = isStalled;
    if (isStalled || mayLeaveSlowDisk) this.#poll(nowMs, isStalled ? time.brief * electionMs : slowDiskPollMs());
    if (starvation === "none" && !links.some(({ grade }) => grade === "slow")) this.#isAppointed = false;
    if (this.#transfers > 0 && nowMs - this.#triedAtMs > 2 * limits.backoffFactorMax * electionMs) {
      this.#failedTransferees = [];
      this.#transfers = 0;
    }
    return {
      upToDatePeers: membersWith(replication, this.#waitIndex ?? replication.commit),
      conditions: this.#conditions,
      failedTransferees: this.#failedTransferees,
      isAppointed: this.#isAppointed,
      mayLeaveSlowDisk,
    };
  }

  /**
   * The measured quality of a lossy link flickers, so the evidence for a transfer decays slowly. The evidence for
   * stepping down resets at any break.
   */
  #updateEvidence(change: LeaderChange | undefined): void {
    const { heartbeatMs, periodMs } = this.#settings.timing;
    const isSteppingDown = change?.reason === "no-quorum";
    if (isSteppingDown !== this.#wasSteppingDown) this.#evidence = 0;
    this.#wasSteppingDown = isSteppingDown;
    const gained = change === undefined ? -heartbeatMs / periodMs : heartbeatMs / change.afterMs;
    this.#evidence = Math.min(1, Math.max(0, this.#evidence + gained));
  }

  /** A transfer that fails blocks proposals for one election timeout, so the pause doubles with each. */
  #pauseMs({ to, reason }: LeaderChange): number {
    const { electionMs } = this.#settings.timing;
    if (to === undefined) return electionMs;
    return Math.min(2 ** (reason === "disk-stalled" ? 1 : this.#transfers), limits.backoffFactorMax) * electionMs;
  }

  /** Disks are compared by polling the members' conditions. */
  #poll(nowMs: number, everyMs: number): void {
    if (this.#isPolling || nowMs - this.#polledAtMs < everyMs) return;
    this.#isPolling = true;
    this.#polledAtMs = nowMs;
    this.#emit({ kind: "poll-conditions", term: this.term });
  }
}

/** The members that have stored the leader's log up to an index. */
export function membersWith({ progress }: Replication, index: number): MemberId[] {
  return progress.filter(({ match }) => match >= index).map(({ member }) => member);
}

/** Three polls in a row have to find a faster disk. */
function slowDiskPollMs(): number {
  return disk.slowMs / 3;
}
