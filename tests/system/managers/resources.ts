// Creates and inspects the Kubernetes resources that all three managers use.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { run } from "../binary/processes.ts";
import { kubeconfig } from "../kubelet/node.ts";

export const env = { PATH: process.env.PATH ?? "", HOME: "/var/tmp", TMPDIR: "/var/tmp", KUBECONFIG: kubeconfig };

export const kubectl = (...words: string[]): Promise<string> => run(["kubectl", ...words], { env });

export async function apply(...items: object[]): Promise<void> {
  const path = `${env.TMPDIR}/resources.json`;
  writeFileSync(path, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
  await kubectl("apply", "--validate=false", "--filename", path);
}

export function claim(name: string): object {
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  return { apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec };
}

/** Names the pods that have the label `cluster: NAME`. */
export function headlessService(name: string, more: object = {}): object {
  const spec = { clusterIP: "None", selector: { cluster: name }, ports: [{ port: 2379 }], ...more };
  return { apiVersion: "v1", kind: "Service", metadata: { name }, spec };
}

/** The pod of a member, with the claim of the same name as its volume `data`. */
export function memberPod(cluster: string, name: string, spec: object, ...otherVolumes: object[]): object {
  const volumes = [{ name: "data", persistentVolumeClaim: { claimName: name } }, ...otherVolumes];
  const metadata = { name, labels: { cluster } };
  return { apiVersion: "v1", kind: "Pod", metadata, spec: { hostname: name, subdomain: cluster, volumes, ...spec } };
}

export const hostOf = (cluster: string, pod: string): string => `${pod}.${cluster}.default.svc.cluster.local`;

type ContainerState = Readonly<{ ready: boolean; restartCount: number; image: string }>;

export async function containerOf(pod: string): Promise<ContainerState> {
  return JSON.parse(await kubectl("get", `pod/${pod}`, "-o", "jsonpath={.status.containerStatuses[0]}"));
}

export async function expectReady(pod: string): Promise<void> {
  assert.equal((await containerOf(pod)).ready, true, `${pod} is not ready`);
}
