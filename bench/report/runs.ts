// Combines the full benchmark run with a later run of the headline rows.
import { rows as definitions } from "../requests/rows.mjs";

export interface Row {
  id: string;
  name: string;
  unit: string;
  quorate: { value: number }[];
  peer: { value: number }[];
  /** Set on rows that come from the headline run. */
  isRemeasured?: boolean;
}

/** What `pnpm bench --json` writes. */
export interface Run {
  date: string;
  version: string;
  peer?: string;
  machine: { processors: number; processor: string; commit: string; isCommitClean: boolean };
  settings: { keys: number; valueBytes: number; seconds: number; isQuick: boolean };
  rows: Row[];
}

export type Conditions = Pick<Run, "date" | "version" | "peer" | "machine">;

export interface Results extends Run {
  headline: Run | undefined;
}

/** The full run under today's row titles. A newer headline run replaces its rows; an older one is ignored. */
export function currentResults(full: Run, latestHeadline?: Run): Results {
  const headline = latestHeadline !== undefined && latestHeadline.date > full.date ? latestHeadline : undefined;
  const rows = definitions.flatMap(({ id, name }): Row[] => {
    const newer = headline?.rows.find((row) => row.id === id);
    const row = newer ?? full.rows.find((one) => one.id === id);
    return row === undefined ? [] : [{ ...row, name, isRemeasured: newer !== undefined }];
  });
  return { ...full, rows, headline };
}

/** Marks the figures of the headline run. */
export const mark = "†";

export const titleOf = (row: Row): string => (row.isRemeasured ? `${row.name} ${mark}` : row.name);

/** When and at which commit a run was measured. */
export function provenance({ date, machine }: Pick<Run, "date" | "machine">): string {
  return `${date.slice(0, 10)} at commit ${machine.commit}${machine.isCommitClean ? "" : " with uncommitted changes"}`;
}

/** What was compared, when and on which processors. The commit tells a later build from the release. */
export function conditionsOf({ version, peer, date, machine }: Conditions): string {
  const against = peer === undefined ? "" : ` against ${peer}`;
  return `Quorate ${version}+${machine.commit}${against} on ${date.slice(0, 10)}, ${machine.processors} × ${machine.processor}`;
}
