import type { CopyProgram, CopyRequest } from "@quorate/mvcc";
import { viewForEtcd } from "./etcd-view.js";
import { OwnDatabase } from "./own-database.js";
import { writeEtcdFile } from "./write-etcd-file.js";

/** Copies a store into a file that etcd's own tools read. */
export const etcdCopy: CopyProgram = {
  thread: new URL(
    import.meta.url.endsWith(".ts") ? "../dist/etcd-copy-worker.js" : "./etcd-copy-worker.js",
    import.meta.url,
  ),
  write: copyAsEtcd,
};

export function copyAsEtcd({ from, to }: CopyRequest): void {
  const database = new OwnDatabase(from);
  try {
    writeEtcdFile(viewForEtcd(database), to);
  } finally {
    database.close();
  }
}
