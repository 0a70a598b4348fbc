import type { CoreView } from "@quorate/core";
import { checkSegments } from "@quorate/wal";

/** Bytes that are verified without a pause. */
const sliceBytes = 1_048_576;

/**
 * Verifies the retained WAL of a running member.
 * @returns whether it has every entry, so that it could rebuild the database.
 * @throws WalError, the disk's errors, and the signal's reason.
 */
export async function checkWal(
  { walDirectory, disk, pacing, ports }: CoreView<"walDirectory" | "disk" | "pacing">,
  signal?: AbortSignal,
): Promise<boolean> {
  // The generator yields the size of each verified batch, and returns whether the WAL is complete.
  const batches = checkSegments(walDirectory, { disk });
  try {
    for (;;) {
      const startMs = ports.clock.monotonicMs();
      for (let bytes = 0; bytes < sliceBytes;) {
        const batch = batches.next();
        if (batch.done === true) return batch.value;
        bytes += batch.value;
      }
      // The pause depends on how long the slice took, so that this background work leaves time for clients.
      await pacing.rest(ports.clock.monotonicMs() - startMs);
      await new Promise<void>((resolve) => ports.clock.after(0, resolve));
      signal?.throwIfAborted();
    }
  } finally {
    batches.return(false);
  }
}
