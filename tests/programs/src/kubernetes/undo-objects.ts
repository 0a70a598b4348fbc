// The namespace that is deleted and restored, among objects whose keys look as if they belonged to it.
import { until } from "@quorate/tests-harness";
import { type ApiClient, type ApiObject, given } from "./api-client.js";
import { makeDeployment, makeNode } from "./workloads.js";

export const nodePort = 30080;

export const makeService = (name: string, spec: object): ApiObject => ({
  metadata: { name },
  spec: { selector: { app: name }, ports: [{ port: 80 }], ...spec },
});

export async function createShops(api: ApiClient): Promise<void> {
  const create = (path: string, body: ApiObject) => until(path, () => api.ask("POST", path, { body }));
  const custom = (path: string, kind: string, metadata: object) =>
    create(`/apis/example.com/v1/${path}`, { apiVersion: "example.com/v1", kind, metadata: { ...metadata } });
  const ownedBy = ({ apiVersion, kind, metadata }: ApiObject) => ({
    ownerReferences: [{ apiVersion, kind, name: metadata?.name, uid: metadata?.uid }],
  });
  const schema = { openAPIV3Schema: { type: "object" } };
  const kinds = [
    ["boats", "Boat", "Namespaced"],
    ["events", "Event", "Namespaced"],
    ["shop", "Stall", "Cluster"],
  ];
  for (const [plural, kind, scope] of kinds) {
    const versions = [{ name: "v1", served: true, storage: true, schema }];
    await create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {
      metadata: { name: `${plural}.example.com` },
      spec: { group: "example.com", scope, names: { plural, kind }, versions },
    });
  }
  // It has no kubelet, so its pods would be evicted after a while.
  await create("/api/v1/nodes", { ...makeNode("shop"), spec: { unschedulable: true } });
  await custom("shop", "Stall", { name: "shop" });
  for (const name of ["shop", "shop-2"]) {
    const core = `/api/v1/namespaces/${name}`;
    await create("/api/v1/namespaces", { metadata: { name } });
    // Each dependent's key sorts before that of its owner.
    const ship = await custom(`namespaces/${name}/boats`, "Boat", { name: "shop" });
    const finalizers = ["example.com/moored"];
    await custom(`namespaces/${name}/boats`, "Boat", { name: "a-tender", finalizers, ...ownedBy(ship) });
    await custom(`namespaces/${name}/events`, "Event", { name: "regatta" });
    const ports = [{ port: 80, ...(name === "shop" ? { nodePort } : {}) }];
    const service = await create(`${core}/services`, makeService("web", { type: "NodePort", ports }));
    await create(`${core}/secrets`, { metadata: { name: "shop", ...ownedBy(service) }, stringData: { pin: "4711" } });
    await create(`${core}/serviceaccounts`, { metadata: { name: "robot" } });
    await create(`${core}/secrets`, {
      metadata: { name: "token", annotations: { "kubernetes.io/service-account.name": "robot" } },
      type: "kubernetes.io/service-account-token",
    });
  }
  const deployment = makeDeployment(3);
  await create("/apis/apps/v1/namespaces/shop/deployments", deployment);
  await until(
    "the controllers' objects",
    async () => {
      const paths = Object.keys(await identitiesIn(api, "shop")).join();
      const parts = ["/endpointslices/", "/endpoints/", "/kube-root-ca.crt"];
      return paths.match(/\/pods\//g)?.length === 3 && parts.every((part) => paths.includes(part)) ? true : undefined;
    },
    { withinMs: 120_000 },
  );
}

/** The Namespace and all that the API server lists in it, except Events: for each path, what a restore must keep. */
export async function identitiesIn(api: ApiClient, namespace: string): Promise<Record<string, unknown>> {
  const own = `/api/v1/namespaces/${namespace}`;
  const found: Record<string, unknown> = { [own]: (await api.ask("GET", own)).metadata?.uid };
  const groups = (await api.ask("GET", "/apis")).groups as { preferredVersion: { groupVersion: string } }[];
  for (const group of ["/api/v1", ...groups.map(({ preferredVersion }) => `/apis/${preferredVersion.groupVersion}`)]) {
    const resources = (await api.ask("GET", group)).resources as {
      name: string;
      namespaced: boolean;
      verbs: string[];
    }[];
    for (const { name, namespaced, verbs } of resources) {
      if (!namespaced || !verbs.includes("list") || (name === "events" && !group.includes("example.com"))) continue;
      const path = `${group}/namespaces/${namespace}/${name}`;
      for (const { metadata } of given((await api.ask("GET", path)).items, path)) {
        const { uid, ownerReferences, finalizers, deletionTimestamp } = given(metadata, "metadata");
        found[`${path}/${metadata?.name}`] = { uid, ownerReferences, finalizers, deletionTimestamp };
      }
    }
  }
  return found;
}
