import { spawn, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it, onTestFinished } from "vitest";

const patience = { timeout: 120_000, interval: 20 };

/** Calls a method of the JSON gateway. @returns whether it succeeded. */
async function post(member: MemberProcess, path: string, body: object): Promise<boolean> {
  try {
    const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
    await response.arrayBuffer();
    return response.ok;
  } catch {
    return false; // The member has ended.
  }
}

const put = (member: MemberProcess, bytes = 1): Promise<boolean> =>
  post(member, "kv/put", { key: "YQ==", value: randomBytes(bytes).toString("base64") });

it("the main thread of a serving member changes no file", async (context) => {
  if (spawnSync("strace", ["-V"]).status !== 0) return context.skip("strace is not installed");
  const logFile = join(tmpdir(), `quorate-disk-faults-${process.pid}.log`);
  onTestFinished(() => rmSync(logFile, { force: true }));
  await using member = await MemberProcess.launch({ flags: [`--log-outputs=${logFile}`, "--snapshot-count=10"] });
  await expect.poll(() => put(member), patience).toBe(true);
  const traced = join(member.directory, "calls");
  // Without -f only the main thread is traced. With -y a descriptor is shown with its path.
  const calls = "trace=/sync|write|rename|unlink|truncate|statfs|fallocate";
  const tracer = spawn("strace", ["-y", "-o", traced, "-e", calls, "-p", String(member.pid)]);
  const ended = once(tracer, "close");
  onTestFinished(() => void tracer.kill("SIGKILL"));
  const [said] = await once(tracer.stderr, "data");
  if (!String(said).includes("attached")) return context.skip("strace may not attach to a process");

  const database = join(member.directory, "data/member/snap/db");
  for (let count = 0; count < 20; count++) expect(await put(member)).toBe(true);
  expect(await put(member, 500_000)).toBe(true);
  expect(await post(member, "maintenance/snapshot", {})).toBe(true);
  expect(await post(member, "maintenance/defragment", {})).toBe(true);
  // The value reaches the database file itself with a checkpoint.
  await expect.poll(() => statSync(database).size, patience).toBeGreaterThan(500_000);
  tracer.kill("SIGINT");
  await ended;

  const lines = readFileSync(traced, "utf8").split("\n");
  expect(lines.some((line) => line.includes("socket:") || line.includes("TCP"))).toBe(true);
  expect(lines.filter((line) => line.includes(member.directory) || line.includes(logFile))).toEqual([]);
  expect(await member.stop()).toMatchObject({ signal: "SIGTERM" });
  expect(readFileSync(logFile, "utf8")).toContain("closed etcd server");
});

it.each(["member", "member/snap/db"])("a member ends with the reason when %s is removed", async (path) => {
  await using member = await MemberProcess.launch();
  await expect.poll(() => put(member), patience).toBe(true);
  rmSync(join(member.directory, "data", path), { recursive: true, maxRetries: 10 });
  expect(await member.exit).toMatchObject({ code: 2 });
  await expect.poll(() => member.log, patience).toContain("was removed, renamed, replaced or unmounted");
});
