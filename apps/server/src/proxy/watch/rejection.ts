import type { WatchResponse } from "@quorate/proto";
import { Code } from "@quorate/transport";

/** The status that clients get when their member is gone and no other can take over. It makes them reconnect. */
export const memberLostStatus = { code: Code.Unavailable, message: "the member that served this stream is gone" };

/**
 * Whether a running watcher was rejected because of its credentials: a token that another member issued, or one that
 * has expired. The client has to authenticate again, as if its own connection had broken.
 */
export function isAuthRejection({ cancelReason }: WatchResponse): boolean {
  return /token|user name is empty|auth store is old/.test(cancelReason);
}
