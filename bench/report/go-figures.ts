// The Go client's results as the manual and the README show them: medians, without targets.
import { goRows } from "../go-client/rows.ts";
import type { Measured } from "../go-client/table.ts";
import { median, shown } from "../table.mjs";
import type { Run } from "./runs.ts";

/** Quorate's figure and the peer's. */
export type Pair = readonly [own: number, peer: number];

export interface GoFigures {
  id: string;
  name: string;
  /** Absent for a load with a fixed rate. */
  throughput?: Pair;
  p99Ms?: Pair;
  memoryMb?: Pair;
}

/** The measured rows, in the order of their definitions. */
export function goFiguresOf(run: Run): GoFigures[] {
  return goRows.flatMap(({ id, name, load }): GoFigures[] => {
    const row = (run.rows as unknown as Measured[]).find((one) => one.id === id);
    if (row === undefined) return [];
    const pair = (pick: (sample: Measured["peer"][number]) => number): Pair => [
      median(row.quorate.map(pick)),
      median(row.peer.map(pick)),
    ];
    const values = pair(({ value }) => value);
    if (load === undefined) return [{ id, name, memoryMb: values }];
    const p99Ms = pair(({ p99us = Number.NaN }) => p99us / 1000);
    return [{ id, name, p99Ms, ...(load.flags.rate === undefined ? { throughput: values } : {}) }];
  });
}

/** One table cell for each side. */
export const pairCells = (pair: Pair | undefined): string[] => pair?.map(shown) ?? ["", ""];
