import { translate } from "../language/translate.js";
import {
  UnknownOutcomeError,
  NoResponseError,
  needsToken,
  noLeader,
  permissionDenied,
  RejectionError,
  RequestUnansweredError,
} from "../member/gateway.js";

/** Describes an error to the user, including the member's own message. */
export function errorMessage(error: unknown): string {
  if (error instanceof NoResponseError)
    return translate("No member is reachable. Your edits are kept while the console retries.");
  if (error instanceof RequestUnansweredError)
    return translate("A member is reachable, but none has answered this request.");
  if (error instanceof UnknownOutcomeError)
    return translate("The member did not respond. The request may still have been applied: check before you retry.");
  if (error instanceof RejectionError) {
    const { code, message } = error;
    if (code === permissionDenied)
      return translate("You do not have permission for this request. ({message})", { message });
    if (needsToken(error)) return translate("Your session has expired: log in again. ({message})", { message });
    if (message === noLeader)
      return translate("The cluster has no leader. Reads, writes and logins require a quorum. ({message})", {
        message,
      });
    return message;
  }
  return error instanceof Error ? error.message : String(error);
}
