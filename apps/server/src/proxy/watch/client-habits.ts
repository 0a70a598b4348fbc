import type { CallInfo } from "@quorate/transport/internal";
import { logsInForEachStream } from "../../api/grpc/caller.js";
import { hasToken, retryHabitOf } from "../../api/grpc/failover/retry-habit.js";

/** How a client behaves when its watch stream fails, as inferred from the stream's metadata. */
export type ClientHabits = Readonly<{
  /** When its watches may be moved from a faulty member to another one. */
  moves: "always" | "if-expecting-progress" | "never";
  /**
   * The client is etcd's Go client without a token, which logs in and resumes its watches when authentication is
   * enabled.
   */
  logsInLater: boolean;
}>;

export function habitsOf(call: CallInfo): ClientHabits {
  return { moves: movesOf(call), logsInLater: logsInForEachStream(call) && !hasToken(call) };
}

function movesOf(call: CallInfo): ClientHabits["moves"] {
  const { metadata } = call;
  const habit = retryHabitOf(call);
  if (habit === "stays") return "never";
  // Quorate's client fails over by itself. It does not send the failover metadata, because a member would then reject
  // it without a bound, so it is recognized by its other headers.
  const isOwn =
    metadata.get("client-api-version") !== undefined && metadata.get("user-agent")?.includes("grpc-node-js/");
  if (habit === "moves" || isOwn === true) return "always";
  return hasToken(call) ? "never" : "if-expecting-progress";
}
