import { execFileSync } from "node:child_process";
import { pbkdf2 } from "node:crypto";
import {
  chownSync,
  closeSync,
  constants,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { type ConditionalStore, openObjectStore, type StorePurpose } from "../../src/index.js";
import { DirectorySlots, mountOf, parseMounts } from "../../src/store/directory-slots.js";
import { batchNamesMax } from "../../src/store/folder-calls.js";
import { names, objectStoreConformance, read } from "./conformance.js";

function open(): { store: ConditionalStore; root: string } {
  const parent = mkdtempSync(join(tmpdir(), "quorate-store-"));
  onTestFinished(() => rmSync(parent, { recursive: true }));
  const root = join(parent, "an archive");
  return { store: openObjectStore(pathToFileURL(root).href), root };
}

/** Starts a read that blocks in the kernel until the test ends, as a call into a share without its server does. */
function hang(purpose: StorePurpose): void {
  const { root } = open();
  mkdirSync(root);
  execFileSync("mkfifo", [join(root, "pipe")]);
  const store = openObjectStore(pathToFileURL(root).href, { purpose });
  const reading = read(store, "pipe").catch(() => {});
  onTestFinished(async () => {
    const writer = () => closeSync(openSync(join(root, "pipe"), constants.O_RDWR));
    const timer = setInterval(writer, 10);
    await reading.finally(() => clearInterval(timer));
  });
}

describe("DirectoryStore while more directories hang than Node's pool has threads", () => {
  beforeEach(async () => {
    for (const purpose of ["backup", "backup", "witness", "witness", "witness"] as const) hang(purpose);
    await promisify(pbkdf2)("the pool", "still works", 1, 8, "sha256");
  });

  objectStoreConformance(() => open().store);

  it("names the cause of a failure", async () => {
    const { store, root } = open();
    writeFileSync(root, "");
    await expect(store.put("a/b", Buffer.from("x"))).rejects.toThrow(/b: ENOTDIR: not a directory$/);
  });
});

it("is not blocked by a call that hangs in a mount which was made and detached between two operations", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const share = "31 20 0:40 / /share rw - nfs4 nas:/export rw";
  let mountinfo = share;
  const slots = new DirectorySlots(() => mountinfo);
  const run = <T>(call: () => Promise<T>) => slots.of("/share/witness", "witness")(call);
  await run(async () => {});
  mountinfo = `${share}\n32 31 0:41 / /share rw - fuse hung rw`;
  void run(() => new Promise(() => {}));
  await vi.advanceTimersByTimeAsync(2000);
  mountinfo = share;
  const call = vi.fn(async () => {});
  void run(call);
  await vi.advanceTimersByTimeAsync(1);
  expect(call).toHaveBeenCalled();
});

describe("mountOf", () => {
  const mounts = parseMounts(
    [
      "20 1 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw",
      "31 20 0:40 / /mnt/a\\040share rw - nfs4 nas:/export rw,vers=4.2",
      "32 31 0:41 / /mnt/a\\040share rw shared:2 master:3 - fuse.sshfs nas: rw",
    ].join("\n"),
  );

  it.each([
    ["/mnt/a share", "32", true],
    ["/mnt/a share/witness", "32", true],
    ["/mnt/a shared", "20", false],
  ])("finds the mount of %s", (directory, id, isNetworkShare) => {
    expect(mountOf(directory, mounts)).toMatchObject({ id, isNetworkShare });
  });
});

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
    for (const body of ["x", "y"]) await store.create("a/b", Buffer.from(body));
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

  /** Fills the folder `a` with links to one file, which are cheaper to make than files. */
  function fill(root: string, count: number): string[] {
    mkdirSync(join(root, "a"), { recursive: true });
    writeFileSync(join(root, "model"), "x");
    const all = Array.from({ length: count }, (_, n) => `a/${String(n).padStart(6, "0")}`);
    for (const name of all) linkSync(join(root, "model"), join(root, name));
    return all;
  }

  it("lists a folder of more than one batch in order, while entries come and go", async () => {
    const { store, root } = open();
    const all = fill(root, batchNamesMax + 100);
    const gone = [all[1000], all.at(-2)];
    const found: string[] = [];
    for await (const { name } of store.list("")) {
      if (found.push(name) > 1) continue;
      for (const one of gone) rmSync(join(root, one as string));
      writeFileSync(join(root, "a/later"), "x");
    }
    expect(found).toEqual([...all.filter((name) => !gone.includes(name)), "model"]);
  });

  it("fails a listing whose folder disappears", async () => {
    const { store, root } = open();
    fill(root, 300);
    const listing = async (): Promise<void> => {
      for await (const _ of store.list("a/")) if (existsSync(root)) renameSync(root, `${root} unmounted`);
    };
    await expect(listing()).rejects.toThrow(`cannot list ${root}/a/: ENOENT`);
  });

  it("lists a folder that was moved and linked, and fails while its target is missing", async () => {
    const { store, root } = open();
    await store.put("a/b/c", Buffer.from("x"));
    renameSync(join(root, "a/b"), `${root} moved`);
    symlinkSync(`${root} moved`, join(root, "a/b"));
    symlinkSync(".", join(root, "a/loop"));
    symlinkSync("nowhere", join(root, "latest"));
    expect(await names(store)).toEqual(["a/b/c:1"]);
    rmSync(`${root} moved`, { recursive: true });
    await expect(names(store)).rejects.toThrow("a/b: it is a symbolic link whose target is missing");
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
