// The steps of kubelet.ts, which starts this in new namespaces. Usage: run-node.ts WORK CACHE
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Background, check, finishChecks, skip } from "@quorate/tests-harness";
import { extract } from "../../../scripts/guides/extract.ts";
import { root, run } from "../binary/processes.ts";
import { checkUpgrades } from "../chart/upgrades.ts";
import { findEtcd, loadImages } from "./images.ts";
import { isolate, nodeName } from "../sandbox/isolate.ts";
import { until } from "./until.ts";
import { etcdManifest, KubernetesNode, kubeadmConfig, kubeconfig } from "./node.ts";
import { provideVolumes } from "./volumes.ts";

const guideLimitMs = 600_000;
const [work = "", cache = ""] = process.argv.slice(2);
process.env.TMPDIR = "/var/tmp";
const env = {
  PATH: process.env.PATH ?? "",
  HOME: "/var/tmp",
  TMPDIR: "/var/tmp",
  KUBECONFIG: kubeconfig,
  KUBEADM_CONFIG: kubeadmConfig,
  CHECKOUT: root,
};
const node = new KubernetesNode(env);
const kubectl = (...words: string[]) => run(["kubectl", ...words], { env });
const staticPod = ["--namespace=kube-system", `pod/etcd-${nodeName}`];
const rootImage = `quorate:${JSON.parse(readFileSync(join(root, "package.json"), "utf8")).version}-root`;

/** The static pod runs Quorate, is ready and has never been restarted. */
async function expectQuoratePod(): Promise<void> {
  const { spec, status } = JSON.parse(await kubectl("get", ...staticPod, "-o", "json"));
  const [{ ready, restartCount }] = status.containerStatuses;
  assert.deepEqual([spec.containers[0].image, ready, restartCount], [rootImage, true, 0]);
  const program = await kubectl("exec", ...staticPod, "--", "readlink", "/proc/1/exe");
  assert.equal(program, "/usr/local/bin/quorate\n");
}

async function runGuide(page: string, ...prelude: string[]): Promise<void> {
  const { script } = extract(readFileSync(join(root, page), "utf8"));
  const progress = ['guide_block() { echo "--- line $1, $SECONDS s"; }', "trap 'echo \"failed at line $LINENO\"' ERR"];
  // One line, to keep the guide's line numbers.
  const guide = new Background(["bash", "-ec", `${[...progress, ...prelude].join("; ")}; ${script}`], { env });
  node.processes.set(page, guide);
  const outcome = await Promise.race([guide.ended, sleep(guideLimitMs, "no end")]);
  guide.signal("SIGKILL");
  assert.equal(outcome, 0, `the guide ended with: ${outcome}\n${guide.lines.slice(-60).join("\n")}`);
}

const steps: Record<string, () => Promise<unknown>> = {
  "containerd has the images": async () => {
    await node.configure();
    await node.startContainerd();
    await node.kubeadm("etcd", "local");
    await loadImages(env, cache, /image: (\S+)/.exec(readFileSync(etcdManifest, "utf8"))?.[1] ?? "");
  },

  "kubeadm's static pod, with only the image changed, serves an API server": async () => {
    const manifest = readFileSync(etcdManifest, "utf8");
    writeFileSync(etcdManifest, manifest.replace(/image: \S+/, `image: ${rootImage}`));
    node.startKubelet();
    await node.startApiServer();
    await until(() => kubectl("wait", "--for=condition=Ready", ...staticPod));
    await kubectl("create", "configmap", "greeting", "--from-literal=text=hello");
    assert.equal(await kubectl("get", "configmap/greeting", "-o", "jsonpath={.data.text}"), "hello");
    await expectQuoratePod();
  },

  "docs/kubeadm.md swaps etcd under a running API server": async () => {
    await node.reset();
    await node.kubeadm("etcd", "local");
    node.startKubelet();
    await node.startApiServer();
    await until(() => kubectl("wait", "--for=condition=Ready", ...staticPod));
    await runGuide("docs/kubeadm.md");
    await until(() => expectQuoratePod());
  },

  "docs/kubernetes.md runs the chart": async () => {
    node.startServices();
    await until(() => kubectl("get", "serviceaccount/default"));
    await kubectl("label", "namespace/default", "pod-security.kubernetes.io/enforce=restricted");
    provideVolumes(env).catch(() => node.report());
    // Five members have to fit on one small node.
    const fit = "--set antiAffinity=preferred,resources.requests.cpu=100m,resources.requests.memory=256Mi";
    await runGuide("docs/kubernetes.md", `helm() { command helm "$@" $([ "$1" = uninstall ] || echo ${fit}); }`);
  },

  "the released chart upgrades, and no upgrade costs the quorum": () =>
    checkUpgrades(env, (pod) => ["kubectl", "exec", pod, "--"]),
};

await isolate(work, cache);
for (const [name, step] of Object.entries(steps)) {
  if (name.includes("swaps etcd") && !findEtcd()) skip(name, "needs etcd 3.6 or 3.7, on the path or in PEER_ETCD");
  else if (!(await check(name, step))) await node.report();
}
await finishChecks();
