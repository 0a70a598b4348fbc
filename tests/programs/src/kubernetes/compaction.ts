import { equal, ok } from "node:assert/strict";
import { check, until } from "@quorate/tests-harness";
import { type ApiClient, given, versionOf } from "./api-client.js";
import { ConfigMaps } from "./collection.js";
import type { Members } from "./members.js";
import { Watch } from "./watch.js";

/** @param client of an API server without a watch cache, so that the store answers, that compacts every few seconds */
export async function checkCompaction(client: ApiClient, members: Members): Promise<void> {
  await check("the API server compacts the store, and clients find out of it", async () => {
    const maps = await ConfigMaps.make(client, "compaction");
    for (const name of ["a", "b", "c"]) await maps.create(name, name);
    const page = await maps.list("limit=1");
    const token = given(page.metadata?.continue, "next page");
    await maps.delete("b");
    await until("a compaction", async () => {
      const compacted = await members.sum("etcd_debugging_mvcc_compact_revision");
      return compacted > Number(versionOf(page)) * members.count ? compacted : undefined;
    });

    const expired = await client.ask("GET", `${maps.path}?limit=1&continue=${token}`, { status: 410 });
    equal(expired.reason, "Expired");
    // The refusal has a token that goes on with what there is now.
    const onward = given(expired.metadata?.continue, "way to go on");
    equal(await maps.names(`continue=${onward}`), "c");

    const exactly = `resourceVersion=${versionOf(page)}&resourceVersionMatch=Exact`;
    await client.ask("GET", `${maps.path}?${exactly}`, { status: 410 });
    using watch = new Watch(client, maps.path, versionOf(page));
    const { object } = await watch.until("the refusal", ({ type }) => type === "ERROR");
    equal(object.code, 410);
  });
}

/** @param client of an API server that keeps events for a few seconds */
export async function checkEventsEnd(client: ApiClient): Promise<void> {
  await check("events end with their leases", async () => {
    const path = "/api/v1/namespaces/default/events";
    const involvedObject = { kind: "Namespace", name: "default", namespace: "default" };
    const body = { metadata: { name: "short-lived" }, involvedObject, reason: "Checked", type: "Normal" };
    const made = await client.ask("POST", path, { body });
    using watch = new Watch(client, path, versionOf(made));
    await watch.until("the end of the event", ({ type }) => type === "DELETED");
    ok((await client.ask("GET", `${path}/short-lived`, { status: 404 })).reason === "NotFound");
  });
}
