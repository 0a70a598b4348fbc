import type { CallInfo } from "@quorate/transport/internal";

export const failoverHeader = "quorate-failover";

/**
 * What a client does when a member refuses a request as `server/try-another-member`.
 * - `moves`: its `quorate-failover` header declares that it has another endpoint.
 * - `stays`: that header declares that it has none.
 * - `retries`: etcd's Go client. It tries its next endpoint up to 100 times, which may be this one again.
 * - `unknown`: the application may get the error.
 */
export type RetryBehavior = "moves" | "stays" | "retries" | "unknown";

export function retryBehaviorOf({ metadata }: Pick<CallInfo, "metadata">): RetryBehavior {
  const stated = metadata.get(failoverHeader);
  if (stated !== undefined) return stated === "true" ? "moves" : "stays";
  const isGo = metadata.get("client-api-version") !== undefined && metadata.get("user-agent")?.includes("grpc-go/");
  return isGo === true ? "retries" : "unknown";
}

export function requiresLeader({ metadata }: CallInfo): boolean {
  return metadata.get("hasleader") === "true";
}

export function mayBeRejected(call: CallInfo): boolean {
  const behavior = retryBehaviorOf(call);
  return behavior === "moves" || behavior === "retries";
}

export function hasToken({ metadata }: Pick<CallInfo, "metadata">): boolean {
  return (metadata.get("token") ?? metadata.get("authorization")) !== undefined;
}
