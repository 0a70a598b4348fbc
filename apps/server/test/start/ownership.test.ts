// What root creates in the data directory of another user. Run by anyone else, these tests show that nothing changes.
import { chmodSync, chownSync, lstatSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { scratchDirectory } from "../process/scratch.js";
import {
  etcdBinary,
  expectHealthy,
  hasEtcd,
  type Host,
  launchHosts,
  prepareHosts,
  runTool,
  startAll,
  under,
} from "./site.js";

const isRoot = process.getuid?.() === 0;
const owner = process.getuid?.() || 4321;

function createForOwner({ data }: Host): void {
  mkdirSync(data, { mode: 0o700 });
  chownSync(data, owner, -1);
}

function pathsIn(top: string): string[] {
  return [top, ...readdirSync(top, { recursive: true, encoding: "utf8" }).map((name) => join(top, name))];
}

function expectOwned(...directories: string[]): void {
  const paths = directories.flatMap(pathsIn);
  expect(paths.length).toBeGreaterThan(directories.length);
  expect(paths.filter((path) => lstatSync(path).uid !== owner)).toEqual([]);
}

it("belongs to that user after a first start, a forced start and a kill", async () => {
  const [host] = await prepareHosts(1);
  createForOwner(host);
  const logVolume = join(scratchDirectory(), "volume");
  const flags = [`--wal-dir=${logVolume}/wal`, "--peer-auto-tls", `--log-outputs=stderr,${host.data}/log`];
  await startAll([host], ...flags);
  await host.put("red");
  await host.stop();
  expectOwned(host.data, logVolume);
  await startAll([host], ...flags, "--force-new-cluster");
  await host.ctl("defrag");
  await host.process?.stop("SIGKILL");
  expectOwned(host.data, logVolume);
});

it("belongs to that user after the offline commands", async () => {
  const [source] = await launchHosts(1);
  const snapshot = join(scratchDirectory(), "snapshot");
  await source.ctl("snapshot", "save", snapshot);
  const [restored] = await prepareHosts(1);
  createForOwner(restored);
  const log = join(scratchDirectory(), "wal");
  await restored.restoreInPlace(snapshot, `--wal-dir=${log}`);
  await runTool("quorateutl", "defrag", `--data-dir=${restored.data}`);
  await runTool("quorateutl", "verify", `--data-dir=${restored.data}`, `--wal-dir=${log}`);
  expectOwned(restored.data, log);
});

// `.ci/run tools` installs it.
it.skipIf(!hasEtcd())("belongs to that user after an import and a migration (needs etcd)", async () => {
  const [[etcd], [imported]] = [await launchHosts(1, etcdBinary), await prepareHosts(1)];
  await etcd.stop();
  for (const path of pathsIn(etcd.data)) chownSync(path, owner, -1);
  createForOwner(imported);
  await runTool("quorateutl", "defrag", `--data-dir=${etcd.data}`);
  await runTool("quorateutl", "import", etcd.data, `--data-dir=${imported.data}`);
  expectOwned(etcd.data, imported.data);
  etcd.binary = undefined;
  await etcd.start("--migrate-from-etcd");
  await expectHealthy([etcd]);
  await etcd.stop();
  expectOwned(etcd.data);
});

it("belongs to that user after a join with a snapshot, and a replacement", async () => {
  const hosts = await prepareHosts(3);
  const [, , last] = hosts;
  createForOwner(last);
  await startAll(hosts, "--snapshot-count=2", "--snapshot-catchup-entries=1");
  await last.put("red");
  await last.stop();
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
    const [host] = await prepareHosts(1);
    createForOwner(host);
    chmodSync(host.data, 0o777);
    // Without a file of the owner, root would not try to give anything away.
    writeFileSync(join(host.data, ".keep"), "");
    chownSync(join(host.data, ".keep"), owner, -1);
    if (isRoot) host.binary = under(`setpriv --bounding-set=${dropped}`);
    await startAll([host]);
    await host.put("red");
    await host.ctl("defrag");
    await startAll([host], "--force-new-cluster");
    await expectHealthy([host]);
  },
);

it("stays usable for root without capabilities after a restore into a world-writable volume", async () => {
  const [source] = await launchHosts(1);
  const snapshot = join(scratchDirectory(), "snapshot");
  await source.ctl("snapshot", "save", snapshot);
  const [host] = await prepareHosts(1);
  createForOwner(host);
  chmodSync(host.data, 0o777);
  await host.restoreInPlace(snapshot);
  if (isRoot) host.binary = under("setpriv --bounding-set=-all");
  await startAll([host]);
  await expectHealthy([host]);
});
