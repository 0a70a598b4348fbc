import type { FileCall } from "./file-calls.js";
import type { Entry, NameFilter } from "./folder-calls.js";

const entriesPerCall = 256;
const slash = 0x2f;

/** Makes system calls once the store's limit of concurrent calls allows. */
export type InSlot = <T>(work: (file: FileCall) => Promise<T>) => Promise<T>;

/**
 * The selected entries of a folder in ascending order, a few at a time, in memory that does not depend on the folder's size.
 *
 * A file system returns entries in hash order, so one pass may miss a new segment and find the next, which would look
 * like a gap. A listing therefore determines `filter.last` in a separate first pass. The later passes find every file
 * created before that one.
 */
export async function* readFolder(
  path: string,
  filter: NameFilter & Readonly<{ last: string }>,
  call: InSlot,
): AsyncGenerator<(readonly [name: string, entry: Entry])[]> {
  // `above` is the last name read so far. Each pass reads the next names after it, separated by slashes.
  for (let above = ""; above < filter.last;) {
    const { names, hasMore } = await call((file) => file("firstNames", path, { ...filter, above }));
    const text = Buffer.from(names.buffer, names.byteOffset, names.length);
    try {
      for (let at = 0; at < text.length;) {
        const batch: string[] = [];
        while (at < text.length && batch.length < entriesPerCall) {
          const end = text.indexOf(slash, at);
          const name = text.toString("utf8", at, end);
          at = end + 1;
          // A folder that changes may return a name twice. Only root can read the lost+found of a volume.
          if (name !== above && name !== "lost+found") batch.push(name);
          above = name;
        }
        const entries = await call((file) => file("entries", path, batch));
        yield batch.map((name, n) => [name, entries[n]]);
      }
    } finally {
      // The garbage collector would let many batches pile up.
      names.buffer.transfer(0);
    }
    if (!hasMore) return;
  }
}
