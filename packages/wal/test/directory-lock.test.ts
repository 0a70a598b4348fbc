import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { getEventListeners } from "node:events";
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { type LogFields, silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type DirectoryLock, lockDirectory, WalError } from "../src/index.js";
import { realClock, temporaryDirectory } from "./fixtures.js";

const script = fileURLToPath(new URL("lock-holder.ts", import.meta.url));

/** Another process that has the lock. */
function startHolder(directory: string, kind = "native"): Promise<ChildProcess> {
  const child = spawn(process.execPath, [script, directory, kind], { stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  return new Promise((resolve, reject) => {
    child.stdout.once("data", () => resolve(child));
    child.once("exit", () => reject(new Error("ended before it had the lock")));
  });
}

function ended(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => child.once("exit", () => resolve()));
}

async function faultOf(promise: Promise<unknown>): Promise<unknown> {
  return promise.then(
    () => undefined,
    (error: unknown) => (error instanceof WalError ? error.fault : error),
  );
}

describe("lockDirectory", () => {
  it("locks at once, leaves one small file that only its owner may read, and lets others in when released", async () => {
    const directory = temporaryDirectory();
    const ports = { clock: new SimulatedClock(), logger: silentLogger };
    const first = await lockDirectory(directory, ports);
    expect(readdirSync(directory)).toEqual(["lock"]);
    expect(statSync(first.path).size).toBe(0);
    expect(statSync(first.path).mode & 0o777).toBe(0o600);
    first.release();
    first.release();
    (await lockDirectory(directory, ports)).release();
  });

  it("waits for another process without blocking, says so once after ten seconds, and gets it when that one is killed", async () => {
    const directory = temporaryDirectory();
    const holder = await startHolder(directory);
    const clock = new SimulatedClock();
    const lines: [string, LogFields | undefined][] = [];
    const logger = {
      ...silentLogger,
      info: (message: string, fields?: LogFields) => void lines.push([message, fields]),
    };
    let lock: DirectoryLock | undefined;
    const locking = lockDirectory(directory, { clock, logger }, { reportedPath: "/data/member/snap/db" }).then(
      (got) => {
        lock = got;
      },
    );
    await clock.advance(9_900);
    expect(lines).toEqual([]);
    await clock.advance(20_000);
    expect(lines).toEqual([
      ["db file is flocked by another process, or taking too long", { path: "/data/member/snap/db", took: "10s" }],
    ]);
    expect(lock).toBeUndefined();
    const over = ended(holder);
    holder.kill("SIGKILL");
    await over;
    await clock.advance(50);
    await locking;
    expect(lock?.path).toBe(`${directory}/lock`);
    lock?.release();
    expect(clock.timerCount).toBe(0);
  });

  it("keeps a second lock of the same process waiting too, and gives up when told", async () => {
    const directory = temporaryDirectory();
    const clock = new SimulatedClock();
    const ports = { clock, logger: silentLogger };
    const first = await lockDirectory(directory, ports);
    const abort = new AbortController();
    const second = faultOf(lockDirectory(directory, ports, { signal: abort.signal }));
    await clock.advance(1000);
    abort.abort();
    expect(await second).toEqual({ code: "wal/lock-aborted", path: `${directory}/lock` });
    expect(clock.timerCount).toBe(0);
    expect(await faultOf(lockDirectory(directory, ports, { signal: abort.signal }))).toMatchObject({
      code: "wal/lock-aborted",
    });
    first.release();
  });

  it("takes over at once from a process that was killed, again and again", async () => {
    const directory = temporaryDirectory();
    for (let turn = 0; turn < 3; turn++) {
      const holder = await startHolder(directory);
      const over = ended(holder);
      holder.kill("SIGKILL");
      await over;
    }
    (await lockDirectory(directory, { clock: realClock, logger: silentLogger })).release();
  });

  it("excludes, and is excluded by, the SQLite lock of the server and of version 0.1.0", async () => {
    const directory = temporaryDirectory();
    const holder = await startHolder(directory, "sqlite");
    expect(await faultOf(lockDirectory(directory, {}, { wait: false }))).toMatchObject({ code: "wal/locked" });
    const over = ended(holder);
    holder.kill("SIGKILL");
    await over;
    const lock = await lockDirectory(directory, {}, { wait: false });
    readFileSync(lock.path); // Closing another descriptor of the file must not release the lock.
    const other = spawnSync(process.execPath, [script, directory, "sqlite"], { encoding: "utf8" });
    expect(other.stderr).toContain("SQLITE_BUSY");
    lock.release();
    await startHolder(directory, "sqlite");
  });

  it("warns of a long wait when it has no logger", async () => {
    const directory = temporaryDirectory();
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const clock = new SimulatedClock();
    const first = await lockDirectory(directory);
    const second = lockDirectory(directory, { clock });
    await clock.advance(11_000);
    expect(warn.mock.calls).toEqual([[`lockDirectory is waiting for another owner of ${directory}/lock`]]);
    first.release();
    await clock.advance(50);
    (await second).release();
  });

  it("says why a directory cannot be locked", async () => {
    const ports = { clock: new SimulatedClock(), logger: silentLogger };
    const directory = temporaryDirectory();
    expect(await faultOf(lockDirectory(`${directory}/none`, ports))).toMatchObject({
      code: "wal/lock-failed",
      reason: `the directory ${directory}/none does not exist`,
    });
    writeFileSync(`${directory}/lock`, "this is something else entirely, and longer than a header".repeat(20));
    expect(await faultOf(lockDirectory(directory, ports))).toMatchObject({
      code: "wal/lock-failed",
      path: `${directory}/lock`,
    });
    chmodSync(directory, 0o700);
  });
});

describe("lockDirectory with a signal", () => {
  it.each(["lock", "failure"])("stops listening after a %s", async (outcome) => {
    const { signal } = new AbortController();
    const cause = new Error("no locks here");
    const lockFile = () => {
      if (outcome === "failure") throw cause;
      return () => {};
    };
    const directory = temporaryDirectory();
    const result = await lockDirectory(directory, { lockFile }, { signal }).catch((error: unknown) => error);
    const path = `${directory}/lock`;
    expect(result).toMatchObject(outcome === "lock" ? { path } : { cause, fault: { path, reason: cause.message } });
    expect(getEventListeners(signal, "abort")).toEqual([]);
  });

  it("gives the signal's reason as the cause, and warns only through the logger that it has", async () => {
    const [abort, clock, info] = [new AbortController(), new SimulatedClock(), vi.fn()];
    const warn = vi.spyOn(process, "emitWarning");
    const ports = { clock, logger: { ...silentLogger, info }, lockFile: () => undefined };
    await clock.advance(7000);
    const waiting = lockDirectory("/data", ports, { signal: abort.signal });
    await clock.advance(10_000);
    abort.abort("stopping");
    await expect(waiting).rejects.toMatchObject({ cause: "stopping" });
    expect([info.mock.calls, warn.mock.calls]).toEqual([
      [[expect.any(String), { path: "/data/lock", took: "10s" }]],
      [],
    ]);
    await expect(lockDirectory("/data", ports, { wait: false })).rejects.toThrow("the directory is already in use");
  });
});
