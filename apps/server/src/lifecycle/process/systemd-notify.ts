import { setTimeout as sleep } from "node:timers/promises";
import { ifAvailable } from "@quorate/common/internal";
import { codeOf, reasonOf } from "../../failure/system-error.js";
import { loadSystemCalls } from "../../ports/system-calls.js";
import { hasUnixDatagrams, sendDatagram } from "../../ports/unix-datagram.js";
import type { NotifyInit } from "./init-notice.js";

/** Sending gives up after this time. */
const timeoutMs = 5000;
const retryMs = 50;

/**
 * Sends notices to the socket of an init system. They come from this process, because a unit without `NotifyAccess=`
 * ignores all others.
 * @returns undefined when the environment names no socket.
 */
export function systemdNotify({ NOTIFY_SOCKET: socket }: NodeJS.ProcessEnv): NotifyInit | undefined {
  if (socket === undefined || socket === "" || !hasUnixDatagrams()) return undefined;
  // Loaded now, because a member may wait for its quorum until its installation has been replaced.
  ifAvailable(loadSystemCalls);
  return async (notice) => {
    for (let waitedMs = 0; ; waitedMs += retryMs) {
      try {
        return sendDatagram(loadSystemCalls(), socket, Buffer.from(notice));
      } catch (error) {
        if (codeOf(error) !== "EAGAIN" || waitedMs >= timeoutMs) {
          throw new Error(`cannot send to NOTIFY_SOCKET ${socket}: ${reasonOf(error)}`, { cause: error });
        }
      }
      await sleep(retryMs);
    }
  };
}
