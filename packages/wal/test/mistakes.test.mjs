// In JavaScript, because a compiler would refuse these calls.
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { lockDirectory, openLog, openWal } from "../src/index.js";
import { append, buildEntry, mustOpen, shown, temporaryDirectory } from "./fixtures.js";

function runScript(program) {
  return spawnSync(process.execPath, ["-e", program], { cwd: import.meta.dirname, encoding: "utf8" });
}

describe.each([true, false])("a caller's mistakes (thread: %s)", (thread) => {
  it("refuses wrong arguments, and stores nothing of them", async () => {
    const directory = temporaryDirectory();
    const { wal } = await mustOpen({ directory, thread });
    const done = () => expect.unreachable("a refused call is not acknowledged");
    const good = buildEntry(1);
    const batches = {
      "entry.data must be a Uint8Array, but is a string": { entries: [good, { index: 2, data: "hello" }] },
      "but is an instance of ArrayBuffer": { entries: [{ index: 1, data: new ArrayBuffer(1) }] },
      "entry.head must be": { entries: [{ ...good, head: [1] }] },
      "entry.index must be an integer, but is a bigint": { entries: [{ ...good, index: 1n }] },
      "entry.index must be an integer, but is NaN": { entries: [{ ...good, index: Number.NaN }] },
      "batch.entries must be an array": { entries: good },
      "batch.state must be": { entries: [good], state: "term" },
      "batch.mustSync must be a boolean": { entries: [good], mustSync: undefined },
      "snapshot.data must be": { entries: [], reset: { index: 4 } },
    };
    for (const [message, batch] of Object.entries(batches)) {
      expect(() => wal.append({ mustSync: true, ...batch }, done)).toThrow(message);
    }
    expect(() => wal.append({ entries: [good], mustSync: true })).toThrow("use openLog for promises");
    expect(() => wal.saveSnapshot({ index: -1, data: good.data }, done)).toThrow("snapshot.index must be at least 0");
    expect(() => wal.release()).toThrow("upTo must be a number");
    // Jest runs tests in another realm.
    await append(wal, [{ index: good.index, data: runInNewContext("Uint8Array.of(111, 107)") }]);
    await wal.close();
    const again = await mustOpen({ directory });
    expect([shown(again.recovered.entries), again.recovered.state]).toEqual([["1=ok"], undefined]);
    await again.wal.close();
  });

  it("refuses a second owner until the first has closed the log", async () => {
    const directory = `${temporaryDirectory()}/new`;
    const [first, second] = [mustOpen({ directory, thread }), mustOpen({ directory, thread })];
    await expect(second).rejects.toThrow("wal/locked");
    const { wal } = await first;
    const other = runScript(`require("@quorate/wal").openLog(${JSON.stringify(directory)})`);
    expect(other.stderr).toContain("wal/locked");
    void wal.close();
    await wal.close();
    await (await mustOpen({ directory, thread })).wal.close();
  });
});

it("refuses wrong options", async () => {
  const directory = temporaryDirectory();
  const metadata = new Uint8Array(1);
  await expect(openWal(directory)).rejects.toThrow("options must be an object, but is a string");
  await expect(openWal({ metadata })).rejects.toThrow("options.directory must be a path");
  await expect(openWal({ directory })).rejects.toThrow("options.metadata must be a Uint8Array");
  await expect(openLog(directory, { segmentBytesMax: "1MB" })).rejects.toThrow("must be a number");
  await expect(openLog({ directory })).rejects.toThrow("directory must be a path");
  await expect(lockDirectory(undefined)).rejects.toThrow("directory must be a path");
  writeFileSync(`${directory}/file`, "");
  await expect(openLog(`${directory}/file`)).rejects.toThrow("file already exists");
});

it("loads no SQLite", () => {
  const { stdout, stderr } = runScript(`
    const { lockDirectory, openLog } = require("@quorate/wal");
    const directory = ${JSON.stringify(temporaryDirectory())};
    lockDirectory(directory).then(() => openLog(directory + "/log")).then(async (log) => {
      await log.append("a");
      await log.close();
      console.log([...Object.keys(require.cache), ...process.moduleLoadList].join("\\n"));
    });`);
  expect(stdout, stderr).toContain("koffi");
  expect(stdout).not.toMatch(/sqlite/i);
});

it.each(["openLog", "lockDirectory"])("%s refuses a Node that is too old", (name) => {
  const { stderr } = runScript(`
    Object.defineProperty(process.versions, "node", { value: "20.19.0" });
    require("@quorate/wal").${name}(${JSON.stringify(temporaryDirectory())});`);
  expect(stderr).toContain("@quorate/wal needs Node 26.15 or later; this is v20.19.0");
});

it("leaves the caller's files in the log's directory alone", async () => {
  const directory = temporaryDirectory();
  writeFileSync(`${directory}/report.tmp`, "mine");
  for (const _ of ["create", "reopen"]) await (await openLog(directory)).close();
  expect(readFileSync(`${directory}/report.tmp`, "utf8")).toBe("mine");
});

it("refuses entries that are passed as further arguments", async () => {
  await using log = await openLog(temporaryDirectory());
  await expect(log.append("a", "b")).rejects.toThrow("pass several entries as an array");
  expect(await log.append("c")).toBe(1);
});

it("keeps a relative directory after the working directory has changed", () => {
  const { stdout, stderr } = runScript(`
    const { openLog, openWal } = await import("../dist/index.js");
    process.chdir(${JSON.stringify(temporaryDirectory())});
    const log = await openLog("log");
    const { wal } = await openWal({ directory: "wal", metadata: new Uint8Array(1) });
    process.chdir("log");
    await log.append("a");
    await new Promise((done) => wal.append({ entries: [], state: new Uint8Array(1), mustSync: true }, done));
    console.log([...log.entries()].length);
    await Promise.all([log.close(), wal.close()]);`);
  expect([stdout, stderr]).toEqual(["1\n", ""]);
});
