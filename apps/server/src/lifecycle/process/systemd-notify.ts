import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { codeOf, reasonOf } from "../../failure/system-error.js";
import { loadSystemCalls, type SystemCalls } from "../../ports/system-calls.js";
import { hasUnixDatagrams, sendDatagram } from "../../ports/unix-datagram.js";
import type { NotifyInit } from "./init-notice.js";

/** Sending gives up after this time. */
const timeoutMs = 5000;
const retryMs = 50;

const childCaveat =
  "the optional package koffi is not available, so the notice comes from a child process; unless the service runs as root, its unit needs NotifyAccess=all";

/**
 * Sends notices to the socket of an init system. They come from this process, since a unit without
 * `NotifyAccess=` ignores all others. Node opens no Unix datagram sockets: where the C library
 * cannot be called either, `systemd-notify` sends them.
 * @returns undefined when the environment names no socket.
 */
export function systemdNotify(
  environment: NodeJS.ProcessEnv,
  loadSystem: () => SystemCalls = loadSystemCalls,
): NotifyInit | undefined {
  const { NOTIFY_SOCKET: socket } = environment;
  if (socket === undefined || socket === "") return undefined;
  try {
    // Loaded now: a member may wait for its quorum until its installation has been replaced.
    if (hasUnixDatagrams()) return notifyDirectly(loadSystem(), socket);
  } catch {
    // Fall back to the child process. Its caveat is logged with the notification.
  }
  return Object.assign(notifyByChild(environment), { caveat: childCaveat });
}

function notifyDirectly(system: SystemCalls, socket: string): NotifyInit {
  return async (notice) => {
    for (let waitedMs = 0; ; waitedMs += retryMs) {
      try {
        return sendDatagram(system, socket, Buffer.from(notice));
      } catch (error) {
        if (codeOf(error) !== "EAGAIN" || waitedMs >= timeoutMs) {
          throw new Error(`cannot send to NOTIFY_SOCKET ${socket}: ${reasonOf(error)}`, { cause: error });
        }
      }
      await sleep(retryMs);
    }
  };
}

function notifyByChild(environment: NodeJS.ProcessEnv): NotifyInit {
  return (notice) =>
    new Promise((resolve, reject) => {
      execFile("systemd-notify", [notice], { env: environment, timeout: timeoutMs }, (error, _stdout, stderr) => {
        if (error === null) return resolve();
        const how = typeof error.code === "string" ? reasonOf(error) : `ended with ${error.signal ?? error.code}`;
        reject(new Error(`systemd-notify: ${stderr.trim() === "" ? how : stderr.trim()}`, { cause: error }));
      });
    });
}
