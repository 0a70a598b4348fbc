// Runs the tools and a member against an archive in a bucket.
import { equal, match, ok } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import {
  anonymousBytesOf,
  ControlGroup,
  cpuSecondsOf,
  MemberProcess,
  memberBinary,
  until,
} from "@quorate/tests-harness";
import type { Generated } from "./generate.ts";
import { url } from "./minio.ts";

export type Figures = Readonly<{ seconds: number; cpuSeconds: number; peakMiB: number }>;

const mebibyte = 1 << 20;

/** Samples a process until the returned function is called. The memory is `RssAnon`. */
function watch(pid: number | undefined): () => Figures {
  const beganMs = performance.now();
  let [peak, cpuSeconds] = [0, 0];
  const timer = setInterval(() => {
    try {
      [peak, cpuSeconds] = [Math.max(peak, anonymousBytesOf(pid)), cpuSecondsOf(pid)];
    } catch {
      // It has ended.
    }
  }, 20);
  return () => {
    clearInterval(timer);
    return { seconds: (performance.now() - beganMs) / 1000, cpuSeconds, peakMiB: peak / mebibyte };
  };
}

/** @param archive `revision` is its last one, or NaN if it is empty. */
export async function runTool(
  command: "list" | "restore" | "verify",
  archive: Generated & { revision: number },
  endpoint: string,
) {
  const work = mkdtempSync(join(tmpdir(), "quorate-archive-"));
  const own = { list: [], restore: [`--data-dir=${work}/data`], verify: [`--temp-dir=${work}`] }[command];
  const words = ["backup", command, url, `--s3-endpoint=${endpoint}`, `--key-file=${archive.keyFile}`, "-w", "json"];
  const child = spawn(join(dirname(memberBinary()), "quorateutl"), [...words, ...own]);
  const end = watch(child.pid);
  const [output, said, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, "exit")]);
  const figures = end();
  rmSync(work, { recursive: true });
  if (Number.isNaN(archive.revision)) {
    match(said, /no backup/);
    return figures;
  }
  equal(code, 0, said.slice(-2000));
  ok(
    new RegExp(`"revision": ?${archive.revision}\\b`).test(output),
    `backup ${command} has not reached the last revision`,
  );
  return figures;
}

/** Starts the archive's member on a copy of its data. `stack` ends it. */
export async function startMember(
  stack: AsyncDisposableStack,
  archive: Generated,
  { endpoint, limitMiB, flags }: Readonly<{ endpoint: string; limitMiB: number; flags: readonly string[] }>,
): Promise<MemberProcess> {
  const work = mkdtempSync(join(tmpdir(), "quorate-archive-"));
  stack.defer(() => rmSync(work, { recursive: true }));
  const limit = () => stack.adopt(new ControlGroup({ memoryBytes: limitMiB * mebibyte }), (group) => group.remove());
  const binary = limitMiB > 0 ? limit().launcher(memberBinary(), join(work, "limited")) : undefined;
  cpSync(archive.dataDir, join(work, "data"), { recursive: true });
  const backup = [`--backup-url=${url}`, `--backup-s3-endpoint=${endpoint}`, `--backup-key-file=${archive.keyFile}`];
  return stack.use(await MemberProcess.launch({ binary, flags: [`--data-dir=${work}/data`, ...backup, ...flags] }));
}

/** The member starts and uploads a base. If `expires`, it then deletes the oldest one with its segments. */
export async function runRetention(
  archive: Generated,
  { expires, ...place }: Readonly<{ endpoint: string; limitMiB: number; expires: boolean }>,
): Promise<Figures> {
  await using stack = new AsyncDisposableStack();
  const baseSeconds = Math.floor((0.9 * archive.hours * 3600) / archive.bases);
  const flags = [`--backup-retention-count=${archive.bases}`, `--backup-base-interval=${baseSeconds}s`];
  const member = await startMember(stack, archive, { ...place, flags });
  const end = watch(member.pid);
  const isDone = (): boolean => {
    ok(member.isRunning, `the member has ended:\n${member.log.slice(-3000)}`);
    return member.log.includes(expires ? "deleted expired backup objects" : "uploaded a base snapshot");
  };
  try {
    await until(() => `retention:\n${member.log.slice(-3000)}`, isDone, { withinMs: 3_600_000, failsOnError: true });
    // The first run of retention follows the base.
    if (!expires) await setTimeout(10_000);
  } catch (error) {
    end();
    throw error;
  }
  ok(!member.log.includes("backup failed"), member.log.slice(-3000));
  return end();
}
