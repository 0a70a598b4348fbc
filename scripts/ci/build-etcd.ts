// Builds a release of etcd, 3.5 or later, from its Go modules. As a command: build-etcd.ts VERSION DIRECTORY
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";

/** The etcd that tests and benchmarks compare with. */
export const referenceRelease = "3.7.5";

/**
 * The toolchain that this release names; tests/certificates/src/go.ts has the same one. With Go 1.27, etcd sends other
 * HTTP/2 settings and accepts other certificates than its published executables do.
 */
const toolchain = "go1.26.12";

/** The server's module has no command that can be built outside etcd's repository. */
const serverMain = `package main

import (
	"os"

	"go.etcd.io/etcd/server/v3/etcdmain"
)

func main() { etcdmain.Main(os.Args) }
`;
const packages = { etcd: ".", etcdctl: "go.etcd.io/etcd/etcdctl/v3", etcdutl: "go.etcd.io/etcd/etcdutl/v3" };

/** Builds the reference release once for all suites. @returns the path of its `etcd`. */
export function buildReference(): string {
  const directory = join(import.meta.dirname, `../../node_modules/.cache/etcd-${referenceRelease}`);
  buildEtcd(referenceRelease, directory);
  return join(directory, "etcd");
}

/** Builds `etcd`, `etcdctl` and `etcdutl`. Those that `directory` has are kept, unless `replaces`. @throws if Go fails. */
export function buildEtcd(release: string, directory: string, { replaces = false } = {}): void {
  const missing = Object.entries(packages).filter(([name]) => replaces || !existsSync(join(directory, name)));
  if (missing.length === 0) return;
  mkdirSync(directory, { recursive: true });
  const source = mkdtempSync(join(tmpdir(), "etcd-source-"));
  try {
    const required = ["server", "etcdctl", "etcdutl"].map((name) => `require go.etcd.io/etcd/${name}/v3 v${release}\n`);
    // Without a `go` line, Go picks newer dependencies than etcd names, and 3.5.37 does not compile with those.
    writeFileSync(join(source, "go.mod"), `module etcd\n\ngo 1.21\n\n${required.join("")}`);
    writeFileSync(join(source, "main.go"), serverMain);
    const env = { ...process.env, GOTOOLCHAIN: `${toolchain}+auto`, CGO_ENABLED: "0" };
    for (const [name, path] of missing) {
      console.log(`building ${name} ${release}`);
      const words = ["build", "-mod=mod", "-ldflags=-s -w", "-o", resolve(directory, name), path];
      execFileSync("go", words, { cwd: source, env, stdio: "pipe" });
    }
  } finally {
    rmSync(source, { recursive: true, force: true });
  }
}

if (import.meta.main) {
  const [release, directory] = process.argv.slice(2);
  if (release && directory) buildEtcd(release, directory, { replaces: true });
  else {
    console.error(`expected a version and a directory, such as: ${referenceRelease} /tmp/etcd`);
    process.exitCode = 2;
  }
}
