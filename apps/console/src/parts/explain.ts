import { say } from "../language/say.js";
import { MaybeDone, NoAnswer, needsToken, noLeader, permissionDenied, Refusal, Unanswered } from "../member/gateway.js";

/** Describes an error to the user, including the member's own message. */
export function explain(error: unknown): string {
  if (error instanceof NoAnswer) return say("No member is reachable. Your edits are kept while the console retries.");
  if (error instanceof Unanswered) return say("A member is reachable, but none has answered this request.");
  if (error instanceof MaybeDone)
    return say("The member did not respond. The request may still have been applied: check before you retry.");
  if (error instanceof Refusal) {
    const { code, message } = error;
    if (code === permissionDenied) return say("You do not have permission for this request. ({message})", { message });
    if (needsToken(error)) return say("Your session has expired: log in again. ({message})", { message });
    if (message === noLeader)
      return say("The cluster has no leader. Reads, writes and logins require a quorum. ({message})", {
        message,
      });
    return message;
  }
  return error instanceof Error ? error.message : String(error);
}
