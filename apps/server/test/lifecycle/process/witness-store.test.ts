import fs, { chmodSync, cpSync, existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "@quorate/tests-harness";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { lazyWitnessStore } from "../../../src/lifecycle/process/lazy-witness-store.js";

const s3 = { endpoint: undefined, region: undefined, usesPathStyle: undefined };
const { signal } = new AbortController();
const name = `${"0a".repeat(16)}/1`;

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), "quorate-witness-"));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

describe("lazyWitnessStore", () => {
  it("creates an object once, and makes no call after it is closed", async () => {
    const store = lazyWitnessStore(`file://${directory()}`, s3);
    expect(await store.read(name, signal)).toBeUndefined();
    expect(await store.create(name, Buffer.from("first"), signal)).toBe(true);
    expect(await store.create(name, Buffer.from("second"), signal)).toBe(false);
    expect(String(await store.read(name, signal))).toBe("first");
    store.close();
    await expect(store.read(name, signal)).rejects.toThrow("closed");
  });

  it("identifies a directory also after a change of its permissions, and tells it from a copy", async () => {
    const [root, copy] = [directory(), directory()];
    const marksOf = (path: string) => lazyWitnessStore(`file://${path}`, s3).identify(name, signal);
    expect(await marksOf(root)).toEqual([]);
    await lazyWitnessStore(`file://${root}`, s3).create(name, Buffer.from("x"), signal);
    const marks = await marksOf(root);
    const shared = async (path: string) => (await marksOf(path)).filter((mark) => marks.includes(mark));
    // The file system's clock is coarse.
    await until("a copy with a later time", async () => {
      cpSync(root, copy, { recursive: true, preserveTimestamps: true });
      return (await shared(copy)).length === 0;
    });
    chmodSync(join(root, name), 0o640);
    expect(await shared(root)).toHaveLength(1);
  });

  it("tells a directory from a copy that has got the same inode number, as ext4 hands it out again", async () => {
    const root = directory();
    const store = lazyWitnessStore(`file://${root}`, s3);
    await store.create(name, Buffer.from("x"), signal);
    const marks = await store.identify(name, signal);
    const original = statSync(join(root, name));
    const copy = { ...original, ctimeMs: original.ctimeMs + 1, birthtimeMs: original.ctimeMs + 1 };
    const stat = vi.spyOn(fs, "stat");
    onTestFinished(() => stat.mockRestore());
    stat.mockImplementation(((_: string, done: (error: null, found: object) => void) => done(null, copy)) as never);
    expect(new Set([...marks, ...(await store.identify(name, signal))]).size).toBe(4);
  });

  it("reads at most 4 KiB", async () => {
    const store = lazyWitnessStore(`file://${directory()}`, s3);
    await store.create(name, Buffer.alloc(4096), signal);
    await store.create(`${name}0`, Buffer.alloc(4097), signal);
    expect(await store.read(name, signal)).toHaveLength(4096);
    await expect(store.read(`${name}0`, signal)).rejects.toThrow("too large");
  });

  it("fails if its directory is missing, and does not create it", async () => {
    const root = join(directory(), "share");
    const store = lazyWitnessStore(`file://${root}`, s3);
    const message = `${root}: the directory does not exist; create it, or mount its share`;
    await expect(store.read(name, signal)).rejects.toThrow(message);
    await expect(store.create(name, Buffer.from("x"), signal)).rejects.toThrow(message);
    expect(existsSync(root)).toBe(false);
  });

  it.each([
    ["/shared", "the witness URL must be s3://bucket/prefix or file:///absolute/path"],
    ["file:///a?b", "the witness URL must not have a query"],
    ["s3://visible:visible@bucket", "the witness URL must not contain credentials"],
  ])("rejects each call for the URL %s", async (url, message) => {
    const store = lazyWitnessStore(url, s3);
    await expect(store.read(name, signal)).rejects.toThrow(message);
    await expect(store.create(name, Buffer.from("x"), signal)).rejects.toThrow(message);
  });
});
