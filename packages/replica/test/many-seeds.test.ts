import { expect, it } from "vitest";
import { type Counts, simulate } from "./support/simulate.js";

const firstSeed = Number(process.env.SEED ?? 1);
const runs = Number(process.env.RUNS ?? 30);

it(`passes ${runs} seeds, which reach every outcome and membership change`, async () => {
  const counts: Counts = {};
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) await simulate(seed, counts);
  console.log(counts);
  expect(Object.keys(counts)).toEqual(
    expect.arrayContaining([
      ...[
        "additions",
        "removals",
        "replacements",
        "lost disks",
        "transfers",
        "resets",
        "adoptions",
        "failed adoptions",
      ],
      ...["replica/apply-threw applied", "replica/result-lost applied", "replica/closed unknown"],
      ...["replica/timeout unknown", "replica/timeout not-applied", "replica/aborted unknown"],
    ]),
  );
  expect(counts.snapshots).toBeGreaterThan(3 * runs);
});
