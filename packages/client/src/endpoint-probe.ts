import type { EndpointFailure, ProbeKind } from "@quorate/common/internal";
import { type ClientError, errorOfFailure, isRetryable } from "./client-error.js";
import type { Endpoint } from "./endpoint.js";
import { rpcs } from "./rpc.js";
import { failoverHeader, isNotServing } from "./server-errors.js";
import { StatusCode } from "./status-code.js";
import type { Transport } from "./transport.js";

/** Probes whether a member can serve, with requests that every etcd release knows. An auth error counts as success. */
export async function probeEndpoint(
  { endpoint, transport }: Readonly<{ endpoint: Pick<Endpoint, "url">; transport: Pick<Transport, "unary"> }>,
  kind: ProbeKind,
  { signal, token }: Readonly<{ signal: AbortSignal; token: string | undefined }>,
): Promise<EndpointFailure | undefined> {
  // Both headers ask a member that cannot serve to reject the probe at once, instead of holding it.
  const metadata = new Map([
    ["hasleader", "true"],
    [failoverHeader, "true"],
  ]);
  if (kind === "quorum" && token !== undefined) metadata.set("token", token);
  const [method, request] =
    kind === "leader"
      ? [rpcs.memberList.path, new Uint8Array(0)]
      : [rpcs.range.path, rpcs.range.request.encode({ key: new TextEncoder().encode("health"), countOnly: true })];
  const outcome = await transport.unary(method, request, { metadata, signal, timeoutMs: undefined });
  if (outcome.kind === "answer") return undefined;
  const error = errorOfFailure(outcome.failure, { method, endpoint: endpoint.url });
  const isCutShort = error.status === StatusCode.Canceled || error.status === StatusCode.DeadlineExceeded;
  return isCutShort ? { reason: error.message, responds: false } : endpointFailureOf(error);
}

/**
 * The failure to record for an endpoint, or undefined if a healthy member could return the same error. Its `responds`
 * says that the member is reachable, which ranks it above one that is not.
 */
export function endpointFailureOf(error: ClientError): EndpointFailure | undefined {
  const { code, message: reason } = error;
  const isClusterWide = ["etcd/leader-changed", "etcd/timeout-leader-failure", "etcd/too-many-requests"].includes(code);
  if (isClusterWide || !isRetryable(error, true)) return undefined;
  // A learner responds, but it will refuse the next call too. It therefore does not rank above an unreachable member,
  // which may be back by then.
  const countsAsUnreachable = ["client/unreachable", "etcd/unavailable", "etcd/learner"].includes(code);
  return { reason, responds: isNotServing(error) || !countsAsUnreachable };
}
