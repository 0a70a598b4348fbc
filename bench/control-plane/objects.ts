// Kubernetes objects of realistic sizes.
import { randomBytes } from "node:crypto";

export type Pod = Readonly<{
  metadata: { name: string; uid: string; deletionTimestamp?: string };
  spec?: { nodeName?: string };
}>;

const hex = (bytes: number): string => randomBytes(bytes).toString("hex");
export const now = (): string => new Date().toISOString().replace("Z", "000Z");
export const podsPerDeployment = 20;

export function node(name: string): object {
  const resources = { cpu: "16", memory: "64Gi", pods: "110" };
  const images = Array.from({ length: 30 }, (_, i) => ({
    names: [`images.example/team/app-${i}@sha256:${hex(32)}`],
    sizeBytes: 31_415_926 * (i + 1),
  }));
  const conditions = [
    { type: "Ready", status: "True", reason: "KubeletReady", lastHeartbeatTime: now(), lastTransitionTime: now() },
  ];
  return {
    metadata: { name, labels: { "kubernetes.io/hostname": name } },
    status: { capacity: resources, allocatable: resources, conditions, images },
  };
}

export function nodeLease(name: string): object {
  return { metadata: { name }, spec: { holderIdentity: name, leaseDurationSeconds: 40, renewTime: now() } };
}

export function releaseSecret(name: string): object {
  return { metadata: { name }, data: { release: randomBytes(20_000).toString("base64") } };
}

export function deployment(name: string): object {
  const env = Array.from({ length: 25 }, (_, i) => ({
    name: `SETTING_${i}`,
    value: ["true", "info", `${name}-${i}.default.svc:8080`, hex(8)][i % 4],
  }));
  const container = {
    name: "app",
    image: `images.example/${name}`,
    env,
    ports: [{ containerPort: 8080 }],
    resources: { requests: { cpu: "100m", memory: "128Mi" } },
    readinessProbe: { httpGet: { path: "/ready", port: 8080 } },
  };
  const template = { metadata: { labels: { app: name } }, spec: { containers: [container] } };
  return {
    metadata: { name },
    spec: { replicas: podsPerDeployment, selector: { matchLabels: { app: name } }, template },
  };
}

export function podEvent({ metadata: { name, uid }, spec }: Pod, reason: string): object {
  return {
    metadata: { generateName: `${name}.` },
    reason,
    message: `${reason} container app`,
    type: "Normal",
    firstTimestamp: now(),
    involvedObject: { kind: "Pod", namespace: "default", name, uid },
    source: { component: "kubelet", host: spec?.nodeName },
  };
}

export function runningStatus(): object {
  const conditions = ["Initialized", "ContainersReady", "Ready"].map((type) => ({
    type,
    status: "True",
    lastTransitionTime: now(),
  }));
  const container = {
    name: "app",
    ready: true,
    restartCount: 0,
    image: "images.example/app",
    imageID: `sha256:${hex(32)}`,
    containerID: `containerd://${hex(32)}`,
    state: { running: { startedAt: now() } },
  };
  return { status: { phase: "Running", startTime: now(), conditions, containerStatuses: [container] } };
}
