import { execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { closeSync, openSync, rmSync, writeSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { MemberProcess } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { mountDisk } from "./mount-disk.js";

const etcdctl = fileURLToPath(new URL("../../../../bin/quoratectl", import.meta.url));

function fill(path: string): void {
  const file = openSync(path, "a");
  try {
    for (const chunk = new Uint8Array(4096); ;) writeSync(file, chunk);
  } catch (error) {
    expect(error).toMatchObject({ code: "ENOSPC" });
  } finally {
    closeSync(file);
  }
}

const fileSystems = ["tmpfs", "btrfs", "xfs"];
const needs = (type: string): string => `only root can make a small ${type}, with its mkfs and a loop device`;

it.for(fileSystems)(
  "a member whose %s is full starts, serves reads, refuses writes, and takes them when there is room",
  async (type, context) => {
    const disk = mountDisk(type);
    if (disk === undefined) return context.skip(needs(type));
    await using member = await MemberProcess.launch({
      flags: [`--data-dir=${disk}/data`],
      explained: [/the disk is full/],
    });
    const ctl = (...words: string[]): string => {
      const { stdout, stderr } = spawnSync(
        etcdctl,
        [`--endpoints=${member.clientUrl}`, "--command-timeout=60s", ...words],
        {
          encoding: "utf8",
        },
      );
      return stdout + stderr;
    };
    expect(ctl("put", "a", "1")).toBe("OK\n");
    let starts = 0;
    for (const signal of ["SIGTERM", "SIGKILL"] as const) {
      starts += 1;
      await member.stop(signal);
      fill(`${disk}/others`);
      member.start();
      await member.waitForPort(member.clientPort);
      expect(ctl("get", "a")).toBe("a\n1\n");
      expect(ctl("put", "b", "2")).toContain("etcdserver: mvcc: database space exceeded");
      const full = "the disk is full; writes are refused until there is room";
      while (member.log.split(full).length <= starts) await setTimeout(10);
      rmSync(`${disk}/others`);
      while (ctl("put", "b", "2") !== "OK\n") expect(member.isRunning).toBe(true);
      // The next start keeps spare room again.
      await member.stop();
      member.start();
      await member.waitForPort(member.clientPort);
      expect(ctl("get", "b")).toBe("b\n2\n");
    }
  },
);

it.for(fileSystems)("a member outlasts another program that keeps its %s full", async (type, context) => {
  const disk = mountDisk(type);
  if (disk === undefined) return context.skip(needs(type));
  await using member = await MemberProcess.launch({
    flags: [`--data-dir=${disk}/data`],
    explained: [/the disk is full/, /no space left for the WAL/],
  });
  const call = async (path: string, body: object): Promise<boolean> =>
    (await fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) })).ok;
  const put = () => call("kv/put", { key: "aw==", value: randomBytes(30_000).toString("base64") });
  // The second round has the files that a defragmentation has made.
  for (const _ of [1, 2]) {
    expect(await put()).toBe(true);
    if (type === "btrfs") expect(String(execFileSync("lsattr", [`${disk}/data/member/snap/db-shm`]))).toMatch(/^\S*C/);
    for (let turn = 0; turn < 16; turn++) {
      fill(`${disk}/others`);
      spawnSync("sync", ["-f", disk]); // After that, a change to a mapped page needs space again.
      await setTimeout(250);
    }
    expect(await call("kv/range", { key: "aw==", serializable: true })).toBe(true);
    rmSync(`${disk}/others`);
    spawnSync("sync", ["-f", disk]);
    while (!(await put())) await setTimeout(100);
    expect(await call("maintenance/defragment", {})).toBe(true);
  }
});

it("a member takes writes on a file system that reports no blocks", async (context) => {
  const disk = mountDisk("ramfs");
  if (disk === undefined) return context.skip("only root can mount a ramfs");
  await using member = await MemberProcess.launch({ flags: [`--data-dir=${disk}/data`] });
  const words = [`--endpoints=${member.clientUrl}`, "--command-timeout=60s", "put", "a", "1"];
  expect(execFileSync(etcdctl, words, { encoding: "utf8" })).toBe("OK\n");
});
