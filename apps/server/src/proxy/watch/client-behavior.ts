import { hasToken, reauthenticatesPerStream, retryBehaviorOf } from "@quorate/api/grpc";
import type { CallInfo } from "@quorate/transport/internal";

/** How a client behaves when its watch stream fails, as inferred from the stream's metadata. */
export type ClientBehavior = Readonly<{
  /**
   * When its watches may be moved from a faulty member to another one. "if-expecting-progress": only if it asks for
   * progress notifications, since only such a client can be told where to resume.
   */
  failover: "always" | "if-expecting-progress" | "never";
  /**
   * The client is etcd's Go client without a token, which logs in and resumes its watches when authentication is
   * enabled.
   */
  logsInLater: boolean;
}>;

export function behaviorOf(call: CallInfo): ClientBehavior {
  return { failover: failoverModeOf(call), logsInLater: reauthenticatesPerStream(call) && !hasToken(call) };
}

function failoverModeOf(call: CallInfo): ClientBehavior["failover"] {
  const { metadata } = call;
  // A client can declare in its metadata that it has another endpoint ("moves") or that it has none ("stays").
  const habit = retryBehaviorOf(call);
  if (habit === "stays") return "never";
  // Quorate's client fails over by itself, and is recognized by its other headers. It does not send the metadata that
  // asks for a failover, because members would then go on rejecting it without a bound.
  const isQuorateClient =
    metadata.get("client-api-version") !== undefined && metadata.get("user-agent")?.includes("grpc-node-js/");
  if (habit === "moves" || isQuorateClient === true) return "always";
  return hasToken(call) ? "never" : "if-expecting-progress";
}
