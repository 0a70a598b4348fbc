import { type Probe, probes, type Row, table as states } from "../../../tests/system/probes/table.ts";
import { code, type Sections, table } from "../markdown.ts";

export function probeSections(): Sections {
  const header = probes.map((probe) => (probe.startsWith("gRPC") ? probe : code(probe)));
  const rows = Object.entries(states).map(([state, row]) => [state, ...probes.map((probe) => cellOf(row, probe))]);
  return { probes: table(["state", ...header], rows) };
}

function cellOf({ quorate, etcd }: Row, probe: Probe): string {
  const resultOf = (passing: readonly Probe[]): string => (passing.includes(probe) ? "yes" : "no");
  const own = resultOf(quorate);
  const isSame = etcd === undefined || probe === "gRPC readiness" || resultOf(etcd) === own;
  return isSame ? own : `${own} (etcd: ${resultOf(etcd)})`;
}
