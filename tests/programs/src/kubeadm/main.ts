// Runs kubeadm's init, join and upgrade with Quorate in the etcd pod. Usage: main.js [--peer PATH]
// PATH, or else PEER_ETCD, is an etcd 3.6 or 3.7: what a node runs when an operator forgets the patch.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { isInstalled, isolated, skip } from "@quorate/tests-harness";

const { peer } = parseArgs({ options: { peer: { type: "string", default: process.env.PEER_ETCD ?? "etcd" } } }).values;

function findMissing(): string | undefined {
  const program = ["kubeadm", "kubectl", "kube-apiserver", "ip", "nsenter", "openssl"].find((one) => !isInstalled(one));
  if (program !== undefined) return program;
  if (!/^etcd Version: 3\.[67]\./.test(spawnSync(peer, ["--version"], { encoding: "utf8" }).stdout ?? "")) {
    return "etcd 3.6 or 3.7 (PEER_ETCD)";
  }
  const probe = spawnSync("unshare", [...isolated, "ip", "link", "add", "name", "br0", "type", "bridge"]);
  return probe.status === 0 ? undefined : "support for namespaces and bridges, as root,";
}

const missing = findMissing();
if (missing !== undefined) skip(missing);
else {
  const work = mkdtempSync(join(tmpdir(), "quorate-kubeadm-"));
  const words = [...isolated, process.execPath, join(import.meta.dirname, "scenarios.js"), work, peer];
  const { status } = spawnSync("unshare", words, { stdio: "inherit", timeout: 1_700_000, killSignal: "SIGKILL" });
  rmSync(work, { recursive: true, force: true });
  process.exitCode = status ?? 1;
}
