import type { MemberId } from "@quorate/common";
import type { OpenPorts } from "@quorate/server";
import { type MemberWorld, SimulatedRandom } from "@quorate/testkit";

/** `unreachable` loses requests, `deaf` loses responses, and `late` delivers requests after their timeout. */
export type WitnessFault = "unreachable" | "deaf" | "late" | "failing" | "slow";
type TrueTime = Readonly<{ after(ms: number, run: () => void): void; note(text: string): void }>;

/** An object store with conditional creation, in memory. A request that has been sent outlives its process. */
export class SimWitness {
  readonly counts = { claims: 0, releases: 0, lostRaces: 0, lateRecords: 0 };
  /** The round trip of a healthy link. */
  roundTripMs: number;
  readonly #objects = new Map<string, Uint8Array>();
  /** The members that the latest record of each witness names. */
  readonly #named = new Map<string, readonly string[]>();
  readonly #faults = new Map<MemberId, Readonly<{ fault: WitnessFault }>>();
  readonly #time: TrueTime;
  readonly #random: SimulatedRandom;

  constructor(seed: number, time: TrueTime) {
    this.#time = time;
    this.#random = new SimulatedRandom(seed + 13_000_027);
    this.roundTripMs = this.#random.pick([1, 20, 200]);
  }

  named(witness: string): readonly string[] {
    return this.#named.get(witness) ?? [];
  }

  /** A later fault of a member's link replaces the earlier one. */
  impair(member: MemberId, fault: WitnessFault, forMs: number): void {
    const own = { fault };
    this.#faults.set(member, own);
    this.#time.after(forMs, () => void (this.#faults.get(member) === own && this.#faults.delete(member)));
  }

  heal(): void {
    this.#faults.clear();
  }

  portsOf({ member, clock }: MemberWorld): Pick<OpenPorts, "openWitness"> {
    const call = <T>(effect: (isLate: boolean) => T): Promise<T> =>
      new Promise((resolve, reject) => {
        const fault = this.#faults.get(member)?.fault;
        if (fault === "unreachable") return;
        const wayMs = (): number =>
          (fault === "slow" ? 700 : this.roundTripMs / 2) * (0.8 + 0.4 * this.#random.fraction());
        const fail = (): void => void clock.after(wayMs(), () => reject(new Error("a simulated failure")));
        this.#time.after(fault === "late" ? this.#random.integer(2000, 6000) : wayMs(), () => {
          if (fault === "failing" && this.#random.chance(0.3)) return fail();
          const result = effect(fault === "late");
          if (fault === "failing" && this.#random.chance(0.3)) fail();
          else if (fault !== "deaf") clock.after(wayMs(), () => resolve(result));
        });
      });
    return {
      openWitness: () => ({
        read: (name) => call(() => this.#objects.get(name)),
        create: (name, bytes) => call((isLate) => this.#create(name, bytes, isLate)),
        replace: (name, bytes) => call(() => void this.#objects.set(name, bytes)),
        identify: async () => ["the only store"],
        close: () => {},
      }),
    };
  }

  #create(name: string, bytes: Uint8Array, isLate: boolean): boolean {
    const isFree = !this.#objects.has(name);
    if (isFree) this.#objects.set(name, bytes);
    if (!name.endsWith(".json")) return isFree;
    const record = JSON.parse(Buffer.from(bytes).toString()) as { witness: string; number: number; members: string[] };
    this.#time.note(`witness ${isFree ? "stores" : "refuses"} ${Buffer.from(bytes).toString().trim()}`);
    if (!isFree) this.counts.lostRaces++;
    else {
      this.#named.set(record.witness, record.members);
      if (record.members.length === 1) this.counts.claims++;
      if (record.members.length === 2 && record.number > 0) this.counts.releases++;
      if (isLate) this.counts.lateRecords++;
    }
    return isFree;
  }
}
