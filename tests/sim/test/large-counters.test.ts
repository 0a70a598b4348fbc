import { expect, it } from "vitest";
import { makePlan, runPlan } from "../src/index.js";
import type { Counters } from "../src/plan.js";

const [firstSeed, seeds] = [Number(process.env.SEED ?? 1), Number(process.env.SEEDS ?? 2)];

type Boundaries = Omit<Counters, "row">;
const allAt = (number: number): Boundaries => ({
  revision: number,
  index: number,
  term: number,
  request: number,
  uptimeMs: Math.min(number, 2 ** 35),
});

// Only a revision can come near 2^53, through `--bump-revision`. The other counters grow by one at a time, so their
// boundaries lie centuries ahead. Numbers from 2^53 on are not exact, and a restore refuses to come that close.
const cases: Readonly<Record<string, Boundaries>> = {
  "2^31": allAt(2 ** 31),
  "2^32": allAt(2 ** 32),
  "2^42, the limit of the cache of recent keys": allAt(2 ** 42),
  "2^52, the largest bump": { ...allAt(2 ** 47), revision: 2 ** 52 },
  "2^53 - 2^16, while request IDs wrap around": { ...allAt(2 ** 47), revision: 2 ** 53 - 2 ** 16, request: 2 ** 48 },
};

it.each(Object.entries(cases).map(([name, at], number) => ({ name, at, from: firstSeed + number * seeds })))(
  "keeps every promise while its counters cross $name",
  { timeout: 300_000 * seeds },
  async ({ at, from }) => {
    const counters: Counters = {
      revision: at.revision - 15,
      // Each revision has at least one row, so the rows cross their boundary if the revision does.
      row: at.index - 10,
      index: at.index - 40,
      term: at.term - 2,
      request: at.request - 8,
      uptimeMs: at.uptimeMs - 8000,
    };
    const crossed = new Set<string>();
    for (let seed = from; seed < from + seeds; seed++) {
      const plan = makePlan(seed, { hasMembershipChanges: true, hasCorruption: true, hasMaintenance: true });
      const { failure, reached, counts } = await runPlan({ ...plan, setting: { ...plan.setting, counters } });
      expect(failure && `seed ${seed}: ${failure.text}`).toBeUndefined();
      for (const name of ["revision", "index", "term"] as const)
        if (Number(reached?.[name]) > at[name]) crossed.add(name);
      if (counters.uptimeMs + counts.simulatedMs > at.uptimeMs) crossed.add("uptime");
      const distances = reached?.requests.map((next) => (next - counters.request + 2 ** 48) % 2 ** 48) ?? [];
      if (distances.some((distance) => distance > at.request - counters.request + 1)) crossed.add("request");
    }
    expect([...crossed].sort()).toEqual(["index", "request", "revision", "term", "uptime"]);
  },
);
