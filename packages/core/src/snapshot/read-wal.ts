import type { Clock, Disk } from "@quorate/common";
import { decodeEntry, type Entry } from "@quorate/raft";
import { scanEntries, type ScanPosition } from "@quorate/wal/internal";

/** The read yields to the event loop after this much of the WAL. */
const sliceBytes = 2_097_152;
/** Bytes read from a file at once. Entries are views that keep their chunk in memory. */
const chunkBytes = 262_144;

export type WalRead = Readonly<{
  directory: string;
  /** `from` and `to` are the indexes of the first and the last entry to read. */
  from: number;
  to: number;
  /** An applied entry, at or after `to`. */
  end: Readonly<{ index: number; term: number }>;
  /** Where an earlier read found an entry before `from`. Without it the scan starts with the segment. */
  position: ScanPosition | undefined;
  /** The read fails once the entries exceed `bytesMax`. Each counts as its data plus `overheadBytes`. */
  limit?: Readonly<{ bytesMax: number; overheadBytes: number }>;
  signal: AbortSignal;
}>;

/**
 * Reads committed entries from the WAL of a running member. The WAL also holds entries that were
 * replaced later. Once it reaches `end`, which is applied, the entries before it are the committed
 * ones, by Raft's log matching property. That does not hold across a snapshot from the leader.
 * @returns the entries and the batch that holds `end`; undefined when they are gone.
 * @throws WalError, the disk's errors, and the signal's reason.
 */
export async function readWal(
  { directory, from, to, end, position, limit, signal }: WalRead,
  ports: Readonly<{ clock: Clock; disk: Disk }>,
): Promise<{ entries: Entry[]; position: ScanPosition } | undefined> {
  const entries: Entry[] = [];
  let [bytes, bytesSinceYield, lastReadIndex] = [0, 0, Number.POSITIVE_INFINITY];
  for (const batch of scanEntries({ directory, from, position, chunkBytes }, ports)) {
    if (batch.isReset) entries.length = 0;
    for (const { index, data } of batch.entries) {
      lastReadIndex = index;
      entries.length = Math.min(entries.length, Math.max(0, index - from));
      if (index <= to && index === from + entries.length) {
        entries.push(decodeEntry(data));
        bytes += data.length + (limit?.overheadBytes ?? 0);
      }
      if (index !== end.index || decodeEntry(data).term !== end.term) continue;
      return entries.length === to - from + 1 ? { entries, position: batch.position } : undefined;
    }
    if (limit !== undefined && bytes > limit.bytesMax) return undefined;
    bytesSinceYield += batch.bytes;
    if (bytesSinceYield < sliceBytes) continue;
    bytesSinceYield = 0;
    await new Promise<void>((resolve) => ports.clock.after(0, resolve));
    signal.throwIfAborted();
  }
  // A quorum of other members can commit an entry before this member has written it.
  if (lastReadIndex < end.index) throw new Error("the WAL of this member lags behind the applied entries");
  return undefined;
}
