import type { LogIndex, Term } from "@quorate/common";
import { type Mvcc, type MvccError, openMvcc, type WriteTransaction } from "@quorate/mvcc";

// Started by mount-point.test.ts: compacts, defragments and writes, and prints the defragmentation's fault.
const store: Mvcc = openMvcc({ path: process.argv[2] ?? "", compactionRewriteBytes: 0 });

function apply(change: (transaction: WriteTransaction) => void): void {
  const transaction = store.begin({ index: (store.applied.index + 1) as LogIndex, term: 1 as Term });
  change(transaction);
  transaction.commit();
}

apply((transaction) => transaction.compact(store.revision));
await store.whenCompacted();
await store.defragment().catch(({ fault }: MvccError) => process.stdout.write(JSON.stringify(fault)));
apply((transaction) => transaction.put({ key: Buffer.from("later"), value: Buffer.from("1"), lease: undefined }));
await store.close();
