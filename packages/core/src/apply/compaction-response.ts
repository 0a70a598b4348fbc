import { toError } from "@quorate/common/internal";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { isTransient } from "@quorate/mvcc/internal";
import { CompactionRequest } from "@quorate/proto";
import type { EntryView } from "@quorate/state-machine";
import type { PendingRequests } from "../contract/pending-requests.js";

/**
 * The compaction is applied and still running. It ignores the request timeout, so only the caller's deadline applies.
 */
const ownerWithoutTimeout = { timeOut: () => {} };

/**
 * Calls `respond` when a compaction request may get its response. With `physical` that is once all compactions so far have
 * freed their space, however long it takes, and even if this request was rejected.
 */
export function whenCompacted(
  { mvcc, requests }: { mvcc: Mvcc; requests: PendingRequests },
  entry: { data: Uint8Array; view: EntryView },
  respond: () => void,
  ports: { fatal: (error: Error) => void },
): void {
  const { start, end, serial } = entry.view;
  if (!CompactionRequest.decode(entry.data, start, end).physical) return respond();
  requests.register(serial, ownerWithoutTimeout);
  requests.waits?.begin(serial, "core.wait-compaction");
  mvcc.whenCompacted().then(respond, (error: unknown) => {
    // The compaction itself is applied. Either a snapshot has replaced the file with the old rows, or they will be
    // deleted once the disk has free space.
    if (isTransient(error)) return respond();
    // The member has stopped and has failed its pending requests. Its next start resumes the compaction.
    if (error instanceof MvccError && error.fault.code === "mvcc/closed") return;
    ports.fatal(toError(error));
  });
}
