import { deepEqual, equal } from "node:assert/strict";
import type { SecureCluster } from "@quorate/tests-compat";
import { check, until } from "@quorate/tests-harness";
import { namesOf, versionOf } from "./api-client.js";
import type { ApiServer } from "./api-server.js";
import { ConfigMaps } from "./collection.js";
import { CreateStream } from "./create-stream.js";
import type { Members } from "./members.js";
import { Watch } from "./watch.js";

/** Kills what a control plane stands on, while objects are made. */
export async function checkFaults(server: ApiServer, cluster: SecureCluster, members: Members): Promise<void> {
  const maps = await ConfigMaps.make(server.client, "faults");
  await check("the leading member is killed: no object is lost, and a watch has no gap", async () => {
    const list = await maps.list();
    using watch = new Watch(server.client, maps.path, versionOf(list));
    const stream = new CreateStream(maps);
    try {
      await stream.go(100);
      const leader = await until("a leader", () => members.leader());
      await leader.stop("SIGKILL");
      await stream.go(100);
      await server.waitUntilReady();
      await cluster.restart(leader);
      await stream.go(100);
    } finally {
      await stream.end();
    }
    const names = namesOf(await maps.list()).filter((name) => name.startsWith("stream-"));
    const kept = new Set(names);
    deepEqual(
      stream.made.filter((name) => !kept.has(name)),
      [],
    );
    const wanted = names.map((name) => `ADDED ${name}`).toSorted();
    const seen = () => watch.changes.filter((change) => change.includes("stream-"));
    await until("the events of all objects", async () => (seen().length >= wanted.length ? true : undefined));
    deepEqual(seen().toSorted(), wanted);
  });
  await check("the API server is killed and finds everything when it is back", async () => {
    const before = await maps.list();
    await server.kill();
    await server.start();
    deepEqual((await maps.list()).items, before.items);
    await maps.create("after", "1");
    equal((await maps.read("after")).data?.value, "1");
  });
}
