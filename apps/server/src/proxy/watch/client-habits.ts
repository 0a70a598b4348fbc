import type { CallInfo } from "@quorate/transport/internal";
import { logsInForEachStream } from "../../api/grpc/caller.js";
import { hasToken, retryHabitOf } from "../../api/grpc/failover/retry-habit.js";

/** What the metadata of a watch stream says about its client. */
export type ClientHabits = Readonly<{
  /** When its watches may leave a faulty member. */
  moves: "always" | "if-expecting-progress" | "never";
  /** It is etcd's Go client without a token, which logs in and resumes its watches when authentication is enabled. */
  logsInLater: boolean;
}>;

export function habitsOf(call: CallInfo): ClientHabits {
  return { moves: movesOf(call), logsInLater: logsInForEachStream(call) && !hasToken(call) };
}

function movesOf(call: CallInfo): ClientHabits["moves"] {
  const { metadata } = call;
  const habit = retryHabitOf(call);
  if (habit === "stays") return "never";
  // Quorate's client masks faults by itself. It does not send the metadata, because a member would then refuse it without a bound.
  const isOwn =
    metadata.get("client-api-version") !== undefined && metadata.get("user-agent")?.includes("grpc-node-js/");
  if (habit === "moves" || isOwn === true) return "always";
  return hasToken(call) ? "never" : "if-expecting-progress";
}
