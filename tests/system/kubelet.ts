// Runs kubeadm's static pod, docs/kubeadm.md and docs/kubernetes.md under a real kubelet and containerd.
// Needs root, cgroup v1, dist/quorate, Debian's containernetworking-plugins and the programs below.
// The swap also needs etcd 3.6 or 3.7, on the path or in PEER_ETCD.
// Usage: kubelet.ts [CACHE]. That directory keeps the images between runs; delete its images.tar after a build.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { skipSuite } from "@quorate/tests-harness";
import { temporaryDirectory } from "./binary/processes.ts";
import { needs, needsExecutable } from "./chart/helm.ts";
import { makeBaseArchive } from "./podman.ts";
import { launch, needsSandbox } from "./sandbox/launch.ts";

const limitMs = 2_400_000;
const kubernetes = ["kubelet", "kubeadm", "kubectl", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const containers = ["containerd", "ctr", "runc", "/usr/lib/cni/bridge", "podman", "mmdebstrap"];

const obstacle = needs(...kubernetes, ...containers, "helm", "coredns", "openssl") || needsExecutable || needsSandbox();
if (obstacle) skipSuite("the kubelet suite", obstacle);

using work = temporaryDirectory();
const cache = resolve(process.argv[2] ?? work.path);
const base = join(cache, "base.tar");
if (!existsSync(base)) await makeBaseArchive(base);

const script = join(import.meta.dirname, "kubelet/run-node.ts");
process.exitCode = (await launch(limitMs, script, work.path, cache)) ? 0 : 1;
