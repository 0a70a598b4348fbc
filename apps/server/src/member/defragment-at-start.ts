import type { Clock, Logger } from "@quorate/common";
import { formatGoBytes, formatGoDuration } from "@quorate/common/internal";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { isTransient } from "@quorate/mvcc/internal";

const mebibyte = 1024 * 1024;

type Store = Pick<Mvcc, "size" | "defragment" | "whenCompacted">;
type Ports = Readonly<{ clock: Clock; logger: Logger }>;

/**
 * Defragments the database before the member serves, if that frees enough. Neither a lack of space
 * nor a file that is a mount point keeps the member from starting.
 * @param megabytes the minimum of unused space, in MiB, that is worth a defragmentation; 0 disables it.
 */
export async function defragmentAtStart(mvcc: Store, megabytes: number, ports: Ports): Promise<void> {
  if (megabytes === 0) return;
  try {
    await defragmentIfWorth(mvcc, megabytes, ports);
  } catch (error) {
    const isIncomplete =
      error instanceof MvccError && error.fault.code === "mvcc/io" && error.fault.isIncomplete === true;
    if (!isIncomplete && !isTransient(error)) throw error;
    ports.logger.warn("failed to defragment", { error: error.message });
  }
}

async function defragmentIfWorth(mvcc: Store, megabytes: number, { clock, logger }: Ports): Promise<void> {
  await mvcc.whenCompacted();
  const before = mvcc.size();
  if (before.totalBytes - before.inUseBytes < megabytes * mebibyte) {
    logger.info("Skipping defragmentation", {
      "current-db-size-bytes": before.totalBytes,
      "current-db-size": formatGoBytes(before.totalBytes),
      "current-db-size-in-use-bytes": before.inUseBytes,
      "current-db-size-in-use": formatGoBytes(before.inUseBytes),
      "bootstrap-defrag-threshold-bytes": megabytes * mebibyte,
      "bootstrap-defrag-threshold": formatGoBytes(megabytes * mebibyte),
    });
    return;
  }
  const startMs = clock.monotonicMs();
  await mvcc.defragment();
  const after = mvcc.size();
  logger.info("finished defragmenting directory", {
    "current-db-size-bytes-diff": after.totalBytes - before.totalBytes,
    "current-db-size-bytes": after.totalBytes,
    "current-db-size-in-use-bytes": after.inUseBytes,
    took: formatGoDuration(clock.monotonicMs() - startMs),
  });
}
