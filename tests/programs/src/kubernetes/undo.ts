// Deletes a namespace, and restores it from the archive while the API server and all controllers keep running.
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { Cluster, check, makeCertificates, makeIdentity, memberBinary, until } from "@quorate/tests-harness";
import { type ApiClient, given, versionOf } from "./api-client.js";
import { ApiServer } from "./api-server.js";
import { Controllers } from "./controllers.js";
import { createShops, identitiesIn, nodePort, makeService } from "./undo-objects.js";

type Ctl = (...words: string[]) => Promise<{ code: unknown; stdout: string; stderr: string }>;
type Scene = { readonly api: ApiClient; readonly ctl: Ctl; readonly root: string; readonly shop: readonly string[] };

const namespace = "/api/v1/namespaces/shop";
const patch = { type: "application/merge-patch+json" };

export async function checkUndo(directory: string): Promise<void> {
  await check("a deleted namespace is restored, and stays", () =>
    withControlPlane(directory, { root: "/registry", flags: [] }, async (scene) => {
      const before = await deleteShop(scene, requireRefusalsDuringDeletion);
      await restoreShop(scene, before);
      await requireAddressesToStayUnique(scene);
    }),
  );
  await check("that also works with another --etcd-prefix, and with encryption of all resources", () => {
    const providers = [{ aescbc: { keys: [{ name: "one", secret: randomBytes(32).toString("base64") }] } }];
    const type = { apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration" };
    const path = join(directory, "encryption.json");
    writeFileSync(path, JSON.stringify({ ...type, resources: [{ resources: ["*.*"], providers }] }));
    const flags = ["--etcd-prefix=shop/k8s.io", `--encryption-provider-config=${path}`];
    return withControlPlane(directory, { root: "/shop/k8s.io", flags }, async (scene) => {
      await restoreShop(scene, await deleteShop(scene));
      match((await scene.ctl("get", `${scene.root}/pods/shop/`, "--prefix")).stdout, /k8s:enc:aescbc/);
    });
  });
}

async function withControlPlane(
  parent: string,
  { root, flags }: { readonly root: string; readonly flags: readonly string[] },
  work: (scene: Scene) => Promise<void>,
): Promise<void> {
  const directory = mkdtempSync(join(parent, "undo-"));
  const environment = { ETCD_BACKUP_URL: `file://${directory}/archive`, ETCD_BACKUP_MAX_LAG: "1s" };
  const cluster = await new Cluster({ size: 1, environment }).prepare();
  try {
    for (const member of cluster.members) member.start();
    const urls = cluster.members.map(({ clientUrl }) => clientUrl);
    const program = join(dirname(memberBinary()), "quoratectl");
    const ctl: Ctl = (...words) =>
      promisify(execFile)(program, [`--endpoints=${urls}`, "--command-timeout=60s", ...words]).then(
        (output) => ({ code: 0, ...output }),
        (error) => error,
      );
    await until("a base", async () => ((await ctl("backup", "now")).code === 0 ? true : undefined));
    const identity = makeIdentity(directory, makeCertificates(directory));
    const offline = ["--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none"];
    await using server = await ApiServer.launch(identity, { urls }, [...offline, ...flags]);
    // On a busy machine they would lose their election, and exit.
    await using _controllers = await Controllers.launch(identity, server, ["--leader-elect=false"]);
    await createShops(server.client);
    await untilOrphanIsCollected(server.client);
    const shop = ["--namespace", "shop", ...(root === "/registry" ? [] : [`--etcd-prefix=${root.slice(1)}`])];
    await work({ api: server.client, ctl, root, shop });
  } finally {
    await cluster.dispose();
  }
}

/** Deletes the namespace, and compacts. @returns what the API server has said about it before. */
async function deleteShop(scene: Scene, meanwhile?: (scene: Scene, revision: string) => Promise<void>) {
  const { api, ctl } = scene;
  const [objects, service] = [await identitiesIn(api, "shop"), await api.ask("GET", `${namespace}/services/web`)];
  const revision = await revisionOf(scene);
  await api.ask("DELETE", namespace);
  const held = await until("a finalizer holds the deletion", async () => {
    const boat = await api.ask("GET", "/apis/example.com/v1/namespaces/shop/boats/a-tender");
    return boat.metadata?.deletionTimestamp === undefined ? undefined : boat;
  });
  await meanwhile?.(scene, revision);
  const body = { metadata: { finalizers: null } };
  await api.ask("PATCH", "/apis/example.com/v1/namespaces/shop/boats/a-tender", { ...patch, body });
  await untilGone(api, namespace);
  await untilGone(api, `/apis/networking.k8s.io/v1/ipaddresses/${service.spec?.clusterIP}`);
  const end = await revisionOf(scene);
  equal((await ctl("compaction", end)).code, 0);
  await until("the archive has the deletion", async () => {
    const archived = /Archived: +revision (\d+)/.exec((await ctl("backup", "status")).stdout)?.[1];
    return Number(archived) >= Number(end) ? true : undefined;
  });
  return { objects, service, revision, during: versionOf(held), end };
}

async function requireRefusalsDuringDeletion({ ctl, shop }: Scene, revision: string): Promise<void> {
  match((await ctl("restore", ...shop, `--rev=${revision}`)).stderr, /shop is being deleted: .*nothing was changed/);
}

async function restoreShop(scene: Scene, before: Awaited<ReturnType<typeof deleteShop>>): Promise<void> {
  const { api, ctl, root, shop } = scene;
  const { objects, service, revision, during, end } = before;
  const restore = (rev: string, ...more: string[]) => ctl("restore", ...shop, `--rev=${rev}`, ...more);
  match((await restore(revision)).stderr, /compacted away.*--archive/);
  match((await restore(end, "--archive")).stderr, /shop did not exist at revision/);
  if (root === "/registry") match((await restore(during, "--archive")).stderr, /shop was being deleted at revision/);

  const { code, stdout, stderr } = await restore(revision, "--archive");
  equal(code, 0, stdout + stderr);
  const keys = Array.from(stdout.matchAll(/^restored +(.*)/gm), ([, key = ""]) => key);
  equal(keys.at(-1), `${root}/namespaces/shop`);
  const nameOf = (path: string) => path.slice(path.lastIndexOf("/") + 1);
  deepEqual(keys.map(nameOf).sort(), Object.keys(objects).map(nameOf).sort());
  const { changes } = JSON.parse(
    (await ctl("log", ...shop, "--archive", `--rev=..${end}`, "--limit=9999", "-wjson")).stdout,
  );
  const logged = changes.map(({ key }: { key: string }) => Buffer.from(key, "base64").toString());
  deepEqual(new Set(logged), new Set(keys));

  const address = await until("the allocation of the address", () =>
    api.ask("GET", `/apis/networking.k8s.io/v1/ipaddresses/${service.spec?.clusterIP}`),
  );
  deepEqual(address.spec?.parentRef, { resource: "services", namespace: "shop", name: "web" });
  const rival = { body: makeService("rival", { clusterIP: service.spec?.clusterIP }), status: 422 };
  match(`${(await api.ask("POST", "/api/v1/namespaces/shop-2/services", rival)).message}`, /already allocated/);
  deepEqual((await api.ask("GET", `${namespace}/services/web`)).spec, service.spec);
  await untilOrphanIsCollected(api);
  deepEqual(await identitiesIn(api, "shop"), objects);
  const since = (await ctl("log", ...shop, `--rev=${Number(end) + 1}..`, "--limit=9999")).stdout;
  ok(!since.includes(" deleted "), since);
  equal(since.match(/ created /g)?.length, keys.length, since);

  // The controllers work with the restored objects.
  const scale = { ...patch, body: { spec: { replicas: 4 } } };
  await api.ask("PATCH", "/apis/apps/v1/namespaces/shop/deployments/web/scale", scale);
  await until("a fourth pod", async () => (await api.ask("GET", `${namespace}/pods`)).items?.[3]);
}

/** Another Service has taken the address or the node port of a deleted one. */
async function requireAddressesToStayUnique(scene: Scene): Promise<void> {
  const { api, ctl, root } = scene;
  const { spec } = await api.ask("GET", `${namespace}/services/web`);
  const revision = await revisionOf(scene);
  await api.ask("DELETE", `${namespace}/services/web`);
  await until("the end of its EndpointSlice", async () => {
    const { items } = await api.ask("GET", "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices");
    return items?.length === 0 ? true : undefined;
  });
  const rivals = [
    [`address ${spec?.clusterIP}`, { clusterIP: spec?.clusterIP }],
    [`node port ${nodePort}`, { type: "NodePort", ports: [{ port: 80, nodePort }] }],
  ] as const;
  for (const [what, rival] of rivals) {
    await api.ask("POST", "/api/v1/namespaces/shop-2/services", { body: makeService("rival", rival) });
    const { code, stdout, stderr } = await ctl("restore", ...scene.shop, `--rev=${revision}`, "--missing-only");
    ok(stdout.includes(`/specs/shop/web: its ${what} belongs to ${root}/services/specs/shop-2/rival\n`), stdout);
    match(stdout, /endpointslices\/shop\/web-\w+: its owner \S+ was skipped/);
    match(stderr, /Stop kube-controller-manager/);
    equal(code, 1);
    await api.ask("DELETE", "/api/v1/namespaces/shop-2/services/rival");
  }
}

/** Shows that the garbage collector knows the custom resources, and has had its turn since the last change. */
async function untilOrphanIsCollected(api: ApiClient): Promise<void> {
  const path = "/apis/example.com/v1/namespaces/shop-2/boats";
  const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "absent", uid: crypto.randomUUID() }];
  await api.ask("POST", path, {
    body: { apiVersion: "example.com/v1", kind: "Boat", metadata: { name: "orphan", ownerReferences } },
  });
  await untilGone(api, `${path}/orphan`);
}

async function untilGone(api: ApiClient, path: string): Promise<void> {
  await until(`the end of ${path}`, () => api.ask("GET", path, { status: 404 }), { withinMs: 120_000 });
}

async function revisionOf({ ctl }: Scene): Promise<string> {
  return `${given(JSON.parse((await ctl("get", "any", "-wjson")).stdout).header.revision, "revision")}`;
}
