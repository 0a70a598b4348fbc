// The steps of managers.ts, which starts this in new namespaces. Usage: run-managers.ts WORK CACHE
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { check, finishChecks, skip } from "@quorate/tests-harness";
import { root } from "../binary/processes.ts";
import { findEtcd, loadImages } from "../kubelet/images.ts";
import { etcdManifest, KubernetesNode } from "../kubelet/node.ts";
import { until } from "../kubelet/until.ts";
import { provideVolumes } from "../kubelet/volumes.ts";
import { isolate, nodeAddress } from "../sandbox/isolate.ts";
import { checkCozystack } from "./cozystack.ts";
import { checkEtcdOperator, checkEtcdOperatorSwap } from "./etcd-operator.ts";
import { checkKamaji, checkKamajiSwap } from "./kamaji.ts";
import { env, kubectl } from "./resources.ts";

const [work = "", cache = ""] = process.argv.slice(2);
process.env.TMPDIR = env.TMPDIR;
const node = new KubernetesNode(env);
// The name comes from the guide, so the suite fails if the release script gives the image another.
const image = /quorate-etcd-[\d.]+:v[\d.]+\d/.exec(readFileSync(join(root, "docs/kubernetes.md"), "utf8"))?.[0] ?? "";
let etcdImage = "";

async function startNode(): Promise<void> {
  await node.configure();
  await node.startContainerd();
  await node.kubeadm("etcd", "local");
  const manifest = readFileSync(etcdManifest, "utf8");
  etcdImage = /image: (\S+)/.exec(manifest)?.[1] ?? "";
  await loadImages(env, cache, etcdImage);
  writeFileSync(etcdManifest, manifest.replace(etcdImage, image));
  node.startKubelet();
  await node.startApiServer();
  node.startServices();
  // Like an operator, the clients on the node reach members by their names.
  writeFileSync("/etc/resolv.conf", `nameserver ${nodeAddress}\n`);
  await until(() => kubectl("get", "serviceaccount/default"));
  provideVolumes(env).catch(() => node.report());
  assert.match(await kubectl("get", "pods", "--namespace=kube-system", "-o", "jsonpath={..image}"), /quorate-etcd/);
}

const steps: Record<string, () => Promise<void>> = {
  "the StatefulSet of etcd's operator forms a cluster, changes its size and restarts": () => checkEtcdOperator(image),
  "the StatefulSet of etcd's operator swaps etcd one pod at a time": () => checkEtcdOperatorSwap(etcdImage, image),
  "pods of Cozystack's operator restore a snapshot, and stay alive during a repair": () => checkCozystack(image),
  "Kamaji's StatefulSet forms a cluster with TLS and authentication": () => checkKamaji(image),
  "Kamaji's StatefulSet swaps etcd when only its image changes": () => checkKamajiSwap(etcdImage, image),
};

await isolate(work, cache);
if (!(await check("the image serves the API server in kubeadm's static pod", startNode))) await node.report();
else {
  for (const [name, step] of Object.entries(steps)) {
    if (name.includes("swaps etcd") && !findEtcd()) skip(name, "needs etcd 3.6 or 3.7, on the path or in PEER_ETCD");
    else if (!(await check(name, step))) await node.report();
    await kubectl("delete", "statefulsets,pods", "--all");
  }
}
await finishChecks();
