import { jsonCodec } from "./codec.js";
import type { Context } from "./context.js";
import type { Driver } from "./driver.js";
import { contradicts, type OutcomeDigest } from "./outcomes.js";
import type { MemberReport } from "./peers.js";
import { ReplicaError } from "./replica-error.js";
import { type RosterChange, votersIn } from "./roster.js";

/** Compares this member's outcomes with those of the others, and reports each difference once. */
export class Comparison {
  /** The result of the latest comparison with each member, by ID. */
  readonly agrees = new Map<string, boolean>();
  readonly #agreedUpTo = new Map<string, number>();
  readonly #context: Context;
  readonly #driver: Driver;
  #isResetting = false;
  #wasDiverged = false;

  constructor(context: Context, driver: Driver) {
    this.#context = context;
    this.#driver = driver;
  }

  /** @param reports their digests are for the index of `own`. */
  compare(own: OutcomeDigest, reports: readonly MemberReport[]): void {
    const comparable = reports.filter(({ digest }) => digest?.since === own.since);
    const differing = comparable.filter(({ digest }) => contradicts(own, digest));
    const isNews = differing.some(({ id }) => this.agrees.get(id) !== false);
    for (const { id, digest } of comparable) {
      this.agrees.set(id, digest?.hash === own.hash);
      if (digest?.hash === own.hash) this.#agreedUpTo.set(id, own.index);
    }
    const { outcomes } = this.#driver.applier;
    this.#judge(own, comparable);
    if (outcomes.isDiverged && !this.#wasDiverged) this.#driver.saveDigest();
    if (outcomes.isDiverged ? !this.#wasDiverged : isNews) this.#report(own, differing);
    this.#wasDiverged = outcomes.isDiverged;
    this.#align(own, reports);
  }

  /** Makes all members start a new hash at the same entry. To version 0.2 the entry adds an existing member. */
  async reset(signal?: AbortSignal): Promise<void> {
    const { storage, settings } = this.#context;
    const { name } = settings;
    const change: RosterChange = { kind: "add", id: String(storage.id), name, address: "", resetsOutcomes: true };
    await this.#driver.propose({ payload: jsonCodec.encode(change), isRosterChange: true, trace: undefined }, signal);
  }

  #judge(own: OutcomeDigest, comparable: readonly MemberReport[]): void {
    const { outcomes, roster } = this.#driver.applier;
    const { isDiverged, isDisputedCopy } = outcomes;
    const all = [{ id: String(this.#context.storage.id), digest: own, isDiverged, isDisputedCopy }, ...comparable];
    // Copies of a wrong state must not outvote the members that are right.
    const majority = this.#majorityHash(all.filter((one) => one.isDiverged !== true && one.isDisputedCopy !== true));
    const agreeing = all.filter(({ digest }) => digest?.hash === own.hash);
    const isUnanimous = votersIn(roster).every((voter) => agreeing.some(({ id }) => id === voter.id));
    if (majority !== undefined) outcomes.isDiverged = majority !== own.hash;
    if (majority === own.hash || isUnanimous) {
      outcomes.isDisputed = false;
      outcomes.isDisputedCopy = false;
    } else if (agreeing.length < all.length) outcomes.isDisputed = true;
  }

  #majorityHash(reports: readonly Pick<MemberReport, "id" | "digest">[]): number | undefined {
    const voters = votersIn(this.#driver.applier.roster);
    const hashes = voters.map((voter) => reports.find(({ id }) => id === voter.id)?.digest?.hash);
    return hashes.find((hash) => 2 * hashes.filter((other) => other === hash).length > voters.length);
  }

  #report(own: OutcomeDigest, differing: readonly MemberReport[]): void {
    const { settings, warn } = this.#context;
    const agreed = Math.max(own.since, Math.min(...differing.map(({ id }) => this.#agreedUpTo.get(id) ?? 0)));
    const names = differing.map(({ name }) => `"${name}"`).join(" and ");
    const problem =
      differing.length === 0
        ? `"${settings.name}" has restored the snapshot of a diverged member`
        : `machine.apply had other outcomes on "${settings.name}" than on ${names}, between index ${agreed + 1} and ${own.index}`;
    if (this.#driver.applier.outcomes.isDiverged)
      warn(new ReplicaError("replica/diverged", `${problem}; fix the cause and replace this member`));
    else warn(new ReplicaError("replica/members-differ", problem));
  }

  /** A snapshot of version 0.2 has no hash, so a member that restored one has started later than the others. */
  #align(own: OutcomeDigest, reports: readonly MemberReport[]): void {
    const digests = [own, ...reports.flatMap(({ digest }) => digest ?? [])];
    if (this.#isResetting || digests.every(({ since }) => since >= own.since)) return;
    // A reset would hide a known difference.
    if (digests.some((one) => digests.some((other) => contradicts(one, other)))) return;
    if (this.#wasDiverged || reports.some(({ isDiverged }) => isDiverged)) return;
    this.#isResetting = true;
    // After a failure, the next comparison tries again.
    const done = (): void => {
      this.#isResetting = false;
    };
    this.reset().then(done, done);
  }
}
