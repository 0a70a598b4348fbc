// Tests what the chart renders for its values.
import assert from "node:assert/strict";
import { test } from "node:test";
import { helm, needs } from "./helm.ts";

const s3 = ["backup.url=s3://bucket/prefix", "backup.credentialsSecret=aws", "backup.s3Endpoint=https://s3.example"];
const options = [
  ...s3,
  "auth.enabled=true,auth.rootSecret=root,auth.rootSecretKey=pw",
  "monitoring.podMonitor=true",
  "monitoring.rules=true",
];

test("helm lint accepts 1, 3 and 5 members, with and without options", { skip: needs("helm") }, () => {
  for (const values of [["replicas=1"], ["replicas=3"], ["replicas=5", "antiAffinity=preferred", ...options]]) {
    const { isAccepted, output } = helm("lint --strict", ...values);
    assert.ok(isAccepted, output);
  }
});

test("options render their settings and resources", { skip: needs("helm") }, () => {
  const { output } = helm("template", ...options);
  assert.match(output, /ETCD_BACKUP_S3_ENDPOINT\s+value: "https:\/\/s3.example"/);
  assert.match(output, /ETCD_JOIN_PASSWORD_FILE: \S+\/root-password\/pw\n.*secretKeyRef: \{name: "root", key: "pw"\}/s);
  assert.match(output, /secretRef: \{name: "aws"\}/);
  assert.match(output, /kind: PodMonitor.*kind: PrometheusRule.*alert: .*\{\{ \$labels.job \}\}/s);
  assert.doesNotMatch(helm("template").output, /ETCD_BACKUP_URL\s|monitoring.coreos.com/);
});

test("a backup is verified by a pod that has its settings and is no member", { skip: needs("helm") }, () => {
  const render = (...values: string[]) => helm("template", ...values).output;
  const [job = ""] =
    /kind: CronJob.*?(?=\n---|$)/s.exec(render(...s3, "backup.keySecret=key,settings.backup-s3-sse=AES256")) ?? [];
  for (const part of [/ETCD_BACKUP_S3_SSE\s+value: "AES256"/, /secretRef: \{name: "aws"\}/, /secretName: "key"/])
    assert.match(job, part);
  assert.match(job, /"app.kubernetes.io\/name": "quorate-verify"/);
  assert.match(render("settings.backup-url=s3://bucket"), /kind: CronJob/);
  assert.doesNotMatch(render() + render(...s3, "backup.verify.enabled=false"), /kind: CronJob/);
});

test("wrong values are refused by name", { skip: needs("helm") }, () => {
  const cases = {
    "replicas=2": /replicas/,
    "replica=3": /replica/,
    "auth.enabled=true": /auth.enabled needs auth.rootSecret/,
    "auth.rootSecretKey=../password": /rootSecretKey/,
    "resources.limits=null": /limits/,
    "backup.url=file:///var/lib/quorate-backup": /needs backup.claim/,
    "backup.restoreRevision=7": /needs backup.url/,
    "backup.restoreTimeline=ab": /restoreTimeline needs backup.url/,
    "backup.restoreTime=2031-03-09T14:03:00Z": /restoreTime needs backup.url/,
    "backup.url=s3://b,backup.restoreTime=yesterday": /restoreTime/,
    "backup.url=s3://b,backup.restoreTime=2031-03-09T14:03:00Z,backup.restoreRevision=7": /only one of/,
    "podLabels.app\\.kubernetes\\.io/name=other": /podLabels cannot change/,
    "service.type=ExternalName": /service.type/,
  };
  // YAML reads the tag 1.10 as the number 1.1, which names another image.
  assert.match(helm("template --set-json image.tag=1.10").output, /image.tag.*(integer|number)/);
  for (const [value, message] of Object.entries(cases)) {
    const { isAccepted, output } = helm("template", value);
    assert.equal(isAccepted, false, value);
    assert.match(output, message);
  }
});
