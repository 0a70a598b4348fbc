import type { Clock, Timer } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { Leadership } from "../lead/leadership.js";

/** How long a removed member keeps running, so that the others learn that the removal is committed. */
const removalGraceMs = 1000;
/**
 * A removed leader hands over after this many ticks. The next leader has to have applied the
 * removal first: a member with an unapplied change of the members does not stand for election.
 */
const transferAfterTicks = 2;

/** Detects that this member has been removed, and transfers its leadership before it stops. */
export class LeaveCluster {
  /** Resolves when this member has been removed, and the others have had time to learn it. */
  readonly removed: Promise<void>;
  readonly #state: MemberState;
  readonly #leadership: Leadership;
  readonly #heartbeatMs: number;
  readonly #clock: Clock;
  #resolve: () => void = () => {};
  #graceTimer: Timer | undefined;
  #transferTimer: Timer | undefined;

  constructor(
    dependencies: { state: MemberState; leadership: Leadership },
    options: { heartbeatMs: number },
    ports: { clock: Clock },
  ) {
    this.#state = dependencies.state;
    this.#leadership = dependencies.leadership;
    this.#heartbeatMs = options.heartbeatMs;
    this.#clock = ports.clock;
    this.removed = new Promise((resolve) => {
      this.#resolve = resolve;
    });
    if (this.#state.membership.isRemoved(this.#state.member)) this.#resolve();
  }

  /** A change of the members has been applied. */
  membersChanged(): void {
    const { membership, member } = this.#state;
    if (!membership.isRemoved(member) || this.#graceTimer !== undefined) return;
    this.#graceTimer = this.#clock.after(removalGraceMs, () => this.#resolve());
    this.#transferTimer = this.#clock.after(
      transferAfterTicks * this.#heartbeatMs,
      () => void this.#leadership.transferBeforeStop(),
    );
  }

  /** Another member reports that this one was removed. */
  wasRemoved(): void {
    if (this.#graceTimer === undefined) this.#resolve();
  }

  stop(): void {
    this.#graceTimer?.cancel();
    this.#transferTimer?.cancel();
  }
}
