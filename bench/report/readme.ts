// The table of headline figures in README.md.
import { markdownTable } from "../table.mjs";
import { goFiguresOf, pairCells } from "./go-figures.ts";
import { conditionsOf, type Run } from "./runs.ts";

/** Three members, the usual deployment: one client, many clients and large values. */
const shownRow = /^go-3-(fresh|warm)-(single|many|large)$/;

/** The README with its table, between two comments. @param run has the Go client's rows.
 * @param further follows the table. */
export function fillReadme(text: string, run: Run, further = ""): string {
  const lines = goFiguresOf(run)
    .filter(({ id }) => shownRow.test(id))
    .map(({ name, throughput, p99Ms }) => [name, ...pairCells(throughput), ...pairCells(p99Ms)]);
  const table = markdownTable(["load", "Quorate, puts/s", "etcd, puts/s", "Quorate, p99 ms", "etcd, p99 ms"], lines);
  const method = `Measured with etcd's official Go client, on new members (fresh) and again afterwards (warm):\n${conditionsOf(run)}, shared by all members and the client.`;
  return replaceBetween(text, "performance", `${table}\n\n${method}\n${further}`);
}

/** Replaces the generated part of a page, which lies between two comments with its name. */
export function replaceBetween(text: string, name: string, generated: string): string {
  const [begin, end] = [`<!-- ${name}: made by pnpm bench:report -->`, `<!-- ${name}: end -->`];
  const [from, to] = [text.indexOf(begin), text.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`the page has no place for the table: ${begin} and ${end}`);
  return `${text.slice(0, from)}${begin}\n${generated}${text.slice(to)}`;
}
