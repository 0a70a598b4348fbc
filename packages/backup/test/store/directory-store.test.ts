import { execFileSync } from "node:child_process";
import {
  chownSync,
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ObjectStore, openObjectStore } from "../../src/index.js";
import { names, objectStoreConformance } from "./conformance.js";

function open(): { store: ObjectStore; root: string } {
  const parent = mkdtempSync(join(tmpdir(), "quorate-store-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const root = join(parent, "an archive");
  return { store: openObjectStore(pathToFileURL(root).href), root };
}

describe("DirectoryStore", () => {
  objectStoreConformance(() => open().store);

  it("creates nothing when it reads, and files for the owner only when it writes", async () => {
    const { store, root } = open();
    await names(store);
    expect(existsSync(root)).toBe(false);
    await store.put("a/b", Buffer.from("x"));
    expect(["", "a", "a/b"].map((name) => statSync(join(root, name)).mode & 0o777)).toEqual([0o700, 0o700, 0o600]);
  });

  it("leaves no temporary file after a creation", async () => {
    const { store, root } = open();
    for (const body of ["x", "y"]) await store.create?.("a/b", Buffer.from(body));
    expect(readdirSync(join(root, "a"))).toEqual(["b"]);
  });

  it("gives what it adds to the owner of the existing objects", async () => {
    const { store, root } = open();
    await store.put("a/b", Buffer.from("x"));
    const owner = process.getuid?.() || 65_534;
    chownSync(join(root, "a"), owner, -1);
    await store.put("a/c/d", Buffer.from("x"));
    expect(["a/c", "a/c/d"].map((name) => statSync(join(root, name)).uid)).toEqual([owner, owner]);
  });

  it.each(["", "/", "/inner"])("keeps an archive that it begins in another user's directory%s", async (suffix) => {
    const parent = dirname(open().root);
    const self = process.getuid?.();
    chownSync(parent, self || 65_534, -1);
    const store = openObjectStore(pathToFileURL(parent + suffix).href);
    for (const name of ["a/b", "c"]) await store.put(name, Buffer.from("x"));
    expect(["a", "a/b", "c"].map((name) => statSync(join(parent + suffix, name)).uid)).toEqual([self, self, self]);
  });

  it("removes abandoned temporary files, but not those in use", async () => {
    const { store, root } = open();
    mkdirSync(root);
    for (const name of [".upload-old", ".upload-new"]) writeFileSync(join(root, name), "x");
    utimesSync(join(root, ".upload-old"), 1, 1);
    await store.put("a", Buffer.from("x"));
    expect(readdirSync(root).sort()).toEqual([".upload-new", "a"]);
  });

  it("names the path and the cause of a failure", async () => {
    const { store, root } = open();
    writeFileSync(root, "");
    await expect(store.put("a/b", Buffer.from("x"))).rejects.toThrow(
      `cannot write ${root}/a/b: ENOTDIR: not a directory`,
    );
  });

  it("can be aborted in calls that hang, and leaves the thread pool usable", async () => {
    const { store, root } = open();
    mkdirSync(root);
    // Opening a pipe blocks until it has a writer, as a call into a stalled file system does.
    execFileSync("mkfifo", [join(root, "pipe")]);
    const abort = new AbortController();
    const reads = Array.from({ length: 8 }, () => store.get("pipe", abort.signal)[Symbol.asyncIterator]().next());
    expect((await stat(root)).isDirectory()).toBe(true);
    abort.abort(new Error("stopped"));
    expect((await Promise.allSettled(reads)).map(({ status }) => status)).toEqual(Array(8).fill("rejected"));
    const writer = openSync(join(root, "pipe"), constants.O_RDWR);
    await names(store);
    closeSync(writer);
  });
});
