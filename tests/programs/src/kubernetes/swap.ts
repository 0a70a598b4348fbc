// Swaps three etcd members for Quorate under a running API server. Usage: swap.js [--peer PATH]
import { deepEqual, equal } from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { parseArgs, promisify } from "node:util";
import {
  check,
  Cluster,
  isInstalled,
  makeCertificates,
  makeIdentity,
  memberBinary,
  type MemberProcess,
  skip,
  until,
} from "@quorate/tests-harness";
import { namesOf, versionOf } from "./api-client.js";
import { ApiServer } from "./api-server.js";
import { ConfigMaps } from "./collection.js";
import { CreateStream } from "./create-stream.js";
import { Watch } from "./watch.js";

const { peer } = parseArgs({ options: { peer: { type: "string", default: "etcd" } } }).values;

/** Repeats a command until it succeeds. */
async function quoratectl(member: MemberProcess, ...words: string[]): Promise<void> {
  const program = join(dirname(memberBinary()), "quoratectl");
  await until(words.join(" "), () => promisify(execFile)(program, [`--endpoints=${member.clientUrl}`, ...words]));
}

async function swapUnderLoad(directory: string, members: readonly MemberProcess[]): Promise<void> {
  const identity = makeIdentity(directory, makeCertificates(directory));
  // With these flags the API server needs no default route.
  const flags = ["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"];
  await using server = await ApiServer.launch(identity, { urls: members.map(({ clientUrl }) => clientUrl) }, flags);
  const maps = await ConfigMaps.make(server.client, "swap");
  using watch = new Watch(server.client, maps.path, versionOf(await maps.list()));
  const stream = new CreateStream(maps);
  try {
    await stream.go(50);
    for (const member of members) {
      await member.stop();
      await stream.go(50);
      member.replaceBinary(memberBinary());
      member.start();
      await quoratectl(member, "endpoint", "health");
      await stream.go(50);
    }
    await quoratectl(members[0] as MemberProcess, "migration", "finish");
    await stream.go(50);
  } finally {
    await stream.end();
  }
  const names = namesOf(await maps.list());
  deepEqual(
    stream.made.filter((name) => !names.includes(name)),
    [],
  );
  await until("the events of all objects", async () => (watch.changes.length >= names.length ? true : undefined));
  deepEqual(watch.changes.toSorted(), names.map((name) => `ADDED ${name}`).toSorted());
  equal(watch.ends, 0, "the watch was interrupted");
  for (const member of members) equal(member.unexpectedExit, undefined, member.log.slice(-2000));
}

const missing = ["kube-apiserver", peer].find((program) => !isInstalled(program));
if (missing !== undefined) skip(missing);
else {
  const directory = mkdtempSync(join(tmpdir(), "quorate-kubernetes-"));
  // etcd ignores the variable.
  const cluster = await new Cluster({
    size: 3,
    binary: peer,
    environment: { ETCD_MIGRATE_FROM_ETCD: "true" },
  }).prepare();
  for (const member of cluster.members) member.start();
  await check("the API server serves, and its watch continues, through a swap of all members", () =>
    swapUnderLoad(directory, cluster.members),
  );
  await cluster.dispose();
  rmSync(directory, { recursive: true, force: true });
}
