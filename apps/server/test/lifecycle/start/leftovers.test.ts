// Real members beside one that is left over from an earlier cluster with the same IDs, or runs on a copy.
import { execFile } from "node:child_process";
import { cpSync, existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { createClient } from "@quorate/client";
import { findFreePort, until } from "@quorate/tests-harness";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { etcdBinary, expectHealthy, type Host, hasEtcd, launchHosts, prepareHosts, startAll, stopAll } from "./site.js";

const migrate = "--migrate-from-etcd";

/** etcd 3.4 has no etcdutl. */
async function restoreWithEtcd(host: Host, snapshot: string): Promise<void> {
  const beside = (name: string) => join(dirname(etcdBinary), name);
  const cluster = host.all.map(({ name, peerUrl }) => `${name}=${peerUrl}`);
  host.remove();
  await promisify(execFile)(existsSync(beside("etcdutl")) ? beside("etcdutl") : beside("etcdctl"), [
    ...["snapshot", "restore", snapshot, `--name=${host.name}`, `--data-dir=${host.data}`],
    ...[`--initial-cluster=${cluster}`, `--initial-advertise-peer-urls=${host.peerUrl}`],
  ]);
}

async function save(host: Host): Promise<string> {
  const snapshot = join(scratchDirectory(), "snapshot");
  await host.ctl("snapshot", "save", snapshot);
  return snapshot;
}

async function colourAt({ clientUrl }: Host): Promise<string | undefined> {
  await using client = createClient({ endpoints: clientUrl });
  return (await client.text.get("colour"))?.value;
}

it("keeps a member with the old data out of a cluster that etcd's tool has restored, each time", async ({ skip }) => {
  skip(!hasEtcd(), "needs etcd");
  const hosts = await launchHosts(3, etcdBinary);
  const [first, second, third] = hosts;
  const snapshot = await save(first);
  await stopAll(hosts);
  for (const host of hosts) host.binary = undefined;
  await startAll(hosts, migrate);
  // The old member was first migrated from etcd, and then restored from the same snapshot.
  for (let round = 0; round < 2; round++) {
    await third.put("abandoned");
    await stopAll(hosts);
    for (const host of [first, second]) await restoreWithEtcd(host, snapshot);
    await startAll([first, second], migrate);
    await first.put("acknowledged");
    expect((await third.rejection(migrate)).error).toContain("members have different data");
    await restoreWithEtcd(third, snapshot);
    await startAll([third], migrate);
    await expectHealthy(hosts, "acknowledged");
  }
});

it("shares a cluster that etcd's tool has restored with etcd, and with that member after its swap", async ({
  skip,
}) => {
  skip(!hasEtcd(), "needs etcd");
  const hosts = await launchHosts(3, etcdBinary);
  const [first, second, third] = hosts;
  const snapshot = await save(first);
  await stopAll(hosts);
  for (const host of hosts) await restoreWithEtcd(host, snapshot);
  await third.start();
  for (const host of [first, second]) host.binary = undefined;
  await startAll([first, second], migrate);
  await expectHealthy(hosts);
  third.binary = undefined;
  await startAll([third], migrate);
  await first.ctl("migration", "finish");
  await stopAll(hosts);
  await startAll(hosts);
  await expectHealthy(hosts);
});

it.for([
  ["all members", 3],
  ["a quorum", 2],
] as const)("serves a snapshot from before the cluster had a version, with %s", async ([, running], { skip }) => {
  skip(!hasEtcd(), "needs etcd");
  const hosts = await prepareHosts(3);
  const [first, second] = hosts;
  for (const host of hosts) host.binary = etcdBinary;
  await startAll([first, second]);
  await first.put("red");
  const snapshot = await save(first);
  await stopAll(hosts);
  for (const host of hosts) await restoreWithEtcd(Object.assign(host, { binary: undefined }), snapshot);
  await startAll(hosts.slice(0, running), migrate);
  expect(await colourAt(second)).toBe("red");
  await startAll(hosts.slice(running), migrate);
  await first.process?.waitForLog('"cluster-version":"3.7.0"');
  await first.ctl("migration", "finish");
  await expectHealthy(hosts);
});

it.for([
  ["Quorate", undefined, /data origin|different data/],
  ["etcd, and was swapped", etcdBinary, /this member was removed/],
] as const)("is not retired by a leftover that has removed it under %s", async ([, binary, rejection], { skip }) => {
  skip(binary !== undefined && !hasEtcd(), "needs etcd");
  const hosts = await launchHosts(3, binary, "--strict-reconfig-check=false");
  const [first, second, third] = hosts;
  await third.ctl("member", "remove", await third.idOf(second));
  await third.put("abandoned");
  await stopAll(hosts);
  for (const host of hosts) host.binary = undefined;
  for (const host of [first, second]) host.remove();
  await startAll([first, second]);
  await first.put("new");
  // Without the first member, the leftover does not find out that it is one.
  await first.stop();
  await third.start(migrate);
  await until("the leftover's refusal", () => rejection.test(second.process?.log ?? ""));
  await third.stop();
  await startAll([first]);
  expect(await colourAt(second)).toBe("new");
});

it("refuses a copy under a new name and URL, until its cluster lists it there", async () => {
  const hosts = await launchHosts(3);
  const [first, , third] = hosts;
  await third.stop();
  const [source, id] = [third.data, await first.idOf(third)];
  const peerUrl = `http://127.0.0.1:${await findFreePort()}`;
  Object.assign(third, { name: "m4", peerUrl, data: join(scratchDirectory(), "data") });
  cpSync(source, third.data, { recursive: true });
  expect((await third.rejection()).error).toContain("holds the data of member m3");
  await first.ctl("member", "update", id, `--peer-urls=${peerUrl}`);
  await startAll([third]);
  await expectHealthy(hosts);
});
