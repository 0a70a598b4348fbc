// The section of bench/RESULTS.md on how often the diagnosis is right.
import { markdownTable } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

type Score = Readonly<{ goal: string; percent: number; right: number; of: number }>;
export type DiagnosisRun = Pick<Run, "date" | "machine"> & Readonly<{ goals: Score[]; seeds: { seed: number }[] }>;

export function diagnosisText(run: DiagnosisRun): string {
  const seeds = run.seeds.map(({ seed }) => seed);
  const lines = run.goals.map(({ goal, percent, right, of }) => [goal, `${right} of ${of}`, `${percent}%`]);
  return `## Accuracy of the diagnosis

[\`pnpm bench diagnosis\`](README.md#diagnosis) ran each of the seeds ${Math.min(...seeds)} to ${Math.max(...seeds)} once, ${provenance(run)}. [The raw results](results/diagnosis.json) have each seed's faults and findings.

${markdownTable(["criterion", "seeds", "goal"], lines)}`;
}
