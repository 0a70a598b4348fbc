import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { on } from "node:events";
import { existsSync, readFileSync, statSync, statfsSync, watch as watchFiles, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { Cluster, MemberProcess, until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { mountDisk } from "./mount-disk.js";

const quorateutl = fileURLToPath(new URL("../../../../bin/quorateutl", import.meta.url));
const base64 = (bytes: string | Uint8Array): string => Buffer.from(bytes).toString("base64");

type Response = {
  header: { revision: string };
  dbSize: string;
  dbSizeInUse: string;
  hash: number;
  kvs: { mod_revision: string }[];
};

async function call(member: MemberProcess, path: string, body: object = {}): Promise<Response> {
  const response = await fetch(`${member.clientUrl}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Response;
}

const put = (member: MemberProcess, bytes = 1) =>
  call(member, "kv/put", { key: base64("last"), value: base64(randomBytes(bytes)) });

/** Writes keys under `a/`, `b/` and `c/` in turn. The values under `a/` begin with "secret". */
async function load(member: MemberProcess, transactions: number): Promise<void> {
  await until("a first write", () => put(member));
  for (let first = 0; first < transactions * 120; first += 120) {
    const success = Array.from({ length: 120 }, (_, i) => {
      const value = Buffer.concat([Buffer.from(i % 3 === 0 ? "secret" : "public"), randomBytes(400)]);
      return { request_put: { key: base64(`${"abc"[i % 3]}/${first + i}`), value: base64(value) } };
    });
    await call(member, "kv/txn", { success });
  }
}

async function deleteAndCompact(member: MemberProcess, options: { physical: boolean }): Promise<void> {
  const { header } = await call(member, "kv/deleterange", { key: base64("a"), range_end: base64("b") });
  await call(member, "kv/compaction", { revision: header.revision, ...options });
}

const databaseOf = (member: MemberProcess): string => join(member.directory, "data/member/snap/db");

it("etcd's recovery from NOSPACE works without pauses, on each member", async () => {
  await using cluster = await new Cluster({ size: 3, flags: ["--quota-backend-bytes=6000000"] }).launch();
  const first = cluster.members[0] as MemberProcess;
  await expect(load(first, 200)).rejects.toThrow("database space exceeded");
  await deleteAndCompact(first, { physical: false });
  for (const member of cluster.members.toReversed()) {
    await call(member, "maintenance/defragment");
    expect(readFileSync(databaseOf(member)).includes("secret")).toBe(false);
  }
  execFileSync(quorateutl.replace(/utl$/, "ctl"), [
    `--endpoints=${first.clientUrl}`,
    "--command-timeout=60s",
    "alarm",
    "disarm",
  ]);
  for (const member of cluster.members) await put(member, 100_000);
});

it.each(["offline", "at startup"])("a defragmentation %s leaves the size that was in use", async (form) => {
  const flags = form === "offline" ? [] : ["--bootstrap-defrag-threshold-megabytes=1"];
  await using member = await MemberProcess.launch({ flags });
  await load(member, 120);
  await deleteAndCompact(member, { physical: true });
  const { dbSize, dbSizeInUse } = await call(member, "maintenance/status");
  const { hash } = await call(member, "maintenance/hashkv");
  expect(Number(dbSizeInUse)).toBeLessThan(0.8 * Number(dbSize));
  await member.stop();
  if (form === "offline")
    execFileSync(quorateutl, ["defrag", `--data-dir=${member.directory}/data`], { stdio: "pipe" });
  member.start();
  expect((await until("the restart", () => call(member, "maintenance/hashkv"))).hash).toBe(hash);
  expect(statSync(databaseOf(member)).size / Number(dbSizeInUse)).toBeCloseTo(1, 1);
  expect(readFileSync(databaseOf(member)).includes("secret")).toBe(false);
});

it("a member serves writes, reads, a watch and snapshots during defragmentations, and survives a kill in one", async () => {
  await using member = await MemberProcess.launch({ flags: ["--front-threads=2"] });
  await load(member, 60);
  const key = base64("last");
  const first = Number((await put(member)).header.revision);
  const body = JSON.stringify({ create_request: { key, start_revision: first } });
  const watch = await fetch(`${member.clientUrl}/v3/watch`, { method: "POST", body });
  let [events, acknowledged, isOver] = ["", first, false];
  const watching = (async () => {
    for await (const chunk of watch.body ?? []) events += Buffer.from(chunk);
  })().catch(() => {}); // The kill ends it.
  const watched = (): number[] => [...events.matchAll(/"mod_revision":"(\d+)"/g)].map((match) => Number(match[1]));
  const repeat = async (work: () => Promise<void>): Promise<void> => {
    while (!isOver) await work();
  };
  const others = Promise.all([
    repeat(async () => {
      acknowledged = Number((await put(member, 3000)).header.revision);
      const { kvs } = await call(member, "kv/range", { key: base64("c/7"), range_end: base64("m") });
      expect(kvs.at(-1)?.mod_revision).toBe(String(acknowledged));
    }),
    repeat(async () => {
      const snapshot = await fetch(`${member.clientUrl}/v3/maintenance/snapshot`, { method: "POST", body: "{}" });
      expect(await snapshot.text()).not.toContain('"error"');
    }),
  ]);
  for (let round = 0; round < 3; round++) {
    const revision = await until("an event", () => watched().at(round + 1));
    await call(member, "kv/compaction", { revision });
    await Promise.race([others, Promise.all([1, 2].map(() => call(member, "maintenance/defragment")))]);
  }
  isOver = true;
  await others;
  await until("the last event", () => watched().at(-1) === acknowledged);
  expect(watched()).toEqual(Array.from({ length: acknowledged - first + 1 }, (_, i) => first + i));

  const { hash } = await call(member, "maintenance/hashkv");
  const watcher = watchFiles(dirname(databaseOf(member)));
  const defragmenting = call(member, "maintenance/defragment").catch(() => {});
  for await (const [, name] of on(watcher, "change")) if (name === "db.backup-0.quorate-tmp") break;
  await member.stop("SIGKILL");
  watcher.close();
  await Promise.all([defragmenting, watching]);
  member.start();
  await until("the restart", () => call(member, "kv/range", { key }));
  expect((await call(member, "maintenance/hashkv")).hash).toBe(hash);
  expect(existsSync(`${databaseOf(member)}.backup-0.quorate-tmp`)).toBe(false);
});

it("on a nearly full disk, a defragmentation frees what it can and says what it could not", async (context) => {
  const disk = mountDisk();
  if (disk === undefined) return context.skip("only root can make a small disk");
  await using member = await MemberProcess.launch({ flags: [`--data-dir=${disk}/data`, "--memory-limit=256MiB"] });
  await load(member, 250);
  const { header } = await call(member, "kv/deleterange", { key: base64("a"), range_end: base64("b") });
  // This empties SQLite's log, so the compaction needs more space for it than the disk has.
  await call(member, "maintenance/defragment");
  const database = `${disk}/data/member/snap/db`;
  const before = statSync(database).size;
  const { bavail, bsize } = statfsSync(disk);
  member.explain(/the disk is full/);
  writeFileSync(`${disk}/others`, new Uint8Array(bavail * bsize - 5_000_000));
  await call(member, "kv/compaction", { revision: header.revision });
  await expect(call(member, "maintenance/defragment")).rejects.toThrow(
    /no space left on device: the defragmentation freed [\d.]+ MB, but needs \d+ MB/,
  );
  expect(statSync(database).size).toBeLessThan(0.8 * before);
  await until("writes to be accepted", () => put(member));

  await member.stop();
  expect(() => writeFileSync(`${disk}/rest`, new Uint8Array(statfsSync(disk).bavail * bsize + bsize))).toThrow(
    "ENOSPC",
  );
  expect(() => execFileSync(quorateutl, ["defrag", `--data-dir=${disk}/data`], { stdio: "pipe" })).toThrow(
    "no space left on device",
  );
});
