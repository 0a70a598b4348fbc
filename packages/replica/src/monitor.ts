import type { DivergenceDetector } from "./divergence-detector.js";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { electionTicks } from "./options.js";
import { digestsKept } from "./outcomes.js";
import type { MemberStatus, ReplicaStatus } from "./replica.js";
import { currentMembers, idOf } from "./member-list.js";

const pollTicks = electionTicks / 2;

/**
 * Polls the other members for their applied index and their digest (a running hash of the commands' results), for
 * `status` and for divergence detection.
 */
export class Monitor {
  readonly #context: Context;
  readonly #driver: Driver;
  readonly #divergenceDetector: DivergenceDetector;
  /** The applied index that each member has last reported, by ID. */
  readonly #applied = new Map<string, number>();
  /** The lag of each member that answered the latest poll, by ID. */
  #lags = new Map<string, number>();
  #appliedAtLastPoll = 0;
  #ticks = 0;
  #isPolling = false;

  constructor(context: Context, driver: Driver, divergenceDetector: DivergenceDetector) {
    this.#context = context;
    this.#driver = driver;
    this.#divergenceDetector = divergenceDetector;
  }

  tick(): void {
    if (++this.#ticks % pollTicks === 0 && !this.#isPolling) this.#poll().catch(this.#context.fail);
  }

  status(): Omit<ReplicaStatus, "name" | "leader"> {
    const { node, applier, last } = this.#driver;
    const { role, term, commit, progress, confState } = node.status();
    const committed = Math.max(commit, ...this.#applied.values());
    const members = currentMembers(applier.roster).map(({ id, name, address, role }): MemberStatus => {
      const isSelf = idOf({ id }) === node.id;
      const appliedIndex = isSelf ? applier.applied.index : this.#applied.get(id);
      return {
        name,
        address,
        role: role as MemberStatus["role"],
        isReachable: isSelf || this.#lags.has(id),
        appliedIndex,
        matchIndex: progress.find(({ member }) => member === idOf({ id }))?.match,
        lag: this.#lags.get(id) ?? committed - (appliedIndex ?? 0),
        agrees: isSelf || this.#divergenceDetector.agrees(id),
      };
    });
    const voterRole = role === "leader" || role === "follower" ? role : "candidate";
    return {
      role: applier.roster.length === 0 ? "joining" : confState.learners.includes(node.id) ? "learner" : voterRole,
      term,
      lastIndex: last.index,
      lastTerm: last.term,
      commitIndex: commit,
      appliedIndex: applier.applied.index,
      snapshotIndex: this.#context.storage.snapshot?.index ?? 0,
      isPaused: applier.isPaused,
      isDiverged: this.#driver.difference !== undefined,
      members: members.sort((a, b) => (a.name < b.name ? -1 : 1)),
    };
  }

  async #poll(): Promise<void> {
    const { node, applier, peers } = this.#driver;
    const { commit } = node.status();
    // The others have probably applied this entry by now, and still have its digest.
    const index = Math.max(this.#appliedAtLastPoll, applier.applied.index - digestsKept / 2);
    // This member's digest at `index`.
    const own = applier.outcomes.at(index);
    this.#appliedAtLastPoll = applier.applied.index;
    this.#isPolling = true;
    const reports = await peers.requestMemberReports(index);
    this.#isPolling = false;
    const committed = Math.max(commit, ...reports.map(({ applied }) => applied));
    this.#lags = new Map(reports.map(({ id, applied }) => [id, committed - applied]));
    for (const { id, applied } of reports) this.#applied.set(id, applied);
    if (this.#driver.isReplayed) this.#divergenceDetector.compare(own, reports);
  }
}
