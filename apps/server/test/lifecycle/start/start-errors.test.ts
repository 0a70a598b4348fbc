import { cpSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createClient, prefix } from "@quorate/client";
import { CodedError } from "@quorate/common";
import { WalError } from "@quorate/wal";
import { describe, expect, it } from "vitest";
import { explainFailure, type FatalFault } from "../../../src/lifecycle/start/explain-failure.js";
import { serve } from "../../support/serving-member.js";
import { scratchDirectory } from "../process/scratch.js";

describe("explainFailure", () => {
  const member = { name: "m7", dataDir: "/data", walDir: "/fast", bootstrap: { advertisedPeerUrls: [] } };
  const [file, path, reason] = ["/fast/1.wal", "/data/member/snap/db", "why"];

  it.each<[FatalFault, string, string]>([
    [{ code: "wal/corrupt", file, offset: 9, reason }, file, `snapshot restore ${path}`],
    [{ code: "wal/missing-segment", file, sequence: 3 }, file, "put it back"],
    [{ code: "wal/foreign", file }, file, "quorateutl import /data"],
    [{ code: "wal/newer-version", file, version: 9, supported: 1 }, file, "release that wrote it"],
    [{ code: "wal/no-space", file, operation: "write" }, file, "Free space on the file system of /fast"],
    [{ code: "wal/io", file, operation: "read", reason: "EACCES: denied" }, file, "owner of /fast"],
    [{ code: "wal/io", file, operation: "write", reason: "EROFS" }, file, "/fast read-write"],
    [{ code: "wal/io", file, operation: "sync", reason: "EIO" }, file, "mounted and healthy"],
    [{ code: "wal/lock-failed", path: "/data/member/lock", reason }, "/data/member/lock", "owner of /data/member"],
    [{ code: "wal/closed" }, "member m7", "report this log"],
    [{ code: "mvcc/newer-format", path, format: 9, supported: 1 }, path, "release that wrote it"],
    [{ code: "mvcc/locked", path, reason }, path, "Stop that program"],
    [{ code: "recover/database-damaged", path, reason }, path, "move the contents of /data and /fast away"],
    [{ code: "recover/database-behind-log", applied: 0, firstKept: 9, snapshot: "", reason }, path, "is mounted"],
  ])("keeps the code of %j, and adds the cause and the next step", (fault, subject, step) => {
    const thrown = new CodedError(fault);
    const { error, advice } = explainFailure(thrown, member);
    expect(error.slice(0, thrown.message.length)).toBe(thrown.message);
    expect(error.slice(thrown.message.length)).toContain(subject);
    expect(advice).toContain(step);
    expect(advice).toMatch(/^[A-Z].*\.$/);
  });

  it("states the cause only once", () => {
    const { error } = explainFailure(new WalError({ code: "wal/corrupt", file, offset: 9, reason }), member);
    expect(error).toBe(`wal/corrupt file=${file} offset=9 reason=why: the log file ${file} is corrupt at byte 9`);
  });

  it("has etcd's text for a database that is older than the log's snapshot", () => {
    const fault = {
      code: "recover/database-behind-log",
      applied: 3,
      firstKept: 9,
      snapshot: "",
      reason,
    } as const;
    const { error } = explainFailure(new CodedError(fault), member);
    expect(error).toContain("is an older copy");
    expect(error).toContain("failed to find database snapshot file (snap: snapshot file doesn't exist)");
  });

  it("names the path of a failed system call", () => {
    const thrown = Object.assign(new Error("EMFILE"), { code: "EMFILE", syscall: "open", path });
    expect(explainFailure(thrown, member).advice).toContain("LimitNOFILE");
  });
});

describe("a start from leftover state", () => {
  /** Runs a member for some writes. @returns the number of keys that it has then. */
  async function write(directory: string, keys: readonly string[], flags: readonly string[] = []): Promise<number> {
    const member = await serve(flags, { directory });
    await using client = createClient({ endpoints: `http://127.0.0.1:${member.port}`, timeoutMs: 600_000 });
    for (const key of keys) await client.text.put(key, "");
    const { entries } = await client.text.read(prefix(""));
    await member.stop();
    return entries.length;
  }

  async function build() {
    const directory = scratchDirectory();
    await write(directory, ["a"]);
    const [log, database] = [join(directory, "data/member/wal"), join(directory, "data/member/snap/db")];
    const failureOf = async (...flags: string[]) => {
      const member = await serve(flags, { directory });
      expect(member.running).toBeUndefined();
      return member.log().at(-1);
    };
    return { directory, log, database, failureOf };
  }

  const fatal = (error: string, advice: string) => ({
    level: "fatal",
    msg: "discovery failed",
    error: expect.stringContaining(error),
    advice: expect.stringContaining(advice),
  });

  it("creates no log in a new --wal-dir, and starts when the old one was moved there", async () => {
    const { directory, log, failureOf } = await build();
    const fast = join(directory, "fast");
    expect(await failureOf(`--wal-dir=${fast}`)).toMatchObject(
      fatal(`no log for it in ${fast}`, `The log is in ${log}`),
    );
    expect(readdirSync(fast)).toEqual([]);
    for (const name of readdirSync(log)) renameSync(join(log, name), join(fast, name));
    expect(await write(directory, ["b"], [`--wal-dir=${fast}`])).toBe(2);
  });

  it("refuses a log that is older than the database, or has another history, even when forced", async () => {
    const { directory, log, database, failureOf } = await build();
    const other = scratchDirectory();
    await write(other, ["v", "w", "x", "y", "z"]); // as many entries in one term as the member gets in two
    cpSync(log, join(directory, "old"), { recursive: true });
    await write(directory, ["b", "c"]);
    const replaceLog = (by: string): void => {
      rmSync(log, { recursive: true });
      cpSync(by, log, { recursive: true });
    };
    replaceLog(join(directory, "old"));
    expect(await failureOf("--force-new-cluster")).toMatchObject(fatal("the log is an older copy", database));
    replaceLog(join(other, "data/member/wal"));
    expect(await failureOf()).toMatchObject(fatal("have different histories", "belong to the same member"));
  });

  it("refuses v2 discovery only for a member that has no other way to find its cluster", async () => {
    const flags = ["--discovery=http://127.0.0.1:1/token"];
    const directory = scratchDirectory();
    const refused = await serve([...flags, "--initial-cluster="], { directory });
    expect(refused.running).toBeUndefined();
    expect(refused.log().at(-1)?.error).toContain("v2 discovery was removed");
    expect(await write(directory, ["a"], flags)).toBe(1);
    expect(await write(directory, ["b"], [...flags, "--initial-cluster="])).toBe(2);
  });

  it("says what stands in the place of the database", async () => {
    const { log, database, failureOf } = await build();
    rmSync(database);
    mkdirSync(database);
    expect(await failureOf()).toMatchObject(fatal(`${database} cannot be opened`, "regular file"));
    for (const path of [database, log]) rmSync(path, { recursive: true });
    writeFileSync(database, "a snapshot".repeat(1000));
    expect(await failureOf()).toMatchObject(fatal("is not a database of Quorate", "quorateutl snapshot restore"));
  });

  it("warns of a changed peer URL, and takes it when a new cluster is forced", async () => {
    const { directory } = await build();
    const warnings = async (flags: readonly string[]): Promise<number> => {
      rmSync(join(directory, "log"));
      const member = await serve(flags, { directory }); // at another peer port each time
      await expect.poll(() => member.log().map(({ msg }) => msg)).toContain("ready to serve client requests");
      await member.stop();
      return member.log().filter(({ advice }) => advice?.includes("quoratectl member update")).length;
    };
    expect([await warnings([]), await warnings(["--force-new-cluster"])]).toEqual([1, 0]);
  });
});
