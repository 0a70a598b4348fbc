// The section of bench/RESULTS.md that compares throughput with an earlier build.
import { markdownTable, ratiosOf } from "../table.mjs";
import { provenance, type Run } from "./runs.ts";

/** A row may lose a tenth. */
const ratioMin = 0.9;

export function releaseText(run: Run): string {
  const rows = run.rows.map((row) => ({ name: row.name, ratio: ratiosOf(row)?.median ?? 0 }));
  const lower = rows.filter(({ ratio }) => ratio < ratioMin);
  const highest = Math.max(...rows.map(({ ratio }) => ratio));
  const lines = lower.map(({ name, ratio }) => [name, ratio.toFixed(2)]);
  return [
    "## Compared with an early 0.1.0 build",
    "",
    `With commit b2d5f8c as the peer, ${rows.length - lower.length} of the ${rows.length} throughput rows above reach ${ratioMin} to ${highest.toFixed(2)} times its throughput`,
    `(${provenance(run)}, ${run.machine.processors} × ${run.machine.processor}; [command](README.md#updating-the-published-results)).`,
    "A ratio varies by a tenth or more between runs, so repeat a low row with more `--rounds` or `--seconds`. Puts from few clients are slower for a reason:",
    "every sync runs in the WAL thread, so that a stalled disk cannot block the event loop. That build synced small batches on the main thread.",
    ...(lines.length === 0 ? [] : ["", markdownTable([`rows below ${ratioMin}`, "ratio"], lines)]),
  ].join("\n");
}
