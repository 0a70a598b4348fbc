// The section of docs/performance.md for bench/results/control-plane-*.json.
import { type Conditions, conditionsOf } from "../report/runs.ts";
import { markdownTable, shown } from "../table.mjs";
import { figures, type Result, type Scenario } from "./scenarios.ts";

export type PlaneRun = Omit<Conditions, "peer"> &
  Readonly<{
    peerVersion: string;
    kubernetes: string;
    scenario: Scenario;
    seconds: number;
    quorate: Result;
    peer: Result;
  }>;

export const planeConditions = (run: PlaneRun): Conditions => ({ ...run, peer: run.peerVersion });

function tableOf({ quorate, peer }: PlaneRun): string {
  const cell = (value: number): string => (Number.isInteger(value) ? String(value) : shown(value));
  const lines = figures.map(({ name, of }) => [name, cell(of(quorate)), cell(of(peer))]);
  return markdownTable(["", "Quorate", "etcd"], lines);
}

/** @param limited a single member under a container's limits. */
export function planeText(usual: PlaneRun, limited: PlaneRun): string {
  const { members, nodes, churn } = usual.scenario;
  const { millicores, memoryBytes = 0 } = limited.scenario.limits;
  return `## Under a Kubernetes control plane

In \`pnpm bench control-plane --scenario three\` (${conditionsOf(planeConditions(usual))}), each store has ${members} members and its own API server, controller manager and scheduler (${usual.kubernetes}), with mutual TLS and ${nodes} simulated nodes of ten pods.
Both stores run at the same time, and the API server uses the leader. The cluster is idle for ${usual.seconds} s, and then replaces ${churn} pods a second for as long.
The figures are those of the most expensive member. Memory is the peak, and the wait is the API server's.

${tableOf(usual)}

### Under a container's limits

With \`--scenario tiny\` (${conditionsOf(planeConditions(limited))}), one member with ${millicores}m and ${memoryBytes / 2 ** 20} MiB serves ${limited.scenario.nodes} nodes, and the churn is ${limited.scenario.churn} pod a second.

${tableOf(limited)}`;
}
