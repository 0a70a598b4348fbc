import type { ByteString } from "@quorate/proto/internal/values";
import { RejectionError } from "../member/gateway.js";
import type { WatchResponse } from "../member/messages.js";
import { type Entry, entryOf } from "../member/store.js";

/** A past version of a key. `deletedIn` is the revision that deleted this version, if any. */
export type PastEntry = Entry & Readonly<{ deletedIn?: string }>;

/**
 * Older versions of a key, newest first. `end` is the reason why there are no more, or undefined if there may be more.
 * After "created", the key may still have an earlier generation (the versions from one creation to the next deletion).
 */
export type PastVersions = Readonly<{ entries: readonly PastEntry[]; end: "created" | "compacted" | undefined }>;

type ReadAt = (key: ByteString, revision: number) => Promise<Entry | undefined>;

/** Reads up to `versionsMax` earlier versions of a key, each at the revision before the next version's `modRevision`. */
export async function readPast(read: ReadAt, entry: Entry, versionsMax: number): Promise<PastVersions> {
  const entries: Entry[] = [];
  let current = entry;
  while (entries.length < versionsMax) {
    try {
      const before = await read(entry.key, Number(current.modRevision) - 1);
      if (before === undefined) return { entries, end: "created" };
      entries.push(before);
      current = before;
    } catch (error) {
      if (error instanceof RejectionError && error.message.includes("compacted")) return { entries, end: "compacted" };
      throw error;
    }
  }
  return { entries, end: undefined };
}

/** The maximum number of versions to keep from earlier generations of a key. The newest are kept. */
const earlierMax = 200;

type WatchFrom = (from: number, stop: AbortSignal) => AsyncIterable<WatchResponse>;

/**
 * Reads the versions of a key from before it was deleted and recreated, from the oldest available revision up to
 * `created`, its current create revision. If the key does not exist, `created` is undefined and it reads up to the
 * present.
 * @param watch watches the key from a revision, with previous values.
 */
export async function readBeforeCreation(watch: WatchFrom, created: string | undefined): Promise<readonly PastEntry[]> {
  const end = created === undefined ? Number.POSITIVE_INFINITY : Number(created);
  const entries: PastEntry[] = [];
  const oldest = await readGenerations(watch, 1, end, entries);
  // Skip the watch if the key was created before the oldest available revision, because it would wait for a new change.
  if (oldest !== undefined && oldest < end) await readGenerations(watch, oldest, end, entries);
  return entries.reverse();
}

/** Appends the versions in [from, end) to `entries`. @returns the compaction revision if `from` has been compacted. */
async function readGenerations(
  watch: WatchFrom,
  from: number,
  end: number,
  entries: PastEntry[],
): Promise<number | undefined> {
  const stop = new AbortController();
  let oldest: number | undefined;
  try {
    for await (const response of watch(from, stop.signal)) {
      if (response.canceled === true) {
        oldest = Number(response.compact_revision ?? 0);
        // The watch was canceled for another reason than a compaction. 11 is gRPC's OutOfRange.
        if (oldest <= from) throw new RejectionError(11, response.cancel_reason ?? "");
        stop.abort();
      }
      // A progress notification: the watch has reached the present.
      if (response.created !== true && response.events === undefined) stop.abort();
      for (const { type, kv, prev_kv: before } of response.events ?? []) {
        const entry = entryOf(kv ?? {});
        if (Number(entry.modRevision) >= end) {
          stop.abort();
          break;
        }
        // The first event's previous value was written before the watched range, and has no event of its own.
        if (entries.length === 0 && before !== undefined) entries.push(entryOf(before));
        const last = entries.at(-1);
        if (type !== "DELETE") entries.push(entry);
        else if (last !== undefined) entries[entries.length - 1] = { ...last, deletedIn: entry.modRevision };
      }
      entries.splice(0, entries.length - earlierMax);
    }
  } catch (error) {
    // Aborting is the only way to end a watch, so that error is expected.
    if (!stop.signal.aborted) throw error;
  }
  return oldest;
}
