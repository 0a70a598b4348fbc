import { type ChildProcess, fork } from "node:child_process";
import { closeSync, openSync, writeSync } from "node:fs";
import { Pacing } from "@quorate/common/internal";
import { afterEach, describe, expect, it } from "vitest";
import { type Mvcc, openMvcc } from "../../src/index.js";
import { entriesOf, putAll } from "../support/fragment.js";
import { buildPorts, realClock, removeScratch, scratchDirectory } from "../support/open.js";
import { compactFully, put } from "../support/write.js";

const children: ChildProcess[] = [];
afterEach(() => {
  for (const child of children.splice(0)) child.kill();
  removeScratch();
});

/** Another process that tries to have a database for itself. @returns what asks it to try, and tells the answer. */
function startOther(): (path: string) => Promise<unknown> {
  const child = fork(new URL("take-over.ts", import.meta.url), { execArgv: [] });
  children.push(child.setMaxListeners(0));
  return (path) =>
    new Promise((resolve, reject) => {
      child.once("message", resolve);
      child.once("exit", () => reject(new Error("the other process has ended")));
      child.send(path);
    });
}

async function readSome(store: Mvcc): Promise<void> {
  const backup = await store.backup();
  for await (const _ of backup.chunks(4096)) break;
  backup.close();
}

/** Writes a backup of the store into a file, as a member that receives one does. */
async function copyInto(path: string, store: Mvcc): Promise<string> {
  const backup = await store.backup();
  const file = openSync(path, "w");
  for await (const chunk of backup.chunks(65_536)) writeSync(file, chunk);
  closeSync(file);
  backup.close();
  return path;
}

describe("the lock on the database file", () => {
  it.each([true, false])("outlasts all that a store does to its files (with a thread: %s)", async (storeThread) => {
    const path = `${scratchDirectory()}/db`;
    const open = (at: string): Mvcc =>
      openMvcc(
        { path: at, storeThread, compactionSleepMs: 0, preloadBytes: 1e9 },
        buildPorts({ clock: realClock, pacing: new Pacing({ clock: realClock }) }),
      );
    const takeOver = startOther();
    const before = open(path);
    for (let i = 0; i < 600; i++) put(before, `a${i}`, "1".repeat(1000)); // enough to be preloaded
    await before.close();
    const store = open(path); // an existing file takes another way than a new one
    const other = open(`${path}2`);
    put(other, "b", "2");
    const steps: readonly [string, () => unknown][] = [
      ["opening", () => {}],
      ["a checkpoint", () => store.checkpoint()],
      [
        "a large write",
        () =>
          putAll(
            store,
            entriesOf(1000, () => ({})),
          ),
      ],
      ["a write-back", () => store.checkpoint()],
      ["a backup", () => readSome(store)],
      ["a live backup", () => store.liveBackup().then((live) => live?.verified.then(() => live.close()))],
      ["a hash", () => store.hash()],
      ["a compaction", () => compactFully(store, store.revision)],
      ["a defragmentation", () => store.defragment()],
      ["the installation of another file", async () => store.install(await copyInto(`${path}3`, other))],
      ["a backup of that", () => readSome(store)],
    ];
    for (const [step, run] of steps) {
      await run();
      put(store, "k", step);
      await store.flush();
      expect(await takeOver(path), `after ${step}`).toBe("database is locked");
    }
    await other.close();
    await store.close();
    expect(await takeOver(path)).toBe("it is free");
  });
});
