// Builds a release of etcd, 3.5 or later, from its Go modules.
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The server's module has no command that can be built outside etcd's repository. */
const serverMain = `package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
`;
const packages = { etcd: ".", etcdctl: "go.etcd.io/etcd/etcdctl/v3", etcdutl: "go.etcd.io/etcd/etcdutl/v3" };

/** Builds those of `etcd`, `etcdctl` and `etcdutl` that `directory` does not have. @throws if Go fails. */
export function buildEtcd(release: string, directory: string): void {
  const missing = Object.entries(packages).filter(([name]) => !existsSync(join(directory, name)));
  if (missing.length === 0) return;
  mkdirSync(directory, { recursive: true });
  const source = mkdtempSync(join(tmpdir(), "etcd-source-"));
  try {
    const required = ["server", "etcdctl", "etcdutl"].map((name) => `require go.etcd.io/etcd/${name}/v3 v${release}\n`);
    writeFileSync(join(source, "go.mod"), `module etcd\n\n${required.join("")}`);
    writeFileSync(join(source, "main.go"), serverMain);
    for (const [name, path] of missing) {
      console.log(`building ${name} ${release}`);
      const words = ["build", "-mod=mod", "-ldflags=-s -w", "-o", join(directory, name), path];
      execFileSync("go", words, { cwd: source, env: { ...process.env, CGO_ENABLED: "0" }, stdio: "pipe" });
    }
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}
