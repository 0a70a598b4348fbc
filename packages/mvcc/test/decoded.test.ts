import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import type { LeaseId, LogIndex, Revision, Term } from "@quorate/common";
import { describe, expect, it, onTestFinished } from "vitest";
import { type DecodedEvent, decodeChange, decodeEvents, openMvcc, readKey, readRange, WatchHub } from "../src/index.js";

const key = Uint8Array.of(0, 255, 1);
const range = { kind: "key", key } as const;
const lease = -7587870152021180417n as LeaseId;

/** Puts an empty value at revision 2, `value` with a lease at 3, and deletes the key at 4. */
function buildHistory(value: Uint8Array) {
  const directory = mkdtempSync(`${tmpdir()}/decoded-`);
  const store = openMvcc({ path: `${directory}/db`, storeThread: false });
  onTestFinished(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });
  const changes = [new Uint8Array(0), value, undefined].flatMap((put, index) => {
    const transaction = store.begin({ index: (index + 1) as LogIndex, term: 1 as Term });
    if (put === undefined) transaction.deleteRange(range, { wantPrevious: false });
    else transaction.put({ key, value: put, lease: index === 1 ? lease : undefined });
    return transaction.commit().changes.map(decodeChange);
  });
  const first = { key, value: new Uint8Array(0), createRevision: 2, modRevision: 2, version: 1, lease: undefined };
  const second = { key, value, createRevision: 2, modRevision: 3, version: 2, lease };
  const events = [
    { kind: "put", key, revision: 2, entry: first, previous: undefined },
    { kind: "put", key, revision: 3, entry: second, previous: first },
    { kind: "delete", key, revision: 4, previous: second },
  ];
  return { store, changes, first, second, events };
}

describe.each([1, 200, 20_000])("decoded values of %i bytes", (length) => {
  const value = Uint8Array.from({ length }, (_, index) => index + 1);

  it("are read at each revision, from memory and from the file, as copies", async () => {
    const { store, first, second } = buildHistory(value);
    for (let round = 0; round < 2; round++) {
      expect(readKey(store, key, 2 as Revision)).toEqual(first);
      readKey(store, key, 3 as Revision)?.value.fill(0);
      const result = readRange(store, { range, revision: 3 as Revision });
      expect(result).toEqual({ revision: 4, count: 1, more: false, entries: [second] });
      expect(readKey(store, key)).toBeUndefined();
      await store.flush();
    }
  });

  it("are in the changes of commits and of the history", () => {
    const { store, changes, events } = buildHistory(value);
    expect(changes).toEqual(events);
    const history = store.history(2 as Revision, { revisionsMax: 10, bytesMax: 1e6 });
    expect(history.changes.map(decodeChange)).toEqual(events);
  });

  it.each([true, false])("are in the events of a watcher (previous: %s)", (previous) => {
    const { store, events } = buildHistory(value);
    const hub = new WatchHub<undefined>(store);
    const seen: DecodedEvent[] = [];
    hub.add({
      handle: undefined,
      range,
      startRevision: 2 as Revision,
      filters: { noPut: false, noDelete: false },
      previous,
      sink: { isFull: false, deliver: (_, batch) => seen.push(...decodeEvents(batch)) > 0, compacted: () => {} },
    });
    expect(hub.advance(10)).toBe("idle");
    expect(seen).toEqual(previous ? events : events.map((event) => ({ ...event, previous: undefined })));
  });
});
