import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type LogIndex, type MemberId, silentLogger, silentMeter, type Term } from "@quorate/common";
import type { SnapshotSink } from "@quorate/common/internal";
import { type Mvcc, openMvcc } from "@quorate/mvcc";
import { emptyConfState, type RaftInput } from "@quorate/raft";
import { SimulatedClock } from "@quorate/testkit";
import { afterEach, describe, expect, it } from "vitest";
import { noopObserver } from "../../src/contract/core-options.js";
import { encodeSnapshotHeader } from "../../src/snapshot/snapshot-header.js";
import { SnapshotReceiver } from "../../src/snapshot/snapshot-receiver.js";

const clock = new SimulatedClock();
const two = 2n as MemberId;
const ended: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  for (const end of ended.splice(0).reverse()) await end();
});

function openStore(path: string): Mvcc {
  const fatal = (error: Error): void => {
    throw error;
  };
  const mvcc = openMvcc({ path, storeThread: false }, { clock, logger: silentLogger, meter: silentMeter, fatal });
  ended.push(() => mvcc.close());
  return mvcc;
}

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-receiver-"));
  ended.push(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

/** The bytes of a database that has applied this entry. */
async function buildImage(index: number): Promise<Buffer> {
  const store = openStore(`${scratch()}/db`);
  const transaction = store.begin({ index: index as LogIndex, term: 3 as Term });
  transaction.put({ key: Buffer.from("k"), value: Buffer.alloc(5000, "v"), lease: undefined });
  transaction.commit();
  const backup = await store.backup();
  const chunks: Uint8Array[] = [];
  for await (const chunk of backup.chunks(65_536)) chunks.push(chunk);
  backup.close();
  return Buffer.concat(chunks);
}

const headerOf = (index: number, copyId = 1): Uint8Array =>
  encodeSnapshotHeader({
    copyId,
    message: {
      kind: "snapshot",
      term: 4 as Term,
      snapshot: {
        index: index as LogIndex,
        term: 3 as Term,
        confState: { ...emptyConfState, voters: [1n as MemberId, two] },
        data: new Uint8Array(0),
      },
    },
  });

function buildReceiver(writesHere: boolean) {
  const directory = scratch();
  const databasePath = `${directory}/db`;
  const mvcc = openStore(databasePath);
  const pushed: RaftInput[] = [];
  const known = { committed: 5, freeBytes: 1e12 };
  const receiver = new SnapshotReceiver(
    {
      state: { mvcc },
      progress: {
        get commit() {
          return known.committed as LogIndex;
        },
      },
      inputQueue: { push: (input) => pushed.push(input) },
    },
    { databasePath, hasStoreThread: !writesHere },
    { clock, logger: silentLogger, observe: noopObserver, measureFreeBytes: async () => known.freeBytes },
  );
  const begin = (header: Uint8Array, size: number, from = two): SnapshotSink => {
    const sink = receiver.begin(from, header, size);
    if (sink === undefined) throw new Error("it was refused");
    return sink;
  };
  const files = (): string[] => readdirSync(directory).filter((name) => name.includes(".snap.db"));
  return { receiver, begin, files, pushed, mvcc, known, directory };
}

describe.each([{ writesHere: true }, { writesHere: false }])("receiving with %o", ({ writesHere }) => {
  it("notifies the core once the whole database is stored under its index", async () => {
    const image = await buildImage(70);
    const { begin, files, pushed } = buildReceiver(writesHere);
    const sink = begin(headerOf(70), image.length);
    await sink.write(image.subarray(0, 3000));
    expect([files(), pushed]).toEqual([["0000000000000046.snap.db.part"], []]);
    await sink.write(image.subarray(3000));
    await sink.finish();
    expect(files()).toEqual(["0000000000000046.snap.db"]);
    expect(pushed).toMatchObject([
      { kind: "message", from: two, message: { kind: "snapshot", snapshot: { index: 70 } } },
    ]);
  });

  it.each([
    ["takes over a converted file", 70, ["0000000000000046.snap.db"]],
    ["discards a converted file of another entry", 71, []],
  ])("%s", async (_, index, kept) => {
    const image = await buildImage(70);
    const { begin, files, pushed, directory } = buildReceiver(writesHere);
    const converted = join(directory, "etcd-converted.snap.db.part");
    writeFileSync(converted, image);
    const sink = begin(headerOf(index), image.length);
    await sink.moveFrom?.(converted);
    if (kept.length === 0) await expect(sink.finish()).rejects.toThrow("not of the entry");
    else await sink.finish();
    expect([files(), pushed.length]).toEqual([kept, kept.length]);
    for (const name of kept) expect(readFileSync(join(directory, name)).equals(image)).toBe(true);
  });

  it("resumes an interrupted transfer only for the same copy", async () => {
    const image = await buildImage(70);
    const { begin, files } = buildReceiver(writesHere);
    const first = begin(headerOf(70), image.length);
    await first.write(image.subarray(0, 6000));
    first.abort();
    const second = begin(headerOf(70), image.length);
    expect(second.receivedBytes).toBe(6000);
    second.abort();
    expect(begin(headerOf(70, 2), image.length).receivedBytes).toBe(0);
    const third = begin(headerOf(70), image.length, 3n as MemberId);
    expect(third.receivedBytes).toBe(0);
    await third.write(image);
    await third.finish();
    expect(files()).toEqual(["0000000000000046.snap.db"]);
  });

  it("discards a transfer that has failed its checksum, so that the next attempt starts over", async () => {
    const image = await buildImage(70);
    const { begin, files, pushed } = buildReceiver(writesHere);
    const first = begin(headerOf(70), image.length);
    await first.write(Buffer.from(image).fill(7, image.length - 100));
    first.abort({ isCorrupt: true });
    const second = begin(headerOf(70), image.length);
    expect([second.receivedBytes, pushed]).toEqual([0, []]);
    await second.write(image);
    await second.finish();
    expect([files(), pushed.length]).toEqual([["0000000000000046.snap.db"], 1]);
  });

  it("writes nothing of a snapshot that would fill the disk", async () => {
    const image = await buildImage(70);
    const { begin, files, known } = buildReceiver(writesHere);
    known.freeBytes = image.length + 1_000_000;
    await expect(begin(headerOf(70), image.length).write(image)).rejects.toThrow("of free space");
    expect(files()).toEqual([]);
  });

  it("discards a transfer in progress when another begins", async () => {
    const image = await buildImage(70);
    const { begin, files, pushed } = buildReceiver(writesHere);
    const old = begin(headerOf(60), image.length);
    const writing = old.write(image).then(() => old.finish());
    const next = begin(headerOf(70), image.length);
    await expect(writing).rejects.toThrow("discarded");
    await next.write(image);
    await next.finish();
    expect([files(), pushed.length]).toEqual([["0000000000000046.snap.db"], 1]);
  });

  it("rejects a snapshot that is corrupt, or does not match its announced index or size", async () => {
    const image = await buildImage(70);
    const { begin, files, pushed } = buildReceiver(writesHere);
    const cases: [Uint8Array, Uint8Array, number, string][] = [
      [headerOf(71), image, image.length, "not of the entry"],
      [headerOf(72), Buffer.alloc(9000, "no database "), 9000, "mvcc/foreign-file"],
      [headerOf(73), image.subarray(0, 8192), 8192, "mvcc/corrupt"],
    ];
    for (const [header, bytes, size, reason] of cases) {
      const sink = begin(header, size);
      await sink.write(bytes);
      await expect(sink.finish()).rejects.toThrow(reason);
    }
    await expect(begin(headerOf(74), 10).write(image)).rejects.toThrow("more bytes");
    await expect(begin(headerOf(75), 10).finish()).rejects.toThrow("fewer bytes");
    expect(pushed).toEqual([]);
    expect(files().every((name) => name.endsWith(".part"))).toBe(true);
  });

  it("rejects a snapshot that it does not need, and has its progress reported to the leader", () => {
    const { receiver, pushed, files } = buildReceiver(writesHere);
    expect(receiver.begin(two, headerOf(5), 100)).toBeUndefined();
    expect(pushed).toMatchObject([{ kind: "message", message: { kind: "snapshot", snapshot: { index: 5 } } }]);
    expect(receiver.begin(two, Buffer.from("garbage that is nothing"), 100)).toBeUndefined();
    expect(receiver.begin(two, new Uint8Array(0), 100)).toBeUndefined();
    expect([pushed.length, files()]).toEqual([1, []]);
  });

  it("keeps a complete snapshot until the database has passed its index", async () => {
    const image = await buildImage(70);
    const { receiver, begin, files, mvcc, directory } = buildReceiver(writesHere);
    const foreign = "0000000000000009.snap.db";
    writeFileSync(`${directory}/${foreign}`, "an operator's file");
    writeFileSync(`${directory}/0000000000000008.snap.db.part`, "of an earlier time");
    const sink = begin(headerOf(70), image.length);
    await sink.write(image);
    await sink.finish();
    begin(headerOf(80), 100);
    const listed = () => expect.poll(files, { timeout: 20_000 });
    await listed().toEqual([foreign, "0000000000000046.snap.db", "0000000000000050.snap.db.part"]);
    mvcc.markApplied({ index: 75 as LogIndex, term: 3 as Term });
    receiver.installed();
    await listed().toEqual([foreign, "0000000000000050.snap.db.part"]);
    receiver.stop();
    await listed().toEqual([foreign]);
  });

  it("rejects a third snapshot while two wait to be installed", async () => {
    const { receiver, begin, pushed } = buildReceiver(writesHere);
    receiver.installing();
    receiver.installing();
    expect([receiver.begin(two, headerOf(70), 1), pushed]).toEqual([undefined, []]);
    receiver.installed();
    await begin(headerOf(70), 1).write(Uint8Array.of(1));
  });
});
