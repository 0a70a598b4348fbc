import type { Mvcc } from "@quorate/mvcc";
import type { ApplyProgress } from "./apply-progress.js";

/**
 * The size that counts against the quota: the database file, and this member's own writes since the last flush.
 * The write buffer (the unflushed changes in memory) is not compressed, so entries that the member replays or catches
 * up with count only once they are in the file. Otherwise a rebuilt member would raise NOSPACE over data that fits.
 */
export function quotaUsage(mvcc: Mvcc, progress: ApplyProgress): number {
  progress.ownBufferedBytes = Math.min(progress.ownBufferedBytes, mvcc.writeBufferBytes());
  return mvcc.chargedBytes() + progress.ownBufferedBytes;
}
