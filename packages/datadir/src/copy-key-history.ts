import type { LogIndex, Revision, Term } from "@quorate/common";
import { DatabaseBuilder } from "@quorate/mvcc";
import { DatadirError } from "./datadir-error.js";
import { checkStorageVersion, compactionOf, type EtcdDatabase, parseRecordKey, readMeta } from "./etcd-database.js";
import { keyTextOf } from "./record-key.js";

const mebibyte = 1024 * 1024;

/**
 * Builds a Quorate database that has only the history of some keys, with the source's revision and compaction.
 * @param paths `from` is the source's path, for error messages. `to` must not exist.
 * @param options `includes` gets each key as Latin-1. `pause` is awaited after each mebibyte, and can end the work by throwing.
 * @throws DatadirError; MvccError; the system's error. The file is incomplete then.
 */
export async function copyKeyHistory(
  source: EtcdDatabase,
  paths: Readonly<{ from: string; to: string }>,
  options: Readonly<{ includes(key: string): boolean; pause(): Promise<void> }>,
): Promise<void> {
  const meta = readMeta(source);
  checkStorageVersion(meta, paths.from);
  const builder = new DatabaseBuilder(paths.to, { cacheBytes: 8 * mebibyte });
  try {
    let [last, bytes] = [1, 0];
    for (const [key, record] of source.entries("key")) {
      const recordId = parseRecordKey(key);
      if (recordId === undefined) {
        throw new DatadirError({ code: "datadir/corrupt", path: paths.from, reason: "a record has no revision" });
      }
      last = recordId.main;
      // The copy keeps a sparse selection from holding on to the source's pages. An empty record only raises the revision.
      if (record.length > 0 && options.includes(keyTextOf(record))) {
        builder.add({ ...recordId, record: new Uint8Array(record) });
      }
      bytes += record.length;
      if (bytes < mebibyte) continue;
      bytes = 0;
      await options.pause();
    }
    const compactedRevision = compactionOf(meta) as Revision | undefined;
    builder.finish({
      applied: { index: 0 as LogIndex, term: 0 as Term },
      revision: Math.max(last, compactedRevision ?? 1) as Revision,
      compactedRevision,
      // The copy is only read, so the rows of an unfinished compaction may stay.
      finishedCompaction: compactedRevision,
    });
  } catch (error) {
    builder.abort();
    throw error;
  }
}
