// Runs section 2 of the CIS Kubernetes benchmark against the unit's member.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { root, run } from "../binary/processes.ts";

const kubeBench = { module: "github.com/aquasecurity/kube-bench", version: "v0.10.7", benchmark: "cis-1.10" };

type Machine = Readonly<{
  inside(...words: string[]): Promise<string>;
  restart(dropIn: string, ...settings: string[]): Promise<void>;
}>;

/** @returns a new directory in `work` with the program and its `cfg`. */
export function buildKubeBench(work: string): string {
  const cwd = join(work, "kube-bench");
  mkdirSync(cwd);
  const script = `go mod init build; go get "$0@$1"; go build "$0"; cp -r "$(go list -m -f '{{.Dir}}' "$0")/cfg" .`;
  execFileSync("sh", ["-ec", script, kubeBench.module, kubeBench.version], { cwd, stdio: "pipe" });
  return cwd;
}

export async function checkBenchmark(directory: string, { inside, restart }: Machine): Promise<void> {
  await run(["cp", "-r", directory, "/run/kube-bench"]);
  const passedChecks = async (...settings: string[]): Promise<string[]> => {
    await restart("", "ETCD_DATA_DIR=/var/lib/quorate", ...settings);
    const flags = ["--targets=etcd", `--benchmark=${kubeBench.benchmark}`, "--config-dir=/run/kube-bench/cfg"];
    const report = await inside(
      "env",
      "AWS_EC2_METADATA_DISABLED=true",
      "/run/kube-bench/kube-bench",
      "run",
      "--noremediations",
      ...flags,
    );
    console.log(report);
    return report.match(/(?<=^\[PASS\] )\S+/gm) ?? [];
  };
  // These two only forbid self-signed certificates.
  assert.deepEqual(await passedChecks(), ["2.3", "2.6"]);

  await run([join(root, "bin/quorateutl"), "deploy", "/run/deployment", "m1=127.0.0.1"]);
  const install = "install -o quorate -m 600 m1/ca.crt m1/member.* admin/root.* /etc/quorate";
  await run(["sh", "-c", install], { cwd: "/run/deployment" });
  const settings = /^ETCD_CERT_FILE=.*/ms.exec(readFileSync("/run/deployment/m1/quorate.env", "utf8"))?.[0] ?? "";
  const urls = [
    "ETCD_LISTEN_CLIENT_URLS=https://127.0.0.1:2379",
    "ETCD_ADVERTISE_CLIENT_URLS=https://127.0.0.1:2379",
    "ETCD_LISTEN_PEER_URLS=https://127.0.0.1:2380",
  ];
  assert.deepEqual(await passedChecks(settings, ...urls), ["2.1", "2.2", "2.3", "2.4", "2.5", "2.6", "2.7"]);
  const put = "/usr/local/bin/quoratectl --endpoints=https://127.0.0.1:2379 --cacert=ca.crt put k v".split(" ");
  await run([...put, "--cert=root.crt", "--key=root.key"], { cwd: "/etc/quorate" });
  await assert.rejects(run([...put, "--command-timeout=1s"], { cwd: "/etc/quorate" }));
}
