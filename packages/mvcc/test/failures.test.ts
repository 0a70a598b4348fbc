import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import { type Mvcc, MvccError, openMvcc } from "../src/index.js";
import { breakWrites } from "./support/break-writes.js";
import {
  buildPorts,
  bytes,
  ManualClock,
  mustOpen,
  realClock,
  removeScratch,
  scratchDirectory,
} from "./support/open.js";
import { compact, everything, oneKey, put } from "./support/write.js";

afterEach(() => {
  vi.restoreAllMocks();
  removeScratch();
});

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => "done",
    (error: unknown) => (error instanceof MvccError ? error.fault.code : String(error)),
  );

function begin(): { clock: ManualClock; fatal: Error[]; store: Mvcc; path: string } {
  const clock = new ManualClock();
  const fatal: Error[] = [];
  const path = `${scratchDirectory()}/db`;
  const store = openMvcc({ path, storeThread: false }, buildPorts({ clock, fatal: (error) => fatal.push(error) }));
  return { clock, fatal, store, path };
}

describe("a store that cannot write", () => {
  it.each([
    ["SQLITE_FULL", "mvcc/no-space"],
    ["SQLITE_BUSY", "mvcc/locked"],
  ])("refuses what waits for the file on %s, serves the rest, and writes all of it later", async (code, fault) => {
    const { clock, fatal, store, path } = begin();
    const writes = breakWrites();
    put(store, "a", "1");
    await store.flush();
    writes.with(code);
    put(store, "a", "2");
    put(store, "b", "1");
    const refused = [store.flush(), store.backup(), store.hash()].map(codeOf);
    clock.advance(1000);
    expect(await Promise.all(refused)).toEqual([fault, fault, fault]);
    expect(store.range({ range: everything }).count).toBe(2);
    put(store, "a", "3");
    clock.advance(5000);
    expect(store.flushed.index).toBe(1);
    writes.with(undefined);
    clock.advance(1000);
    expect(store.flushed.index).toBe(4);
    expect(fatal).toEqual([]);
    await store.close();
    const again = openMvcc({ path, storeThread: false }, buildPorts());
    expect(again.range({ range: everything }).count).toBe(2);
    expect(again.history(2 as never, { revisionsMax: 9, bytesMax: 999 }).changes).toHaveLength(4);
    await again.close();
  });

  it("finishes a compaction that found no room, once there is some", async () => {
    const { clock, fatal, store } = begin();
    const writes = breakWrites();
    for (let i = 0; i < 50; i++) put(store, "a", String(i));
    compact(store, 40);
    await store.flush();
    writes.with("SQLITE_FULL");
    clock.advance(100);
    const compacted = store.whenCompacted();
    clock.advance(3000);
    writes.with(undefined);
    for (let i = 0; i < 20; i++) clock.advance(1000);
    expect(await codeOf(compacted)).toBe("done");
    expect(fatal).toEqual([]);
    await store.close();
  });

  it("can be closed, and reopens at its last flush, so that the later entries can be applied again", async () => {
    const { store, fatal, path } = begin();
    const writes = breakWrites();
    put(store, "a", "1");
    await store.flush();
    const flushed = store.range({ range: everything });
    writes.with("SQLITE_FULL");
    put(store, "b", "2");
    const unflushed = store.range({ range: everything });
    await store.close();
    expect(fatal).toEqual([]);

    writes.with(undefined);
    const again = openMvcc({ path, storeThread: false }, buildPorts());
    const contents = ({ revision, records }: typeof flushed) => [revision, records.map((one) => Buffer.from(one))];
    expect([again.applied.index, contents(again.range({ range: everything }))]).toEqual([1, contents(flushed)]);
    put(again, "b", "2");
    await again.flush();
    expect([again.flushed.index, contents(again.range({ range: everything }))]).toEqual([2, contents(unflushed)]);
    await again.close();
  });

  it.each([
    ["SQLITE_CORRUPT", "mvcc/corrupt"],
    ["SQLITE_IOERR_FSYNC", "mvcc/io"],
  ])("ends on %s", async (code, fault) => {
    const { fatal, store } = begin();
    const writes = breakWrites();
    writes.with(code);
    put(store, "a", "1");
    expect(await codeOf(store.flush())).toBe(fault);
    expect(fatal.map((error) => (error as MvccError).fault.code)).toEqual([fault]);
    writes.with(undefined);
    expect([await codeOf(store.flush()), await codeOf(store.checkpoint())]).toEqual([fault, fault]);
  });
});

describe("a backup", () => {
  it("that finds no room is refused and leaves nothing", async () => {
    const { store, path, fatal } = begin();
    put(store, "a", "1");
    await store.flush();
    breakWrites().with("SQLITE_FULL");
    expect(await codeOf(store.backup())).toBe("mvcc/no-space");
    expect(readdirSync(dirname(path)).filter((name) => name.includes("backup"))).toEqual([]);
    expect(fatal).toEqual([]);
  });

  it("tells what went wrong in its thread, by its code", async () => {
    const path = `${scratchDirectory()}/db`;
    const store = openMvcc({ path }, buildPorts({ clock: realClock }));
    put(store, "a", "1");
    const full = `const error = new Error("no room"); error.code = "ENOSPC"; throw error;`;
    const thread = new URL(`data:text/javascript,${encodeURIComponent(full)}`);
    expect(await codeOf(store.copy({ thread, write: () => {} }))).toBe("mvcc/no-space");
    expect(readdirSync(dirname(path)).filter((name) => name.includes("backup"))).toEqual([]);
    await store.close();
  });

  it("leaves neither name nor descriptor when it is closed in the middle of a read", async () => {
    const mvcc = mustOpen({}, buildPorts());
    put(mvcc, "a", "1".repeat(100_000));
    const copy = await mvcc.backup();
    const chunks = copy.chunks(4096)[Symbol.asyncIterator]();
    await chunks.next();
    copy.close();
    copy.close();
    await expect(chunks.next()).rejects.toThrow("closed");
    expect(mvcc.range({ range: oneKey("a") }).records[0]?.length).toBeGreaterThan(bytes("x").length);
    await mvcc.close();
  });
});
