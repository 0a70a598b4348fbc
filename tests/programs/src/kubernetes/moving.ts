import { deepEqual, equal, ok } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { programPaths } from "@quorate/tests-compat";
import { check, type Identity, MemberProcess } from "@quorate/tests-harness";
import { type ApiObject, given, versionOf } from "./api-client.js";
import { ApiServer } from "./api-server.js";
import { ConfigMaps } from "./collection.js";
import { Watch } from "./watch.js";

const commandMs = 60_000;
const kinds = [
  "/api/v1/namespaces",
  "/api/v1/configmaps",
  "/api/v1/services",
  "/apis/rbac.authorization.k8s.io/v1/clusterroles",
];

/** Takes what an API server has written to etcd to a member of ours, in the way that etcd's manual has for Kubernetes. */
export async function checkMoving(identity: Identity): Promise<void> {
  await check("a cluster's data moves here from etcd by a snapshot", async () => {
    await using etcd = await MemberProcess.launch({ binary: "etcd" });
    const file = join(identity.directory, "snapshot.db");
    const before = await fillEtcd(identity, etcd.clientUrl);
    run("etcdctl", [`--endpoints=${etcd.clientUrl}`, "snapshot", "save", file]);
    await etcd.stop();

    await using member = await MemberProcess.prepare();
    run(given(programPaths().get("etcdutl"), "quorateutl"), [
      ...["snapshot", "restore", file, `--data-dir=${join(member.directory, "data")}`],
      ...[`--initial-cluster=default=${member.peerUrl}`, `--initial-advertise-peer-urls=${member.peerUrl}`],
      // Clients have seen revisions that came after the snapshot: none of them may come again with another meaning.
      ...["--bump-revision=1000000000", "--mark-compacted"],
    ]);
    member.start();
    await member.waitForPort(member.clientPort);
    await using server = await ApiServer.launch(identity, { urls: [member.clientUrl] });
    for (const [path, list] of before) {
      const now = await server.client.ask("GET", path);
      // An API server adds some objects of its own after it says that it is ready, here or there.
      const known = new Set(list.items?.map(({ metadata }) => metadata?.uid));
      deepEqual(
        now.items?.filter(({ metadata }) => known.has(metadata?.uid)),
        list.items,
      );
      ok(Number(versionOf(now)) > 1_000_000_000);
    }
    const maps = ConfigMaps.of(server.client, "moved");
    using watch = new Watch(server.client, maps.path, versionOf(given(before.get(kinds[1] ?? ""), "list")));
    const { object } = await watch.until("the refusal of an old watch", ({ type }) => type === "ERROR");
    equal(object.code, 410);
    await maps.create("after", "1");
    await maps.delete("before-1");
  });
}

/** Lets an API server fill an etcd. @returns its lists by their paths */
async function fillEtcd(identity: Identity, url: string): Promise<ReadonlyMap<string, ApiObject>> {
  await using server = await ApiServer.launch(identity, { urls: [url] });
  const maps = await ConfigMaps.make(server.client, "moved");
  for (let number = 0; number < 20; number++) await maps.create(`before-${number}`, String(number));
  await maps.delete("before-0");
  const lists = new Map<string, ApiObject>();
  for (const path of kinds) lists.set(path, await server.client.ask("GET", path));
  return lists;
}

function run(program: string, words: readonly string[]): void {
  const environment = { ...process.env, ETCDCTL_API: "3" };
  const { status, stdout, stderr, error } = spawnSync(program, words, {
    env: environment,
    encoding: "utf8",
    timeout: commandMs,
  });
  if (status !== 0) throw new Error(`${program}: ${error?.message ?? ""}\n${stdout}${stderr}`);
}
