import { ClientError, rpcs } from "@quorate/client";
import { StatusCode } from "@quorate/client/internal";
import { Finding_Severity as Severity } from "@quorate/proto";
import { Finding } from "@quorate/proto/internal";
import type { Session } from "../connection/session.js";

/** The state of an endpoint as an unauthenticated client can see it. It reveals no more than /health. */
export type Probe = Readonly<{ endpoint: string }> &
  Readonly<{ state: "has-leader" | "no-leader" } | { state: "unreachable"; reason: string }>;

/** Whether a request failed because the cluster is unavailable, rather than because it was rejected. */
export function isOutage({ code, status }: ClientError): boolean {
  if (code === "client/deadline" || code === "client/unreachable") return true;
  return status === StatusCode.Unavailable || status === StatusCode.DeadlineExceeded;
}

/** @param session without credentials or with a token, since authentication needs a quorum. */
export function probeEndpoints(
  { client, endpoints }: Pick<Session, "client" | "endpoints">,
  timeoutMs: number,
): Promise<Probe[]> {
  // Declared as a write, since only writes can be sent without retries.
  const statusOnce = { ...rpcs.status, effect: "write" } as const;
  return Promise.all(
    endpoints.map(async (endpoint): Promise<Probe> => {
      try {
        // `hasLeader` makes a member without a leader reject the request.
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

/**
 * The finding for an endpoint that gave no diagnosis although another did. There is none for an etcd member, which is
 * expected during a migration.
 */
export function findUnusable(endpoint: string, error: ClientError): Finding[] {
  if (error.status === StatusCode.Unimplemented) return [];
  const isSilent = error.code === "client/deadline" || error.code === "client/aborted";
  const reason = isSilent ? "the request timed out" : error.message;
  const found = describeUnreachable({ endpoint, reason }, Severity.WARNING);
  if (isSilent || isOutage(error)) return [found];
  const sentence = `The member at ${endpoint} refuses the diagnosis: ${error.message}.`;
  return [{ ...found, sentence, advice: "Check its log, and that it belongs to this cluster." }];
}

function describeUnreachable({ endpoint, reason }: { endpoint: string; reason: string }, severity: number): Finding {
  const sentence = `No member responds at ${endpoint}: ${reason.replace(`${endpoint}: `, "")}.`;
  const advice = "Check that the member is running, its log, the address and the TLS options.";
  return Finding.create({ severity, kind: "endpoint-unreachable", sentence, advice });
}

/** Members that wait to join do not serve clients, so a total loss looks like any other silence. */
const totalLossAdvice =
  "If all members have lost their data, they wait for a cluster to join: restore one from a backup, as docs/backup.md describes, and the others rejoin it.";

/** Derives findings from the probes alone, most severe first. */
export function findingsOf(probes: readonly Probe[]): Finding[] {
  const severity = probes.some(({ state }) => state === "has-leader") ? Severity.WARNING : Severity.CRITICAL;
  const leaderless = probes.filter(({ state }) => state === "no-leader").map(({ endpoint }) => endpoint);
  const unreachable = probes.flatMap((probe) =>
    probe.state === "unreachable" ? [describeUnreachable(probe, severity)] : [],
  );
  const last = unreachable.at(-1);
  if (last !== undefined && unreachable.length === probes.length) last.advice += ` ${totalLossAdvice}`;
  return leaderless.length === 0 ? unreachable : [describeLeaderless(leaderless, severity), ...unreachable];
}

export function describeLeaderless(leaderless: readonly string[], severity: number): Finding {
  return Finding.create({
    severity,
    kind: "no-leader",
    sentence: `There is no leader at ${leaderless.join(", ")}: writes are unavailable there, and password authentication needs a quorum.`,
    advice:
      severity === Severity.WARNING
        ? "Other endpoints have a leader. Use those, and check the network between the members."
        : "Repeat this with the endpoints of all members, since the others may have a quorum. Start the members that are down. If a majority is permanently lost, follow docs/recovery.md.",
  });
}
