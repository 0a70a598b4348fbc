import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { digestsAgree, type Divergence, type OutcomeDigest } from "./outcomes.js";
import type { MemberReport } from "./peers.js";
import { ReplicaError } from "./replica-error.js";
import type { MemberListChange } from "./member-list.js";

/**
 * Detects a nondeterministic state machine by comparing this member's digest, a running hash of the commands' results
 * (see `OutcomeHasher`), with those of the other members. It reports a divergence (a `difference`), but never decides
 * which member is right.
 */
export class DivergenceDetector {
  /** The latest comparison with each member, by ID. */
  readonly #results = new Map<string, { index: number; agrees: boolean | undefined; agreedUpTo: number }>();
  readonly #context: Context;
  readonly #driver: Driver;
  /** The divergence for which a warning was last emitted. */
  #reported: Divergence | undefined;
  /** True while `#realignHashes` waits for its proposal. */
  #isRealigning = false;

  constructor(context: Context, driver: Driver) {
    this.#context = context;
    this.#driver = driver;
  }

  /** Whether the member's digest matched at the last comparison. Undefined if there is no valid comparison. */
  agrees(id: string): boolean | undefined {
    const result = this.#results.get(id);
    return result !== undefined && result.index >= this.#driver.applier.outcomes.resolvedAt ? result.agrees : undefined;
  }

  /** @param reports the other members' reports, with digests for the same index as `own`. */
  compare(own: OutcomeDigest | undefined, reports: readonly MemberReport[]): void {
    const { outcomes } = this.#driver.applier;
    const found = own && this.#findDifference(own, reports);
    const known = [found, ...reports.map(({ difference }) => difference)].find((one) => outcomes.unresolved(one));
    if (known !== undefined && this.#driver.difference === undefined) this.#context.storage.saveDifference(known);
    this.report();
    // `since` is the index at which a hash began. It differs if the hash has been restarted during the poll.
    if (own?.since === outcomes.save().since) this.#realignHashes(own, reports);
  }

  /** Emits a warning for an unresolved divergence, once per process. */
  report(): void {
    const { difference, applier } = this.#driver;
    if (difference === undefined || applier.outcomes.unresolved(this.#reported)) return;
    this.#reported = difference;
    const advice = "fix the cause, then call adoptState with the name of a member whose state is right";
    this.#context.warn(new ReplicaError("replica/members-differ", `${difference.description}; ${advice}`));
  }

  /**
   * Makes all members start a new hash at the same entry. For compatibility with stored logs, the entry is a membership
   * change that adds this member again. With `keepsDifference`, a reported divergence stays unresolved.
   */
  async reset({
    signal,
    keepsDifference,
  }: {
    signal?: AbortSignal | undefined;
    keepsDifference: boolean;
  }): Promise<void> {
    const { storage, settings } = this.#context;
    const member = { id: String(storage.id), name: settings.name, address: "" };
    const change: MemberListChange = { kind: "add", ...member, resetsOutcomes: true, keepsDifference };
    await this.#driver.propose(
      { payload: jsonCodec.encode(change), isMembershipChange: true, trace: undefined },
      signal,
    );
  }

  #findDifference(own: OutcomeDigest, reports: readonly MemberReport[]): Divergence | undefined {
    const { index, since } = own;
    const same = [this.#context.settings.name];
    const other: string[] = [];
    // The index up to which the differing members are known to have agreed with this one.
    let agreed = index;
    for (const { id, name, digest } of reports) {
      if (digest === undefined) continue;
      const agrees = digestsAgree(own, digest);
      const agreedUpTo = agrees ? index : Math.max(since, this.#results.get(id)?.agreedUpTo ?? 0);
      this.#results.set(id, { index, agrees, agreedUpTo });
      if (agrees !== undefined) (agrees ? same : other).push(name);
      // A member that has restarted can differ at an index where it once agreed.
      if (agrees === false) agreed = Math.min(agreed, agreedUpTo < index ? agreedUpTo : since);
    }
    if (other.length === 0) return undefined;
    const groups = [same, other].map((names) => `"${names.sort().join('" and "')}"`).sort();
    const where = `on ${groups.join(" than on ")}, between index ${agreed + 1} and ${index}`;
    return { index, description: `machine.apply had other outcomes ${where}` };
  }

  /**
   * Restarts the hashes if they cannot be compared, as after a snapshot of version 0.2 or a change of `comparedValue`.
   */
  #realignHashes(own: OutcomeDigest, reports: readonly MemberReport[]): void {
    // `method` identifies how the results were hashed. It is null if the hash cannot be compared with any other.
    const isIncomparable = reports.some(({ digest }) => digest && (own.method === null || digest.since < own.since));
    // Keep the hashes while a divergence is unresolved, because they show the operator which members agree.
    if (!isIncomparable || this.#isRealigning || this.#driver.difference !== undefined) return;
    this.#isRealigning = true;
    // After a failure, the next comparison tries again.
    const done = (): void => {
      this.#isRealigning = false;
    };
    this.reset({ keepsDifference: true }).then(done, done);
  }
}
