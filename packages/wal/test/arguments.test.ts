import type { LogIndex } from "@quorate/common";
import { expect, it } from "vitest";
import { type Log, lockDirectory, openLog, openWal, type Wal } from "../src/index.js";
import { append, buildEntry, bytes, mustOpen, temporaryDirectory } from "./fixtures.js";

/** Has the wrong type for every parameter. */
const bad = null as never;
const done = (): void => {};
const snapshot = { index: 0 as LogIndex, data: bytes("") };

const rejection = (text: string, code = "argument/invalid") =>
  expect.objectContaining({ code, message: expect.stringContaining(text) });

it.each([
  ...["segmentBytesMax", "segmentsKept", "pendingBytesMax"].map((name) => [name, "a number"]),
  ...["thread", "lock", "isWhole", "unsafeNoSync"].map((name) => [name, "a boolean"]),
  ["directory", "a path"],
  ["metadata", "a Uint8Array"],
])("openWal requires options.%s to be %s", async (name, expected) => {
  const opening = mustOpen({ directory: temporaryDirectory(), [name]: bad });
  await expect(opening).rejects.toThrow(rejection(`options.${name} must be ${expected}`));
});

it("the functions that open or lock a directory name an invalid argument", async () => {
  const directory = temporaryDirectory();
  await expect(openWal(bad)).rejects.toThrow(rejection("options must be an object"));
  await expect(mustOpen({ directory, segmentBytesMax: 1.5 })).rejects.toThrow(
    "options.segmentBytesMax must be an integer",
  );
  await expect(openLog("")).rejects.toThrow(rejection("directory must be a path"));
  await expect(openLog(directory, bad)).rejects.toThrow(rejection("options must be an object"));
  await expect(lockDirectory("")).rejects.toThrow(rejection("directory must be a path"));
  await expect(lockDirectory(directory, {}, { wait: bad })).rejects.toThrow(
    rejection("options.wait must be a boolean"),
  );
});

const appendWith = (wal: Wal, fields: object) =>
  wal.append({ entries: [buildEntry(1)], mustSync: true, ...fields }, done);
const entryWith = (wal: Wal, fields: object) => appendWith(wal, { entries: [{ ...buildEntry(1), ...fields }] });
const walCalls: [message: string, call: (wal: Wal) => unknown][] = [
  ["batch must be an object", (wal) => wal.append(bad, done)],
  ["batch.entries must be an array", (wal) => appendWith(wal, { entries: bad })],
  ["an entry must be an object", (wal) => appendWith(wal, { entries: [bad] })],
  ["entry.index must", (wal) => entryWith(wal, { index: bad })],
  ["entry.data must", (wal) => entryWith(wal, { data: "text" })],
  ["entry.head must", (wal) => entryWith(wal, { head: "text" })],
  ["batch.state must", (wal) => appendWith(wal, { state: "text" })],
  ["batch.links must", (wal) => appendWith(wal, { links: bad })],
  ["batch.mustSync must be a boolean", (wal) => appendWith(wal, { mustSync: undefined })],
  ["snapshot must be an object", (wal) => appendWith(wal, { reset: bad })],
  ["use openLog for promises) must be a function", (wal) => wal.append({ entries: [], mustSync: true }, bad)],
  ["snapshot.index must", (wal) => wal.saveSnapshot({ ...snapshot, index: bad }, done)],
  ["snapshot.data must", (wal) => wal.saveSnapshot({ ...snapshot, data: bad }, done)],
  ["the callback", (wal) => wal.saveSnapshot(snapshot, bad)],
  ["upTo must", (wal) => wal.release(bad)],
];

it.each([false, true])("a WAL refuses invalid calls before any effect (thread: %s)", async (thread) => {
  const directory = temporaryDirectory();
  const { wal } = await mustOpen({ directory, thread });
  for (const [message, call] of walCalls) expect(() => call(wal)).toThrow(rejection(message));
  await append(wal, [], "state");
  await wal.close();
  const reopened = await mustOpen({ directory });
  await reopened.wal.close();
  expect(reopened.recovered).toMatchObject({ entries: [], snapshot: undefined });
});

it("a log with promises refuses invalid calls before any effect", async () => {
  await using log: Log = await openLog(temporaryDirectory(), { thread: false, segmentBytesMax: 1 << 16 });
  await log.append(["a", "b", "c"]);
  await log.saveSnapshot(2);
  const outOfRange = "argument/out-of-range";
  await expect(Reflect.apply(log.append, log, ["d", "e"])).rejects.toThrow(rejection("append takes one argument"));
  await expect(log.append(bad)).rejects.toThrow(rejection("data must"));
  await expect(log.saveSnapshot(3, bad)).rejects.toThrow(rejection("data must"));
  await expect(log.saveSnapshot(1)).rejects.toThrow(rejection("index must be at least 2", outOfRange));
  await expect(log.saveSnapshot(4)).rejects.toThrow(rejection("index must be at most 3", outOfRange));
  expect(() => log.entries(2)).toThrow(rejection("from must be at least 3", outOfRange));
  expect([log.lastIndex, log.snapshot]).toEqual([3, { index: 2, data: Buffer.alloc(0) }]);
});
