import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterEach, describe, expect, it } from "vitest";
import { createLogger } from "../src/index.js";
import type { LogRotation } from "../src/rotated-files.js";
import { RotatingFile } from "../src/rotating-file.js";

const directories: string[] = [];
afterEach(() => {
  for (const directory of directories.splice(0)) rmSync(directory, { recursive: true, force: true });
});

const keepAll: LogRotation = { bytesMax: 10, daysMax: 0, filesMax: 0, isLocalTime: false, isCompressed: false };
const startMs = Date.UTC(2026, 0, 2, 3, 4, 5, 678);

function open(changes: Partial<LogRotation> = {}) {
  const directory = mkdtempSync(join(tmpdir(), "rotating-"));
  directories.push(directory);
  const path = join(directory, "etcd.log");
  const clock = { nowMs: startMs, wallMs: () => clock.nowMs };
  const read = (name: string): string => readFileSync(join(directory, name), "utf8");
  return { directory, path, clock, read, open: () => new RotatingFile(path, { ...keepAll, ...changes }, { clock }) };
}

describe("RotatingFile", () => {
  it("creates its directory, as in etcd", () => {
    const { directory, clock, read } = open();
    new RotatingFile(join(directory, "a/b/etcd.log"), keepAll, { clock }).close();
    expect(read("a/b/etcd.log")).toBe("");
  });

  it("sets a full file aside under etcd's name, and breaks no line", () => {
    const { directory, read, open: openFile } = open();
    const file = openFile();
    for (const line of ["12345\n", "123\n", "1\n", "a line that is longer than a file\n", "2\n"]) file.write(line);
    file.close();
    expect(readdirSync(directory).sort()).toEqual([
      "etcd-2026-01-02T03-04-05.678.log",
      "etcd-2026-01-02T03-04-05.679.log",
      "etcd-2026-01-02T03-04-05.680.log",
      "etcd.log",
    ]);
    expect(read("etcd-2026-01-02T03-04-05.678.log")).toBe("12345\n123\n");
    expect(read("etcd-2026-01-02T03-04-05.680.log")).toBe("a line that is longer than a file\n");
    expect(read("etcd.log")).toBe("2\n");
  });

  it("keeps every line, in order, when writes and rotations are deferred", async () => {
    const { directory, path, clock, read } = open();
    let isDeferred = true;
    const file = new RotatingFile(path, { ...keepAll, bytesMax: 100 }, { clock, isDeferred: () => isDeferred });
    const all = (): string => readdirSync(directory).sort().map(read).join("");
    const lines = Array.from({ length: 200 }, (_, at) => `line ${at}\n`);
    for (const [at, line] of lines.entries()) {
      file.write(line);
      if (at % 50 === 49) await file.cleanupDone;
    }
    await expect.poll(all, { timeout: 20_000 }).toBe(lines.join(""));
    expect(readdirSync(directory).length).toBe(5);
    isDeferred = false;
    file.write("last\n");
    file.close();
    expect(all()).toBe(`${lines.join("")}last\n`);
  });

  it("goes on with the file of an earlier start", () => {
    const { path, read, open: openFile } = open();
    writeFileSync(path, "12345678\n");
    const file = openFile();
    file.write("12\n");
    file.close();
    expect([read("etcd-2026-01-02T03-04-05.678.log"), read("etcd.log")]).toEqual(["12345678\n", "12\n"]);
  });

  it("keeps so many old files, for so many days, packed, and leaves others alone", async () => {
    const { directory, clock, open: openFile } = open({ filesMax: 2, daysMax: 3, isCompressed: true });
    writeFileSync(join(directory, "etcd-notes.log"), "mine");
    const file = openFile();
    for (let day = 0; day < 5; day++) {
      file.write(`day ${day} ....\n`);
      clock.nowMs += 24 * 3600 * 1000;
    }
    file.close();
    await file.cleanupDone;
    expect(readdirSync(directory).sort()).toEqual([
      "etcd-2026-01-05T03-04-05.678.log.gz",
      "etcd-2026-01-06T03-04-05.678.log.gz",
      "etcd-notes.log",
      "etcd.log",
    ]);
    const packed = readFileSync(join(directory, "etcd-2026-01-06T03-04-05.678.log.gz"));
    expect(String(gunzipSync(packed))).toBe("day 3 ....\n");
  });

  it("goes on in its file when that cannot be set aside", () => {
    const { directory, open: openFile } = open();
    const file = openFile();
    file.write("1234567\n");
    rmSync(directory, { recursive: true });
    expect(() => file.write("1234567\n")).not.toThrow();
    file.close();
  });

  it("is what a logger writes to when it is told", () => {
    const { directory, path } = open();
    const rotation = { ...keepAll, bytesMax: 100 };
    const logger = createLogger({ level: "info", format: "json", outputs: [path], rotation });
    for (let line = 0; line < 3; line++) logger.info("hello");
    logger.close();
    expect(readdirSync(directory)).toHaveLength(3);
  });
});
