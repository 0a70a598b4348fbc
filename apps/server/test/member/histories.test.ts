import { SimulatedRandom } from "@quorate/testkit";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { HistoryRun } from "./run-history.js";
import { histories, type Operation } from "@quorate/state-machine/model";
import { SlowReaders } from "./slow-readers.js";
import { drawMemory } from "../support/drawn-limits.js";
import { Harness } from "../support/harness.js";

const runs = Number(process.env.RUNS ?? 60);

const shrinks = process.env.SHRINK !== undefined;

/** @returns the number of steps. */
async function runHistory(history: readonly Operation[], seed: number, hasLimits: boolean): Promise<number> {
  const random = new SimulatedRandom(seed);
  const memory = hasLimits ? drawMemory(random) : undefined;
  const readers = memory && new SlowReaders(random, memory);
  const options = { snapshotCount: 9, catchUpEntries: 5, memory };
  const harness = await Harness.started({ seed, options, ...(readers && { memoryGauge: readers.gauge }) });
  try {
    const run = new HistoryRun(harness, readers);
    await run.begin();
    for (const [at, operation] of history.entries()) {
      await run.step(operation).catch((cause: unknown) => {
        throw new Error(`step ${at + 1}: ${String(cause)}`, { cause });
      });
    }
    await run.end();
  } finally {
    await harness.dispose();
  }
  return history.length;
}

/** How to run it again, and the smallest history found. Set SHRINK to look for a smaller one. */
function reportOf({ seed: failed, counterexamplePath, counterexample, errorInstance }: Details): string {
  const [history = []] = counterexample ?? [];
  const lines = history.map((operation) => fc.stringify(operation).replaceAll("__proto__:null,", ""));
  const shown = lines.map((line) => (line.length > 600 ? `${line.slice(0, 600)}...` : line));
  return [`SEED=${failed} path ${counterexamplePath}`, ...shown, String(errorInstance)].join("\n");
}

type Details = Readonly<{
  failed: boolean;
  numRuns: number;
  seed: number;
  counterexamplePath: string | null;
  counterexample: [Operation[], number] | null;
  errorInstance: unknown | null;
}>;

describe("a member under random histories", () => {
  it.each([
    ["answers as the model does", false],
    ["answers as the model does or refuses without effect, whatever its limits", true],
  ])("%s", async (_, hasLimits) => {
    let steps = 0;
    const property = fc.property(histories, fc.nat(), async (history, harnessSeed) => {
      steps += await runHistory(history, harnessSeed, hasLimits);
    });
    const onAllRunsComplete = (details: Details): void => {
      if (details.failed) throw new Error(reportOf(details), { cause: details.errorInstance });
      expect(steps).toBeGreaterThan(details.numRuns * 15);
    };
    await fc.assert(property, { numRuns: runs, endOnFailure: !shrinks, plugins: [() => ({ onAllRunsComplete })] });
  });
});
