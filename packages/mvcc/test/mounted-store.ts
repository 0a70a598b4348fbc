import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import type { LogIndex, Term } from "@quorate/common";
import { type Mvcc, type MvccError, openMvcc, replaceDatabase, type WriteTransaction } from "@quorate/mvcc";

// Started by mount-point.test.ts: compacts, defragments and writes, and prints the defragmentation's fault.
const path = process.argv[2] ?? "";
const store: Mvcc = openMvcc({ path, compactionRewriteBytes: 0 });

function apply(change: (transaction: WriteTransaction) => void): void {
  const transaction = store.begin({ index: (store.applied.index + 1) as LogIndex, term: 1 as Term });
  change(transaction);
  transaction.commit();
}

apply((transaction) => transaction.compact(store.revision));
await store.whenCompacted();
await store.defragment().catch(({ fault }: MvccError) => process.stdout.write(JSON.stringify(fault)));
assert.throws(() => replaceDatabase({ path, by: `${path}.new` }), /is a mount point/);
assert.ok(existsSync(`${path}-wal`), "a refused replacement keeps SQLite's log");
apply((transaction) => transaction.put({ key: Buffer.from("later"), value: Buffer.from("1"), lease: undefined }));
await store.close();
