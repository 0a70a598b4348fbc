// Runs the image that replaces etcd's under a real kubelet, in pods like those of etcd's operator, Cozystack's operator
// and Kamaji's chart. The managers themselves do not run: each file in managers/ names the source that it follows.
// It has the needs and the argument of kubelet.ts, but needs etcdctl instead of Helm.
import { launchNode } from "./kubelet/launch-node.ts";

await launchNode("the managers suite", new URL("managers/run-managers.ts", import.meta.url), "etcdctl");
