import { formatGoDuration, type Logger, type LogIndex, type MemberId } from "@quorate/common";
import type { MemberCondition } from "@quorate/proto";
import type { RaftNode } from "@quorate/raft";
import { electionTimeoutMs, type RaftOptions } from "../contract/core-options.js";
import type { DiskStall } from "../lead/disk-stall.js";
import type { Leadership } from "../lead/leadership.js";

/**
 * The stall has to be this many times as long as the successor's longest recent wait, so that
 * leadership stays where it is when all disks are slow.
 */
const fasterDisk = 2;
/** After this many election timeouts, a successor's earlier waits no longer count against it. */
const patienceElections = 5;
/** Election timeouts between two transfers. A transfer that fails blocks proposals for one. */
const retryElections = 2;

type Parts = Readonly<{
  raft: Pick<RaftNode, "status">;
  stall: Pick<DiskStall, "cause" | "waitMs">;
  leadership: Pick<Leadership, "isLeader" | "move">;
  /** The conditions of all members, as they report them now. */
  conditions: { all(): Promise<readonly MemberCondition[]> };
}>;

/**
 * Transfers leadership away from this member when it is stalled and a quorum is healthy. A transfer
 * needs no write on this member's disk. Without a healthy quorum the leader stays: no other could be
 * elected.
 */
export class StalledLeader {
  readonly #parts: Parts;
  readonly #electionTicks: number;
  readonly #electionMs: number;
  readonly #logger: Logger;
  /** The end of the log when the present wait was first noticed. A healthy voter has stored it. */
  #waitIndex: LogIndex | undefined;
  /** Successors that were tried during this stall, most recent last. */
  #tried: MemberId[] = [];
  #pauseTicks = 0;
  #isAsking = false;
  #isStopped = false;

  constructor(parts: Parts, options: Pick<RaftOptions, "heartbeatMs" | "electionTicks">, ports: { logger: Logger }) {
    this.#parts = parts;
    this.#electionTicks = options.electionTicks;
    this.#electionMs = electionTimeoutMs(options);
    this.#logger = ports.logger;
  }

  ticked(): void {
    const { raft, stall, leadership } = this.#parts;
    if (this.#pauseTicks > 0) this.#pauseTicks -= 1;
    if (!leadership.isLeader || stall.waitMs === 0) {
      this.#waitIndex = undefined;
      this.#tried.length = 0;
      return;
    }
    this.#waitIndex ??= raft.status().lastIndex;
    if (stall.cause === undefined || this.#isAsking || this.#pauseTicks > 0) return;
    this.#isAsking = true;
    void this.#parts.conditions.all().then((members) => {
      this.#isAsking = false;
      if (!this.#isStopped) this.#transfer(members);
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #transfer(members: readonly MemberCondition[]): void {
    const { stall, leadership } = this.#parts;
    if (!leadership.isLeader || stall.cause === undefined) return;
    const successor = this.#findSuccessor(members);
    this.#pauseTicks = successor === undefined ? this.#electionTicks / 2 : retryElections * this.#electionTicks;
    if (successor === undefined) return;
    this.#tried = [...this.#tried.filter((id) => id !== successor), successor];
    this.#logger.warn("transferring leadership because the disk is stalled or full", {
      "transferee-member-id": successor.toString(16),
      "waiting-for": stall.cause,
      waited: formatGoDuration(stall.waitMs),
    });
    leadership.move(successor, () => {}); // while the stall lasts, a later tick tries again
  }

  #findSuccessor(members: readonly MemberCondition[]): MemberId | undefined {
    const { raft, stall } = this.#parts;
    const { id, confState, progress } = raft.status();
    const waitIndex = this.#waitIndex ?? Number.POSITIVE_INFINITY;
    const healthy = members.filter(({ memberId, silent, diskWaitUs }) => {
      if (memberId === id || silent || !confState.voters.includes(memberId as MemberId)) return false;
      const match = progress.find(({ member }) => member === memberId)?.match ?? 0;
      return match >= waitIndex && Number(diskWaitUs) / 1000 < this.#electionMs / 2;
    });
    // This member can still store its vote when only its database is stalled.
    const votes = healthy.length + (stall.cause === "database" ? 1 : 0);
    if (votes <= confState.voters.length / 2) return undefined;
    const isPatient = stall.waitMs < patienceElections * this.#electionMs;
    const triedAt = ({ memberId }: MemberCondition): number => this.#tried.indexOf(memberId as MemberId);
    const [best] = healthy
      .filter(({ diskWaitMaxUs }) => !isPatient || (fasterDisk * Number(diskWaitMaxUs)) / 1000 <= stall.waitMs)
      .sort(
        (a, b) =>
          triedAt(a) - triedAt(b) ||
          Number(a.diskFull) - Number(b.diskFull) ||
          Number(a.diskWaitMaxUs - b.diskWaitMaxUs),
      );
    return best?.memberId as MemberId | undefined;
  }
}
