// Two members get the same random writes. One compacts and has a backup. The other keeps its whole history, and is the
// model for what `log`, `diff` and `restore` must read from the backup.
import { execFileSync } from "node:child_process";
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { type Client, createClient, rpcs } from "@quorate/client";
import { DeleteRangeRequest, PutRequest, type RequestOp } from "@quorate/proto";
import { DataGenerator } from "@quorate/tests-data";
import { eventually, MemberProcess } from "@quorate/tests-harness";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { BackupWorkspace, connectionFlags } from "./backup-source.js";

const seed = Number(process.env.SEED ?? 1);
const random = new DataGenerator(seed);
const work = new BackupWorkspace();
const snapshot = `--snapshot=${work.directory}/snapshot.db`;
const keys = ["--prefix", "app/"];
const wholeLog = ["log", ...keys, "--limit=100000"];
let model: MemberProcess;
let backed: MemberProcess;
let clients: Client[];
let revision = 1n;
/** The last revision of each of four phases. A base follows each but the last. */
const ends: bigint[] = [];
/** A time between the second and the third phase. */
let pause: string;

const put = (key: string, value: Uint8Array, lease = 0n): RequestOp => ({
  request: { kind: "requestPut", value: PutRequest.create({ key: Buffer.from(key), value, lease }) },
});
const remove = (key: string, end: string): RequestOp => ({
  request: {
    kind: "requestDeleteRange",
    value: DeleteRangeRequest.create({ key: Buffer.from(key), rangeEnd: Buffer.from(end) }),
  },
});

async function write(...success: RequestOp[]): Promise<void> {
  for (const client of clients) revision = (await client.call(rpcs.txn, { success })).header?.revision ?? 0n;
}

/** Ends with a write, and has two leases of which the first is revoked. */
async function writePhase(phase: number): Promise<void> {
  const leases = [BigInt(10 * phase + 1), BigInt(10 * phase + 2)] as const;
  for (const client of clients) for (const ID of leases) await client.call(rpcs.leaseGrant, { ID, TTL: 3600n });
  const name = () => `${random.pick(["app/", "app/", "app0", "ap"])}${random.int(10, 40)}`;
  for (let step = 0; step < 40; step++) {
    // A replay passes this compaction, which removes changes that the log must still show.
    if (step === 8 && phase !== 2) await clients[1]?.call(rpcs.compact, { revision });
    const key = name();
    const value = () => random.value({ bytesMax: 6000 });
    if (random.int(0, 5) === 0) await write(remove(key, `${key.slice(0, -1)}9`));
    else if (random.int(0, 4) === 0) await write(put(`${key}/b`, value()), put(`${key}/a`, value()));
    else await write(put(key, value(), random.pick([0n, 0n, 0n, ...leases])));
  }
  await write(put(`app/lock${phase}`, Buffer.from("held"), leases[0]), put(`app/kept${phase}`, Buffer.of(), leases[1]));
  for (const client of clients) await client.call(rpcs.leaseRevoke, { ID: leases[0] });
  await write(put("app/phase", Buffer.from(`${phase}`)));
  ends.push(revision);
}

beforeAll(async () => {
  model = await MemberProcess.launch();
  backed = await MemberProcess.launch({ flags: work.memberFlags });
  clients = [model, backed].map(({ clientUrl }) => createClient({ endpoints: clientUrl, timeoutMs: 60_000 }));
  await work.firstBase(backed);
  for (const phase of [0, 1, 2, 3]) {
    await writePhase(phase);
    // The second base lacks some history since the first, and the third has all since the second.
    if (phase !== 2) await clients[1]?.call(rpcs.compact, { revision: revision - 20n });
    if (phase === 1) pause = await setTimeout(1500).then(() => new Date().toISOString());
    if (phase < 3) await work.output(backed, "backup", "now");
  }
  await work.archived(backed, revision);
  await work.output(backed, "snapshot", "save", `${work.directory}/snapshot.db`);
}, 300_000);

afterAll(async () => {
  for (const client of clients) await client.close();
  await Promise.all([model.dispose(), backed.dispose()]);
  work[Symbol.dispose]();
});

type Change = { revision: number; time?: string; user?: string; address?: string; program?: string };

/** The JSON of a log, without times and authors. */
async function logOf(member: MemberProcess, ...words: string[]) {
  const log = JSON.parse(await work.output(member, ...words, "-w=json")) as { changes: Change[] };
  return { ...log, changes: log.changes.map(({ time, user, address, program, ...change }) => change) };
}

/** A copy of the archive without the objects that `isLost` selects by their kind and revision. */
function archiveWithout(name: string, isLost: (kind: string, revision: bigint) => boolean): string {
  const copy = join(work.directory, name);
  cpSync(join(work.directory, "archive"), copy, { recursive: true });
  for (const file of readdirSync(copy, { recursive: true, encoding: "utf8" })) {
    const [, kind, at] = /^v1\/(base|log)\/.*-r(\d+)-t/.exec(file) ?? [];
    if (kind !== undefined && isLost(kind, BigInt(at ?? 0))) rmSync(join(copy, file));
  }
  return `--archive=file://${copy}`;
}

const end = (phase: number): bigint => ends[phase] as bigint;

describe(`the history in a backup (seed ${seed})`, { timeout: 300_000 }, () => {
  it("has the log of an archive across bases and compactions", async () => {
    for (const words of [
      wholeLog,
      ["log", ...keys, "--limit=50"],
      ["log", "app/phase"],
      ["log", ...keys, `--rev=${end(0)}..${end(1) + 1n}`],
      ["log", ...keys, `--rev=${pause}..`],
      [...wholeLog, "--rev=1d ago..0s ago"],
    ]) {
      const expected = await logOf(model, ...words);
      expect(expected.changes.length).toBeGreaterThan(3);
      expect(await logOf(backed, ...words, work.archive), words.join(" ")).toEqual(expected);
    }
  });

  it("has the times of an archive", async () => {
    const { changes } = JSON.parse(await work.output(backed, ...wholeLog, work.archive, "-w=json"));
    expect(changes.length).toBeGreaterThan(50);
    for (const { revision, time = "" } of changes as Change[]) {
      // Times are rounded down to the second.
      const isLater = Date.parse(time) > Date.parse(pause) - 1000;
      expect([time === "", isLater], `${revision} at ${time}`).toEqual([false, revision > end(1)]);
    }
  });

  it("has the differences and restores of an archive", async () => {
    for (const words of [
      ["diff", ...keys, "--from=1", "-w=json"],
      ["diff", ...keys, `--from=${end(0) - 25n}`, `--to=${end(2)}`],
      ["diff", ...keys, `--from=${pause}`, "--to=now", "-w=json"],
      ["restore", ...keys, `--rev=${end(1) - 2n}`, "--dry-run"],
      ["restore", ...keys, `--rev=${end(0) - 2n}`, "--dry-run", "--missing-only", "--include-leased"],
    ]) {
      const expected = await work.ctl(model, ...words);
      expect(expected.stdout.split("\n").length).toBeGreaterThan(3);
      expect(await work.ctl(backed, ...words, work.archive), words.join(" ")).toEqual(expected);
    }
  });

  it("reads a snapshot as the cluster that it was taken from", async () => {
    expect(await logOf(model, ...wholeLog, snapshot)).toEqual(await logOf(backed, ...wholeLog));
    for (const words of [
      ["diff", ...keys, `--from=${revision - 20n}`, "-w=json"],
      ["restore", ...keys, `--rev=${revision - 10n}`, "--dry-run"],
      ["diff", ...keys, "--from=2"],
      ["log", ...keys, "--rev=2.."],
    ]) {
      const expected = await work.ctl(backed, ...words);
      // Only the cluster's own history suggests the archive.
      const stderr = expected.stderr.replace("; if the cluster has a continuous backup, add --archive", "");
      expect(await work.ctl(backed, ...words, snapshot), words.join(" ")).toEqual({ ...expected, stderr });
    }
  });

  it("closes a gap in the log with the history in the next base, or else reports it", async () => {
    const lacking = (phase: number) => (kind: string, at: bigint) =>
      kind === "log" && at > end(phase - 1) && at <= end(phase);
    const closed = archiveWithout("closed", lacking(2));
    expect(await logOf(backed, ...wholeLog, closed)).toEqual(await logOf(model, ...wholeLog));
    const diff = ["diff", ...keys, `--from=${end(1) + 5n}`];
    expect(await work.output(backed, ...diff, closed)).toBe(await work.output(model, ...diff));

    const open = archiveWithout("open", lacking(1));
    const { stdout, stderr } = await work.ctl(backed, ...wholeLog, open);
    expect(stdout).toContain(`\nCompacted at revision ${end(1) - 20n}: `);
    expect(stderr).toBe(`The archive has a gap. For earlier changes, pass --rev=..${end(0)}.\n`);
    const earlier = [...wholeLog, `--rev=..${end(0)}`];
    expect(await logOf(backed, ...earlier, open)).toEqual(await logOf(model, ...earlier));
    const refused = await work.ctl(backed, "restore", ...keys, `--rev=${end(0) + 1n}`, open);
    expect(refused).toMatchObject({ code: 1, stdout: "", stderr: expect.stringContaining("is inside a gap") });
  });

  it("fails before any write if the backup is damaged or lacks the point", async () => {
    const bytes = readFileSync(`${work.directory}/snapshot.db`);
    bytes.writeUInt8(bytes.readUInt8(20_000) ^ 1, 20_000);
    writeFileSync(`${work.directory}/damaged.db`, bytes);
    for (const [message, ...words] of [
      ["expected sha256", `--snapshot=${work.directory}/damaged.db`],
      ["no such file or directory", `--snapshot=${work.directory}/absent.db`],
      ["a snapshot does not record when", snapshot, "--rev=1s ago"],
      ["outside the retained range", work.archive, `--rev=${revision + 1n}`],
      ["outside the retained range", work.archive, "--rev=1d ago"],
    ] as const) {
      const expected = { code: 1, stdout: "", stderr: expect.stringContaining(message) };
      expect(await work.ctl(backed, "restore", ...keys, ...words)).toEqual(expected);
    }
    expect((await work.ctl(backed, "log", "", snapshot)).stderr).toContain("the key is empty");
  });

  it("writes what a restore from the cluster's own history writes", async () => {
    const contents = (member: MemberProcess) => work.output(member, "get", "--prefix", "", "--hex");
    for (const mode of ["--missing-only", "--include-leased"]) {
      const words = ["restore", ...keys, `--rev=${end(0) - 2n}`, mode];
      const before = await contents(backed);
      expect(await work.ctl(backed, ...words, work.archive)).toEqual(await work.ctl(model, ...words));
      const after = await contents(backed);
      expect(after).toBe(await contents(model));
      expect(after).not.toBe(before);
      expect(await work.output(backed, "get", "app/phase")).toBe(mode === "--missing-only" ? "app/phase\n3\n" : "");
    }
  });

  it("compares values with a cluster in which the same revision was another write", async () => {
    await using other = await MemberProcess.launch();
    await using client = createClient({ endpoints: other.clientUrl, timeoutMs: 60_000 });
    for (let at = 2n; at <= end(3); at++) await client.text.put("app/phase", "other");
    expect(await work.output(other, "diff", "app/phase", snapshot, "--to=now")).toContain("\n-3\n+other\n");
    expect(await work.output(other, "restore", "app/phase", snapshot)).toContain("restored  app/phase\n");
  });

  it("keeps what others write while the backup is read", async () => {
    using own = new BackupWorkspace();
    const [keyFile, pipe] = [join(own.directory, "key"), join(own.directory, "pipe")];
    writeFileSync(keyFile, "ab".repeat(32), { mode: 0o600 });
    await using other = await MemberProcess.launch({ flags: [...own.memberFlags, `--backup-key-file=${keyFile}`] });
    await using client = createClient({ endpoints: other.clientUrl, timeoutMs: 60_000 });
    await client.text.put("app/phase", "old");
    await own.firstBase(other);
    await client.text.put("app/phase-before", "deleted");
    // The command waits at this pipe for the archive's key, after its first request to the cluster.
    execFileSync("mkfifo", [pipe]);
    const words = ["restore", ...keys, "--rev=2", own.archive, `--key-file=${pipe}`];
    const result = own.ctl(other, ...words);
    await using key = await open(pipe, "w");
    for (const name of ["app/phase", "app/phase-new"]) await client.text.put(name, "meanwhile");
    await key.writeFile(readFileSync(keyFile));
    await key.close();
    expect(await result).toMatchObject({ code: 1, stdout: expect.stringContaining("0 restored, 1 deleted, 2 left") });
    expect(await own.output(other, "get", ...keys)).toBe("app/phase\nmeanwhile\napp/phase-new\nmeanwhile\n");
  });

  it("is read by quorateutl history, too", async () => {
    const words = ["diff", ...keys, `--from=${end(2)}`, "--to=now", work.archive];
    const result = await work.start("quorateutl", ["history", ...connectionFlags(backed), ...words]).result;
    expect(result).toEqual({ code: 0, stdout: await work.output(backed, ...words), stderr: "" });
  });

  it("finds the keys of an earlier timeline", async () => {
    const before = await logOf(model, ...wholeLog, `--rev=..${end(3)}`);
    const list = await work.start("quorateutl", ["backup", "list", work.archiveUrl]).result;
    const first = /^timeline (\w+)/.exec(list.stdout)?.[1];
    await backed.stop();
    rmSync(`${backed.directory}/data`, { recursive: true });
    const restored = await work.start("quorateutl", [
      ...["backup", "restore", work.archiveUrl, `--to-revision=${end(0)}`, `--data-dir=${backed.directory}/data`],
      ...[`--initial-cluster=default=${backed.peerUrl}`, `--initial-advertise-peer-urls=${backed.peerUrl}`],
    ]).result;
    expect(restored.code, restored.stderr).toBe(0);
    backed.start();
    await backed.waitForPort(backed.clientPort);
    await work.firstBase(backed);
    const lease = /^lease (\w+)/.exec(await work.output(backed, "lease", "grant", "10"))?.[1];
    await work.output(backed, "put", "app/brief", "1", `--lease=${lease}`);
    await eventually(
      async () =>
        expect(await work.output(backed, "log", "app/brief", work.archive)).toMatch(/Z {2}end of a lease {2}deleted /),
      { withinMs: 120_000, everyMs: 4_000 },
    );

    expect(await logOf(backed, ...wholeLog, work.archive)).toEqual(await logOf(backed, ...wholeLog));
    expect((await work.ctl(backed, ...wholeLog, work.archive)).stderr).toContain(`for --timeline: ${first}.`);
    expect(await logOf(backed, ...wholeLog, `--rev=..${end(3)}`, work.archive)).toEqual(before);
    const old = await work.output(backed, "log", "app/phase", work.archive, `--timeline=${first}`);
    expect(old).toMatch(new RegExp(`^ *${end(3)} .* 3$`, "m"));
    const across = await work.ctl(backed, "log", ...keys, `--rev=${pause}..`, work.archive);
    expect(across.stderr).toContain("choose one with --timeline");
    await work.output(backed, "restore", "app/phase", `--rev=${end(2)}`, work.archive);
    expect(await work.output(backed, "get", "app/phase")).toBe("app/phase\n2\n");
  });
});
