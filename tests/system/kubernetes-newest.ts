// Repeats the tests of a Kubernetes control plane with the release that scripts/ci/build-kubernetes.ts builds.
// Usage: kubernetes-newest.ts [PART...]
import { spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { findEtcd } from "@quorate/tests-differential/programs";
import { buildKubernetes } from "../../scripts/ci/build-kubernetes.ts";

const etcd = await findEtcd();
const parts: Readonly<Record<string, readonly string[]>> = {
  failover: ["tests/programs/dist/kubernetes/main.js"],
  swap: ["tests/programs/dist/kubernetes/swap.js", `--peer=${etcd}`],
  partitions: ["tests/programs/dist/partitions/main.js", `--peer=${etcd}`, "--programs=kubernetes"],
  events: ["scripts/guides/main.ts", "kubernetes-events"],
};
const chosen = (process.argv.length > 2 ? process.argv.slice(2) : Object.keys(parts)).map((name) => {
  const words = parts[name];
  if (words === undefined) throw new Error(`"${name}" is none of ${Object.keys(parts).join(", ")}`);
  return words;
});

const cwd = join(import.meta.dirname, "../..");
const env = { ...process.env, PATH: [buildKubernetes(), process.env.PATH].join(delimiter) };
for (const words of chosen) {
  if (spawnSync(process.execPath, words, { cwd, env, stdio: "inherit" }).status !== 0) process.exitCode = 1;
}
