import { ClientError, rpcs, StatusCode } from "@quorate/client";
import { Finding, Finding_Severity as Severity } from "@quorate/proto";
import type { Session } from "../connection/session.js";

/** What anybody can find out about an endpoint: no more than /health says. */
export type Probe = Readonly<{ endpoint: string }> &
  Readonly<{ state: "has-leader" | "no-leader" } | { state: "unreachable"; reason: string }>;

/** Whether a request failed because of the cluster's state rather than because it was refused. */
export function isOutage({ code, status }: ClientError): boolean {
  if (code === "client/deadline" || code === "client/unreachable") return true;
  return status === StatusCode.Unavailable || status === StatusCode.DeadlineExceeded;
}

/** @param session without credentials, since authentication needs a quorum. */
export function probeEndpoints({ client, endpoints }: Session, timeoutMs: number): Promise<Probe[]> {
  // Declared as a write, since only writes can be sent without retries.
  const statusOnce = { ...rpcs.status, effect: "write" } as const;
  return Promise.all(
    endpoints.map(async (endpoint): Promise<Probe> => {
      try {
        await client.call(statusOnce, {}, { endpoint, timeoutMs, hasLeader: true, retryWrites: "never" });
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        // A member checks for a leader before it checks permissions.
        if (error.code === "etcd/no-leader") return { endpoint, state: "no-leader" };
        if (isOutage(error)) return { endpoint, state: "unreachable", reason: error.message };
      }
      return { endpoint, state: "has-leader" };
    }),
  );
}

/** The findings that the probes alone support, the worst first. */
export function findingsOf(probes: readonly Probe[]): Finding[] {
  const severity = probes.some(({ state }) => state === "has-leader") ? Severity.WARNING : Severity.CRITICAL;
  const leaderless = probes.filter(({ state }) => state === "no-leader").map(({ endpoint }) => endpoint);
  const noLeader = Finding.create({
    severity,
    kind: "no-leader",
    sentence: `There is no leader at ${leaderless.join(", ")}: writes are unavailable there, and password authentication needs a quorum.`,
    advice:
      "Start the missing members again: a majority of the voting members is required. If that is impossible, make sure that none of them is still running behind a network partition. Then stop the survivors, copy their data directories, start one of them once with --force-new-cluster, and add new members with empty data directories.",
  });
  const unreachable = probes.flatMap((probe) => {
    if (probe.state !== "unreachable") return [];
    const sentence = `No member responds at ${probe.endpoint}: ${probe.reason.replace(`${probe.endpoint}: `, "")}.`;
    const advice = "Check that the member is running, its log, the address and the TLS options.";
    return [Finding.create({ severity, kind: "endpoint-unreachable", sentence, advice })];
  });
  return leaderless.length === 0 ? unreachable : [noLeader, ...unreachable];
}
