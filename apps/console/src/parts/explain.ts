import { say } from "../language/say.js";
import { MaybeDone, NoAnswer, noLeader, permissionDenied, Refusal, unauthenticated } from "../member/gateway.js";

/** What went wrong, in words, with what the member said. */
export function explain(error: unknown): string {
  if (error instanceof NoAnswer) return say("No member is reachable. Your edits are kept while the console retries.");
  if (error instanceof MaybeDone)
    return say("The member did not respond. The request may still have been applied: check before you retry.");
  if (error instanceof Refusal) {
    const { code, message } = error;
    if (code === permissionDenied) return say("You do not have permission for this request. ({message})", { message });
    if (code === unauthenticated) return say("Your session has expired: log in again. ({message})", { message });
    if (message === noLeader)
      return say("The cluster has no leader. Authentication and writes require a quorum. ({message})", {
        message,
      });
    if (message.startsWith("CommonName of client"))
      return say(
        "Your browser presents a client certificate with a Common Name, which members reject from web pages while authentication is enabled. Use a certificate without a Common Name, and log in.",
      );
    return message;
  }
  return error instanceof Error ? error.message : String(error);
}
