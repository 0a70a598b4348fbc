import type { Logger } from "@quorate/common";

/** The pause before a write that found the disk full is repeated. */
export const noSpaceRetryMs = 100;

/** Logs that the log has begun or ceased to wait for free space. */
export function logSpaceChange(logger: Logger, path: string, { isFull }: { isFull: boolean }): void {
  if (isFull) logger.error("no space left for the WAL; nothing is acknowledged until space is freed", { path });
  else logger.info("the WAL is written again", { path });
}
