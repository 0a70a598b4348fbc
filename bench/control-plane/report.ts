// The table of docs/performance.md for bench/results/control-plane-*.json.
import { conditionsOf, type Run } from "../report/runs.ts";
import { markdownTable, shown } from "../table.mjs";
import { figures, type Result, type Scenario } from "./scenarios.ts";

export type PlaneRun = Omit<Run, "peer"> &
  Readonly<{
    peerVersion: string;
    kubernetes: string;
    scenario: Scenario;
    seconds: number;
    quorate: Result;
    peer: Result;
  }>;

function titleOf({ scenario: { members, nodes, limits } }: PlaneRun): string {
  const limit =
    limits.memoryBytes === undefined ? "" : `, ${limits.millicores}m and ${limits.memoryBytes / 2 ** 20} MiB`;
  return `${nodes} nodes${members > 1 ? `, ${members} members` : ""}${limit}`;
}

function tableOf(runs: readonly PlaneRun[]): string {
  const cell = (value: number): string => (Number.isInteger(value) ? String(value) : shown(value));
  const lines = figures.map(({ name, of }) => [
    name,
    ...runs.map(({ quorate, peer }) => `${cell(of(quorate))} / ${cell(of(peer))}`),
  ]);
  const origins = runs.map(({ version, machine }) => `${version}, ${machine.processor}`);
  if (new Set(origins).size > 1) lines.push(["version and processor", ...origins]);
  return markdownTable(["Quorate / etcd", ...runs.map(titleOf)], lines);
}

const conditions = (runs: readonly PlaneRun[]): string =>
  [...new Set(runs.map((run) => conditionsOf({ ...run, peer: run.peerVersion })))].join("; ");

export function planeText(runs: readonly PlaneRun[]): string {
  const [{ kubernetes, seconds }] = runs as [PlaneRun];
  return `## Under a Kubernetes control plane

The command is \`pnpm bench control-plane --scenario NAME\` (${conditions(runs)}).
Each store has its own API server, controller manager and scheduler (${kubernetes}), with mutual TLS, simulated kubelets and ten pods a node. Both run at the same time, and the API server uses the leader.
Each phase lasts ${seconds} s, and churn replaces one pod a second, or three with 200 nodes. The figures are those of the most expensive member in one run. Memory is the peak, and the wait is the API server's.

${tableOf(runs)}`;
}
