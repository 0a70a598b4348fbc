// Reads the history of keys with etcd's standard API. Changes come from a watch that starts at a past revision, and
// progress notifications show when it has caught up.
import { ClientError, rpcs, type WatchEvent } from "@quorate/client";
import type { Session } from "../../connection/session.js";
import type { ProcessIo } from "../../process-io.js";
import type { SelectedRange } from "./key-selection.js";

/** The maximum number of buffered events. Further events stay in the member's history until they are read. */
const waitingEventsMax = 1_000;
/**
 * The interval between progress requests. They are repeated because members ignore them until the watch has caught up.
 */
const progressIntervalMs = 100;
/** With a server that can report progress too early, progress is requested only after this long without events. */
const quietMs = 1_000;

/** An inclusive range of revisions. */
export type Revisions = { readonly first: bigint; readonly last: bigint };

/** One change of one key. */
export type Change = WatchEvent<Uint8Array, Uint8Array>;

/**
 * Yields all changes in a range of revisions, oldest first.
 * @param revisions the last revision must already exist.
 * @throws ClientError "etcd/compacted", with `compactRevision`, if the first revision has been compacted.
 */
export async function* readChanges(
  session: Session,
  { target }: SelectedRange,
  { first, last }: Revisions,
  { clock }: Pick<ProcessIo, "clock">,
): AsyncGenerator<Change, void> {
  const delayMs = (await reportsProgressEarly(session)) ? quietMs : 0;
  const watch = session.client.bytes.watch(target, {
    startRevision: first,
    progress: true,
    fragment: true,
    giveUpAfterMs: session.fallbackTimeoutMs,
    bufferedEventsMax: waitingEventsMax,
  });
  let timer: { cancel(): void } | undefined;
  const requestProgress = () => {
    watch.requestProgress();
    timer = clock.after(progressIntervalMs, requestProgress);
  };
  const scheduleProgressRequest = () => {
    timer?.cancel();
    timer = clock.after(delayMs, requestProgress);
  };
  scheduleProgressRequest();
  try {
    for await (const { events, header } of watch.batches()) {
      for (const event of events) if (event.revision <= last) yield event;
      if ((events.at(-1)?.revision ?? header.revision) >= last) return;
      if (events.length > 0) scheduleProgressRequest();
    }
  } catch (error) {
    throw error instanceof ClientError && error.code === "etcd/compacted" ? error : session.explainNoResponse(error);
  } finally {
    timer?.cancel();
    watch.cancel();
  }
}

/** etcd before 3.4.25 and 3.5.8 can send a progress notification before the events that it covers. */
async function reportsProgressEarly(session: Session): Promise<boolean> {
  const { version } = await session.call(rpcs.status, {});
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  return major === 3 && (minor < 4 || (minor === 4 && patch < 25) || (minor === 5 && patch < 8));
}
