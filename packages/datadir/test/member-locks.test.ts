import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { FileLocks } from "@quorate/common/internal";
import { lockFileWithSqlite } from "@quorate/mvcc/internal";
import { fileLocks } from "@quorate/wal/internal";
import { expect, it, onTestFinished, vi } from "vitest";
import { lockEtcd, lockFile, tryLockDatabase } from "../src/member-locks.js";

const withoutKoffi = new FileLocks("not a module");

function etcdFiles() {
  const member = mkdtempSync(join(tmpdir(), "quorate-locks-"));
  onTestFinished(() => rmSync(member, { recursive: true }));
  const [database, segment] = [join(member, "snap/db"), join(member, "wal/0-0.wal")];
  for (const name of ["snap", "wal"]) mkdirSync(join(member, name));
  for (const path of [database, segment]) writeFileSync(path, "");
  return { database, segment, lock: join(member, "lock") };
}

// flock(1), which takes the same lock as bbolt, is a program of Linux.
it.runIf(process.platform === "linux")("waits for bbolt's lock, and then keeps its owner out", async () => {
  const files = etcdFiles();
  const owner = spawn("flock", [files.database, "sh", "-c", "echo; cat"]);
  await once(owner.stdout, "data");
  expect(tryLockDatabase(files)).toBeUndefined();
  expect(() => lockEtcd(files)).toThrow("datadir/in-use");
  owner.stdin.end();
  await once(owner, "exit");
  const canStart = (): boolean => spawnSync("flock", ["-n", files.database, "true"]).status === 0;
  const readers = [lockEtcd(files), lockEtcd(files)];
  expect([canStart(), tryLockDatabase({ ...files, isExclusive: true })]).toEqual([false, undefined]);
  for (const unlock of readers) unlock();
  expect(canStart()).toBe(true);
});

it("notices an etcd that holds only its WAL, as during its own defragmentation", () => {
  const files = etcdFiles();
  const unlock = lockFile(files.segment);
  expect(tryLockDatabase(files)).toBeUndefined();
  unlock?.();
  lockEtcd({ ...files, isExclusive: true })();
});

it("refuses etcd's files without koffi, but not a snapshot", () => {
  const files = etcdFiles();
  using _ = vi.spyOn(fileLocks, "lockBoltFile").mockImplementation((...given) => withoutKoffi.lockBoltFile(...given));
  expect(() => tryLockDatabase(files)).toThrow(/cannot tell whether etcd is running.*koffi/);
  writeFileSync(files.database, Buffer.alloc(4096 + 32));
  expect(tryLockDatabase(files)).toBeDefined();
});

it("locks a member's directory without koffi, against an owner that has it", () => {
  const { lock } = etcdFiles();
  const substitute = () => withoutKoffi.lockOwn(lock, lockFileWithSqlite);
  const native = () => lockFile(lock);
  for (const [first, second] of [
    [substitute, native],
    [native, substitute],
  ] as const) {
    const unlock = first();
    expect([typeof unlock, second()]).toEqual(["function", undefined]);
    unlock?.();
  }
});
