// The section of bench/RESULTS.md that compares the cost of a control plane with an earlier release.
import type { Result } from "../control-plane/scenarios.ts";
import { markdownTable } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

type PlaneRun = Omit<Conditions, "peer"> &
  Readonly<{ peerVersion: string; seconds: number; quorate: Result; peer: Result }>;

export const earlierScenarios = ["three", "small", "tiny"] as const;
const ratioMax = 1.05;
const figures = { millicores: "CPU time", meanMs: "the API server's wait" } as const;

/** @param runs in the order of `earlierScenarios`. */
export function earlierPlanesText(runs: readonly [PlaneRun, ...PlaneRun[]]): string {
  const lines = (["idle", "churn"] as const).flatMap((phase) =>
    (["millicores", "meanMs"] as const).map((figure) => [
      `${phase}: ${figures[figure]}`,
      ...runs.map(({ quorate, peer }) => {
        const ratio = quorate[phase][figure] / peer[phase][figure];
        return `${ratio.toFixed(2)}${ratio <= ratioMax ? "" : ", **short**"}`;
      }),
    ]),
  );
  const [first] = runs;
  return `## A control plane against an earlier release

Ratios from one run of \`pnpm bench control-plane --seconds ${first.seconds}\` for each [scenario](control-plane/scenarios.ts), with both releases at the same time: ${conditionsOf({ ...first, peer: first.peerVersion })}.
The goal is ${ratioMax}. [Four changes of design](../contributing/decisions/0061-cost-follows-the-load.md#idle-cpu-time) were tried.

${markdownTable(["Quorate / earlier", ...earlierScenarios.map((name) => `\`${name}\``)], lines)}`;
}
