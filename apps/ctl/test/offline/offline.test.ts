import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";
import { silentLogger } from "@quorate/common";
import { openDatabaseFile } from "@quorate/datadir";
import { checkDigest, readEtcdLog, writeEtcdLog } from "@quorate/datadir/internal";
import { openKeyValueStore } from "@quorate/mvcc";
import { InternalRaftRequest } from "@quorate/proto";
import { lockDirectory } from "@quorate/wal";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { runOffline } from "./run-offline.js";

/** Recorded from etcd 3.7.1: 28 keys, revision 581, compacted at 193. */
const snapshot = fileURLToPath(new URL("../../../../packages/bbolt/test/testdata/golden-1.snapshot", import.meta.url));

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/quorate-utl-`);
});
afterEach(() => rmSync(directory, { recursive: true }));

async function restore(): Promise<string> {
  const dataDir = `${directory}/restored`;
  expect(await runOffline("snapshot", "restore", snapshot, "--data-dir", dataDir)).toMatchObject({
    exitCode: 0,
    stderr: "",
  });
  return dataDir;
}

describe("etcdctl, as backup scripts for etcd 3.4 and 3.5 call it", () => {
  const program = fileURLToPath(new URL("../../../../bin/etcdctl", import.meta.url));
  const etcdctl = (...words: readonly string[]) =>
    spawnSync(program, ["--cacert=/absent", ...words], {
      cwd: directory,
      encoding: "utf8",
      env: { ...process.env, ETCDCTL_API: "3", ETCDCTL_ENDPOINTS: "https://127.0.0.1:1" },
    });

  it("does not take etcd's database from its owner if root may not change owners", () => {
    const path = `${directory}/member/snap/db`;
    const [isRoot, owner] = [process.getuid?.() === 0, process.getuid?.() || 4321];
    mkdirSync(`${directory}/member/snap`, { recursive: true });
    writeFileSync(path, readFileSync(snapshot), { mode: 0o600 });
    chownSync(path, owner, -1);
    const words = ["defrag", "--data-dir", directory];
    const run = isRoot ? spawnSync("setpriv", ["--bounding-set=-chown", program, ...words]) : etcdctl(...words);
    expect([run.status, statSync(path).uid, existsSync(`${path}.tmp.defrag`)]).toEqual([isRoot ? 1 : 0, owner, false]);
    expect(run.stderr.includes("run the command as that user")).toBe(isRoot);
  });

  it("checks, restores and defragments", () => {
    const status = etcdctl("-w", "json", "snapshot", "status", snapshot);
    expect(JSON.parse(status.stdout)).toMatchObject({ revision: 581, totalKey: 28 });
    expect(etcdctl("snapshot", "status", "absent.db").status).toBe(1);
    expect(etcdctl("snapshot", "restore", snapshot, "--bump-revision", "19", "--mark-compacted").status).toBe(0);
    expect(etcdctl("defrag", "--data-dir", "default.etcd").status).toBe(0);
    expect(etcdctl("snapshot", "status", "default.etcd/member/snap/db").stdout).toMatch(/^[0-9a-f]+, 600, /);
  });
});

describe("snapshot convert", () => {
  const convert = (from: string, version: string) =>
    runOffline("snapshot", "convert", from, `--etcd-version=${version}`, `--output=${directory}/out.db`);

  it.each([
    ["3.4", undefined, false],
    ["3.5", undefined, true],
    ["3.6", "3.6.0", true],
    ["3.7", "3.7.0", true],
  ])("writes the same keys in the layout of etcd %s", async (version, storageVersion, hasTerm) => {
    expect(await convert(snapshot, version)).toMatchObject({ exitCode: 0, stderr: "" });
    const path = `${directory}/out.db`;
    checkDigest(path);
    const database = openDatabaseFile(path);
    const [meta, cluster] = ["meta", "cluster"].map(
      (bucket) =>
        new Map([...database.entries(bucket)].map((entry) => entry.map((one) => `${Buffer.from(one)}`) as never)),
    );
    database.close();
    expect([meta?.get("storageVersion"), meta?.has("term")]).toEqual([storageVersion, hasTerm]);
    expect(cluster?.get("clusterVersion")).toBe(`${version}.0`);
    const hashOf = async (file: string) => (await runOffline("hashkv", file)).stdout;
    expect(await hashOf(path)).toMatch(/^\d+, 581, 193/);
    expect(await hashOf(path)).toBe(await hashOf(snapshot));
  });

  it("refuses an unknown version, a damaged snapshot and an existing file", async () => {
    expect((await convert(snapshot, "3.3")).stderr).toContain("must be 3.4, 3.5, 3.6 or 3.7");
    const corrupt = readFileSync(snapshot);
    corrupt.writeUInt8(corrupt.readUInt8(20_000) ^ 1, 20_000);
    writeFileSync(`${directory}/damaged.db`, corrupt);
    expect((await convert(`${directory}/damaged.db`, "3.5")).stderr).toContain("expected sha256");
    expect(existsSync(`${directory}/out.db`)).toBe(false);
    await convert(snapshot, "3.5");
    expect((await convert(snapshot, "3.6")).stderr).toContain("nothing is overwritten");
  });
});

describe("etcdutl", () => {
  it("gives no status of a snapshot that a restore would refuse", async () => {
    const bytes = readFileSync(snapshot);
    bytes.writeUInt8(bytes.readUInt8(bytes.length - 1) ^ 1, bytes.length - 1);
    writeFileSync(`${directory}/bad.db`, bytes);
    const run = await runOffline("snapshot", "status", `${directory}/bad.db`);
    expect(run).toMatchObject({ exitCode: 1, stdout: "", stderr: expect.stringContaining("expected sha256") });
  });

  it.each([
    [["--initial-cluster=default=http://localhost:2380,b=http://localhost:2380"], /has duplicate url/],
    [["--bump-revision=18446744073709551615", "--mark-compacted"], /must not exceed/],
  ])("restores nothing with %j", async (flags, message) => {
    const run = await runOffline("snapshot", "restore", snapshot, `--data-dir=${directory}/d`, ...flags);
    expect(run.stderr).toMatch(message);
    expect(existsSync(`${directory}/d`)).toBe(false);
  });

  it("keeps the mode of etcd's database when it defragments it", async () => {
    const path = `${directory}/member/snap/db`;
    mkdirSync(`${directory}/member/snap`, { recursive: true });
    writeFileSync(path, readFileSync(snapshot));
    chmodSync(path, 0o640);
    expect(await runOffline("defrag", "--data-dir", directory)).toMatchObject({ exitCode: 0 });
    expect(statSync(path).mode & 0o777).toBe(0o640);
  });

  it("restores a snapshot into a member whose parts are sound", async () => {
    const dataDir = await restore();
    const { exitCode, stdout } = await runOffline("verify", "--data-dir", dataDir);
    expect({ exitCode, lines: stdout.split("\n") }).toEqual({
      exitCode: 0,
      lines: [
        "The log of member 8e9e05c52164694d of cluster cdf818194e3a8c32 is sound and holds no entries.",
        "The database is sound and has all entries up to 1.",
        "They belong together: a start has nothing to repeat.",
        "",
      ],
    });
    const wanted = { exitCode: 0, stdout: "713846090, 581, 193\n", stderr: "", log: [] };
    expect(await runOffline("hashkv", `${dataDir}/member/snap/db`)).toEqual(wanted);
    expect(await runOffline("hashkv", snapshot)).toEqual(wanted);
  });

  it("says what is wrong with a member", async () => {
    const dataDir = await restore();
    const database = `${dataDir}/member/snap/db`;
    const bytes = readFileSync(database);
    writeFileSync(database, bytes.fill(0x55, bytes.length - 9000));
    const { exitCode, stdout, stderr } = await runOffline("verify", "--data-dir", dataDir);
    expect({ exitCode, stderr }).toEqual({ exitCode: 1, stderr: `Error: ${dataDir} is not sound\n` });
    expect(stdout).toMatch(/^The database (is damaged|cannot be used): .+\.$/m);
  });

  it("sets the version that snapshots are laid out for", async () => {
    const dataDir = await restore();
    const migrate = (version: string) => runOffline("migrate", "--data-dir", dataDir, "--target-version", version);
    expect((await migrate("3.6")).log).toEqual(["info updated storage version"]);
    expect((await migrate("3.6")).log).toEqual(["info storage version up-to-date"]);
    expect((await runOffline("snapshot", "status", `${dataDir}/member/snap/db`, "-w", "json")).stdout).toMatch(
      /"revision":581,"totalKey":28,.*"version":"3\.6\.0"/,
    );
    expect(await migrate("3")).toMatchObject({
      exitCode: 128,
      stderr: 'Error: wrong target version format, expected "X.Y", got "3"\n',
    });
    expect((await migrate("3.3")).stderr).toBe('Error: target version "3.3" not supported. Minimal "3.4"\n');
  });

  it("lists the entries of a log, and writes them as etcd does", async () => {
    const request = { put: { key: Buffer.from("a"), value: Buffer.from("b") }, header: { ID: 1n } };
    const entries = [
      { Index: 1n, Term: 1n, Type: 0, Data: new Uint8Array(0) },
      { Index: 2n, Term: 1n, Type: 0, Data: InternalRaftRequest.encode(request as never) },
    ];
    const log = {
      kind: "etcd",
      member: 7n,
      cluster: 8n,
      hardState: undefined,
      snapshot: undefined,
      tornBytes: 0,
    } as const;
    mkdirSync(`${directory}/member`);
    writeEtcdLog(`${directory}/member/wal`, { ...log, entries } as never);
    const list = async (...flags: string[]) => (await runOffline("log", "--data-dir", directory, ...flags)).stdout;
    expect(await list()).toBe('1 term=1 empty\n2 term=1 put {"key":"YQ==","value":"Yg=="}\n');
    expect(await list("-w", "json", "--from", "2")).toBe(
      '{"index":2,"term":1,"kind":"put","content":{"key":"YQ==","value":"Yg=="}}\n',
    );
    expect(await list("--as-etcd", `${directory}/again`)).toBe(`2 entries in 1 files in ${directory}/again\n`);
    expect(readEtcdLog(`${directory}/again`, 0).entries).toHaveLength(2);
  });

  it("shows no token, password or hash of a log, and writes no token or password for etcd's tools", async () => {
    const secret = "hunter2";
    const hashedPassword = "JDJhJDA0JGhhc2g=";
    const requests = [
      { authenticate: { name: "r~ot", password: secret, simpleToken: secret } },
      { authUserAdd: { name: "ann", password: secret, hashedPassword } },
      { authUserChangePassword: { name: "ann", password: secret, hashedPassword: "" } },
    ];
    const entries = requests.map((request, at) => {
      // etcd before 3.7 also logs names that are not UTF-8.
      const Data = InternalRaftRequest.encode({ ...request, header: { ID: 1n } } as never).map((byte) =>
        byte === 0x7e ? 0xf6 : byte,
      );
      return { Index: BigInt(at + 1), Term: 1n, Data };
    });
    mkdirSync(`${directory}/member`);
    const log = { kind: "etcd", member: 1n, cluster: 2n, entries };
    writeEtcdLog(`${directory}/member/wal`, log as never);
    const list = async (...flags: string[]) => (await runOffline("log", "--data-dir", directory, ...flags)).stdout;
    expect((await list()).split("\n")).toEqual([
      '1 term=1 authenticate {"name":"r\ufffdot","password":"***","simple_token":"***"}',
      '2 term=1 auth_user_add {"name":"ann","password":"***","hashedPassword":"***"}',
      '3 term=1 auth_user_change_password {"name":"ann","password":"***"}',
      "",
    ]);
    expect((await list("-w", "json")).match(/hunter2|JDJh|\*{3}/g)).toEqual(Array(5).fill("***"));
    await list("--as-etcd", `${directory}/again`);
    const written = readEtcdLog(`${directory}/again`, 0).entries.map(({ Data }) => Buffer.from(Data ?? []));
    expect(written.map((data) => [data.includes(secret), data.includes(hashedPassword)])).toEqual([
      [false, false],
      [false, true],
      [false, false],
    ]);
  });

  it("waits for a member that has the database open, and gives up", async () => {
    const dataDir = await restore();
    const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
    const lock = await lockDirectory(`${dataDir}/member`, { clock, logger: silentLogger });
    try {
      const asEtcdutl = await runOffline("defrag", "--data-dir", dataDir, "--timeout", "100ms");
      expect(asEtcdutl).toMatchObject({ exitCode: 2, stdout: "", stderr: "panic: failed to open database\n" });
      for (const command of [["du"], ["verify", "--data-dir"], ["log", "--data-dir"]]) {
        const run = await runOffline(...command, dataDir, "--timeout", "100ms");
        const stderr = expect.stringContaining(`Error: a member is using ${dataDir}/member/snap/db`);
        expect(run).toMatchObject({ exitCode: 2, stdout: "", stderr });
      }
    } finally {
      lock.release();
    }
  });

  it("waits with a timeout that Node's timers do not take: beyond 24.8 days, or not in whole milliseconds", async () => {
    const dataDir = await restore();
    const clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => ({ cancel: () => {} }) };
    const lock = await lockDirectory(`${dataDir}/member`, { clock, logger: silentLogger });
    const runs = ["720h", "9999h", "60000.5ms"].map((timeout) => runOffline("du", dataDir, "--timeout", timeout));
    setTimeout(() => lock.release(), 300);
    for (const run of await Promise.all(runs)) expect(run).toMatchObject({ exitCode: 0, stderr: "" });
  });

  it.each([
    [["import", "/nowhere", "--data-dir", "new"], "open /nowhere/member/snap/db: no such file or directory"],
    [["log", "--data-dir", "/nowhere"], "open /nowhere/member/wal: no such file or directory"],
    // An empty directory is the one that one is in, as in etcd's tools, but not to write into.
    [["log", "--data-dir="], "open member/wal: no such file or directory"],
    [["import", "/nowhere", "--data-dir="], "--data-dir names no directory"],
    [["hashkv", "/dev/null"], "/dev/null is neither a database nor a snapshot of etcd or Quorate"],
    [["snapshot", "status", "/dev/null"], "invalid database"],
  ])("%j fails in one line", async (argv, message) => {
    expect(await runOffline(...argv)).toEqual({ exitCode: 1, stdout: "", stderr: `Error: ${message}\n`, log: [] });
    expect(existsSync("new")).toBe(false);
  });
});

describe("a database beside the db-wal of an older state", () => {
  const warning = "warn ignored a SQLite log that belongs to another state of the database";
  const revisionOf = async (path: string): Promise<number> =>
    JSON.parse((await runOffline("snapshot", "status", path, "-w", "json")).stdout).revision;

  /** The log ends at revision 582, and the database at 584. */
  async function copyInTwoPasses() {
    const dataDir = await restore();
    const path = `${dataDir}/member/snap/db`;
    const store = openKeyValueStore(path, { storeThread: false });
    await store.put("a", "1");
    const staleLog = readFileSync(`${path}-wal`);
    for (const key of ["b", "c"]) await store.put(key, "2");
    await store.close();
    writeFileSync(`${path}-wal`, staleLog);
    return { dataDir, path, staleLog };
  }

  it("is read and restored without that log, and both files stay unchanged", async () => {
    const { path, staleLog } = await copyInTwoPasses();
    const [database, target] = [readFileSync(path), `${directory}/again`];
    expect(await revisionOf(path)).toBe(584);
    const { log } = await runOffline("snapshot", "restore", path, "--skip-hash-check", "--data-dir", target);
    expect(log.filter((line) => line.startsWith("warn"))).toEqual([warning]);
    expect(await revisionOf(`${target}/member/snap/db`)).toBe(584);
    expect([readFileSync(path).equals(database), readFileSync(`${path}-wal`).equals(staleLog)]).toEqual([true, true]);
  });

  it.each([["migrate", "--target-version=3.6"], ["defrag"]])(
    "has the log set aside by %s, with a warning",
    async (...words) => {
      const { dataDir, path, staleLog } = await copyInTwoPasses();
      expect((await runOffline(...words, "--data-dir", dataDir)).log).toContain(warning);
      expect(readFileSync(`${path}-wal.foreign`).equals(staleLog)).toBe(true);
      expect(await revisionOf(path)).toBe(584);
    },
  );
});
