import { notEqual } from "node:assert/strict";
import { check, until } from "@quorate/tests-harness";
import { type ApiClient, type ApiObject, given } from "./api-client.js";

const node = "node-1";
const namespace = "/api/v1/namespaces/shop";
const apps = "/apis/apps/v1/namespaces/shop";
const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases";

/** What the controllers and the scheduler make of a Deployment. They find out all of it by watches. */
export async function checkWorkloads(client: ApiClient): Promise<void> {
  await check("the controller manager and the scheduler lead, and renew their leases", async () => {
    for (const name of ["kube-controller-manager", "kube-scheduler"]) {
      const renewed = async () => (await client.ask("GET", `${leases}/${name}`)).spec?.renewTime;
      const first = await until(`${name} leads`, renewed);
      const next = await until(`${name} goes on leading`, async () => {
        const time = await renewed();
        return time === first ? undefined : time;
      });
      notEqual(next, first);
    }
  });
  await check("a Deployment becomes pods, and these get a node", async () => {
    await client.ask("POST", "/api/v1/nodes", { body: makeNode(node) });
    await client.ask("POST", "/api/v1/namespaces", { body: { metadata: { name: "shop" } } });
    await client.ask("POST", `${apps}/deployments`, { body: makeDeployment(3) });
    await untilPods(client, 3);
  });
  await check("a Deployment grows and shrinks", async () => {
    for (const replicas of [8, 2]) {
      const type = "application/merge-patch+json";
      await client.ask("PATCH", `${apps}/deployments/web/scale`, { type, body: { spec: { replicas } } });
      await untilPods(client, replicas);
    }
  });
  await check("the garbage collector removes what belonged to a Deployment", async () => {
    await client.ask("DELETE", `${apps}/deployments/web`, { body: { propagationPolicy: "Background" } });
    await untilPods(client, 0);
    await untilEmpty(client, `${apps}/replicasets`);
  });
  await check("a namespace goes with all that is in it", async () => {
    await client.ask("POST", `${apps}/deployments`, { body: makeDeployment(2) });
    await untilPods(client, 2);
    await client.ask("DELETE", namespace);
    await until("the end of the namespace", async () => {
      const { status } = await client.askText("GET", namespace);
      return status === 404 ? true : undefined;
    });
    for (const path of [`${namespace}/pods`, `${namespace}/serviceaccounts`, `${apps}/deployments`])
      await untilEmpty(client, path);
  });
}

/** Waits until there are so many pods, all of them on the node. */
async function untilPods(client: ApiClient, count: number): Promise<void> {
  await until(`${count} pods on the node`, async () => {
    const pods = given((await client.ask("GET", `${namespace}/pods`)).items, "pods");
    const placed = pods.filter(({ spec }) => spec?.nodeName === node);
    if (pods.length !== count || placed.length !== count)
      throw new Error(`there are ${pods.length} pods, ${placed.length} of them on the node`);
    return true;
  });
}

async function untilEmpty(client: ApiClient, path: string): Promise<void> {
  await until(`nothing in ${path}`, async () => {
    const { items = [] } = await client.ask("GET", path);
    return items.length === 0 ? true : undefined;
  });
}

/** A node as its kubelet would register it. */
export function makeNode(name: string): ApiObject {
  const room = { cpu: "8", memory: "16Gi", pods: "100" };
  const now = new Date().toISOString();
  const ready = { type: "Ready", status: "True", reason: "KubeletReady", lastHeartbeatTime: now };
  return { metadata: { name }, status: { capacity: room, allocatable: room, conditions: [ready] } };
}

export function makeDeployment(replicas: number): ApiObject {
  const labels = { app: "web" };
  // No kubelet confirms the end of a pod, so the pods must not wait for one.
  const spec = { terminationGracePeriodSeconds: 0, containers: [{ name: "web", image: "web" }] };
  return {
    metadata: { name: "web" },
    spec: { replicas, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
}
