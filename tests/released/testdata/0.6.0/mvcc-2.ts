import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LogIndex, Revision, Term } from "@quorate/common";
import { decodeChange, openMvcc, prefixRange, readKey, readRange } from "@quorate/mvcc";

const directory = mkdtempSync(`${tmpdir()}/store-`);
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (bytes?: Uint8Array): string => new TextDecoder().decode(bytes);

const store = openMvcc({ path: `${directory}/db` });
let index = store.applied.index as number;
const nextEntry = () => ({ index: ++index as LogIndex, term: 1 as Term });

// One log entry, one transaction, one revision.
const first = store.begin(nextEntry());
first.put({ key: bytes("fruit/apple"), value: bytes("red"), lease: undefined });
first.put({ key: bytes("fruit/pear"), value: bytes("green"), lease: undefined });
const committed = first.commit();
console.log("revision", committed.revision, "changes", committed.changes.length);

const second = store.begin(nextEntry());
second.deleteRange({ kind: "key", key: bytes("fruit/pear") }, { wantPrevious: false });
second.commit();

const fruit = prefixRange("fruit/");
console.log("now", readRange(store, { range: fruit, limit: 10 }).count);
console.log("before", text(readKey(store, bytes("fruit/pear"), 2 as Revision)?.value));
const events = store.history(2 as Revision, { revisionsMax: 10, bytesMax: 1e6 }).changes.map(decodeChange);
console.log("since", events.map((event) => `${event.kind} ${text(event.key)}`).join());

await store.checkpoint(); // up to here the log may be dropped
console.log("durable", store.durable.index);
await store.close();
rmSync(directory, { recursive: true });
