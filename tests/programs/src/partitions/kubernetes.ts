import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { makeIdentity, until } from "@quorate/tests-harness";
import type { ApiClient } from "../kubernetes/api-client.js";
import { ApiServer } from "../kubernetes/api-server.js";
import { ConfigMaps } from "../kubernetes/collection.js";
import { Controllers } from "../kubernetes/controllers.js";
import { makeNode } from "../kubernetes/workloads.js";
import type { PartitionedCluster } from "./partitioned-cluster.js";
import type { Observer } from "./plan.js";
import { repeat } from "./repeat.js";

const nodes = Array.from({ length: 10 }, (_, index) => `node-${index}`);
const graceSeconds = 3;
/** The load continues while the member returns. */
const recoveryMs = 10_000;
const type = "application/merge-patch+json";
const leasesOf = (namespace: string): string => `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases`;

/** Starts a control plane under its own key prefix, with nodes that renew their leases as often as kubelets do. */
export async function startKubernetes(
  stack: AsyncDisposableStack,
  { cluster: { members, certificates }, victim }: PartitionedCluster,
  endpoints: "all endpoints" | "a local member",
): Promise<Observer> {
  const identity = makeIdentity(mkdtempSync(join(tmpdir(), "plane-")), certificates);
  const urls = (endpoints === "all endpoints" ? members : [victim]).map(({ clientUrl }) => clientUrl);
  const flags = [`--etcd-prefix=/${basename(identity.directory)}`, "--advertise-address=192.0.2.1"];
  const server = stack.use(await ApiServer.launch(identity, { urls, certificates }, flags));
  const controllers = stack.use(await Controllers.launch(identity, server));
  const { client } = server;
  for (const name of ["kube-controller-manager", "kube-scheduler"])
    await until(`${name} to lead`, () => client.ask("GET", `${leasesOf("kube-system")}/${name}`));
  const maps = await ConfigMaps.make(client, "load");
  await maps.create("settings", "0", { app: "load" });
  stack.use(await startNodes(client));

  return async (healed) => {
    const violation = await sendRequests(
      maps,
      healed.then(() => sleep(recoveryMs)),
    );
    // Nothing sets a node's condition back to True.
    const { items = [] } = await until("the nodes", () => client.ask("GET", "/api/v1/nodes"));
    const ready = items.filter(({ status }) => JSON.stringify(status).includes('"type":"Ready","status":"True"'));
    return Object.entries({
      [`no request fails after ${graceSeconds} s`]: violation,
      "the controller manager and the scheduler keep leading": controllers.areRunning ? undefined : "one has exited",
      "all nodes stay ready": ready.length === nodes.length ? undefined : `${ready.length} are ready`,
    }).map(([claim, found]) => ({ claim: `Kubernetes with ${endpoints}: ${claim}`, violation: found }));
  };
}

async function startNodes(client: ApiClient): Promise<Disposable> {
  const leases = leasesOf("kube-node-lease");
  const spec = () => ({ leaseDurationSeconds: 40, renewTime: new Date().toISOString().replace("Z", "000Z") });
  for (const name of nodes) {
    await client.ask("POST", "/api/v1/nodes", { body: makeNode(name) });
    await client.ask("POST", leases, { body: { metadata: { name }, spec: spec() } });
  }
  let turn = 0;
  return setInterval(() => {
    const path = `${leases}/${nodes[turn++ % nodes.length]}?timeout=10s`;
    client.ask("PATCH", path, { type, body: { spec: spec() } }).catch(() => {}); // The node's condition shows the effect.
  }, 10_000 / nodes.length);
}

/** Creates, gets, updates and lists, without retries. @returns a description of the failures, if there are any. */
async function sendRequests({ client, path }: ConfigMaps, end: Promise<void>): Promise<string | undefined> {
  const requests = [
    (step: number) => client.ask("POST", `${path}?timeout=5s`, { body: { metadata: { name: `map-${step}` } } }),
    () => client.ask("GET", `${path}/settings?timeout=5s`),
    (step: number) =>
      client.ask("PATCH", `${path}/settings?timeout=5s`, { type, body: { data: { value: `${step}` } } }),
    () => client.ask("GET", `${path}?labelSelector=app&timeout=5s`),
  ];
  const startMs = performance.now();
  const failures: string[] = [];
  let count = 0;
  await repeat(100, end, async (step) => {
    const seconds = (performance.now() - startMs) / 1000;
    count++;
    await requests[step % requests.length]?.(step).catch((error: Error) => {
      if (seconds > graceSeconds) failures.push(`at ${seconds.toFixed(1)} s, ${error.message.trim()}`);
    });
  });
  return failures.length === 0 ? undefined : `${failures.length} of ${count} failed, the last ${failures.at(-1)}`;
}
