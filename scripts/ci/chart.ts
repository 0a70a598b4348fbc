// Tests the Helm chart: rendering, then the commands of docs/kubernetes.md against a real control plane. Needs dist/quorate.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { executable, root, skipWithoutRoot } from "./binary/processes.ts";

const chart = join(root, "contrib/helm/quorate");
const isInstalled = (program: string): boolean => spawnSync("sh", ["-c", `command -v ${program}`]).status === 0;
function needs(...programs: string[]): string | false {
  const missing = programs.filter((program) => !isInstalled(program));
  return missing.length > 0 && `needs ${missing.join(", ")}`;
}

function helm(command: string, ...values: string[]): { isAccepted: boolean; output: string } {
  const words = [...command.split(" "), chart, ...values.flatMap((value) => ["--set", value])];
  const { status, stdout, stderr } = spawnSync("helm", words, { encoding: "utf8" });
  return { isAccepted: status === 0, output: stdout + stderr };
}

const s3 = ["backup.url=s3://bucket/prefix", "backup.credentialsSecret=aws", "backup.s3Endpoint=https://s3.example"];
const options = [...s3, "auth.rootSecret=root", "monitoring.podMonitor=true", "monitoring.rules=true"];

test("helm lint accepts 1, 3 and 5 members, with and without options", { skip: needs("helm") }, () => {
  for (const values of [["replicas=1"], ["replicas=3"], ["replicas=5", "antiAffinity=preferred", ...options]]) {
    const { isAccepted, output } = helm("lint --strict", ...values);
    assert.ok(isAccepted, output);
  }
});

test("options render their settings and resources", { skip: needs("helm") }, () => {
  const { output } = helm("template", ...options);
  assert.match(output, /ETCD_BACKUP_S3_ENDPOINT\s+value: "https:\/\/s3.example"/);
  assert.match(output, /secretRef: \{name: aws\}/);
  assert.match(output, /kind: PodMonitor.*kind: PrometheusRule.*alert: .*\{\{ \$labels.job \}\}/s);
  assert.doesNotMatch(helm("template").output, /ETCD_BACKUP_URL\s|monitoring.coreos.com/);
});

test("wrong values are refused by name", { skip: needs("helm") }, () => {
  const cases = {
    "replicas=2": /replicas/,
    "replica=3": /replica/,
    "resources.limits=null": /limits/,
    "backup.url=file:///var/lib/quorate-backup": /needs backup.claim/,
    "backup.restoreRevision=7": /needs backup.url/,
  };
  for (const [value, message] of Object.entries(cases)) {
    const { isAccepted, output } = helm("template", value);
    assert.equal(isAccepted, false, value);
    assert.match(output, message);
  }
});

const skip =
  needs("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "openssl") ||
  (!existsSync(executable) && "needs dist/quorate: npm run build:binary") ||
  skipWithoutRoot(
    "unshare --net --pid --fork ip link add name br0 type bridge && setpriv -V",
    "namespaces and a bridge",
  );

test("the guide installs, upgrades, scales, replaces a pod and restores", { skip }, () => {
  // Every process ends with these namespaces.
  const isolated = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
  const words = [...isolated, process.execPath, join(import.meta.dirname, "chart/run-guide.ts")];
  const { status, stdout, stderr } = spawnSync("unshare", words, {
    encoding: "utf8",
    timeout: 840_000,
    killSignal: "SIGKILL",
  });
  assert.equal(status, 0, stdout + stderr);
});
