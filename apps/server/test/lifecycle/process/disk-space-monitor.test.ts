import { readdirSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { RealClock, silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import type { SpaceFiles } from "../../../src/ports/space-files.js";
import { DiskSpaceMonitor } from "../../../src/lifecycle/process/disk-space-monitor.js";
import { scratchDirectory } from "./scratch.js";

const megabyte = 1_048_576;
const plenty = 1000 * megabyte;
const spare = "/data/spare-room";

/** What a file system says is free, and what a write finds. */
type Disk = { reported: number | undefined; real: number };

function build(disks: { "/data"?: Disk; "/log"?: Disk }) {
  const state = { nowMs: 0, looks: 0, writes: 0, stall: Promise.resolve() };
  const files = new Map<string, number>();
  const said: string[] = [];
  const diskOf = (directory: string): Disk => disks[directory as "/log"] ?? { reported: plenty, real: plenty };
  const spaceFiles: SpaceFiles = {
    measure: async (directory) => {
      state.looks += 1;
      await state.stall;
      const { reported } = diskOf(directory);
      return reported === undefined ? undefined : { freeBytes: reported, sizeBytes: 2 * plenty };
    },
    write: async (path, bytes) => {
      state.writes += 1;
      const { real } = diskOf(dirname(path));
      files.set(path, Math.min(bytes, real));
      return bytes <= real ? "written" : "no-space";
    },
    size: async (path) => files.get(path),
    remove: async (path) => void files.delete(path),
  };
  const start = async (): Promise<DiskSpaceMonitor> => {
    const room = new DiskSpaceMonitor(["/data", "/log"], {
      clock: { monotonicMs: () => state.nowMs, wallMs: () => 0, after: () => ({ cancel: () => {} }) },
      logger: {
        ...silentLogger,
        error: (message, fields) => said.push(`${message}: ${String(fields?.path)}`),
        info: (message) => said.push(message),
      },
      spaceFiles,
    });
    await room.start();
    return room;
  };
  return { state, files, said, start };
}

describe("DiskSpaceMonitor", () => {
  it("keeps a spare file, removes it for a start on a full disk, and makes it again when there is space", async () => {
    const disk = { reported: plenty, real: plenty };
    const { files, said, start } = build({ "/log": disk });
    await start();
    expect([[...files], said]).toEqual([[[spare, 4 * megabyte]], []]);
    Object.assign(disk, { reported: 0, real: 0 });
    const room = await start();
    expect([room.hasFreeSpace(), [...files]]).toEqual([false, []]);
    expect(said).toEqual(["the disk is full; writes are refused until there is room: /log"]);
    Object.assign(disk, { reported: plenty, real: plenty });
    await room.check();
    expect([room.hasFreeSpace(), [...files.keys()]]).toEqual([true, [spare]]);
    expect(said.at(-1)).toBe("the disk has room again; writes are taken");
  });

  it("looks once a second, and only once while the disk stalls", async () => {
    const { state, start } = build({});
    const room = await start();
    const { looks } = state;
    for (let count = 0; count < 100; count++) room.hasFreeSpace();
    expect(state.looks).toBe(looks);
    state.stall = new Promise(() => {});
    for (let count = 0; count < 100; count++) {
      state.nowMs += 1000;
      expect(room.hasFreeSpace()).toBe(true);
    }
    expect(state.looks).toBe(looks + 1);
  });

  it.each([0, 4096, undefined])("takes writes where a figure of %s bytes is contradicted", async (reported) => {
    const { state, said, start } = build({ "/log": { reported, real: plenty } });
    const room = await start();
    const { writes } = state;
    for (; state.nowMs < 59_000; state.nowMs += 1000) await room.check();
    expect([room.hasFreeSpace(), said, state.writes]).toEqual([true, [], writes]);
  });

  it("finds out by writing when a disk that always reports zero fills up and is freed", async () => {
    const disk = { reported: 0, real: plenty };
    const { state, start } = build({ "/log": disk });
    const room = await start();
    for (const [real, afterMs] of [
      [0, 60_000],
      [plenty, 5000],
    ] as const) {
      disk.real = real;
      state.nowMs += afterMs;
      await room.check();
      expect(room.hasFreeSpace()).toBe(real > 0);
    }
  });

  it("starts without a spare file where a quota is used up that no figure shows", async () => {
    const disk = { reported: plenty, real: megabyte };
    const { files, start } = build({ "/data": disk });
    await start();
    expect([...files]).toEqual([]);
    files.set(spare, 4 * megabyte);
    disk.real = 0;
    await start();
    expect([...files]).toEqual([]);
  });

  it("leaves only the spare file on a real disk", async () => {
    const directory = scratchDirectory();
    await new DiskSpaceMonitor([directory], { clock: new RealClock(), logger: silentLogger }).start();
    expect(readdirSync(directory)).toEqual(["spare-room"]);
    expect(statSync(join(directory, "spare-room")).size).toBe(4 * megabyte);
  });
});

it.each([
  [plenty / 10, 60],
  [5e9, 12],
  [1e12, 6],
])("checks disks with %d bytes free %d times a minute", async (reported, times) => {
  const { state, start } = build({ "/data": { reported: 1e12, real: plenty }, "/log": { reported, real: plenty } });
  const room = await start();
  state.looks = 0;
  while (state.nowMs < 60_000) {
    state.nowMs += 500;
    room.hasFreeSpace();
    await new Promise(setImmediate);
  }
  expect(state.looks).toBe(2 * times);
});
