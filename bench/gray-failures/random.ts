// The random mode: each seed's faults and clients run on Quorate and on the peer.
import { drawPlan, type Plan } from "./draw-plan.ts";
import { type Experience, failuresOf, type Pair, pairsMax, repeatedHarms, unexpectedMessages } from "./harms.ts";

export type PlanResult = Readonly<{ clients: readonly Experience[]; wrong: number }>;
export type SeedResult = Readonly<{ seed: number; plan: Plan; pairs: readonly Pair[]; harms: readonly string[] }>;
type RunPlan = (name: string, side: "quorate" | "peer", plan: Plan) => Promise<PlanResult>;

export async function compareSeed(seed: number, members: number, run: RunPlan): Promise<SeedResult> {
  const plan = drawPlan(seed, members);
  const pairs: Pair[] = [];
  let harms: string[] = [];
  do {
    const runOn = (side: "quorate" | "peer") => run(`seed-${seed}-${side}-${pairs.length + 1}`, side, plan);
    // Two clusters and their proxies can saturate two cores, so a repetition gives each side the machine in turn.
    const [own, peer] =
      pairs.length === 0
        ? await Promise.all([runOn("quorate"), runOn("peer")])
        : ([await runOn("quorate"), await runOn("peer")] as const);
    pairs.push({ own: own.clients, peer: peer.clients });
    if (own.wrong > 0) return { seed, plan, pairs, harms: [`${own.wrong} wrong results`] };
    const unexpected = unexpectedMessages(plan.clients, own.clients);
    if (unexpected.length > 0) return { seed, plan, pairs, harms: unexpected };
    harms = repeatedHarms(plan.clients, pairs);
  } while (harms.length > 0 && pairs.length < pairsMax);
  return { seed, plan, pairs, harms };
}

/** One line with the totals of the first pair, and one for each harm. */
export function describeSeed({ seed, plan: { links, members, hasAuth }, pairs, harms }: SeedResult): string {
  const totals = (countOf: (client: Experience) => number): string =>
    [pairs[0]?.own, pairs[0]?.peer].map((all) => all?.reduce((sum, client) => sum + countOf(client), 0)).join("/");
  return [
    `seed ${seed}, Quorate/peer: failed requests ${totals(failuresOf)}, ` +
      `lost watches ${totals(({ watchLostBy }) => Number(watchLostBy !== undefined))}, ` +
      `lost locks ${totals(({ hasLostLock }) => Number(hasLostLock === true))}; pairs ${pairs.length}; ` +
      `${hasAuth ? "with tokens; " : ""}faults ${JSON.stringify([...members, ...links]).replaceAll('"', "")}`,
    ...harms.map((harm) => `  WORSE OFF: ${harm}`),
  ].join("\n");
}
