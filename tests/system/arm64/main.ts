// Runs the arm64 executable under QEMU through a cluster's basic life, beside this checkout's own build, and moves
// data between the two. QEMU emulates the instructions, but neither arm64's weaker memory ordering nor its kernels.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Client, createClient, rpcs } from "@quorate/client";
import {
  Cluster,
  eventually,
  makeCertificates,
  MemberProcess,
  memberBinary,
  report,
  until,
} from "@quorate/tests-harness";
import { run, temporaryDirectory } from "../binary/processes.ts";
import { checkRestore } from "../check-restore.ts";
import { buildForArm64 } from "./build.ts";

const withinMs = 600_000;
const patience = { withinMs, everyMs: 500 };
const credentials = { user: "root", password: "a password" };

using work = temporaryDirectory();
const executable = await buildForArm64(work.path);
const [arm, armCtl, armUtl] = ["quorate", "quoratectl", "quorateutl"].map((name) => {
  const script = `#!/bin/sh\nexec qemu-aarch64 -L /usr/aarch64-linux-gnu -0 ${name} '${executable}' "$@"\n`;
  writeFileSync(join(work.path, name), script, { mode: 0o755 });
  return join(work.path, name);
}) as [string, string, string];
const [own, ownUtl] = [memberBinary(), join(dirname(memberBinary()), "quorateutl")];
assert.match(await run([arm, "--version"]), /linux\/arm64/);

const { ca, cert, key } = makeCertificates(work.path);
await using connections = new AsyncDisposableStack();
const clients = new Map<MemberProcess, Client>();

function at(member: MemberProcess): Client {
  const secure = member.clientUrl.startsWith("https") ? { tls: { ca: readFileSync(ca) } } : {};
  // On a busy machine, an emulated member does not answer a ping within five seconds.
  const options = { endpoints: member.clientUrl, credentials, timeoutMs: withinMs, pings: "off", ...secure } as const;
  if (!clients.has(member)) clients.set(member, connections.use(createClient(options)));
  return clients.get(member) as Client;
}

async function start(...members: MemberProcess[]): Promise<void> {
  for (const member of members) member.start();
  for (const member of members) {
    await member.waitForPort(member.clientPort, withinMs);
    await until(`${member.name} to serve`, () => at(member).call(rpcs.range, { key: Buffer.from("any") }), patience);
  }
}

const written = new Map<string, string>();

/** Values of 64 bytes to 256 kB. Hexadecimal digits get compressed, and the other half is random bytes. */
async function write(member: MemberProcess, round: string): Promise<void> {
  for (let n = 0; n < 52; n++) {
    const bytes = createHash("shake128", { outputLength: 64 << (n % 13) })
      .update(`${round} ${n}`)
      .digest();
    const value = n % 2 === 0 ? bytes : Buffer.from(bytes.toString("hex"));
    await at(member).call(rpcs.put, { key: Buffer.from(`data/${n}`), value });
    written.set(`data/${n}`, digestOf(value));
  }
}

function digestOf(value: Uint8Array): string {
  return createHash("sha256").update(value).digest("hex");
}

/** Each member has the written values and the same history, and passes a scrub of all its checksums. */
async function verify(...members: MemberProcess[]): Promise<void> {
  const hashes = new Set<number>();
  for (const client of members.map(at)) {
    const { kvs } = await client.call(rpcs.range, { key: Buffer.from("data/"), rangeEnd: Buffer.from("data0") });
    assert.deepEqual(new Map(kvs.map((kv) => [String(Buffer.from(kv.key)), digestOf(kv.value)])), written);
    hashes.add((await client.call(rpcs.hashKv, {})).hash);
    const integrity = async () => (await client.call(rpcs.integrityStatus, {})).members[0]?.integrity;
    const before = (await integrity())?.scrubTimeUs;
    await client.call(rpcs.scrub, {});
    await until("a scrub to pass", async () => (await integrity())?.scrubTimeUs !== before, patience);
  }
  assert.equal(hashes.size, 1);
  for (const member of members) member.checkIncidents();
}

const idOf = async (member: MemberProcess): Promise<bigint> =>
  (await at(member).call(rpcs.status, {})).header?.memberId ?? 0n;

async function checkCluster(): Promise<void> {
  const tls = ["--", "--peer-"].flatMap((side) => [`${side}cert-file=${cert}`, `${side}key-file=${key}`]);
  await using cluster = await new Cluster({
    size: 3,
    scheme: "https",
    peerScheme: "https",
    // An emulated member is about ten times slower, which must not cause elections or timeouts.
    flags: [
      ...tls,
      `--peer-trusted-ca-file=${ca}`,
      "--heartbeat-interval=1000",
      "--election-timeout=15000",
      "--bcrypt-cost=4",
    ],
    optionsOf: (_, index) => ({ binary: index < 2 ? arm : own }),
  }).prepare();
  const [first, second, third] = cluster.members as [MemberProcess, MemberProcess, MemberProcess];
  process.once("uncaughtExceptionMonitor", () => console.error(cluster.logs));
  await start(first, second, third);
  const leaderId = (await at(first).call(rpcs.status, {})).leader;
  for (const member of [second, third])
    if ((await idOf(member)) === leaderId) await at(member).call(rpcs.moveLeader, { targetID: await idOf(first) });
  await write(second, "a");
  report("two arm64 members and one other form a cluster over TLS, with an arm64 leader");

  const { ID: lease } = await at(second).call(rpcs.leaseGrant, { TTL: 600n });
  const { header } = await at(second).call(rpcs.put, { key: Buffer.from("leased"), lease });
  await at(second).call(rpcs.leaseRevoke, { ID: lease });
  const kinds: string[] = [];
  for await (const event of at(second).text.watch("leased", { startRevision: header?.revision }))
    if (kinds.push(event.type) === 2) break;
  assert.deepEqual(kinds, ["put", "delete"]);
  await at(first).auth.addUser(credentials.user, credentials.password);
  await at(first).auth.grantRole(credentials.user, "root");
  await at(first).auth.enable();
  await write(third, "b");
  report("leases and watches work, and a password that was hashed on arm64 is accepted on both");

  await at(first).call(rpcs.compact, { revision: header?.revision ?? 0n, physical: true });
  await at(first).call(rpcs.defragment, {});
  await verify(first, second, third);
  report("all hashes are equal after a compaction and a defragmentation");

  await write(first, "c");
  await first.stop("SIGKILL");
  await eventually(() => write(second, "d"), patience);
  await third.stop("SIGKILL");
  first.replaceBinary(own);
  third.replaceBinary(arm);
  await start(first, third);
  await verify(first, second, third);
  report("the cluster survives a killed member, and each architecture recovers the other's data after a kill");
}

async function checkTools(): Promise<void> {
  const dataOf = (member: MemberProcess): string => `--data-dir=${join(member.directory, "data")}`;
  const snapshot = join(work.path, "snapshot");
  await using source = await MemberProcess.prepare();
  await start(source);
  await write(source, "e");
  const timeouts = ["--dial-timeout=120s", "--command-timeout=120s"];
  await run([armCtl, `--endpoints=${source.clientUrl}`, ...timeouts, "snapshot", "save", snapshot]);
  await assert.rejects(run([armUtl, "verify", dataOf(source), "--timeout=100ms"]), /a member is using/);
  await source.stop("SIGTERM", withinMs);
  report("the arm64 tools save a snapshot, and respect the other architecture's file locks");

  await using restored = await MemberProcess.prepare({ binary: arm });
  const identity = [
    `--initial-cluster=default=${restored.peerUrl}`,
    `--initial-advertise-peer-urls=${restored.peerUrl}`,
  ];
  await run([armUtl, "snapshot", "restore", snapshot, dataOf(restored), ...identity]);
  await start(restored);
  await assert.rejects(run([ownUtl, "verify", dataOf(restored), "--timeout=100ms"]), /a member is using/);
  await restored.stop("SIGTERM", withinMs);
  restored.replaceBinary(own);
  await start(restored);
  await verify(restored);
  report("a member that was restored, started and stopped on arm64 runs on the other architecture");

  await checkRestore(armUtl, { cwd: work.path, env: { PATH: process.env.PATH } });
  report("the arm64 tools restore an encrypted backup, and load the S3 client");
}

const [, , part] = process.argv;
assert.ok([undefined, "cluster", "tools"].includes(part), "usage: main.ts [cluster | tools]");
if (part !== "tools") await checkCluster();
if (part !== "cluster") await checkTools();
