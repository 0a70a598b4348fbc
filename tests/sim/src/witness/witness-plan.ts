import { SimulatedRandom } from "@quorate/testkit";
import { livenessPlan } from "../liveness/liveness-plan.js";
import { makePlan, type PlanOptions } from "../make-plan.js";
import type { Plan, Step, WitnessAction } from "../plan.js";

/** The run of this seed for two voters with a witness, with faults of the witness and of their link added. */
export function witnessPlan(seed: number, options: PlanOptions = {}): Plan {
  const plan = makePlan(seed, { faultsMs: 25_000, ...options });
  // A corrupt member that serves alone can bring its peer up to date only from its log.
  const log = plan.setting.hasCorruption === true && { snapshotCount: 10_000, catchUpEntries: 5000 };
  const setting = { ...plan.setting, ...log, members: 2, hasWitness: true };
  if (setting.checksProgress === true) return { ...plan, setting };
  const random = new SimulatedRandom(seed + 14_000_029);
  const steps = [...plan.steps];
  const every = (meanMs: number, step: (atMs: number) => Step): void => {
    for (let atMs = random.integer(0, meanMs); atMs < plan.faultsMs; atMs += random.integer(1, 2 * meanMs))
      steps.push(step(atMs));
  };
  const operate = (atMs: number, action: WitnessAction): Step => {
    return { atMs, who: "witness", at: random.integer(0, 59), action };
  };
  const forMs = (): number => random.pick([700, 1500, 3000, 6000]);
  every(random.pick([3000, 8000]), (atMs) => {
    const [from, to] = random.pick([[0, 1] as const, [1, 0] as const]);
    const action = random.chance(0.6)
      ? ({ kind: "partition", sides: 1 } as const)
      : ({ kind: "cut", from, to } as const);
    return { atMs, who: "world", action: { ...action, forMs: forMs() } };
  });
  every(random.pick([1000, 5000, 50_000]), (atMs) => {
    const fault = random.pick(["unreachable", "deaf", "late", "late", "failing", "slow"] as const);
    return operate(atMs, { kind: "impair", isBoth: random.chance(0.3), fault, forMs: random.pick([150, forMs()]) });
  });
  if (options.hasMembershipChanges === true && random.chance(0.5)) {
    every(4000, (atMs) => {
      const machine = { kind: "replace-machine", member: random.integer(0, 1), isLearner: random.chance(0.5) } as const;
      // While a machine is replaced there is only one copy, which must not be the corrupt one.
      return operate(
        atMs,
        random.chance(0.5) && setting.hasCorruption !== true ? machine : { kind: "replace-witness" },
      );
    });
  }
  return { ...plan, setting, steps: steps.sort((a, b) => a.atMs - b.atMs) };
}

export function witnessLivenessPlan(seed: number, episodes = 3): Plan {
  const plan = livenessPlan(seed, episodes);
  return { ...plan, setting: { ...plan.setting, members: 2, hasWitness: true } };
}
