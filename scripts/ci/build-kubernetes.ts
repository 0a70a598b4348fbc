// Builds Kubernetes' control plane from its Go modules, because conda-forge's packages are several releases behind.
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const [minor, patch] = [37, 3];
const release = `v1.${minor}.${patch}`;
const programs = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** Builds the programs once, which takes about 11 minutes of CPU time. @returns their directory. @throws if Go fails. */
export function buildKubernetes(): string {
  const directory = join(import.meta.dirname, `../../node_modules/.cache/kubernetes-${release}`);
  if (programs.every((name) => existsSync(join(directory, name)))) return directory;
  console.log(`building Kubernetes ${release}`);
  const cwd = mkdtempSync(join(tmpdir(), "kubernetes-source-"));
  const env = { ...process.env, GOTOOLCHAIN: "auto", CGO_ENABLED: "0" };
  const go = (...words: string[]): string => execFileSync("go", words, { cwd, env, encoding: "utf8", stdio: "pipe" });
  try {
    const { GoMod } = JSON.parse(go("mod", "download", "-json", `k8s.io/kubernetes@${release}`)) as { GoMod: string };
    writeFileSync(join(cwd, "go.mod"), moduleThatRequires(readFileSync(GoMod, "utf8")));
    const version = Object.entries({ gitVersion: release, gitMajor: 1, gitMinor: minor });
    const stamps = version.map(([name, value]) => `-X k8s.io/component-base/version.${name}=${value}`);
    // Inlining and debug information only make the build longer.
    const flags = ["-mod=mod", "-gcflags=all=-l -dwarf=false", `-ldflags=-s -w ${stamps.join(" ")}`];
    go("build", ...flags, "-o", `${directory}/`, ...programs.map((name) => `k8s.io/kubernetes/cmd/${name}`));
    return directory;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Kubernetes takes some modules from its staging directory, which its Go module lacks. They are published as v0. */
function moduleThatRequires(kubernetesModule: string): string {
  const staged = kubernetesModule.match(/\S+(?= => \.\/staging\/)/g) ?? [];
  return [
    "module kubernetes",
    /^go .*/m.exec(kubernetesModule)?.[0],
    `require k8s.io/kubernetes ${release}`,
    ...staged.map((name) => `replace ${name} => ${name} v0.${minor}.${patch}`),
  ].join("\n");
}
