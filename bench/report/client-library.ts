// The section of bench/RESULTS.md for bench/results/client-library.json.
import { markdownTable, median, shown } from "../table.mjs";
import { type Conditions, conditionsOf } from "./runs.ts";

/** One burst. `cpuUs` is the client process's CPU time for each key, request or event. */
export type Sample = Readonly<{ perSecond: number; cpuUs: number }>;
export type LibraryRow = Readonly<{ name: string; own: readonly Sample[]; etcd3: readonly Sample[] }>;
export type LibraryRun = Conditions & Readonly<{ etcd3: string; rows: readonly LibraryRow[] }>;

export const medianOf = (samples: readonly Sample[], field: keyof Sample): number =>
  median(samples.map((sample) => sample[field]));

export function libraryTable(rows: readonly LibraryRow[]): string {
  const lines = rows.map(({ name, own, etcd3 }) => [
    name,
    ...(["perSecond", "cpuUs"] as const).flatMap((field) =>
      [own, etcd3].map((samples) => shown(medianOf(samples, field))),
    ),
  ]);
  return markdownTable(
    [
      "benchmark",
      "`@quorate/client`, a second",
      "`etcd3`, a second",
      "`@quorate/client`, CPU µs each",
      "`etcd3`, CPU µs each",
    ],
    lines,
  );
}

export function libraryText(run: LibraryRun): string {
  return `## The client library

\`pnpm bench client-library\` (${conditionsOf(run)}) compares \`@quorate/client\` with the npm package \`etcd3\` ${run.etcd3}. Both use one Quorate member, with text values of 100 bytes.
Figures are medians of ${run.rows[0]?.own.length} alternating bursts. CPU time is the client's. \`etcd3\` has no view, so it only lists the keys, in one request.

${libraryTable(run.rows)}`;
}
