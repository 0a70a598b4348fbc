import { existsSync, writeFileSync } from "node:fs";
import { afterEach, describe, expect, it, vi } from "vitest";
import { CopyOutput, ring } from "../../src/backend/copy/copy-stream.js";
import { blockingCalls, SharedFile } from "../../src/backend/file/file-calls.js";
import { checksumsOf, readChunks } from "../../src/backend/file/files.js";
import { WritableFile } from "../../src/backend/file/writable-file.js";
import { LiveBackups } from "../../src/jobs/live-backups.js";
import { StreamedCopy } from "../../src/jobs/streamed-copy.js";
import { MvccError } from "../../src/mvcc-error.js";
import { removeScratch, scratchDirectory } from "../support/open.js";
import { buildJobs, follow, settle } from "./support.js";

afterEach(removeScratch);

const mib = ring.chunkBytes;
const pattern = (length: number): Buffer => Buffer.alloc(length, "0123456789abcdefghijklm");

async function collect(chunks: AsyncIterable<Uint8Array>): Promise<Buffer[]> {
  const all: Buffer[] = [];
  for await (const chunk of chunks) all.push(Buffer.from(chunk));
  return all;
}

function checksumsIn(path: string, sizeBytes: number): readonly number[] {
  const file = new WritableFile(path);
  const steps = checksumsOf(file.descriptor, sizeBytes);
  for (let step = steps.next(); ; step = steps.next()) {
    if (!step.done) continue;
    file.close();
    return step.value;
  }
}

describe("a streamed copy", () => {
  async function start(sizeBytes: number, chunks: number) {
    const [{ owner }, path, making] = [buildJobs(), `${scratchDirectory()}/spill`, Promise.withResolvers<void>()];
    const copy = new StreamedCopy(path, owner, "client");
    const started = copy.start(making.promise);
    copy.receive({ kind: "size", bytes: sizeBytes });
    await started;
    for (let chunk = 0; chunk < chunks; chunk++) copy.receive({ kind: "piece", bytes: mib });
    return { copy, owner, path, making };
  }

  it("spills what its ring cannot take, is read whole, and releases its file at the end", async () => {
    const content = pattern(4 * mib + 9);
    const { copy, owner, path, making } = await start(content.length, 3);
    for (const _ of [1, 2]) copy.applyPressure("spill");
    await settle();
    expect(owner.fileUses).toMatchObject([{ kind: "spill", purpose: "client", client: "client", bytes: mib + 9 }]);
    const output = new CopyOutput({ from: "", to: path, ring: copy.memory }, content.length);
    for (const part of [content.subarray(0, 7), content.subarray(7)]) output.write(part);
    expect(() => output.write(Uint8Array.of(1))).toThrow("a copy has as many bytes as it has announced");
    output.close();
    copy.receive({ kind: "overflow", checksums: checksumsIn(path, mib + 9) });
    making.resolve();
    const chunks = await collect(copy.chunks(mib / 2));
    expect([chunks.length, Buffer.concat(chunks).equals(content), owner.fileUses[0]?.isWritten]).toEqual([
      9,
      true,
      true,
    ]);
    await expect(collect(copy.chunks(1))).rejects.toThrow("a streamed copy is read once, from its start");
    copy.close();
    await expect.poll(() => [existsSync(path), owner.fileUses], { interval: 2 }).toEqual([false, []]);
    expect(copy.signal.reason).toMatchObject({
      code: "mvcc/copy-closed",
      message: "the copy was closed while it was read",
    });
  });

  it.each([
    [1, undefined],
    [2, { code: "mvcc/copy-stalled", message: "the client reads slowly while other work waits, and no room" }],
  ])("with %i unread pieces and no space to spill ends with %j", async (chunks, reason) => {
    const { copy, owner, making } = await start(9 * mib, chunks);
    vi.spyOn(owner, "acquire").mockRejectedValue(new MvccError({ code: "mvcc/no-space", path: "", reason: "no room" }));
    for (const pressure of ["end", "spill"] as const) {
      copy.applyPressure(pressure);
      await settle();
    }
    expect(copy.signal.aborted).toBe(false);
    copy.applyPressure("end");
    expect(copy.signal.reason).toEqual(reason && expect.objectContaining(reason));
    making.reject(new Error("stopped"));
    await settle();
    await expect(collect(copy.chunks(mib))).rejects.toThrow("stopped");
  });
});

it.each([
  [mib + 9, 0, [4, 4]],
  [mib + 9, 1, "the temporary copy has been corrupted on disk"],
  [mib, 0, "the temporary copy has been truncated"],
])("a copy of %i bytes with %i changed is read from its middle as %j", async (length, changed, expected) => {
  const [path, content] = [`${scratchDirectory()}/copy`, pattern(mib + 9)];
  writeFileSync(path, content);
  const checksums = checksumsIn(path, content.length);
  writeFileSync(path, content.fill(0, mib, mib + changed).subarray(0, length));
  const file = new SharedFile(blockingCalls, blockingCalls.open(path, "r"));
  const outcome = await collect(readChunks(file, { bytes: 4, fromByte: mib + 1, checksums })).catch(
    (error: Error) => error,
  );
  await file.close();
  expect(outcome).toMatchObject(
    typeof expected === "string"
      ? { code: "mvcc/copy-corrupt", message: expected }
      : [content.subarray(mib + 1, -4), content.subarray(-4)],
  );
  await expect(file.read(content, 0)).rejects.toMatchObject({
    code: "mvcc/copy-closed",
    message: "the file was closed while it was in use",
  });
});

it("a shared file syncs once at a time, reports a failed sync later, and closes after its operations", async () => {
  const [syncs, close] = [[] as PromiseWithResolvers<void>[], vi.fn(async () => {})];
  const sync = () => (syncs[syncs.push(Promise.withResolvers()) - 1] as PromiseWithResolvers<void>).promise;
  const file = new SharedFile({ ...blockingCalls, sync, close }, Promise.resolve(7));
  await file.startSync();
  const second = follow(file.startSync());
  expect([await second(), syncs.length]).toEqual(["pending", 1]);
  syncs[0]?.resolve();
  await second();
  const closed = follow(Promise.all([file.close(), file.close()]));
  expect([await closed(), close.mock.calls]).toEqual(["pending", []]);
  syncs[1]?.reject(new Error("EIO"));
  await expect(file.whenSynced()).rejects.toThrow("EIO");
  await closed();
  expect(close.mock.calls).toEqual([[7]]);
});

describe("a live backup", () => {
  function build(size = {}) {
    const jobs = buildJobs(size);
    const parts = { ...jobs.parts, checkpointBytes: 1, file: () => expect.unreachable() };
    return { ...jobs, live: new LiveBackups(parts as never) };
  }

  it.each([
    [1024, "checkpoint"],
    [1025, undefined],
  ])("with %i KiB of free pages beyond the used ones begins with %s", async (more, kind) => {
    const { live, size, job } = build({ pageBytes: 1024, pages: 20 + more, freePages: 10 + more });
    follow(live.open(size));
    await settle();
    expect(job()?.kind).toBe(kind);
  });

  it.each(["three incomplete checkpoints", "an unreadable file", "a stop"])(
    "is declined after %s, and holds nothing",
    async (cause) => {
      const { live, size, finish, owner, scheduler, job } = build();
      const opened = follow(live.open(size));
      await settle();
      expect(owner.fileUses).toMatchObject([{ kind: "live", purpose: "peer", bytes: 100_000 }]);
      if (cause === "a stop") await live.close(new Error("closed"));
      if (cause.startsWith("three")) expect([finish(), finish()]).toEqual(["checkpoint", "checkpoint"]);
      expect([
        finish({ isComplete: cause.endsWith("file") }),
        await opened(),
        owner.fileUses,
        live.isHolding,
        live.takeLastUnfinished(),
      ]).toEqual([undefined, undefined, [], false, false]);
      follow(live.open(size));
      await settle();
      scheduler.dispatch();
      expect(job()?.kind).toBe(cause === "a stop" ? undefined : "checkpoint");
    },
  );
});
