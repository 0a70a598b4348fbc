import type { Context } from "./context.js";
import { electionTicks } from "./options.js";
import type { MemberReport, SnapshotMutexRequest } from "./peers.js";

/** After this long a member stops waiting for another, whose snapshot may never end. */
const waitTicksMax = 600 * electionTicks;

/**
 * A best-effort distributed mutex that lets members take snapshots one at a time, because a snapshot can pause its
 * member. A member sets its intent flag (`isClaimed`), and proceeds once a poll shows no other flag. It clears the flag
 * while a member with higher priority is waiting. Unreachable members are ignored, since only availability is at stake.
 * @see Lamport, The Mutual Exclusion Problem, part II: the one-bit algorithm.
 */
export class SnapshotMutex {
  /**
   * This member's pending request, which the others see as `turn` in its status report. The lowest `last` snapshot
   * index has priority.
   */
  request: SnapshotMutexRequest | undefined;
  readonly #context: Context;
  readonly #requestMemberReports: () => Promise<readonly MemberReport[]>;
  readonly #granted: () => void;
  #isGranted = false;
  #isPolling = false;
  #waitedTicks = 0;

  constructor(context: Context, host: { requestMemberReports(): Promise<readonly MemberReport[]>; granted(): void }) {
    this.#context = context;
    this.#requestMemberReports = host.requestMemberReports;
    this.#granted = host.granted;
  }

  /** @returns whether this member holds the mutex. If not, `granted` is called once it does. */
  acquire(): boolean {
    if (this.request === undefined) {
      this.request = { last: this.#context.storage.snapshot?.index ?? 0, isClaimed: true };
      this.#poll().catch(this.#context.fail);
    }
    return this.#isGranted || this.#waitedTicks >= waitTicksMax;
  }

  release(): void {
    this.request = undefined;
    this.#isGranted = false;
    this.#waitedTicks = 0;
  }

  tick(): void {
    if (this.request !== undefined) this.#waitedTicks++;
    this.#poll().catch(this.#context.fail);
  }

  async #poll(): Promise<void> {
    const own = this.request;
    if (own === undefined || this.#isGranted || this.#isPolling) return;
    this.#isPolling = true;
    const reports = await this.#requestMemberReports();
    this.#isPolling = false;
    if (this.request !== own) return;
    const { name: ownName } = this.#context.settings;
    const contenders = reports.flatMap(({ name, turn }) => (turn === undefined ? [] : [{ name, ...turn }]));
    const isFirst = contenders.every(({ name, last }) => (own.last === last ? ownName < name : own.last < last));
    this.request = { last: own.last, isClaimed: isFirst };
    if (!isFirst || contenders.some(({ isClaimed }) => isClaimed)) return;
    // The flag was clear during this poll, so another poll must confirm that no other member has set its own.
    if (!own.isClaimed) return this.#poll();
    this.#isGranted = true;
    this.#granted();
  }
}
