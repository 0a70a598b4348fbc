import fs from "node:fs";
import promises from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { DatabaseFile } from "../../src/backend/file/database-file.js";
import { backgroundCalls, blockingCalls, openScratch } from "../../src/backend/file/file-calls.js";
import { checkIdentities, identifyDatabase } from "../../src/backend/file/file-identity.js";
import {
  holdFiles,
  makeDirectory,
  probeSpace,
  replaceFile,
  rewriteFile,
  syncFile,
} from "../../src/backend/file/files.js";
import { freedStepBytes, freeInSteps, reopenRemoved, safeFileSystems } from "../../src/backend/file/free-in-steps.js";
import { exemptLogIndexFromCopyOnWrite } from "../../src/backend/file/log-index.js";
import { fitSlice } from "../../src/backend/write/compaction-space.js";
import { follow, settle } from "../jobs/support.js";
import { ManualClock, removeScratch, scratchDirectory } from "../support/open.js";

afterEach(removeScratch);

// These tests use calls and files that only Linux has.
const onLinux = it.runIf(process.platform === "linux");

/** Spies on a function of Node, also for the modules that import it by name. */
function spyOn(module: object, name: string) {
  const spy = vi.spyOn(module as Record<string, (...given: never[]) => unknown>, name);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy;
}

function directoryWith(...names: string[]): string {
  const directory = fs.realpathSync(scratchDirectory());
  for (const name of names) fs.writeFileSync(`${directory}/${name}`, name);
  return directory;
}

describe.each(Object.entries({ backgroundCalls, blockingCalls }))("%s", (_, files) => {
  it("write, read, rename and list a private file, and ignore a failure to close or remove", async () => {
    const directory = directoryWith("scratch");
    const file = await files.open(`${directory}/a`, "wx+");
    const into = new Uint8Array(3);
    expect([
      await files.write(file, [Uint8Array.of(1), Uint8Array.of(2)], 1),
      await files.read(file, into, 1),
      ...into,
    ]).toEqual([2, 2, 1, 2, 0]);
    await files.sync(file);
    await files.rename(`${directory}/a`, `${directory}/b`);
    for (const descriptor of [file, await openScratch(files, `${directory}/scratch`), 999_999])
      await files.close(descriptor);
    await files.remove(directory);
    expect([
      await files.list(directory),
      fs.statSync(`${directory}/b`).mode & 0o777,
      await files.freeBytes("/none/db"),
    ]).toEqual([["b"], 0o600, undefined]);
    await expect(files.sync(999_999)).rejects.toThrow("EBADF");
  });
});

onLinux("a file is replaced without the companions of either, and every changed directory is synced", () => {
  const directory = directoryWith("db", "db-wal", "db-shm", "db-journal", "other");
  const synced: string[] = [];
  spyOn(fs, "fsyncSync").mockImplementation((file) =>
    synced.push(fs.readlinkSync(`/proc/self/fd/${file}`).replace(directory, ".")),
  );
  for (const _ of [1, 2]) makeDirectory(`${directory}/a/b`);
  for (const name of ["new", "new-wal"]) fs.writeFileSync(`${directory}/a/${name}`, name);
  syncFile(`${directory}/a/new`);
  expect(synced.splice(0)).toEqual(["./a", ".", "./a/new", "./a"]);
  replaceFile({ path: `${directory}/db`, by: `${directory}/a/new` });
  expect([fs.readdirSync(directory, { recursive: true }).sort(), fs.readFileSync(`${directory}/db`, "utf8")]).toEqual([
    ["a", "a/b", "db", "other"],
    "new",
  ]);
  replaceFile({ path: `${directory}/db`, by: `${directory}/other` });
  expect(synced).toEqual([".", ".", "./a", ".", "."]);
  spyOn(fs, "linkSync").mockImplementation(() => {
    throw Object.assign(new Error(), { code: "EXDEV" });
  });
  const rejection = { code: "mvcc/mount-point", message: expect.stringContaining("mount its directory instead") };
  expect(() => replaceFile({ path: `${directory}/db`, by: "" })).toThrow(expect.objectContaining(rejection));
});

it("a file is rewritten with its own bytes, also when writes are short, and held files are closed", () => {
  const path = `${directoryWith("abc")}/abc`;
  const written: unknown[] = [];
  const write = spyOn(fs, "writeSync").mockImplementation((_, bytes: Buffer, from: number, length, position) => {
    written.push(`${bytes.toString("latin1", from, from + 1)}${length}@${position}`);
    return 1;
  });
  for (const length of [2, 9]) rewriteFile(path, length);
  write.mockRestore();
  expect(written).toEqual(["a2@0", "b1@1", "a3@0", "b2@1", "c1@2"]);
  const close = spyOn(fs, "close");
  holdFiles(path, `${path}.none`)();
  expect(close).toHaveBeenCalledOnce();
});

it("a test write of 1 MiB is synced and leaves nothing", () => {
  const [directory, write] = [directoryWith(), spyOn(fs, "writeFileSync")];
  probeSpace(`${directory}/probe`);
  expect([write.mock.lastCall?.slice(1), fs.readdirSync(directory)]).toMatchObject([
    [{ length: 1 << 20 }, { mode: 0o600, flush: true }],
    [],
  ]);
});

it("a database counts as removed if its log is, but not if a lookup fails", () => {
  const directory = directoryWith("db", "db-wal", "alone");
  const files = identifyDatabase(`${directory}/db`);
  for (const name of ["db", "db-wal"]) fs.rmSync(`${directory}/${name}`);
  fs.symlinkSync("db", `${directory}/db`);
  expect(() => checkIdentities(files)).toThrow(
    /db-wal or its directory was removed.*; put it back before the next start/,
  );
  expect([identifyDatabase(`${directory}/alone`).length, identifyDatabase(`${directory}/alone/below`)]).toEqual([
    1,
    [],
  ]);
});

it.each([
  [80, 10, false],
  [79, 10, true],
  [18, 3, true],
  [0, 1, true],
])("a slice of a compaction with %i bytes free has %i rows", (free, rows, isShortOfSpace) => {
  const wanted = { path: `${directoryWith("db", "db-wal")}/db`, rows: 10, pageBytes: 1 };
  expect([fitSlice(wanted, () => free), fitSlice({ ...wanted, path: "/none" }, () => 0)]).toEqual([
    { rows, isShortOfSpace },
    { rows: 10, isShortOfSpace: false },
  ]);
});

describe("the descriptor of a database", () => {
  const chunk = 256 * 1024;
  it.each([
    [chunk - 1, 9e9, [], undefined],
    [2 * chunk, 9e9, [0, chunk], 2 * chunk],
    [3 * chunk, chunk, [0], undefined],
  ])("with %i bytes and a bound of %d is preloaded at %j", async (fileBytes, bytesMax, positions, restBytes) => {
    const read = vi.fn(async (_: number, __: Uint8Array, ___: number) => 0);
    const file = new DatabaseFile(`${directoryWith("db")}/db`, { ...blockingCalls, read });
    const loaded = file.preload({ fileBytes, bytesMax });
    const { preloading } = file;
    expect(preloading?.restBytes).toBe(restBytes);
    await Promise.all([loaded, preloading?.ended]);
    expect([read.mock.calls.map(([, , position]) => position), file.preloading]).toEqual([positions, undefined]);
    await file.close();
  });

  it("is closed once, after its reads, and cannot be opened again", async () => {
    const file = new DatabaseFile(`${directoryWith("db")}/db`);
    const reading = Promise.withResolvers<number>();
    const close = vi.spyOn(backgroundCalls, "close");
    vi.spyOn(backgroundCalls, "read").mockReturnValue(reading.promise);
    void file.read(new Uint8Array(1), 0);
    const closed = Promise.all([file.close(), file.close()]);
    await settle();
    expect(close).not.toHaveBeenCalled();
    reading.resolve(1);
    await closed;
    file.hold();
    expect(close).toHaveBeenCalledOnce();
    expect(() => file.descriptor).toThrow(
      expect.objectContaining({ code: "mvcc/closed", message: "the database file is closed" }),
    );
  });
});

describe("a removed file", () => {
  function openRemoved(size: number, type = safeFileSystems[0]): number {
    const path = `${directoryWith("db")}/db`;
    fs.truncateSync(path, size);
    const descriptor = fs.openSync(path, "r");
    fs.rmSync(path);
    spyOn(promises, "statfs").mockResolvedValue({ type });
    return descriptor;
  }

  onLinux.each([
    [freedStepBytes + 1, 0xef53, {}, true],
    [freedStepBytes, 0xef53, {}, false],
    [freedStepBytes + 1, 0x6969, {}, false],
    ...["nlink", "dev", "ino"].map((field): [number, number, object, boolean] => [
      freedStepBytes + 1,
      0xef53,
      { [field]: -1 },
      false,
    ]),
  ])(
    "of %i bytes on a file system of type %i is reopened if it is still the same (%j): %s",
    async (size, type, changes, isReopened) => {
      const descriptor = openRemoved(size, type);
      const handle = { stat: async () => ({ ...fs.fstatSync(descriptor), ...changes }), close: vi.fn() };
      spyOn(promises, "open").mockResolvedValue(handle);
      expect([await reopenRemoved(descriptor), handle.close.mock.calls.length]).toEqual([
        isReopened ? handle : undefined,
        Object.keys(changes).length,
      ]);
      fs.closeSync(descriptor);
    },
  );

  onLinux.each([true, false])(
    "shrinks with rests of twice the work, unless another descriptor stays open for two seconds: %s",
    async (isShared) => {
      const [descriptor, clock, sizes] = [openRemoved(3 * freedStepBytes), new ManualClock(), [] as number[]];
      const file = await reopenRemoved(descriptor);
      const fd = file?.fd ?? -1;
      if (!isShared) fs.closeSync(descriptor);
      const handle = {
        fd,
        stat: async () => fs.fstatSync(fd),
        truncate: (size: number) => sizes.push(size / freedStepBytes),
        datasync: () => clock.advance(50),
      };
      const startMs = clock.monotonicMs();
      const freed = follow(freeInSteps({ ...handle, close: async () => file?.close() } as never, clock));
      while ((await freed()) === "pending" && file?.fd !== -1) clock.advance(100);
      expect([sizes, clock.monotonicMs() - startMs]).toEqual(isShared ? [[], 2000] : [[2, 1], 300]);
      if (isShared) fs.closeSync(descriptor);
    },
  );
});

onLinux.each([
  [0x9123683e, false, ""],
  [0x9123683e, true, "db-shm"],
  [0xef53, false, "db-shm"],
])(
  "the index of SQLite's log is emptied only on Btrfs (type %i), and only if nobody has it open: %s",
  (type, isOpen, content) => {
    const directory = directoryWith("db", "db-shm");
    fs.symlinkSync("db", `${directory}/link`);
    const other = isOpen ? fs.openSync(`${directory}/db-shm`, "r") : undefined;
    spyOn(fs, "statfsSync").mockReturnValue({ type });
    exemptLogIndexFromCopyOnWrite(`${directory}/link`);
    if (other !== undefined) fs.closeSync(other);
    expect(fs.readFileSync(`${directory}/db-shm`, "utf8")).toBe(content);
  },
);
