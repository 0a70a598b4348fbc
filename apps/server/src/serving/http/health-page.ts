import { plainTextResponse, textResponse } from "@quorate/api/http";
import type { Logger } from "@quorate/common";
import type { Metrics } from "@quorate/telemetry";
import type { MemberView } from "./member-view.js";

/** The dependencies of the health endpoints. */
export type HealthPorts = Readonly<{ member: MemberView; metrics: Metrics; logger: Logger }>;

/** `/health`: checks for alarms, a leader and a successful read, and reports the first failure. */
export async function healthPage(query: URLSearchParams, signal: AbortSignal, ports: HealthPorts): Promise<Response> {
  const reason = await findUnhealthyReason(query, signal, ports.member);
  const { etcd } = ports.metrics;
  if (reason === undefined) {
    etcd.etcd_server_health_success.add();
    return textResponse('{"health":"true","reason":""}');
  }
  etcd.etcd_server_health_failures.add();
  const body = JSON.stringify({ health: "false", reason });
  ports.logger.warn("/health error", { output: body, "status-code": 503 });
  return plainTextResponse(503, `${body}\n`);
}

async function findUnhealthyReason(
  query: URLSearchParams,
  signal: AbortSignal,
  member: MemberView,
): Promise<string | undefined> {
  const excluded = query.getAll("exclude");
  const isSerializable = query.get("serializable") === "true";
  const alarm = member.alarms().find((name) => !excluded.includes(name));
  if (alarm !== undefined) return `ALARM ${alarm}`;
  if (!isSerializable && !member.hasLeader()) return member.repairStatus?.() ?? "RAFT NO LEADER";
  const error = isSerializable ? await member.serializableRead(signal) : await member.linearizableRead(signal);
  // With `serializable=true` this is a liveness probe, which must not depend on the client ports.
  const reason = error ?? (isSerializable ? undefined : await member.whyClientPortsClosed?.());
  return reason === undefined ? undefined : `RANGE ERROR:${reason}`;
}
