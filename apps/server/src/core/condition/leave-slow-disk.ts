import type { Clock, Logger, MemberId, Timer } from "@quorate/common";
import type { MemberState } from "@quorate/state-machine";
import type { MaintenanceOptions } from "../contract/core-options.js";
import type { Leadership } from "../lead/leadership.js";
import { findBetterLeader } from "./better-leader.js";
import type { MemberConditions } from "./member-condition.js";

const lookEveryMs = 15_000;
/** The same member has to look better this often in a row: a disk that hiccups is no reason. */
const looksMin = 4;
/** A member leads at least this long before it hands over, so that leadership cannot go round and round. */
const leadsMinMs = 600_000;

type Parts = Readonly<{
  state: Pick<MemberState, "member">;
  leadership: Pick<Leadership, "isLeader" | "move">;
  conditions: Pick<MemberConditions, "all">;
}>;

/**
 * Hands leadership over when this member leads and its disk is far slower than another voter's. Every
 * write waits for a majority of the disks; a slow one that is not the leader's holds up nobody.
 */
export class LeaveSlowDisk {
  readonly #parts: Parts;
  readonly #isOn: boolean;
  readonly #clock: Clock;
  readonly #logger: Logger;
  #timer: Timer | undefined;
  /** Since when this member leads, as far as it has looked; the first leader of a life may go at once. */
  #leadsSinceMs: number | undefined = Number.NEGATIVE_INFINITY;
  #better: MemberId | undefined;
  #looks = 0;
  #isStopped = false;

  constructor(
    parts: Parts,
    { maintenance }: { maintenance?: Pick<MaintenanceOptions, "leavesSlowDisk"> | undefined },
    ports: { clock: Clock; logger: Logger },
  ) {
    this.#parts = parts;
    this.#isOn = maintenance?.leavesSlowDisk === true;
    this.#clock = ports.clock;
    this.#logger = ports.logger;
  }

  start(): void {
    if (!this.#isOn || this.#isStopped) return;
    this.#timer = this.#clock.after(lookEveryMs, () => void this.#look().then(() => this.start()));
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  async #look(): Promise<void> {
    const { leadership, conditions } = this.#parts;
    if (!leadership.isLeader) {
      this.#leadsSinceMs = undefined;
      this.#looks = 0;
      return;
    }
    const nowMs = this.#clock.monotonicMs();
    this.#leadsSinceMs ??= nowMs;
    if (nowMs - this.#leadsSinceMs < leadsMinMs) return;
    const found = findBetterLeader(await conditions.all());
    const best = found?.[1].memberId as MemberId | undefined;
    this.#looks = best !== undefined && best === this.#better ? this.#looks + 1 : 1;
    this.#better = best;
    if (best === undefined || this.#looks < looksMin || !leadership.isLeader) return;
    this.#looks = 0;
    this.#leadsSinceMs = nowMs;
    this.#logger.warn("hands leadership to a member with a faster disk", {
      "local-member-id": this.#parts.state.member.toString(16),
      "new-leader-member-id": best.toString(16),
      "sync-median-us": Number(found?.[0].syncMedianUs),
      "new-sync-median-us": Number(found?.[1].syncMedianUs),
    });
    leadership.move(best, (fault) => {
      if (fault !== undefined) this.#logger.warn("leadership was not handed over", { error: fault.code });
    });
  }
}
