// The section of docs/performance.md for bench/results/connections.json, and what `pnpm bench connection-churn` prints.
import { type Conditions, conditionsOf, provenance } from "../report/runs.ts";
import { markdownTable } from "../table.mjs";

type Figures<Name extends string> = Readonly<Record<Name, number>>;
export type Held = Figures<
  "mebibytes" | "count" | "held" | "written" | "writtenLarge" | "startBytes" | "idleBytes" | "usedBytes"
>;
export type Burst = Figures<"count" | "millicores" | "served" | "cpuSeconds">;
export type ConnectionsRun = Conditions & { held: Held[]; bursts: Record<"quorate" | "peer", Burst[]> };
export type ChurnRun = Conditions &
  Figures<"connections" | "failures" | "startBytes" | "warmUpMinutes"> & { bytes: number[] };

const whole = (value: number): string => Math.round(value).toLocaleString("en-US");
const mib = (bytes: number): string => (bytes / 2 ** 20).toFixed(1);
const mean = (values: readonly number[]): number => values.reduce((sum, one) => sum + one, 0) / values.length;

export function connectionsText(run: ConnectionsRun): string {
  const rows = run.held.map(({ mebibytes, count, held, written, writtenLarge, startBytes, idleBytes, usedBytes }) => [
    whole(mebibytes),
    `${whole(held)} of ${whole(count)}`,
    mib(idleBytes),
    whole((idleBytes - startBytes) / held / 1024),
    whole(written),
    whole(writtenLarge),
    mib(usedBytes),
  ]);
  const { quorate, peer } = run.bursts;
  const { count, millicores } = quorate[0] as Burst;
  const seconds = (side: Burst[]): number => mean(side.map(({ cpuSeconds }) => cpuSeconds));
  const outcome = (side: Burst[]): string =>
    `${whole(Math.min(...side.map(({ served }) => served)))} with ${seconds(side).toFixed(1)} s`;
  const compared = peer.length === 0 ? "" : `, and etcd ${outcome(peer)}`;
  return `## Many connections

In \`pnpm bench connections\` (${run.peer === undefined ? provenance(run) : conditionsOf(run)}), each connection uses Go's TLS with an ECDSA client certificate, and has one watch. Then each puts 256 bytes to the key that it watches, and then 2 KB, which makes a connection take more memory. At 80% of its limit, a member [refuses puts](reference/memory.md#near-the-limit) with \`too many requests\`, and then closes some connections. Those puts are not retried, and count as not served.

${markdownTable(["limit, MiB", "connections served", "idle, MiB", "KiB for each", "256 B puts served", "2 KB puts served", "afterwards, MiB"], rows)}

When ${whole(count)} such clients connect at once to a new member under a CPU limit of ${millicores}m, Quorate serves ${outcome(quorate)} of CPU time (mean of ${quorate.length} runs)${compared}.`;
}

const tenthOf = ({ bytes }: ChurnRun, n: number): number[] =>
  bytes.slice(((n - 1) * bytes.length) / 10, (n * bytes.length) / 10);

/** What the last half has added, and the usual range of the samples within a tenth of the run. */
export function growthOf(run: ChurnRun): Figures<"addedBytes" | "noiseBytes"> {
  const ranges = [6, 7, 8, 9, 10].map((n) => Math.max(...tenthOf(run, n)) - Math.min(...tenthOf(run, n)));
  return { addedBytes: mean(tenthOf(run, 10)) - mean(tenthOf(run, 5)), noiseBytes: mean(ranges) };
}

export function churnText(run: ChurnRun): string {
  const { addedBytes } = growthOf(run);
  return `\`pnpm bench connection-churn\` (${provenance(run)}) warmed up for ${run.warmUpMinutes} minutes, then made ${whole(run.connections)} short connections from distinct addresses to a member without a memory limit, and ${whole(run.failures)} failed.
Half of them are HTTP and TCP probes. The others open ${whole(2 * run.connections)} watches, a tenth of them over TLS.
Mean anonymous memory went from ${mib(run.startBytes)} to ${mib(mean(tenthOf(run, 10)))} MiB. The last half of the run changed it by ${mib(addedBytes)} MiB.`;
}
