// The section of bench/RESULTS.md on two members with a witness.
import { survivorOf } from "../gray-failures/goals.ts";
import { markdownTable } from "../table.mjs";
import { durationOf, faultTitles, type GrayRun } from "./gray-failures.ts";
import { conditionsOf } from "./runs.ts";

/** These stand for the other scenarios, and include the worst ones. */
export const publishedWitnessFaults = [
  "witness-lost",
  "leader-killed",
  "leader-vanishes",
  "follower-vanishes",
  "one-link-cut",
  "leader-starved",
];

export function witnessText(run: GrayRun): string {
  const lines = run.rows
    .filter(({ scenario }) => publishedWitnessFaults.includes(scenario))
    .map(({ scenario, median }) => [
      faultTitles[scenario] ?? scenario,
      ...[survivorOf(median), median.balanced].map((seen) => `${seen?.down_s} (${seen?.failed})`),
    ]);
  return `## Two members with a witness

In [\`pnpm bench gray-failures --witness\`](README.md#gray-failures) (${conditionsOf(run)}), the members are ${durationOf(run, "rtt")} apart, a fault lasts for ${durationOf(run, "fault")}, and the witness is SeaweedFS on the clients' host.
The table has the seconds of downtime, and the failed requests in parentheses. A member that vanishes or is short of CPU time cannot send its clients away in time.

${markdownTable(["fault", "clients of the surviving member", "clients of both"], lines)}`;
}
