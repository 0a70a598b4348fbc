import { BoltWriter } from "@quorate/bbolt";
import type { CopyProgram } from "@quorate/mvcc";
import { CopyOutput, type CopyRequest, isCorruptionError } from "@quorate/mvcc/internal";
import { viewForEtcd } from "./etcd-view.js";
import { QuorateDatabase } from "./quorate-database.js";
import { writeBuckets, writeEtcdFile } from "./write-etcd-file.js";

/** Copies a store into a file that etcd's own tools read. */
export const etcdCopy: CopyProgram = {
  thread: new URL(
    import.meta.url.endsWith(".ts") ? "../dist/etcd-copy-worker.js" : "./etcd-copy-worker.js",
    import.meta.url,
  ),
  write: copyAsEtcd,
};

export function copyAsEtcd(request: CopyRequest): void {
  using database = openSource(request);
  // With a ring buffer, the copy is streamed to another thread instead of being written to a file.
  if (request.ring === undefined) writeEtcdFile(viewForEtcd(database), request.to);
  else streamEtcdFile(database, request);
}

/** Rethrows corruption as the original `MvccError`, which is the only form that the store recognizes. */
function openSource({ from, ring }: CopyRequest): QuorateDatabase {
  try {
    // `isFrozen` promises that the history is only appended to during the copy.
    return new QuorateDatabase(from, { isFrozen: ring !== undefined });
  } catch (error) {
    throw isCorruptionError((error as Error).cause) ? (error as Error).cause : error;
  }
}

/** The first pages of the file say where it ends, so its layout is computed from the lengths of the records first. */
function streamEtcdFile(database: QuorateDatabase, request: CopyRequest): void {
  let metaPages: readonly Uint8Array[] = [];
  const keepMetaPages = (_: number, chunks: readonly Uint8Array[]): void => {
    metaPages = chunks;
  };
  const { bytes } = writeBuckets(
    viewForEtcd(database),
    new BoltWriter({ write: keepMetaPages }, { isLayoutOnly: true }),
    database.recordLayout(),
  );
  const output = new CopyOutput(request, bytes);
  try {
    for (const chunk of metaPages) output.write(chunk);
    const write = (position: number, chunks: readonly Uint8Array[]): void => {
      if (position > 0) for (const chunk of chunks) output.write(chunk);
    };
    writeBuckets(viewForEtcd(database), new BoltWriter({ write }));
  } finally {
    output.close();
  }
}
