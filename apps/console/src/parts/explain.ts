import { say } from "../language/say.js";
import { MaybeDone, NoAnswer, noLeader, permissionDenied, Refusal, unauthenticated } from "../member/gateway.js";

/** What went wrong, in words, with what the member said. */
export function explain(error: unknown): string {
  if (error instanceof NoAnswer) return say("No member answers. Nothing is lost: the page goes on trying.");
  if (error instanceof MaybeDone)
    return say("The member has not answered. It may have done this all the same: look before you do it again.");
  if (error instanceof Refusal) {
    const { code, message } = error;
    if (code === permissionDenied) return say("Your user has no right to this. ({message})", { message });
    if (code === unauthenticated) return say("Your login has ended: log in again. ({message})", { message });
    if (message === noLeader)
      return say("The cluster has no leader. Logging in and writing need a majority of the members. ({message})", {
        message,
      });
    if (message.startsWith("CommonName of client"))
      return say(
        "Your browser shows a certificate with a name. Members do not take such names from web pages while the cluster has users: use a certificate without a Common Name, and log in.",
      );
    return message;
  }
  return error instanceof Error ? error.message : String(error);
}
