// The table of headline figures in README.md.
import { markdownTable } from "../table.mjs";
import { goFiguresOf, pairCells } from "./go-figures.ts";
import { conditionsOf, type Run } from "./runs.ts";

const begin = "<!-- performance: made by pnpm bench:report -->";
const end = "<!-- performance: end -->";

/** Three members, the usual deployment: one client, many clients and large values. */
const shownRow = /^go-3-(fresh|warm)-(single|many|large)$/;

/** The README with its table, between two comments. @param run has the Go client's rows.
 * @param further follows the table. */
export function fillReadme(text: string, run: Run, further = ""): string {
  const from = text.indexOf(begin);
  const to = text.indexOf(end);
  if (from < 0 || to < from) throw new Error(`README.md has no place for the table: ${begin} and ${end}`);
  const lines = goFiguresOf(run)
    .filter(({ id }) => shownRow.test(id))
    .map(({ name, throughput, p99Ms }) => [name, ...pairCells(throughput), ...pairCells(p99Ms)]);
  const table = markdownTable(["load", "Quorate, puts/s", "etcd, puts/s", "Quorate, p99 ms", "etcd, p99 ms"], lines);
  const method = `Measured with etcd's official Go client, on new members (fresh) and again afterwards (warm):\n${conditionsOf(run)}, shared by all members and the client.`;
  return `${text.slice(0, from)}${begin}\n${table}\n\n${method}\n${further}${text.slice(to)}`;
}
