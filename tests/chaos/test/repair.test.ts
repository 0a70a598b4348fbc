import { execFileSync, spawnSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { connect } from "node:http2";
import { join } from "node:path";
import { createClient, rpcs } from "@quorate/client";
import { Cluster, eventually, type MemberProcess } from "@quorate/tests-harness";
import { expect, it, vi } from "vitest";
import { programPath, run } from "../src/backup/tools.js";

const key = Buffer.from("precious");
/** Random, so that it is stored as it is. */
const value = randomBytes(600);

const databaseOf = (member: MemberProcess): string => join(member.directory, "data/member/snap/db");
const ctl = (member: MemberProcess, ...words: string[]) =>
  run(programPath("quoratectl"), [`--endpoints=${member.clientUrl}`, ...words]);
const page = async (member: MemberProcess, path: string) => {
  const response = await fetch(`${member.clientUrl}${path}`);
  return { status: response.status, text: await response.text() };
};

/** Flips a bit in every stored version of the value. */
function flipValue(path: string): void {
  const [bytes, part] = [readFileSync(path), value.subarray(300, 316)];
  expect(bytes.includes(part)).toBe(true);
  for (let at = bytes.indexOf(part); at >= 0; at = bytes.indexOf(part)) bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at);
  writeFileSync(path, bytes);
}

async function read(endpoint: string): Promise<Buffer> {
  await using client = createClient({ endpoints: [endpoint] });
  const { kvs } = await eventually(() => client.call(rpcs.range, { key }));
  return Buffer.from(kvs[0]?.value ?? []);
}

async function write(endpoint: string): Promise<void> {
  await using client = createClient({ endpoints: [endpoint] });
  await client.call(rpcs.put, { key, value }, { timeoutMs: 30_000 });
}

/** Three members that have the value with its checksum. The third got it by a copy, so its WAL cannot rebuild its database. */
async function launch(flags: readonly string[] = []) {
  const cluster = await new Cluster({ size: 3, flags, explained: ["corruption"] }).launch();
  const [m1, m2, m3] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  await write(m1.clientUrl);
  await eventually(async () => expect((await ctl(m1, "scrub", "--cluster")).stdout).toMatch(/(\(\d+ records\).*){3}/s));
  await m3.stop();
  await write(m1.clientUrl);
  const peers = (await peersOf(m1)).filter(({ name }) => name !== "m3");
  writeFileSync(`${databaseOf(m3)}.suspect`, JSON.stringify({ reason: "test", isRequested: true, peers }));
  m3.start();
  expect(await read(m3.clientUrl)).toEqual(value);
  rmSync(`${databaseOf(m3)}.damaged`);
  return Object.assign(cluster, { m1, m2, m3 });
}

async function peersOf(member: MemberProcess) {
  await using client = createClient({ endpoints: [member.clientUrl] });
  const { members } = await client.call(rpcs.memberList, {});
  return members.map(({ ID, name, peerURLs }) => ({ member: ID.toString(16), name, urls: peerURLs }));
}

it.each([0, 1])("repairs a flipped bit within the same process, with %i API threads", async (threads) => {
  await using cluster = await launch([`--front-threads=${threads}`]);
  const { m1, m3 } = cluster;
  await m3.stop();
  flipValue(databaseOf(m3));
  m3.start();
  const { pid } = m3;
  // The client repeats the read that the member has answered with Unavailable.
  expect(await read(m3.clientUrl)).toEqual(value);
  expect(m3.log).toMatch(/the database is corrupt.*precious/);
  expect([m3.pid, m3.isRunning, existsSync(`${databaseOf(m3)}.damaged`)]).toEqual([pid, true, true]);
  expect((await page(m3, "/metrics?quorate")).text).toContain("\nquorate_repairs_total 2\n");
  await eventually(async () =>
    expect(await ctl(m1, "diagnose")).toMatchObject({ stdout: expect.stringContaining("Member m3 repaired itself") }),
  );
  expect(await m3.stop()).toMatchObject({ signal: "SIGTERM" });
});

it("closes its clients' connections while it applies nothing", async () => {
  await using cluster = await launch(["--front-threads=1", "--auto-repair=false"]);
  const { m1, m3 } = cluster;
  await m3.stop();
  flipValue(databaseOf(m3));
  m3.start();
  await m3.waitForLog("ready to serve client requests", 3);
  const session = connect(m3.clientUrl).on("error", () => {});
  const closed = new Promise((resolve) => session.on("close", resolve));
  const watch = { ":method": "POST", ":path": "/etcdserverpb.Watch/Watch", "content-type": "application/grpc" };
  session
    .request(watch)
    .on("error", () => {})
    .resume();
  const compare = [{ key: key.toString("base64"), target: "VALUE", value: value.toString("base64") }];
  const body = JSON.stringify({ compare, success: [{ request_put: { key: "YQ==" } }] });
  expect(await fetch(`${m1.clientUrl}/v3/kv/txn`, { method: "POST", body })).toMatchObject({ status: 200 });
  await closed;
  expect(await page(m3, "/livez")).toMatchObject({ status: 200 });
  expect((await ctl(m3, "diagnose", "--command-timeout=500ms")).stderr).toContain("Ask another member");
  const id = (await peersOf(m1)).find(({ name }) => name === "m3")?.member ?? "";
  expect(await ctl(m1, "member", "repair", id)).toMatchObject({ code: 0 });
  expect(await read(m3.clientUrl)).toEqual(value);
});

// It compiles the library that stands for the disk.
it.skipIf(spawnSync("cc", ["--version"]).status !== 0)(
  "repairs an unreadable sector that a list meets (needs cc)",
  async () => {
    await using cluster = await launch();
    const { m3 } = cluster;
    await using client = createClient({ endpoints: [m3.clientUrl] });
    // The sector lies behind the part of the file that a start reads, and before the part that it writes.
    const marked = randomBytes(100);
    await Promise.all(
      Array.from({ length: 1000 }, (_, n) =>
        client.call(rpcs.put, { key: Buffer.from(`list/${n}`), value: n === 500 ? marked : randomBytes(100) }),
      ),
    );
    await m3.stop();
    const [library, at] = [join(m3.directory, "bad-sector.so"), readFileSync(databaseOf(m3)).lastIndexOf(marked)];
    const source = join(import.meta.dirname, "support/bad-sector.c");
    execFileSync("cc", ["-std=c23", "-shared", "-fPIC", "-o", library, source]);
    vi.stubEnv("LD_PRELOAD", library);
    vi.stubEnv("BAD_OFFSET", `${at - (at % 4096)}`);
    vi.stubEnv("BAD_INODE", `${statSync(databaseOf(m3)).ino}`);
    m3.start();
    vi.unstubAllEnvs();
    const { pid } = m3;
    const list = { key: Buffer.from("list/"), rangeEnd: Buffer.from("list0") };
    expect((await eventually(() => client.call(rpcs.range, list))).kvs).toHaveLength(1000);
    expect([m3.pid, m3.isRunning, existsSync(`${databaseOf(m3)}.damaged`)]).toEqual([pid, true, true]);
  },
);

it("is live but neither ready nor available while it waits for a source, and finds one without a member list", async () => {
  await using cluster = await launch();
  const { m1, m2, m3 } = cluster;
  for (const member of [m3, m1, m2]) await member.stop();
  rmSync(databaseOf(m3));
  m3.start();
  await m3.waitForLog("repairing the database from another member", 2);
  expect(await page(m3, "/livez")).toMatchObject({ status: 200 });
  for (const path of ["/readyz", "/readyz/serializable_read", "/health"]) {
    expect(await page(m3, path)).toMatchObject({
      status: 503,
      text: expect.stringContaining("repairing its database"),
    });
  }
  expect((await page(m3, "/metrics?quorate")).text).toContain("\nquorate_repair_in_progress 1\n");
  await using client = createClient({ endpoints: [m3.clientUrl] });
  expect(await client.call(rpcs.healthCheck, {})).toMatchObject({ status: 1 });
  expect(await client.maintenance.isServing()).toBe(false);
  await expect(client.call(rpcs.put, { key }, { timeoutMs: 1500 })).rejects.toMatchObject({ mayHaveRun: false });
  await client.close();
  expect((await ctl(m3, "diagnose", "--command-timeout=500ms")).stderr).toContain("repairing its database");
  // Without the server's settings, a gRPC client does not count the connection as ready, and sends no request.
  const session = connect(m3.clientUrl).on("error", () => {});
  const events: string[] = [];
  await new Promise((closed) => session.on("remoteSettings", () => events.push("settings")).on("close", closed));
  expect(events).toEqual([]);
  await expect(fetch(`${m3.clientUrl}/v3/kv/put`, { method: "POST", body: "{}" })).rejects.toThrow("fetch failed");
  await m3.stop("SIGKILL");
  m3.start();
  m1.start(); // without a quorum
  expect(await read(m3.clientUrl)).toEqual(value);
  expect(readdirSync(join(m3.directory, "data/member/snap")).filter((name) => name.includes("snap.db"))).toEqual([]);
});

it("repairs a member of a restored cluster that has nothing left but its WAL", async () => {
  await using source = await new Cluster({ size: 1 }).launch();
  const [old] = source.members as [MemberProcess];
  const snapshot = join(old.directory, "snapshot.db");
  await write(old.clientUrl);
  expect(await ctl(old, "snapshot", "save", snapshot)).toMatchObject({ code: 0 });
  await using cluster = await new Cluster({ size: 2 }).prepare();
  const [m1, m2] = cluster.members as [MemberProcess, MemberProcess];
  for (const member of cluster.members) {
    const flags = [
      `--name=${member.name}`,
      `--data-dir=${join(member.directory, "data")}`,
      `--initial-cluster=${cluster.initialCluster}`,
      `--initial-advertise-peer-urls=${member.peerUrl}`,
    ];
    expect(await run(programPath("quorateutl"), ["snapshot", "restore", snapshot, ...flags])).toMatchObject({
      code: 0,
    });
    member.start();
  }
  for (const member of cluster.members) await member.waitForLog("ready to serve client requests");
  await m2.stop();
  m2.explain("corruption");
  rmSync(join(m2.directory, "data/member/snap"), { recursive: true });
  m2.start();
  await m2.waitForLog("repaired the database");
  expect(await read(m2.clientUrl)).toEqual(value);
  expect(m1.log + m2.log).not.toMatch(/different data|ignored file/);
});

it("exits with status 0 when it learns during a repair that it was removed", async () => {
  await using cluster = await launch();
  const { m1, m3 } = cluster;
  const id = (await peersOf(m1)).find(({ name }) => name === "m3")?.member ?? "";
  await m3.stop();
  await eventually(async () => expect(await ctl(m1, "member", "remove", id)).toMatchObject({ code: 0 }));
  rmSync(databaseOf(m3));
  m3.start();
  expect(await m3.exit).toMatchObject({ code: 0 });
  expect(m3.log).toContain("permanently removed");
});

it("resolves a CORRUPT alarm with one command", async () => {
  await using cluster = await launch();
  const { m1, m2 } = cluster;
  const id = (await peersOf(m1)).find(({ name }) => name === "m2")?.member ?? "";
  await using client = createClient({ endpoints: [m1.clientUrl] });
  await client.call(rpcs.alarm, { action: 1, memberID: BigInt(`0x${id}`), alarm: 2 });
  expect((await ctl(m1, "put", "a", "1")).stderr).toContain("corrupt cluster");
  expect(await ctl(m2, "member", "repair", id)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`Member ${id} repaired from member`),
  });
  expect(await ctl(m2, "put", "a", "1")).toMatchObject({ code: 0 });
  expect((await ctl(m1, "scrub", "--status")).stdout).toMatch(/m2, ok, last scrub: 20.*, repairs: 1\n/);
  expect((await ctl(m1, "member", "repair", "1234")).stderr).toContain("member not found");
});
