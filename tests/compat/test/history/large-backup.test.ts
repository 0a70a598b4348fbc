// `log`, `diff` and `restore` on a backup whose prefix is larger than the memory that they may use.
import { readFileSync } from "node:fs";
import { createClient, prefix, rpcs } from "@quorate/client";
import { PutRequest } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess, until } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BackupWorkspace, connectionFlags } from "./backup-source.js";

const [keyCount, valueBytes, keysPerWrite] = [40_000, 8_000, 100];
/** Less than the values alone, although the runtime and the caches of a replay take most of it. */
const peakBytesMax = 256 * 1024 * 1024;
/** How much more memory twice the data may take. Keeping a fifth of the additional values would exceed it. */
const growthBytesMax = (keyCount * valueBytes) / 2 / 5;
const work = new BackupWorkspace();
const snapshot = `--snapshot=${work.directory}/snapshot.db`;
const keys = ["--prefix", "big/"];
const lastWrite = 1 + keyCount / keysPerWrite;
const halfWritten = 1 + keyCount / keysPerWrite / 2;
let member: MemberProcess;

beforeAll(async () => {
  member = await MemberProcess.launch({ flags: work.memberFlags });
  await using client = createClient({ endpoints: member.clientUrl, timeoutMs: 120_000 });
  await work.firstBase(member);
  // Each value is another slice of random bytes, so that none can be compressed.
  const bytes = new DataGenerator(1).value({ kind: "random", bytes: 1_000_000 });
  for (let first = 0; first < keyCount; first += keysPerWrite) {
    const success = Array.from({ length: keysPerWrite }, (_, n) => {
      const start = ((first + n) * 8_009) % (bytes.length - valueBytes);
      const value = PutRequest.create({
        key: Buffer.from(`big/${first + n}`),
        value: bytes.subarray(start, start + valueBytes),
      });
      return { request: { kind: "requestPut", value } as const };
    });
    await client.call(rpcs.txn, { success });
  }
  await work.output(member, "snapshot", "save", `${work.directory}/snapshot.db`);
  await client.text.delete(prefix("big/"));
  await client.call(rpcs.compact, { revision: BigInt(lastWrite + 1) });
  await work.archived(member, BigInt(lastWrite + 1));
}, 600_000);

afterAll(async () => {
  await member.dispose();
  work[Symbol.dispose]();
}, 120_000);

const start = (...words: string[]) => work.start("quoratectl", [...connectionFlags(member), ...words]);

/** Runs a command that must succeed within the memory limit. */
async function measure(words: readonly string[]): Promise<{ stdout: string; peakBytes: number }> {
  const { child, result } = start(...words);
  let peakBytes = 0;
  const timer = setInterval(() => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    const [, kibibytes = 0] = /^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${child.pid}/status`, "utf8")) ?? [];
    peakBytes = Math.max(peakBytes, 1024 * Number(kibibytes));
  }, 50);
  const { code, stdout, stderr } = await result.finally(() => clearInterval(timer));
  expect(code, stderr).toBe(0);
  expect(peakBytes).toBeGreaterThan(0);
  expect(peakBytes).toBeLessThan(peakBytesMax);
  expect(work.temporaryFiles).toEqual([]);
  return { stdout, peakBytes };
}

/**
 * Runs a command on half of the data and then on all of it, which must take about the same memory.
 * @returns the output for all data.
 */
async function runBounded(words: readonly string[], more: { half: string[]; all: string[] }): Promise<string> {
  const half = await measure([...words, ...more.half]);
  const all = await measure([...words, ...more.all]);
  expect(all.peakBytes - half.peakBytes).toBeLessThan(growthBytesMax);
  return all.stdout;
}

describe("a backup with 320 MB under one prefix", { timeout: 600_000 }, () => {
  it.each([
    ["SIGINT", "log", work.archive],
    ["SIGTERM", "restore", work.archive],
    ["SIGHUP", "restore", snapshot],
  ] as const)("leaves no file after %s to %s", async (signal, command, source) => {
    const { child, result } = start(command, ...keys, `--rev=${lastWrite}`, source);
    await until("a temporary database", () => work.temporaryFiles.some((name) => name.endsWith("/db")), {
      withinMs: 120_000,
    });
    child.kill(signal);
    const advice = command === "restore" ? "; the restore is incomplete, and nothing was changed: run it again" : "";
    expect(await result).toEqual({ code: 5, stdout: "", stderr: `Error: interrupted${advice}\n` });
    expect(work.temporaryFiles).toEqual([]);
  });

  it("leaves no file after its reader has closed the pipe", async () => {
    const { child, result } = start("diff", "--prefix", "big/100", "--from=1", snapshot);
    child.stdout?.destroy();
    expect((await result).code).toBe(141);
    expect(work.temporaryFiles).toEqual([]);
  });

  it("is listed in bounded memory", async () => {
    const revisions = { half: [`--rev=..${halfWritten}`], all: [`--rev=..${lastWrite}`] };
    expect((await runBounded(["log", ...keys, work.archive], revisions)).match(/ created /g)).toHaveLength(100);
  });

  it("is listed with a revision that deletes all keys", async () => {
    const { stdout } = await measure(["log", ...keys, "--limit=5000", work.archive]);
    const all = Array.from({ length: keyCount }, (_, n) => `big/${n}`).sort();
    expect(stdout.match(/(?<= deleted +)big\/\d+/g)).toEqual(all.slice(-5000).reverse());
  });

  it("is compared in bounded memory", async () => {
    const revisions = { half: [`--to=${halfWritten}`], all: [] };
    const stdout = await runBounded(["diff", ...keys, "--from=1", snapshot], revisions);
    expect(stdout.match(/^\+8000 bytes/gm)).toHaveLength(keyCount);
  });

  it("is restored in bounded memory", async () => {
    const revisions = { half: [`--rev=${halfWritten}`, "--dry-run"], all: [`--rev=${lastWrite}`] };
    const words = ["restore", ...keys, "--missing-only", work.archive];
    expect(await runBounded(words, revisions)).toContain(`\n${keyCount} restored, 0 deleted, 0 left as they are`);
  });
});
