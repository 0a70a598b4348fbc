// Runs Patroni and Kubernetes on two hosts with one member each and a witness, and loses each host in turn.
// Usage: main.js [patroni] [kubernetes]
import { isInstalled, skip } from "@quorate/tests-harness";
import { findInstallation } from "../patroni/installation.js";
import { checkKubernetes } from "./kubernetes.js";
import { checkPatroni } from "./patroni.js";

const programs: Readonly<Record<string, () => Promise<void>>> = {
  async patroni() {
    const installation = findInstallation();
    if (typeof installation === "string") skip(installation);
    else await checkPatroni(installation);
  },
  async kubernetes() {
    const missing = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"].find((one) => !isInstalled(one));
    if (missing !== undefined) skip(missing);
    else await checkKubernetes();
  },
};

for (const name of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(programs)) {
  const program = programs[name];
  if (program === undefined) throw new Error(`"${name}" is none of ${Object.keys(programs).join(", ")}`);
  await program();
}
