// The table of headline figures in README.md.
import { type PlaneRun, planeConditions } from "../control-plane/report.ts";
import { markdownTable, median } from "../table.mjs";
import type { FailoverRun } from "./failover.ts";
import { goFiguresOf, type Pair, pairCells } from "./go-figures.ts";
import type { PodsPair } from "./pods.ts";
import { conditionsOfAll, type Run } from "./runs.ts";

/** `plane` has three members, the usual deployment. */
type Headlines = Readonly<{ plane: PlaneRun; goClient: Run; failover: FailoverRun; pods: PodsPair }>;

/** The README with its table, between two comments. */
export function fillReadme(text: string, { plane, goClient, failover, pods: [pods, random] }: Headlines): string {
  const cost = (phase: "idle" | "churn", figure: "millicores" | "anonymousMiB"): Pair => [
    plane.quorate[phase][figure],
    plane.peer[phase][figure],
  ];
  const puts = (load: string) => goFiguresOf(goClient).find(({ id }) => id === `go-3-${load}`)?.throughput;
  const gaps = failover.rows.find(({ members, peerTls }) => members === 3 && peerTls);
  const [{ quorate, peer }, cluster] = [pods.figures, `Kubernetes with ${plane.scenario.nodes} nodes`];
  const rows: [title: string, figures: Pair | undefined][] = [
    [`${cluster}, idle: millicores of the busiest member`, cost("idle", "millicores")],
    [`${cluster}, pod churn: millicores`, cost("churn", "millicores")],
    [`${cluster}, idle: peak anonymous MiB`, cost("idle", "anonymousMiB")],
    ["one Go client, new members: puts a second", puts("fresh-single")],
    ["one Go client, warm members: puts a second", puts("warm-single")],
    ["1,000 Go clients, new members: puts a second", puts("fresh-many")],
    ["1,000 Go clients, warm members: puts a second", puts("warm-many")],
    ["`kill -9` of the leader: milliseconds without writes", gaps && [median(gaps.quorateMs), median(gaps.peerMs)]],
    [
      `restart of a single member with ${pods.shape.pods.toLocaleString("en")} pods: seconds`,
      [Number(quorate.restartSeconds), Number(peer.restartSeconds)],
    ],
    [
      "compaction of that member, if its values do not compress: seconds",
      [Number(random.figures.quorate.compactSeconds), Number(random.figures.peer.compactSeconds)],
    ],
  ];
  const lines = rows.map(([title, figures]) => {
    if (!figures?.every(Number.isFinite)) throw new Error(`the results lack the README's row "${title}"`);
    return [title, ...pairCells(figures)];
  });
  const conditions = conditionsOfAll([planeConditions(plane), goClient, failover, pods, random]);
  const table = markdownTable(["on one machine; three members unless stated", "Quorate", "etcd"], lines);
  return replaceBetween(text, "performance", `${table}\n\n${conditions}.\n`);
}

/** Replaces the generated part of a page, which lies between two comments with its name. */
function replaceBetween(text: string, name: string, generated: string): string {
  const [begin, end] = [`<!-- ${name}: made by pnpm bench:report -->`, `<!-- ${name}: end -->`];
  const [from, to] = [text.indexOf(begin), text.indexOf(end)];
  if (from < 0 || to < from) throw new Error(`the page has no place for the table: ${begin} and ${end}`);
  return `${text.slice(0, from)}${begin}\n${generated}${text.slice(to)}`;
}
