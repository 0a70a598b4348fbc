// Starts a suite's script in a sandbox that can be a Kubernetes node. The process's first argument may name a cache of images.
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { skipSuite } from "@quorate/tests-harness";
import { temporaryDirectory } from "../binary/processes.ts";
import { needs, needsExecutable } from "../chart/helm.ts";
import { makeBaseArchive } from "../podman.ts";
import { launch, needsSandbox } from "../sandbox/launch.ts";

const limitMs = 2_400_000;
const kubernetes = ["kubelet", "kubeadm", "kubectl", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
const containers = ["containerd", "ctr", "runc", "/usr/lib/cni/bridge", "podman", "mmdebstrap"];

/** @param programs what the script needs beside the node. */
export async function launchNode(suite: string, script: URL, ...programs: string[]): Promise<void> {
  const missing = needs(...kubernetes, ...containers, "coredns", "openssl", ...programs);
  const obstacle = missing || needsExecutable || needsSandbox();
  if (obstacle) skipSuite(suite, obstacle);

  using work = temporaryDirectory();
  const cache = resolve(process.argv[2] ?? work.path);
  const base = join(cache, "base.tar");
  if (!existsSync(base)) await makeBaseArchive(base);
  process.exitCode = (await launch(limitMs, fileURLToPath(script), work.path, cache)) ? 0 : 1;
}
