import type { ByteString } from "../bytes/byte-string.js";
import { Refusal } from "../member/gateway.js";
import type { WatchAnswer } from "../member/messages.js";
import { type Entry, entryOf } from "../member/store.js";

/** A value that a key had. `deletedIn`: the revision that deleted the key with this value. */
export type PastEntry = Entry & Readonly<{ deletedIn?: string }>;

/**
 * Older values of a key, the newest first, and why there are no more of them; undefined when there may be. "created": of the
 * key as it is now; it may have been there before, and deleted.
 */
export type Past = Readonly<{ entries: readonly PastEntry[]; end: "created" | "compacted" | undefined }>;

type ReadAt = (key: ByteString, revision: number) => Promise<Entry | undefined>;

/** Reads what a key was before, step by step: just before each change lies the value that it replaced. */
export async function readPast(read: ReadAt, entry: Entry, steps: number): Promise<Past> {
  const entries: Entry[] = [];
  let current = entry;
  while (entries.length < steps) {
    try {
      const before = await read(entry.key, Number(current.modRevision) - 1);
      if (before === undefined) return { entries, end: "created" };
      entries.push(before);
      current = before;
    } catch (error) {
      if (error instanceof Refusal && error.message.includes("compacted")) return { entries, end: "compacted" };
      throw error;
    }
  }
  return { entries, end: undefined };
}

/** So many values from before a deletion are kept while the history is read; the newest ones stay. */
const earlierMax = 200;

type WatchFrom = (from: number, stop: AbortSignal) => AsyncIterable<WatchAnswer>;

/**
 * Reads what a key was before it was deleted and created again: from the oldest revision that is left up to `created`, the
 * revision in which the present key began. For a key that does not exist, `created` is undefined, and it reads to the present.
 * @param watch the changes of the key from a revision on, with the values that they replaced.
 */
export async function readBeforeCreation(watch: WatchFrom, created: string | undefined): Promise<readonly PastEntry[]> {
  const end = created === undefined ? Number.POSITIVE_INFINITY : Number(created);
  const entries: PastEntry[] = [];
  const oldest = await readLives(watch, 1, end, entries);
  // Where the present key began before the oldest revision, a watch would wait for the next change.
  if (oldest !== undefined && oldest < end) await readLives(watch, oldest, end, entries);
  return entries.reverse();
}

/** @returns the revision to begin with, when those before it are compacted. */
async function readLives(
  watch: WatchFrom,
  from: number,
  end: number,
  entries: PastEntry[],
): Promise<number | undefined> {
  const stop = new AbortController();
  let oldest: number | undefined;
  try {
    for await (const answer of watch(from, stop.signal)) {
      if (answer.canceled === true) {
        oldest = Number(answer.compact_revision ?? 0);
        if (oldest <= from) throw new Refusal(11, answer.cancel_reason ?? "");
        stop.abort();
      }
      // A progress notification: the watch has reached the present.
      if (answer.created !== true && answer.events === undefined) stop.abort();
      for (const { type, kv, prev_kv: before } of answer.events ?? []) {
        const entry = entryOf(kv ?? {});
        if (Number(entry.modRevision) >= end) {
          stop.abort();
          break;
        }
        // What was there at the oldest revision was written before it.
        if (entries.length === 0 && before !== undefined) entries.push(entryOf(before));
        const last = entries.at(-1);
        if (type !== "DELETE") entries.push(entry);
        else if (last !== undefined) entries[entries.length - 1] = { ...last, deletedIn: entry.modRevision };
      }
      entries.splice(0, entries.length - earlierMax);
    }
  } catch (error) {
    // A watch never ends by itself: it is ended here, and says so.
    if (!stop.signal.aborted) throw error;
  }
  return oldest;
}
