import { toError } from "@quorate/common/internal";
import { type Mvcc, MvccError } from "@quorate/mvcc";
import { isTransient } from "@quorate/mvcc/internal";
import { CompactionRequest } from "@quorate/proto";
import type { EntryView } from "@quorate/state-machine";
import type { Requests } from "../contract/requests.js";

/**
 * The compaction is applied and still running. It ignores the request timeout, so only the caller's deadline applies.
 */
const patient = { giveUp: () => {} };

/**
 * Calls `tell` when a compaction request may get its response. With `physical` that is once all compactions so far have
 * freed their space, however long it takes, and even if this request was rejected.
 */
export function whenCompacted(
  { mvcc, requests }: { mvcc: Mvcc; requests: Requests },
  entry: { data: Uint8Array; view: EntryView },
  tell: () => void,
  ports: { fatal: (error: Error) => void },
): void {
  const { start, end, serial } = entry.view;
  if (!CompactionRequest.decode(entry.data, start, end).physical) return tell();
  requests.enter(serial, patient);
  mvcc.whenCompacted().then(tell, (error: unknown) => {
    // The compaction is applied. Its rows went with a file that a snapshot replaced, or will go once the disk has free
    // space.
    if (isTransient(error)) return tell();
    // The member has stopped and has failed its pending requests. Its next start resumes the compaction.
    if (error instanceof MvccError && error.fault.code === "mvcc/closed") return;
    ports.fatal(toError(error));
  });
}
