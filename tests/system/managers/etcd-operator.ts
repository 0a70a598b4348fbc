// etcd's operator 0.2: a StatefulSet that grows by one learner at a time, without a security context or probes.
// See createOrPatchStatefulSet and newEtcdClusterState in internal/controller/utils.go of github.com/etcd-io/etcd-operator.
import assert from "node:assert/strict";
import { join } from "node:path";
import { root } from "../binary/processes.ts";
import { Members } from "./members.ts";
import { apply, claim, containerOf, headlessService, kubectl } from "./resources.ts";

const podsOf = (cluster: string) => [`${cluster}-0`, `${cluster}-1`, `${cluster}-2`] as const;

/** The operator writes the ConfigMap and the StatefulSet only when it changes the cluster's size. */
function resize(cluster: string, image: string, replicas: number): Promise<void> {
  const members = new Members(cluster);
  const data = {
    ETCD_INITIAL_CLUSTER_STATE: replicas === 1 ? "new" : "existing",
    ETCD_INITIAL_CLUSTER: members.initialCluster(podsOf(cluster).slice(0, replicas)),
    ETCD_DATA_DIR: "/var/lib/etcd",
  };
  const container = {
    name: "etcd",
    image,
    command: ["/usr/local/bin/etcd"],
    args: [
      "--name=$(POD_NAME)",
      "--listen-peer-urls=http://0.0.0.0:2380",
      "--listen-client-urls=http://0.0.0.0:2379",
      `--initial-advertise-peer-urls=${members.peerUrl("$(POD_NAME)")}`,
      `--advertise-client-urls=${members.clientUrl("$(POD_NAME)")}`,
    ],
    env: [{ name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
    envFrom: [{ configMapRef: { name: `${cluster}-state` } }],
    volumeMounts: [{ name: "etcd-data", mountPath: "/var/lib/etcd", subPathExpr: "$(POD_NAME)" }],
  };
  const spec = {
    serviceName: cluster,
    replicas,
    updateStrategy: { type: "RollingUpdate" },
    selector: { matchLabels: { cluster } },
    template: { metadata: { labels: { cluster } }, spec: { containers: [container] } },
    volumeClaimTemplates: [claim("etcd-data")],
  };
  return apply(
    { apiVersion: "v1", kind: "ConfigMap", metadata: { name: `${cluster}-state` }, data },
    { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: cluster }, spec },
  );
}

/** Creates three members, and writes `greeting`. */
async function create(cluster: string, image: string): Promise<Members> {
  const members = new Members(cluster);
  const pods = podsOf(cluster);
  await apply(headlessService(cluster));
  await resize(cluster, image, 1);
  await members.ask(pods[0], ["put", "greeting", "hello"]);
  for (const ordinal of [1, 2] as const) {
    await members.grow(pods[0], pods[ordinal], () => resize(cluster, image, ordinal + 1));
  }
  await members.expectGreeting(pods, "hello");
  assert.deepEqual(Object.keys(await members.voters(pods[0])).sort(), pods);
  return members;
}

async function shrink(cluster: string, image: string, members: Members): Promise<void> {
  const [seed, second, last] = podsOf(cluster);
  await members.ask(seed, ["member", "remove", (await members.voters(seed))[last] ?? ""]);
  await resize(cluster, image, 2);
  await kubectl("rollout", "status", `statefulset/${cluster}`, "--timeout=5m");
  await members.ask(seed, ["put", "greeting", "smaller"]);
  await members.expectGreeting([second], "smaller");
  assert.deepEqual(Object.keys(await members.voters(second)).sort(), [seed, second]);
}

export async function checkEtcdOperator(image: string): Promise<void> {
  const cluster = "operator";
  const [seed, second] = podsOf(cluster);
  const members = await create(cluster, image);
  const voters = await members.voters(seed);

  // The image asks for a migration, but a new cluster must not be in one: it would have neither checksums nor repairs.
  const status = await kubectl("exec", seed, "--", "etcdctl", "migration", "status");
  assert.match(status, /^Migration: none/m);

  await kubectl("delete", `pod/${seed}`);
  await members.ask(second, ["put", "greeting", "again"]);
  await members.expectGreeting([seed], "again");
  assert.deepEqual(await members.voters(seed), voters);

  await shrink(cluster, image, members);
}

/** Follows the steps in docs/kubernetes.md. */
export async function checkEtcdOperatorSwap(etcdImage: string, image: string): Promise<void> {
  const cluster = "operator-swap";
  const pods = podsOf(cluster);
  const [seed, second] = pods;
  const members = await create(cluster, etcdImage);
  const voters = await members.voters(seed);

  const onDelete = { spec: { updateStrategy: { type: "OnDelete", rollingUpdate: null } } };
  await kubectl("patch", `statefulset/${cluster}`, `--patch=${JSON.stringify(onDelete)}`);
  await kubectl("set", "image", `statefulset/${cluster}`, `etcd=${image}`);
  for (const pod of pods) {
    await kubectl("delete", `pod/${pod}`);
    await members.expectGreeting(pods, "hello");
    assert.match((await containerOf(pod)).image, /quorate-etcd/);
  }
  assert.deepEqual(await members.voters(seed), voters);
  await members.ask(seed, ["migration", "finish"], join(root, "bin/quoratectl"));

  // The next resize applies spec.imageRegistry, which the pods already have, so it must not restart them.
  const podIds = () => kubectl("get", "pods", seed, second, "-o", "jsonpath={.items[*].metadata.uid}");
  const before = await podIds();
  await shrink(cluster, image, members);
  assert.equal(await podIds(), before);
}
