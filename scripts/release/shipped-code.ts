// Checks that the third-party code in a release has its security fixes (scripts/release/README.md).
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Runs a command that asks the npm registry. */
export type RegistryCommand = (program: string, ...words: string[]) => Readonly<{ stdout: string; stderr: string }>;

type Advisory = Readonly<{ module_name: string; severity: string; title: string; url: string }>;

export function registryCommandIn(root: string): RegistryCommand {
  return (program, ...words) => {
    const { stdout, stderr, error } = spawnSync(program, words, { cwd: root, encoding: "utf8", timeout: 120_000 });
    return { stdout: stdout ?? "", stderr: error?.message ?? stderr };
  };
}

/** @throws unless the Node that the build brings is the newest release of its major version. */
export function checkNode(root: string, run: RegistryCommand): void {
  const shipped: string = JSON.parse(readFileSync(join(root, "package.json"), "utf8")).devDependencies.node;
  const { stdout, stderr } = run("npm", "view", `node@^${shipped}`, "version", "--json", "--prefer-online");
  const versions = [parse(stdout)].flat().filter((version) => typeof version === "string");
  const newest = versions.sort((a, b) => a.localeCompare(b, "en", { numeric: true })).at(-1);
  if (newest === undefined) throw new Error(`cannot list the releases of Node: ${stderr.trim() || stdout.trim()}`);
  if (newest !== shipped) throw new Error(`the build ships Node ${shipped}; update it to ${newest} in package.json`);
}

/** @throws if a package in the lock file has an advisory. Development dependencies count, because the bundles include some. */
export function checkAdvisories(run: RegistryCommand): void {
  const { stdout, stderr } = run("pnpm", "audit", "--json");
  const { advisories } = (parse(stdout) ?? {}) as { advisories?: Record<string, Advisory> };
  if (advisories === undefined) {
    const advice = "Use a registry that serves advisories, or check elsewhere and pass --skip-advisories.";
    throw new Error(`cannot read the security advisories: ${stderr.trim() || stdout.trim()}\n${advice}`);
  }
  const lines = Object.values(advisories).map(
    (one) => `  ${one.module_name} (${one.severity}): ${one.title} ${one.url}`,
  );
  if (lines.length > 0) throw new Error(`update the packages that have security advisories:\n${lines.join("\n")}`);
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
