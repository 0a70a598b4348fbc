import { type Mvcc, MvccError } from "@quorate/mvcc";
import { isPassing } from "@quorate/mvcc/internal";
import { CompactionRequest } from "@quorate/proto";
import type { EntryView } from "@quorate/state-machine";
import type { Requests } from "../contract/requests.js";

/** The compaction is applied, and goes on. Only its caller knows how long that may take. */
const patient = { giveUp: () => {} };

/**
 * Says when the caller of a compaction may be told. With `physical` it waits until the space of all
 * compactions so far is free, even when its own was refused, and as long as that takes.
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
    // The compaction is applied. Its rows have gone with a file that a snapshot has replaced, or go
    // when the disk has room again.
    if (isPassing(error)) return tell();
    // The member has stopped and told its callers so. Its next start resumes the compaction.
    if (error instanceof MvccError && error.fault.code === "mvcc/closed") return;
    ports.fatal(error instanceof Error ? error : new Error(String(error)));
  });
}
