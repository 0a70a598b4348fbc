import { deepEqual, equal, notEqual, ok } from "node:assert/strict";
import { check, until } from "@quorate/tests-harness";
import { type ApiClient, type ApiObject, given, versionOf } from "./api-client.js";
import { ConfigMaps } from "./collection.js";
import { Watch } from "./watch.js";

/** What every client of Kubernetes relies on. @param kind says which API server this is, for the names of the checks */
export async function checkObjects(client: ApiClient, kind: string): Promise<void> {
  const maps = await ConfigMaps.make(client, `objects-${kind}`);
  await check(`${kind}: create, read, update, patch, delete`, () => changeOne(maps));
  await check(`${kind}: pages stay as they were when the first was read`, () => readPages(maps));
  await check(`${kind}: lists of a resource version, lists by labels and fields`, () => select(maps));
  await check(`${kind}: watches from an old resource version`, () => watchTheOld(maps));
  await check(`${kind}: a watch that begins with a list and a bookmark`, () => watchFromList(maps));
}

async function changeOne(maps: ConfigMaps): Promise<void> {
  const { client } = maps;
  const path = `${maps.path}/one`;
  const created = await maps.create("one", "1");
  deepEqual(await maps.read("one"), created);
  const again = { metadata: { name: "one" } };
  equal((await client.ask("POST", maps.path, { body: again, status: 409 })).reason, "AlreadyExists");

  const updated = await client.ask("PUT", path, { body: { ...created, data: { value: "2" } } });
  notEqual(versionOf(updated), versionOf(created));
  const stale = { ...created, data: { value: "3" } };
  equal((await client.ask("PUT", path, { body: stale, status: 409 })).reason, "Conflict");

  const patches: readonly [string, ApiObject | readonly unknown[]][] = [
    ["application/merge-patch+json", { data: { merged: "1" } }],
    ["application/strategic-merge-patch+json", { data: { strategic: "1" } }],
    ["application/json-patch+json", [{ op: "add", path: "/data/listed", value: "1" }]],
  ];
  for (const [type, body] of patches) await client.ask("PATCH", path, { type, body });
  const applied = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "one" }, data: { applied: "1" } };
  await client.ask("PATCH", `${path}?fieldManager=checks`, { type: "application/apply-patch+yaml", body: applied });
  deepEqual((await maps.read("one")).data, { value: "2", merged: "1", strategic: "1", listed: "1", applied: "1" });

  const precondition = { preconditions: { resourceVersion: versionOf(created) } };
  await client.ask("DELETE", path, { body: precondition, status: 409 });
  await client.ask("DELETE", `${path}?dryRun=All`);
  await maps.read("one");
  await maps.delete("one");
  await client.ask("GET", path, { status: 404 });
  await client.ask("POST", `${maps.path}?dryRun=All`, { body: again, status: 201 });
  await client.ask("GET", path, { status: 404 });
}

async function readPages(maps: ConfigMaps): Promise<void> {
  const names = ["page-1", "page-2", "page-3", "page-4", "page-5"];
  for (const name of names) await maps.create(name, "old");
  const values: string[] = [];
  let page = await maps.list("limit=2");
  const version = versionOf(page);
  await maps.delete("page-3");
  await maps.create("page-31", "new");
  await maps.client.ask("PATCH", `${maps.path}/page-5`, {
    type: "application/merge-patch+json",
    body: { data: { value: "new" } },
  });
  for (;;) {
    equal(versionOf(page), version);
    for (const { metadata, data } of page.items ?? [])
      if (metadata?.name?.startsWith("page-")) values.push(`${metadata.name} ${data?.value}`);
    const next = page.metadata?.continue;
    if (next === undefined) break;
    page = await maps.list(`limit=2&continue=${next}`);
  }
  deepEqual(
    values,
    names.map((name) => `${name} old`),
  );
}

async function select(maps: ConfigMaps): Promise<void> {
  const { metadata } = await maps.create("select-1", "1", { tier: "front" });
  const first = given(metadata?.resourceVersion, "resource version");
  await maps.create("select-2", "2", { tier: "back" });
  const later = await maps.create("select-3", "3", { tier: "front" });
  const front = "labelSelector=tier%3Dfront";
  equal(await maps.names(front), "select-1 select-3");
  equal(await maps.names(`${front}&resourceVersion=${first}&resourceVersionMatch=Exact`), "select-1");
  equal(
    await maps.names(`${front}&resourceVersion=${versionOf(later)}&resourceVersionMatch=NotOlderThan`),
    "select-1 select-3",
  );
  ok((await maps.names("resourceVersion=0")).length > 0);
  equal(await maps.names("labelSelector=tier%20notin%20(front),tier"), "select-2");
  equal(await maps.names("fieldSelector=metadata.name%3Dselect-2"), "select-2");
}

async function watchTheOld(maps: ConfigMaps): Promise<void> {
  const before = await maps.create("watch-0", "0");
  await maps.create("watch-1", "1");
  const path = `${maps.path}/watch-1`;
  await maps.client.ask("PATCH", path, { type: "application/merge-patch+json", body: { data: { value: "2" } } });
  await maps.delete("watch-1");
  using watch = new Watch(maps.client, maps.path, versionOf(before));
  await watch.until("the past", ({ type }) => type === "DELETED");
  await maps.create("watch-2", "2");
  await watch.until("the present", ({ object }) => object.metadata?.name === "watch-2");
  deepEqual(watch.changes, ["ADDED watch-1", "MODIFIED watch-1", "DELETED watch-1", "ADDED watch-2"]);
  const versions = watch.events.map(({ object }) => Number(versionOf(object)));
  deepEqual(
    versions,
    versions.toSorted((a, b) => a - b),
  );
}

/** The server finds out from the store's progress that the list is whole, and says so by a bookmark. */
async function watchFromList(maps: ConfigMaps): Promise<void> {
  const names = (await maps.names()).split(" ").map((name) => `ADDED ${name}`);
  const query = "allowWatchBookmarks=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan";
  using watch = new Watch(maps.client, `${maps.path}?${query}`, "");
  const { object } = await watch.until("the bookmark", ({ type }) => type === "BOOKMARK");
  deepEqual(object.metadata?.annotations, { "k8s.io/initial-events-end": "true" });
  deepEqual(watch.changes.toSorted(), names.toSorted());
}

/** Kinds of objects that the API server is taught while it runs. */
export async function checkCustomResource(client: ApiClient): Promise<void> {
  await check("a custom resource is served and watched", async () => {
    const schema = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
    await client.ask("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
      body: {
        metadata: { name: "boats.example.com" },
        spec: {
          group: "example.com",
          scope: "Cluster",
          names: { plural: "boats", singular: "boat", kind: "Boat" },
          versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: schema } }],
        },
      },
    });
    const path = "/apis/example.com/v1/boats";
    const list = await until("the new kind", () => client.ask("GET", path));
    using watch = new Watch(client, path, versionOf(list));
    const body = { apiVersion: "example.com/v1", kind: "Boat", metadata: { name: "one" }, spec: { sails: 2 } };
    // The first list is answered a moment before objects can be made.
    await until("an object of the new kind", () => client.ask("POST", path, { body }));
    const { object } = await watch.until("the boat", ({ type }) => type === "ADDED");
    deepEqual(object.spec, { sails: 2 });
  });
}

export async function checkSizes(client: ApiClient): Promise<void> {
  await check("a large object is kept, one that is too large for the store is refused", async () => {
    const maps = await ConfigMaps.make(client, "sizes");
    const value = "0123456789".repeat(100_000);
    await maps.create("large", value);
    equal((await maps.read("large")).data?.value, value);
    equal((await maps.list()).items?.[0]?.data?.value, value);
    // The API server itself bounds a ConfigMap, but not the text in a template.
    const container = { name: "a", image: "a", env: [{ name: "A", value: "0123456789".repeat(180_000) }] };
    const body = { metadata: { name: "too-large" }, template: { spec: { containers: [container] } } };
    const rejection = await client.askText("POST", "/api/v1/namespaces/sizes/podtemplates", { body });
    ok(rejection.text.includes("etcdserver: request is too large"), rejection.text.slice(0, 500));
    await client.ask("GET", "/api/v1/namespaces/sizes/podtemplates/too-large", { status: 404 });
  });
}
