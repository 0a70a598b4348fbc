// What root creates in the data directory of another user. Run by anyone else, these tests show that nothing changes.
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import { etcdBinary, expectHealthy, hasEtcd, launchHosts, prepareHosts, runTool, startAll, under } from "./site.js";

const isRoot = process.getuid?.() === 0;
const owner = process.getuid?.() || 4321;

function pathsIn(top: string): string[] {
  return [top, ...readdirSync(top, { recursive: true, encoding: "utf8" }).map((name) => join(top, name))];
}

function expectOwned(...directories: string[]): void {
  const paths = directories.flatMap(pathsIn);
  expect(paths.length).toBeGreaterThan(directories.length);
  expect(paths.filter((path) => lstatSync(path).uid !== owner)).toEqual([]);
}

/** As if that user's service had written the files. */
function giveToOwner(...directories: string[]): void {
  for (const path of directories.flatMap(pathsIn)) chownSync(path, owner, -1);
}

it("belongs to that user after a forced start, a kill and the offline commands on existing data", async () => {
  const log = join(scratchDirectory(), "wal");
  const [host] = await launchHosts(1, undefined, `--wal-dir=${log}`);
  await host.stop();
  giveToOwner(host.data, log);
  host.remove("member/lock");
  const flags = [`--wal-dir=${log}`, "--peer-auto-tls", `--log-outputs=stderr,${host.data}/log`];
  await startAll([host], ...flags, "--force-new-cluster");
  await host.ctl("defrag");
  await host.process?.stop("SIGKILL");
  expectOwned(host.data, log);
  await runTool("quorateutl", "defrag", `--data-dir=${host.data}`);
  await runTool("quorateutl", "verify", `--data-dir=${host.data}`, `--wal-dir=${log}`);
  expectOwned(host.data, log);
});

// `.ci/run tools` installs it.
it.skipIf(!hasEtcd())("belongs to that user after a migration (needs etcd)", async () => {
  const [etcd] = await launchHosts(1, etcdBinary);
  await etcd.stop();
  giveToOwner(etcd.data);
  await runTool("quorateutl", "defrag", `--data-dir=${etcd.data}`);
  expectOwned(etcd.data);
  etcd.binary = undefined;
  await etcd.start("--migrate-from-etcd");
  await expectHealthy([etcd]);
  await etcd.stop();
  expectOwned(etcd.data);
});

it("belongs to that user after a join with a snapshot, and a replacement", async () => {
  const hosts = await prepareHosts(3);
  const [, , last] = hosts;
  await startAll(hosts, "--snapshot-count=2", "--snapshot-catchup-entries=1");
  await last.put("red");
  await last.stop();
  giveToOwner(last.data);
  last.remove("member/wal");
  await last.start(last.joinFlag);
  await expectHealthy(hosts);
  await last.stop();
  expect(readdirSync(last.path("snap")).filter((name) => name.startsWith("lost-"))).toHaveLength(1);
  expectOwned(last.data);
});

it.each(["-chown", "-dac_override,-dac_read_search", "-fowner"])(
  "stays usable for root in a container with the capabilities %s",
  async (dropped) => {
    const [host] = await launchHosts(1);
    await host.stop();
    giveToOwner(host.data);
    for (const path of pathsIn(host.data)) chmodSync(path, 0o777);
    if (isRoot) host.binary = under(`setpriv --bounding-set=${dropped}`);
    await startAll([host]);
    await host.put("red");
    await host.ctl("defrag");
    await startAll([host], "--force-new-cluster");
    await expectHealthy([host]);
  },
);

it("stays usable for its owner and for root without capabilities after a forced start on group-writable data", async () => {
  const [host] = await launchHosts(1);
  await host.stop();
  giveToOwner(host.data);
  for (const path of pathsIn(host.data)) chmodSync(path, lstatSync(path).isDirectory() ? 0o770 : 0o660);
  await startAll([host], "--force-new-cluster");
  await host.stop();
  expectOwned(host.data);
  if (isRoot) host.binary = under("setpriv --bounding-set=-all --inh-caps=-all");
  await startAll([host]);
  await host.put("red");
  await expectHealthy([host]);
});

it.each(["restore", "first start"])(
  "stays usable for root without capabilities after a %s in volumes without data",
  async (step) => {
    const [host] = await prepareHosts(1);
    const log = join(scratchDirectory(), "volume");
    for (const volume of [host.data, log]) {
      mkdirSync(join(volume, "lost+found"), { recursive: true });
      giveToOwner(volume);
      chmodSync(volume, 0o770);
    }
    const flags = [`--wal-dir=${log}`, "--peer-auto-tls", `--log-outputs=stderr,${host.data}/log`];
    if (step === "restore") {
      const [source] = await launchHosts(1);
      const snapshot = join(scratchDirectory(), "snapshot");
      await source.ctl("snapshot", "save", snapshot);
      await host.restoreInPlace(snapshot, `--wal-dir=${log}`);
    } else {
      await startAll([host], ...flags);
      await host.put("red");
    }
    if (isRoot) host.binary = under("setpriv --bounding-set=-all --inh-caps=-all");
    await startAll([host], ...flags);
    await expectHealthy([host]);
  },
);
