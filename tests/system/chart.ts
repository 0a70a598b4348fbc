// Tests the Helm chart: rendering, the start script, then the commands of docs/kubernetes.md against a real control plane. Needs dist/quorate.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { skipWithoutRoot } from "./binary/processes.ts";
import { needs, needsExecutable } from "./chart/helm.ts";
import "./chart/values.ts";
import "./chart/rollout.ts";
import "./chart/alerts.ts";
import "./chart/start-script.ts";

const skip =
  needs("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "openssl") ||
  needsExecutable ||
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
