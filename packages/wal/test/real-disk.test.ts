import { syncBuiltinESMExports } from "node:module";
import fs, { mkdirSync, readFileSync, rmSync, statSync, symlinkSync } from "node:fs";
import { diskConformance } from "@quorate/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { identifyFile, RealDisk } from "../src/real-disk.js";
import { temporaryDirectory } from "./fixtures.js";

diskConformance("real", () => ({ disk: new RealDisk(), directory: temporaryDirectory() }));

describe("RealDisk", () => {
  it("makes files that only their owner may read, and directories likewise", () => {
    const directory = temporaryDirectory();
    const disk = new RealDisk();
    disk.makeDirectory(`${directory}/a`);
    disk.open(`${directory}/a/file`, "create").close();
    expect(statSync(`${directory}/a`).mode & 0o777).toBe(0o700);
    expect(statSync(`${directory}/a/file`).mode & 0o777).toBe(0o600);
  });

  it("says how much of a file has its space, and how much is holes", () => {
    const path = `${temporaryDirectory()}/file`;
    const file = new RealDisk().open(path, "create");
    file.allocate(1 << 20);
    expect(file.size()).toBe(1 << 20);
    expect(file.allocatedBytes()).toBe(0);
    file.write(0, [new Uint8Array(1 << 20)]);
    file.sync((failure) => expect(failure).toBeUndefined());
    expect(file.allocatedBytes()).toBeGreaterThanOrEqual(1 << 20);
    file.close();
  });

  it("writes bytes that lie in shared memory", () => {
    const path = `${temporaryDirectory()}/file`;
    const bytes = new Uint8Array(new SharedArrayBuffer(8));
    bytes.set([1, 2, 3]);
    const file = new RealDisk().open(path, "create");
    file.write(0, [bytes.subarray(0, 2)]);
    file.write(2, [bytes.subarray(2, 3), bytes.subarray(0, 1)]);
    file.close();
    expect([...readFileSync(path)]).toEqual([1, 2, 3, 1]);
  });

  it("passes on the system's error", () => {
    const directory = temporaryDirectory();
    mkdirSync(`${directory}/target`);
    symlinkSync(`${directory}/target`, `${directory}/link`);
    rmSync(`${directory}/target`, { recursive: true });
    expect(() => new RealDisk().list(`${directory}/link`)).toThrow("ENOENT");
    expect(() => new RealDisk().open(directory, "write")).toThrow("EISDIR");
  });
});

describe("the system calls of RealDisk", () => {
  function spyOn<Name extends "writeSync" | "writevSync" | "fsyncSync" | "fdatasyncSync" | "closeSync">(name: Name) {
    const spy = vi.spyOn(fs, name as "closeSync");
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
    return spy;
  }

  function create() {
    const path = `${temporaryDirectory()}/file`;
    const file = new RealDisk().open(path, "create");
    onTestFinished(() => file.close());
    return { path, file };
  }

  it("continue a write that the system has cut short", () => {
    const { path, file } = create();
    const { writeSync } = fs;
    const oneByte = (descriptor: number, bytes: Uint8Array, from: number, length: number, position: number) => {
      expect(from + length).toBe(bytes.length);
      return writeSync(descriptor, bytes, from, 1, position);
    };
    spyOn("writeSync").mockImplementation(oneByte as never);
    const firstByte = (descriptor: number, [bytes]: [Uint8Array], position: number) =>
      writeSync(descriptor, bytes, 0, 1, position);
    spyOn("writevSync").mockImplementation(firstByte as never);
    file.write(1, [Uint8Array.of(1, 2, 3)]);
    file.write(4, [Uint8Array.of(4, 5, 6), Uint8Array.of(7, 8)]);
    expect([...readFileSync(path)]).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8]);
  });

  it("sync a file's metadata only after its size was set, until that has succeeded", () => {
    const { file } = create();
    const calls: unknown[] = [];
    const fsync = spyOn("fsyncSync").mockImplementation(() => void calls.push("all"));
    spyOn("fdatasyncSync").mockImplementation(() => void calls.push("data"));
    const sync = () => file.sync((failure) => failure && calls.push(failure));
    sync();
    file.allocate(10);
    expect(file.descriptorIfSizeSynced).toBeUndefined();
    sync();
    file.allocate(10);
    expect(file.descriptorIfSizeSynced).toBeTypeOf("number");
    sync();
    file.truncate(5);
    const error = new Error("EIO");
    for (const thrown of [error, "text"]) {
      fsync.mockImplementationOnce(() => {
        throw thrown;
      });
      sync();
    }
    sync();
    const wrapped = expect.objectContaining({ code: "wal/write-failed", message: "text" });
    expect(calls).toEqual(["data", "all", "data", error, wrapped, "all"]);
  });

  it("sync a directory and close it, and close a file only once", () => {
    const { file } = create();
    const [fsync, close] = [spyOn("fsyncSync"), spyOn("closeSync")];
    new RealDisk().syncDirectory(temporaryDirectory());
    expect([fsync.mock.calls.length, close.mock.calls]).toEqual([1, fsync.mock.calls]);
    file.close();
    file.close();
    expect(close).toHaveBeenCalledTimes(2);
  });

  it("read into a spare buffer only if it is long enough", () => {
    const { file } = create();
    file.write(0, [Uint8Array.of(1, 2, 3)]);
    const spare = new Uint8Array(2);
    expect(file.read(1, 2, spare).buffer).toBe(spare.buffer);
    expect([file.read(0, 3, spare), spare]).toEqual([Uint8Array.of(1, 2, 3), Uint8Array.of(2, 3)]);
  });

  it("tell a missing file from one that cannot be looked up", () => {
    const { path } = create();
    symlinkSync(`${path}.loop`, `${path}.loop`);
    expect([identifyFile(`${path}.none`), identifyFile(`${path}/below`)]).toEqual([undefined, undefined]);
    expect(() => identifyFile(`${path}.loop`)).toThrow("ELOOP");
  });
});
