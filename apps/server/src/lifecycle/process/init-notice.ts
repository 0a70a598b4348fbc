import type { Logger } from "@quorate/common";
import { messageOf } from "@quorate/common/internal";

/** A notification for the init system. @see sd_notify(3). */
export type InitNotice = "READY=1" | "STOPPING=1" | `STATUS=${string}`;

/** Notifies the init system. Rejects with a readable message if it cannot. */
export type NotifyInit = (notice: InitNotice) => Promise<void>;

/**
 * Notifies the init system that the member serves clients. A unit of type `notify` waits for this, and otherwise times
 * out. A failure is only logged.
 * @param notify absent if the init system has not asked for notifications.
 * @param lifecycle `isEnding` tells whether the member has ended meanwhile, and closed its logger.
 */
export async function notifyReady(
  notify: NotifyInit | undefined,
  lifecycle: { logger: Logger; isEnding(): boolean },
): Promise<void> {
  lifecycle.logger.info("notifying init daemon");
  const error = await failureOf(notify?.("READY=1"));
  if (lifecycle.isEnding()) return;
  if (error === undefined) lifecycle.logger.info("successfully notified init daemon");
  else lifecycle.logger.error("failed to notify systemd for readiness", { error });
}

/** Tells the init system that the member has begun to stop. */
export async function notifyStopping(notify: NotifyInit | undefined, logger: Logger): Promise<void> {
  const error = await failureOf(notify?.("STOPPING=1"));
  if (error !== undefined) logger.warn("failed to notify systemd of the stop", { error });
}

/** @returns the error message, or undefined on success. */
async function failureOf(notice: Promise<void> | undefined): Promise<string | undefined> {
  try {
    await notice;
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}
