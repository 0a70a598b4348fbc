import { expect, it } from "vitest";
import { runLibrary } from "../src/library/run-library.js";

const firstSeed = Number(process.env.SEED ?? 1);
const seeds = Array.from({ length: Number(process.env.RUNS ?? 2) }, (_, run) => firstSeed + run);

it(
  "keeps the client's views exact and its registrations alive under faults, compactions and a restore",
  async () => {
    const reached = { changes: 0, lists: 0, losses: 0, compactions: 0, elections: 0 };
    for (const seed of seeds) {
      const counts = await runLibrary(seed).catch((cause: unknown) => {
        throw new Error(`with SEED=${seed}`, { cause });
      });
      for (const name of Object.keys(reached) as (keyof typeof reached)[]) reached[name] += counts[name];
    }
    for (const [name, count] of Object.entries(reached)) expect(count, name).toBeGreaterThan(0);
  },
  seeds.length * 60_000,
);
