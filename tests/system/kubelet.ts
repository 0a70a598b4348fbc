// Runs kubeadm's static pod, docs/kubeadm.md and docs/kubernetes.md under a real kubelet and containerd.
// Needs root, cgroup v1, dist/quorate, Debian's containernetworking-plugins and the programs below.
// The swap also needs etcd 3.6 or 3.7, on the path or in PEER_ETCD.
// Usage: kubelet.ts [CACHE]. That directory keeps the images between runs; delete its images.tar after a build.
import { launchNode } from "./kubelet/launch-node.ts";

await launchNode("the kubelet suite", new URL("kubelet/run-node.ts", import.meta.url), "helm");
