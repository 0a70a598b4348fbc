// The table of headline figures in README.md.
import { headlineIds } from "../rows.mjs";
import { cellsOf, markdownTable } from "../table.mjs";
import { provenance, type Results, type Row } from "./runs.ts";

const begin = "<!-- performance: made by pnpm bench:report -->";
const end = "<!-- performance: end -->";

/** The row that is shown as latency instead of throughput. */
const latencyId = "cluster-lone-put";

function line(row: Row, processors: number): string[] {
  const [name, unit, own, peer, , ownLatency, peerLatency] = cellsOf(row, processors);
  if (row.id === latencyId) return [`${name}, latency p50 / p99`, "ms", ownLatency, peerLatency];
  return [name, unit === "1/s" ? "requests/s" : unit, own, peer];
}

/** The README with its table, between two comments. */
export function fillReadme(text: string, results: Results): string {
  const from = text.indexOf(begin);
  const to = text.indexOf(end);
  if (from < 0 || to < from) throw new Error(`README.md has no place for the table: ${begin} and ${end}`);
  const run = results.headline ?? results;
  const { processors, processor } = run.machine;
  const lines = headlineIds
    .flatMap((id) => results.rows.filter((row) => row.id === id))
    .filter((row) => results.headline === undefined || row.isRemeasured)
    .map((row) => line(row, processors));
  const table = markdownTable(["benchmark", "unit", "Quorate", run.peer ?? "peer"], lines);
  const method = [
    "Measured with this project's own load generator, on warmed-up members; other load generators give different ratios. One member unless stated,",
    `${run.settings.valueBytes}-byte values, ${processors} × ${processor} CPUs shared by all members and the generator, ${provenance(run)}.`,
    "See [all results and the method](docs/performance.md).",
  ].join("\n");
  return `${text.slice(0, from)}${begin}\n${table}\n\n${method}\n${text.slice(to)}`;
}
