// The results of `pnpm bench interfaces`, and the tables in which it compares them with their goals.
import type { Conditions } from "../report/runs.ts";
import { markdownTable, median, shown } from "../table.mjs";
import type { Row } from "./rows.ts";
import type { Settings } from "./side.ts";

export type Result = Pick<Row, "kind" | "id" | "name" | "goal"> & {
  /** Quorate's and etcd's samples, or those with all keys and with a tenth. Samples with the same index are neighbours in time. */
  samples: [number[], number[]];
  floor?: { name: string; samples: number[] };
};

export interface InterfacesRun extends Conditions {
  settings: Settings & { turns: number };
  rows: Result[];
}

/** Quorate's speed as a multiple of etcd's, or by how much the time grows with ten times the data. */
export function ratioOf({ kind, samples: [first, second] }: Result): number {
  const ratio = median(first.map((sample, turn) => sample / (second[turn] ?? Number.NaN)));
  return Number((kind === "command" ? 1 / ratio : ratio).toFixed(2));
}

export function meetsGoal(result: Result): boolean {
  return result.kind === "scaling" ? ratioOf(result) <= result.goal : ratioOf(result) >= result.goal;
}

export function cellsOf(result: Result): string[] {
  const { kind, name, goal, samples, floor } = result;
  const figures = samples.map((side) => shown(median(side)));
  const ratio = meetsGoal(result) ? ratioOf(result).toFixed(2) : `**${ratioOf(result).toFixed(2)}**`;
  if (kind === "scaling") return [name, figures.reverse().join(" / "), ratio, `${goal}`];
  return [name, figures.join(" / "), ratio, `${goal}`, floor ? `${shown(median(floor.samples))}, ${floor.name}` : ""];
}

export function interfacesTables({ rows }: InterfacesRun): string {
  const compared = ["Quorate / etcd", "speed over etcd's", "goal", "floor"];
  const headings = {
    load: ["operations a second", ...compared],
    command: ["seconds", ...compared],
    scaling: ["seconds, without a peer", "a tenth of the keys / all", "growth", "limit"],
  };
  const tables = Object.entries(headings).flatMap(([kind, heading]) => {
    const lines = rows.filter((row) => row.kind === kind).map(cellsOf);
    return lines.length === 0 ? [] : [markdownTable(heading, lines)];
  });
  return tables.join("\n\n");
}
