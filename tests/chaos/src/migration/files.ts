import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Client, createClient, prefix, rpcs } from "@quorate/client";
import { DataGenerator } from "@quorate/tests-data";
import { MemberProcess, until } from "@quorate/tests-harness";
import { programPath, run } from "../backup/tools.js";
import type { ChaosMember } from "../chaos-cluster.js";
import type { MixedCluster } from "./mixed-cluster.js";

const root = { user: "root", password: "secret" };
const asRoot = "--user=root:secret";

/** Starts etcd on the output of every command that writes a database for it, and compares the data. */
export async function files(cluster: MixedCluster, _seed: number, directory: string): Promise<void> {
  const member = cluster.one("etcd");
  const version = cluster.release.split(".", 2).join(".");
  const dataDir = join(member.process.directory, "data");
  const archive = pathToFileURL(join(directory, "archive")).href;
  const control = (...words: string[]) =>
    succeed(
      programPath("quoratectl"),
      `--endpoints=${member.process.clientUrl}`,
      "--command-timeout=20s",
      asRoot,
      ...words,
    );
  const utl = (...words: string[]) => succeed(programPath("quorateutl"), ...words);
  await using client = cluster.connect(member, root);
  let made = 0;
  const check = async (what: string, write: (file: string) => Promise<void>): Promise<void> => {
    const file = join(directory, `${++made}.db`);
    await write(file);
    await assertStarts(cluster, file, await contentOf(client)).catch((cause) =>
      Promise.reject(new Error(what, { cause })),
    );
    console.log(`  etcd ${cluster.release} runs on: ${what}`);
  };

  await fill(cluster.client(member), "etcd");
  await cluster.client(member).auth.addUser("root", "secret");
  await cluster.client(member).auth.addRole("root");
  await cluster.client(member).auth.grantRole("root", "root");
  await cluster.client(member).auth.enable();
  const original = await contentOf(client);
  await restart(member, client, () => utl("defrag", `--data-dir=${dataDir}`));
  deepEqual(await contentOf(client), original, "defrag of etcd's directory");

  cluster.environment.ETCD_BACKUP_URL = archive;
  await restart(member, client, async () => member.process.replaceBinary(programPath("quorate")));
  await fill(client, "migrating");
  await check("snapshot save during the migration", (file) => control("snapshot", "save", file));
  await control("backup", "now");
  await check("backup restore --output during the migration", (file) =>
    utl("backup", "restore", archive, `--output=${file}`),
  );

  await control("migration", "finish");
  await until("the cluster version", async () =>
    (await cluster.page(member, "/version")).includes('"etcdcluster":"3.7'),
  );
  await fill(client, "finished");
  const saved = join(directory, "saved.db");
  await control("snapshot", "save", saved);
  if (version === "3.7") await check("snapshot save", (file) => control("snapshot", "save", file));
  await check("snapshot convert", (file) =>
    utl("snapshot", "convert", saved, `--etcd-version=${version}`, `--output=${file}`),
  );
  await control("backup", "now");
  await check("backup restore --etcd-version", (file) =>
    utl("backup", "restore", archive, `--etcd-version=${version}`, `--output=${file}`),
  );
  await restart(member, client, () => utl("migrate", `--data-dir=${dataDir}`, `--target-version=${version}`));
  await check("snapshot save after migrate --target-version", (file) => control("snapshot", "save", file));
}

async function restart(member: ChaosMember, client: Client, meanwhile: () => Promise<void>): Promise<void> {
  await member.process.stop();
  await meanwhile();
  member.process.start();
  await until(`${member.name} to serve`, () => client.text.read("any"));
}

/** Adds history, a compaction at a deletion, a large value, a lease and a user. */
async function fill(client: Client, name: string): Promise<void> {
  const { text, auth } = client;
  const data = new DataGenerator(name);
  const { id } = await client.leases.grant(3600);
  await text.put(`${name}/leased`, data.text({ bytes: 5000 }), { lease: id });
  await text.put(`${name}/deleted`, "");
  await client.maintenance.compact((await text.delete(`${name}/deleted`)).header.revision, { isPhysical: true });
  for (const value of ["old", data.text({ bytes: 100_000 })]) await text.put(`${name}/key`, value);
  await auth.addUser(name, "secret");
  await auth.addRole(name);
  await auth.grantPermission(name, "readwrite", prefix(`${name}/`));
  await auth.grantRole(name, name);
}

async function contentOf(client: Client) {
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const { header, kvs } = await client.call(rpcs.range, all);
  const revision = header?.revision ?? 0n;
  const before = await client.call(rpcs.range, { ...all, revision: revision - 1n });
  const leases = [];
  for (const { ID } of (await client.call(rpcs.leaseLeases, {})).leases.toSorted((a, b) => (a.ID < b.ID ? -1 : 1))) {
    const { grantedTTL, keys } = await client.call(rpcs.leaseTimeToLive, { ID, keys: true });
    leases.push({ ID, grantedTTL, keys });
  }
  return {
    revision,
    kvs,
    earlier: before.kvs,
    leases,
    users: await client.auth.users(),
    roles: await client.auth.roles(),
  };
}

/** Restores the file with etcd's own tool. A file that etcd accepts at its first start can still end it at the second. */
async function assertStarts(
  cluster: MixedCluster,
  file: string,
  expected: Awaited<ReturnType<typeof contentOf>>,
): Promise<void> {
  await using etcd = await MemberProcess.prepare({
    binary: cluster.peer,
    flags: ["--bcrypt-cost=4", "--heartbeat-interval=30", "--election-timeout=300"],
  });
  await succeed(
    cluster.restoreTool,
    ...["snapshot", "restore", file, `--data-dir=${join(etcd.directory, "data")}`],
    ...[`--initial-cluster=default=${etcd.peerUrl}`, `--initial-advertise-peer-urls=${etcd.peerUrl}`],
  );
  const connect = (user: string) =>
    createClient({ endpoints: etcd.clientUrl, credentials: { ...root, user }, attemptsMax: 100, timeoutMs: 40_000 });
  try {
    for (let start = 0; start < 2; start++) {
      await etcd.stop();
      etcd.start();
      await etcd.waitForPort(etcd.clientPort);
      await using client = connect("root");
      deepEqual(await contentOf(client), expected);
      await rejects(client.text.get("any", { revision: 2n }), /compacted/);
    }
    const users = expected.users.filter((user) => user !== "root");
    ok(users.length > 1);
    for (const user of users) {
      await using client = connect(user);
      await client.text.put(`${user}/key`, "");
      await rejects(client.text.put("forbidden", ""), /permission denied/);
    }
  } catch (cause) {
    throw new Error(`etcd's log ends with:\n${etcd.log.slice(-2000)}`, { cause });
  }
}

export async function succeed(program: string, ...words: string[]): Promise<void> {
  const { code, stdout, stderr } = await run(program, words);
  equal(code, 0, `${program} ${words.join(" ")}: ${stdout}${stderr}`);
}
