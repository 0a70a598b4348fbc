import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createClient } from "@quorate/client";
import { Cluster, MemberProcess, until } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { lastingLease, rootPassword, type Sample, writeSampleArchive } from "../src/backup/sample-archive.js";
import { hashOfDirectory, type Listing, programPath, quorateutl, type Restored, run } from "../src/backup/tools.js";

const directory = mkdtempSync(join(tmpdir(), "quorate-restore-"));
const url = `file://${directory}/archive`;
const keepRevision = "--bump-revision=0";
let samples: Sample[] = [];
const sample = (what: string) => samples.find((one) => one.what === what) as Sample;

beforeAll(async () => {
  samples = await writeSampleArchive(url);
}, 120_000);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

/** Restores the members of a new cluster, each to its own point, and starts them. */
async function restoreCluster(points: readonly (readonly string[])[], flags: readonly string[] = []) {
  const cluster = await new Cluster({ size: points.length, flags }).prepare();
  for (const [n, member] of cluster.members.entries()) {
    const own = [
      `--initial-cluster=${cluster.initialCluster}`,
      `--name=${member.name}`,
      `--data-dir=${member.directory}/data`,
      `--initial-advertise-peer-urls=${member.peerUrl}`,
    ];
    await quorateutl(["backup", "restore", url, ...own, ...(points[n] ?? [])]);
  }
  for (const member of cluster.members) member.start();
  return cluster;
}

describe("an archive of a real member", { timeout: 180_000 }, () => {
  it("is readable by its owner only", () => {
    const paths = readdirSync(`${directory}/archive`, { recursive: true, encoding: "utf8" });
    expect(new Set(paths.map((path) => statSync(join(directory, "archive", path)).mode & 0o077))).toEqual(new Set([0]));
  });

  it("restores a cluster with its keys, leases, users and roles", async () => {
    const { point } = await quorateutl<Restored>(["backup", "restore", url, `--data-dir=${directory}/first`]);
    const points = [[], point.split(" "), point.split(" ")];
    await using cluster = await restoreCluster(points.map((flags) => [...flags, keepRevision]));
    for (const member of cluster.members) {
      await member.waitForPort(member.clientPort, 60_000);
      await using client = createClient({
        endpoints: [member.clientUrl],
        credentials: { user: "root", password: rootPassword },
      });
      expect((await client.maintenance.hashKv()).hash).toBe(sample("the last put").hash);
      expect(await client.auth.user("alice")).toEqual(["reader"]);
      expect(await client.auth.role("reader")).toHaveLength(1);
      expect(await client.leases.list()).toEqual([lastingLease]);
    }
  });

  it("does not let members of different points form a cluster", async () => {
    const last = `--to-revision=${sample("the last put").hashRevision}`;
    // Only users differ between these points.
    await using cluster = await restoreCluster([[last], []]);
    await until("the refusal", async () =>
      cluster.members.some(({ log }) => log.includes("members have different data")),
    );
    expect(await Promise.race(cluster.members.map(({ exit }) => exit))).toMatchObject({ code: 1 });
  });

  it.for(["SIGINT", "SIGKILL"] as const)(
    "leaves no member after %s, and restores at the next attempt",
    async (signal) => {
      const dataDir = join(directory, signal);
      const words = ["backup", "restore", url, `--data-dir=${dataDir}`, "--to-revision=3", keepRevision];
      const child = spawn(programPath("quorateutl"), words, { stdio: ["ignore", "ignore", "pipe"] });
      child.stderr.on("data", (chunk) => String(chunk).includes("reading a base") && child.kill(signal));
      const [code] = await once(child, "exit");
      // On a busy machine the signal may come after the end.
      const left = readdirSync(dataDir);
      if (code === 0 || left.join() === "member") rmSync(join(dataDir, "member"), { recursive: true });
      else
        expect(signal === "SIGINT" ? left : left.filter((name) => name !== "member")).toEqual(
          signal === "SIGINT" ? [] : ["restore.part"],
        );
      await quorateutl(words);
      expect(readdirSync(dataDir)).toEqual(["member"]);
      expect(sample("an overwrite")).toMatchObject(await hashOfDirectory(dataDir));
    },
  );

  it("writes a snapshot that etcd restores and serves", async ({ skip }) => {
    const etcd = (process.env.PATH ?? "").split(":").find((one) => existsSync(join(one, "etcd")));
    if (etcd === undefined) return skip("etcd is not installed");
    const known = sample("lease expiry 2 of 3");
    const file = join(directory, "snapshot.db");
    await quorateutl(["backup", "restore", url, `--output=${file}`, `--to-revision=${known.hashRevision}`]);
    await using member = await MemberProcess.prepare({ binary: join(etcd, "etcd") });
    const tool = join(etcd, existsSync(join(etcd, "etcdutl")) ? "etcdutl" : "etcdctl");
    const peers = [`--initial-cluster=default=${member.peerUrl}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
    expect(
      await run(tool, ["snapshot", "restore", file, `--data-dir=${member.directory}/data`, ...peers]),
    ).toMatchObject({ code: 0 });
    member.start();
    await using client = createClient({ endpoints: [member.clientUrl] });
    const { header, hash } = await until("etcd", () => client.maintenance.hashKv());
    expect([Number(header.revision), hash]).toEqual([known.hashRevision, known.hash]);
    expect(await client.auth.users()).toEqual(["alice"]);
  });

  it("fails the status of a member that lacks archived writes, but not its uploads, until the operator has chosen", async () => {
    const copy = join(directory, "copy");
    cpSync(join(directory, "archive"), copy, { recursive: true });
    await using cluster = await restoreCluster([["--to-revision=3", keepRevision]], [`--backup-url=file://${copy}`]);
    const [member] = cluster.members as [MemberProcess];
    const backup = (command: string) =>
      run(programPath("quoratectl"), ["backup", command, `--endpoints=${member.clientUrl}`]);
    await until("a base", async () => (await backup("now")).code === 0);
    expect((await backup("now")).code).toBe(0);
    const { code, stdout } = await backup("status");
    const [, timeline = ""] = /"quorateutl backup set-default \S+ (--timeline=\w+)"/.exec(stdout) ?? [];
    expect([code, timeline]).toEqual([1, expect.stringContaining("--timeline=")]);
    await quorateutl(["backup", "set-default", `file://${copy}`, timeline]);
    await until("a good status", async () => (await backup("status")).code === 0);
  });

  it("restores a late member with the bump of the others, but refuses that bump for a second cluster", async () => {
    const copy = `file://${directory}/bumped`;
    cpSync(join(directory, "archive"), join(directory, "bumped"), { recursive: true });
    await using cluster = await new Cluster({ size: 3, flags: [`--backup-url=${copy}`] }).prepare();
    const [first, second, late] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
    const restore = (member: MemberProcess, dataDir = `${member.directory}/data`) =>
      run(programPath("quorateutl"), [
        ...["backup", "restore", copy, "--to-revision=3", "--bump-revision=1000000000", "--mark-compacted"],
        ...[`--name=${member.name}`, `--data-dir=${dataDir}`, `--initial-cluster=${cluster.initialCluster}`],
        `--initial-advertise-peer-urls=${member.peerUrl}`,
      ]);
    for (const member of [first, second]) {
      expect(await restore(member)).toMatchObject({ code: 0 });
      member.start();
    }
    await using client = createClient({ endpoints: [first.clientUrl] });
    await until("a write", () => client.text.put("seen", "by a client"));
    const now = () => run(programPath("quoratectl"), ["backup", "now", `--endpoints=${first.clientUrl}`]);
    await until("a base", async () => (await now()).code === 0);
    expect(await restore(late)).toMatchObject({ code: 0 });
    expect(await restore(first, `${first.directory}/again`)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining("clients would see revisions twice"),
    });
  });

  it("gives each restored cluster a timeline with new revisions, also after a second restore of one point", async () => {
    const [original] = (await quorateutl<Listing>(["backup", "list", url])).timelines;
    for (const start of [2_000_000_000, 4_000_000_000]) {
      await using cluster = await restoreCluster([["--to-revision=3"]], [`--backup-url=${url}`]);
      const [member] = cluster.members as [MemberProcess];
      const status = () => run(programPath("quoratectl"), ["backup", "status", `--endpoints=${member.clientUrl}`]);
      await until("a good status", async () => (await status()).code === 0);
      await using client = createClient({ endpoints: [member.clientUrl] });
      await client.text.put("another", "history");
      const { hash } = await client.maintenance.hashKv();
      await quorateutl(["backup", "verify", url]);
      await until("the result of the verification", async () =>
        /^Verified: .*, passed$/m.test((await status()).stdout),
      );
      await member.stop("SIGTERM", 60_000);
      await quorateutl(["backup", "restore", url, `--data-dir=${directory}/${start}`, keepRevision]);
      expect(await hashOfDirectory(`${directory}/${start}`)).toMatchObject({ hash, hashRevision: start + 1 });
    }
    const old = ["--to-revision=4", `--timeline=${original?.id}`, keepRevision];
    await quorateutl(["backup", "restore", url, `--data-dir=${directory}/old`, ...old]);
    expect(sample("a key with a lease")).toMatchObject(await hashOfDirectory(`${directory}/old`));
  });
});
