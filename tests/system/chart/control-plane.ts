import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  Background,
  eventually,
  makeCertificates,
  makeIdentity,
  makeKubeconfig,
  startApiServer,
} from "@quorate/tests-harness";
import { executable, run } from "../binary/processes.ts";

/** Sends a request through `kubectl proxy`. A body is a merge patch. @throws unless the status is a success. */
export async function api<T>(path: string, patch?: object): Promise<T> {
  const headers = { "content-type": "application/merge-patch+json" };
  const response = await fetch(
    `http://127.0.0.1:8001${path}`,
    patch && { method: "PATCH", headers, body: JSON.stringify(patch) },
  );
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as T;
}

/** @returns the environment for `kubectl` and `helm`. */
export async function startControlPlane(directory: string): Promise<Record<string, string>> {
  const own = mkdtempSync(join(directory, "plane-"));
  const identity = makeIdentity(own, makeCertificates(own));
  const env = { PATH: process.env.PATH ?? "", HOME: directory, KUBECONFIG: join(directory, "kubeconfig") };
  writeFileSync(env.KUBECONFIG, makeKubeconfig(identity, "https://127.0.0.1:6443"));
  const start = (...words: string[]) => new Background(words, { cwd: directory, env });

  start(executable, "--unsafe-no-fsync");
  startApiServer(identity, { urls: ["http://127.0.0.1:2379"] }, 6443, ["--advertise-address=192.0.2.254"]);
  start("kubectl", "proxy");
  await eventually(() => api("/api/v1/namespaces/default"));
  await eventually(() => run(["kubectl", "get", "--raw=/readyz"], { env }));
  // Pods that this policy refuses would never be created.
  await api("/api/v1/namespaces/default", {
    metadata: { labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
  });
  const controllers = "--controllers=statefulset,garbagecollector,pvc-protection";
  start(
    "kube-controller-manager",
    `--kubeconfig=${env.KUBECONFIG}`,
    "--leader-elect=false",
    "--secure-port=0",
    controllers,
  );
  return env;
}
