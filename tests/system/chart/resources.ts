// Has an API server validate the chart with all its optional values, and checks what it would store.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { run, temporaryDirectory } from "../binary/processes.ts";
import { chart } from "./helm.ts";

const values = {
  image: { tag: 20310309 },
  auth: { rootSecret: "123" },
  backup: { url: "s3://bucket", restoreTime: "2031-03-09T14:03:00Z", restoreTimeline: "0123" },
  extraEnv: [{ name: "HTTPS_PROXY", value: "http://proxy.example" }],
  extraVolumes: [{ name: "ca", configMap: { name: "ca", defaultMode: 420 } }],
  extraVolumeMounts: [{ name: "ca", mountPath: "/etc/ca" }],
  podLabels: { team: "7" },
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "DoNotSchedule" }],
  service: { type: "LoadBalancer", annotations: { internal: "true" } },
  networkPolicy: { enabled: true, clientsFrom: [{ podSelector: { matchLabels: { role: "client" } } }] },
};

export async function checkResources(env: Record<string, string>): Promise<void> {
  using work = temporaryDirectory();
  const file = join(work.path, "values.json");
  writeFileSync(file, JSON.stringify(values));
  const script = 'helm template 3scale "$0" -f "$1" | kubectl create --dry-run=server -f - -o jsonpath=\'{@}{"\\n"}\'';
  const output = await run(["bash", "-o", "pipefail", "-c", script, chart, file], { env });
  const resources = output
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  const find = (kind: string, suffix = "") =>
    resources.find((one) => one.kind === kind && one.metadata.name === `q3scale-quorate${suffix}`);

  const { selector, template } = find("StatefulSet").spec;
  const [container] = template.spec.containers;
  assert.equal(container.image, "quorate:20310309");
  assert.deepEqual(container.env.at(-1), values.extraEnv[0]);
  assert.deepEqual(container.volumeMounts.at(-1), values.extraVolumeMounts[0]);
  assert.deepEqual(template.spec.volumes.at(-1), values.extraVolumes[0]);
  assert.deepEqual(template.metadata.labels, { ...selector.matchLabels, team: "7" });
  assert.deepEqual(template.spec.topologySpreadConstraints, [
    { ...values.topologySpreadConstraints[0], labelSelector: selector },
  ]);

  assert.equal(find("Service").spec.type, "LoadBalancer");
  assert.deepEqual(find("Service").metadata.annotations, values.service.annotations);
  assert.equal(find("Service", "-headless").spec.clusterIP, "None");

  const ports = (...numbers: number[]) => numbers.map((port) => ({ port, protocol: "TCP" }));
  assert.deepEqual(find("NetworkPolicy").spec, {
    podSelector: selector,
    policyTypes: ["Ingress"],
    ingress: [
      { from: [{ podSelector: selector }], ports: ports(2379, 2380) },
      { from: values.networkPolicy.clientsFrom, ports: ports(2379) },
      { ports: ports(2381) },
    ],
  });

  const verification = find("CronJob", "-verify").spec.jobTemplate.spec.template.spec;
  assert.deepEqual(verification.containers[0].volumeMounts.at(-1), values.extraVolumeMounts[0]);
  assert.equal(verification.serviceAccountName, template.spec.serviceAccountName);

  const { data } = find("ConfigMap", "-cluster");
  assert.deepEqual([data.CLUSTER_RESTORE_TIME, data.CLUSTER_RESTORE_TIMELINE], ["2031-03-09T14:03:00Z", "0123"]);
}
