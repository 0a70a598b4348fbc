import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { LogIndex, Revision, Term } from "@quorate/common";
import { buildOwnDatabase, openDatabaseFile } from "@quorate/datadir";
import {
  decodeChange,
  decodeRecord,
  type KeyValue,
  type Mvcc,
  openKeyValueStore,
  openMvcc,
  readRange,
} from "@quorate/mvcc";
import { findCorruption } from "@quorate/mvcc/internal";
import type { HistoryRevision, KeyEvent, KeyState } from "@quorate/testkit/internal";
import type { PastStates } from "./past-states.js";
import { SimFailure } from "./sim-failure.js";
import { latin1 } from "./truth.js";

/** What the cluster has done in the whole run. */
type History = Readonly<{ revisions: readonly HistoryRevision[]; past: PastStates }>;

const range = { kind: "span", start: new Uint8Array(0), end: undefined } as const;
const allKeys = { key: "", end: "\u0100" };
const storeOptions = { storeThread: false, cacheBytes: 200_000, compactionSleepMs: 0 };
const applied = { index: 1 as LogIndex, term: 1 as Term };

/**
 * Restores a snapshot that a client has received during the run. It must have the cluster's keys and history
 * up to its revision, and the later changes must lead from it to the cluster's final state.
 */
export async function checkRestored(snapshot: Uint8Array, scratch: string, history: History): Promise<void> {
  const directory = mkdtempSync(join(scratch, "restored-"));
  const [from, path] = [join(directory, "snapshot"), join(directory, "db")];
  writeFileSync(from, snapshot);
  const source = openDatabaseFile(from);
  try {
    buildOwnDatabase(source, { from, to: path }, { applied, cacheBytes: storeOptions.cacheBytes });
  } finally {
    source.close();
  }
  const store = openMvcc({ ...storeOptions, path });
  try {
    await store.whenCompacted();
    checkContent(store, history);
  } finally {
    await store.close();
  }
  await rollForward(path, history);
  mustEqual("the result of its verification", findCorruption(path), []);
}

function checkContent(store: Mvcc, { revisions, past }: History): void {
  const oldest = (store.compactedRevision || 1) as Revision;
  mustEqual("its keys", readRange(store, { range }).entries.map(stateOf), past.at(store.revision).range(allKeys));

  const cursor = store.openRange({ range, revision: oldest });
  const records: Uint8Array[] = [];
  while (records.length < cursor.count) records.push(...cursor.next({ maxRecords: 5, maxBytes: 10_000 }).records);
  cursor.close();
  mustEqual(`its keys at revision ${oldest}`, records.map(decodeRecord).map(stateOf), past.at(oldest).range(allKeys));

  for (const { revision, events } of between(revisions, oldest, store.revision)) {
    const { changes } = store.history(revision as Revision, { revisionsMax: 1, bytesMax: 1e9 });
    const found = changes
      .map(decodeChange)
      .map((one) => [latin1(one.key), one.kind === "put" ? latin1(one.entry.value) : undefined]);
    mustEqual(`revision ${revision}`, found, events.map(pairOf));
  }
}

/** Uses the file as a program does that embeds the store. It has no leases. */
async function rollForward(path: string, { revisions, past }: History): Promise<void> {
  await using store = openKeyValueStore(path, { ...storeOptions, values: "bytes" });
  const watch = store.watch();
  for (const { revision, events } of between(revisions, store.revision, Number.POSITIVE_INFINITY)) {
    await store.transaction((writer) => {
      for (const event of events) {
        if (event.kind === "put") writer.put(event.key, Buffer.from(event.value, "latin1"));
        else writer.delete(event.key);
      }
    });
    mustEqual("the revision of a later change", store.revision, revision);
    for (const event of events) {
      const { key, value } = (await watch.next()).value;
      mustEqual(`an event of revision ${revision}`, [key, value && latin1(value)], pairOf(event));
    }
    if (revision % 50 === 0) await store.compact(revision);
  }
  const found = store.list().map((entry) => ({ ...entry, value: latin1(entry.value) }));
  const expected = past.at(revisions.at(-1)?.revision ?? store.revision).range(allKeys);
  mustEqual(
    "its final keys",
    found,
    expected.map(({ lease: _, ...state }) => state),
  );
}

const between = (revisions: readonly HistoryRevision[], after: number, last: number): HistoryRevision[] =>
  revisions.filter(({ revision }) => revision > after && revision <= last);

const pairOf = (event: KeyEvent) => [event.key, event.kind === "put" ? event.value : undefined];

function stateOf(entry: KeyValue): KeyState {
  return { ...entry, key: latin1(entry.key), value: latin1(entry.value), lease: entry.lease ?? 0n };
}

function mustEqual(what: string, found: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(found, expected)) throw new SimFailure("snapshots restore", `one differs in ${what}`);
}
