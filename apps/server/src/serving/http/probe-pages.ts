import { plainTextPage, type Page } from "@quorate/api/http";
import type { HealthPorts } from "./health-page.js";
import type { MemberView } from "./member-view.js";

type CheckName = "data_corruption" | "serializable_read" | "linearizable_read" | "non_learner";
/** One health check. @returns the reason for its failure, or undefined. */
type Check = (member: MemberView, signal: AbortSignal) => Promise<string | undefined> | string | undefined;

const checks: Readonly<Record<CheckName, Check>> = {
  data_corruption: (member) =>
    member.alarms().includes("CORRUPT") ? "alarm activated: CORRUPT" : member.repairStatus?.(),
  serializable_read: (member, signal) => member.serializableRead(signal),
  linearizable_read: (member, signal) => member.knownReadError?.() ?? member.linearizableRead(signal),
  non_learner: (member) => (member.isLearner() ? "not supported for learner" : undefined),
};

/** These are not etcd's checks, so they are listed only when they fail. */
const diskCheck = "disk_space";
const portsCheck = "client_ports";

const probes = {
  livez: ["serializable_read"],
  readyz: ["data_corruption", "serializable_read", "linearizable_read", "non_learner"],
} as const satisfies Record<string, readonly CheckName[]>;

/** A Kubernetes-style probe: whether the process is alive (`livez`), or ready for requests (`readyz`). */
export type Probe = keyof typeof probes;

/** The checks of `/<probe>/<name>`, or all checks of the probe if there is no name. Undefined for an unknown name. */
function checksOf(probe: Probe, name: string | undefined): readonly CheckName[] | undefined {
  const all: readonly CheckName[] = probes[probe];
  if (name === undefined) return all;
  const found = all.find((one) => one === name);
  return found === undefined ? undefined : [found];
}

/** Whether `/<probe>/<name>` exists. */
export function isProbePath(probe: Probe, name: string | undefined): boolean {
  return checksOf(probe, name) !== undefined;
}

type ProbeRequest = Readonly<{
  probe: Probe;
  /** A single check, which then cannot be excluded. */
  name: string | undefined;
  query: URLSearchParams;
  signal: AbortSignal;
  port: "client" | "metrics";
}>;

/** Runs the checks and reports their results. */
export async function probePage(request: ProbeRequest, ports: HealthPorts): Promise<Page> {
  const { probe, name, query, signal } = request;
  const excluded = name === undefined ? query.getAll("exclude") : [];
  const all = checksOf(probe, name) ?? [];
  const unknown = excluded.filter(
    (one) => one !== diskCheck && one !== portsCheck && !all.some((check) => check === one),
  );
  if (unknown.length > 0) {
    ports.logger.warn("some health checks cannot be excluded", { "missing-health-checks": unknown.join(",") });
  }
  const lines: string[] = [];
  let isHealthy = true;
  for (const check of all) {
    if (excluded.includes(check)) continue;
    const reason = await checks[check](ports.member, signal);
    record(probe, check, reason === undefined, ports);
    isHealthy &&= reason === undefined;
    lines.push(reason === undefined ? `[+]${check} ok\n` : `[-]${check} failed: ${reason}\n`);
  }
  if (probe === "readyz" && name === undefined && !excluded.includes(diskCheck) && ports.member.isDiskFull()) {
    isHealthy = false;
    lines.push(`[-]${diskCheck} failed: the disk is full\n`);
  }
  // The member's own reads can succeed while its clients' fail, so readiness for a read also needs the client ports.
  const needsPorts =
    probe === "readyz" && all.some((check) => check.endsWith("_read")) && !excluded.includes(portsCheck);
  const unserved = isHealthy && needsPorts ? await whyClientsAreNotServed(request.port, ports.member) : undefined;
  if (unserved !== undefined) {
    isHealthy = false;
    lines.push(`[-]${portsCheck} failed: ${unserved}\n`);
  }
  const report = lines.join("");
  if (isHealthy) return plainTextPage(200, `${query.has("verbose") ? report : ""}ok\n`);
  ports.logger.error("Health check error", {
    path: `/${probe}${name === undefined ? "" : `/${name}`}`,
    reason: report,
    "status-code": 503,
  });
  return plainTextPage(503, `${report}\n`);
}

/**
 * On the metrics port, a member that waits for a leader after its start passes, as in etcd. A StatefulSet that starts its
 * pods in order probes that port, and would otherwise never start the pods that the quorum needs.
 */
async function whyClientsAreNotServed(port: ProbeRequest["port"], member: MemberView): Promise<string | undefined> {
  const closed = await member.whyClientPortsClosed?.();
  return closed ?? member.whyReadsAreRefused?.({ excusesLostQuorum: port === "metrics" });
}

function record(probe: Probe, check: CheckName, isHealthy: boolean, { metrics }: HealthPorts): void {
  metrics.etcd.etcd_server_healthcheck.with(probe, check).set(isHealthy ? 1 : 0);
  metrics.etcd.etcd_server_healthchecks_total.with(probe, check, isHealthy ? "success" : "error").add();
}
