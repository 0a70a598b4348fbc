import type { Caller } from "../caller.js";
import { ClientError } from "../client-error.js";
import { detached } from "../tracing.js";
import type { Watch } from "../watch/watch.js";
import type { WatchEvent } from "../watch/watch-event.js";

/** Reads again what a wait is based on. @returns the revision of that read, or undefined if the state has changed. */
export type Confirm = (signal: AbortSignal) => Promise<bigint | undefined>;

/** The pause before the first confirmation, which spares short waits the read, and after a failed one. */
const confirmDelayMs = 1_000;

/**
 * Waits for the first event of a watch that starts after a read, and cancels the watch.
 *
 * A restore changes keys without events, and sets the revision back, so that the watch would miss later events too. It
 * breaks the stream, so the read is confirmed once on every stream that the watch runs on.
 * @returns undefined if the read is outdated, or the start revision has been compacted.
 */
export async function firstEvent<K, V>(
  caller: Caller,
  watch: Watch<K, V>,
  confirm: Confirm | undefined,
): Promise<WatchEvent<K, V> | undefined> {
  /** Ends the confirmation for the current stream. */
  let confirming: AbortController | undefined;
  if (confirm !== undefined) {
    watch.onCreated = () => {
      const delayMs = confirming === undefined ? confirmDelayMs : 0;
      confirming?.abort();
      confirming = new AbortController();
      const { signal } = confirming;
      void detached(() => cancelIfOutdated(caller, watch, confirm, delayMs, signal));
    };
  }
  try {
    for await (const event of watch) return event;
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== "etcd/compacted") throw error;
  } finally {
    confirming?.abort();
    watch.cancel();
  }
  return undefined;
}

/** A failed read is repeated, because the wait itself outlasts an outage. */
async function cancelIfOutdated<K, V>(
  caller: Caller,
  watch: Watch<K, V>,
  confirm: Confirm,
  firstDelayMs: number,
  signal: AbortSignal,
): Promise<void> {
  for (let delayMs = firstDelayMs; ; delayMs = confirmDelayMs) {
    await caller.pause(delayMs, signal);
    if (signal.aborted || caller.isClosed) return;
    const { resumeRevision } = watch;
    try {
      const revision = await confirm(signal);
      if (revision === undefined || revision + 1n < resumeRevision) watch.cancel();
      return;
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
    }
  }
}
