// Stands in for a storage driver: gives each claim a local volume, which the kubelet mounts.
import { mkdirSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Background } from "@quorate/tests-harness";
import { run } from "../binary/processes.ts";
import { nodeName } from "../sandbox/isolate.ts";

type Claim = {
  metadata: { name: string; namespace: string; uid: string };
  spec: { accessModes: string[]; resources: { requests: object } };
};

export const volumePath = (claimUid: string): string => `/var/lib/volumes/${claimUid}`;

/** Follows the claims until the process ends. */
export async function provideVolumes(env: Record<string, string>): Promise<never> {
  const provided = new Set<string>();
  const watch = new Background(["kubectl", "get", "pvc", "--watch", "-o", 'jsonpath={@}{"\\n"}'], { env });
  for (; ; await sleep(500)) {
    const claims: Claim[] = watch.lines.splice(0).map((line) => JSON.parse(line));
    for (const { metadata, spec } of claims) {
      const { name, namespace, uid } = metadata;
      if (provided.has(uid)) continue;
      const path = volumePath(uid);
      mkdirSync(path, { recursive: true });
      const onNode = { key: "kubernetes.io/hostname", operator: "In", values: [nodeName] };
      const volume = {
        accessModes: spec.accessModes,
        capacity: spec.resources.requests,
        claimRef: { name, namespace, uid },
        local: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [onNode] }] } },
      };
      const resource = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: uid }, spec: volume };
      writeFileSync(`${path}.json`, JSON.stringify(resource));
      await run(["kubectl", "create", "-f", `${path}.json`], { env });
      provided.add(uid);
    }
  }
}
