// Publishes the built public packages that the registry lacks, so it can run again after a failure (scripts/release/README.md).
// biome-ignore-all lint/suspicious/noUndeclaredEnvVars: turbo does not run this script.
import { spawnSync } from "node:child_process";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { parseArgs } from "node:util";
import { libraries, type Manifest, manifestOf, root, stage } from "../packs/pack-packages.ts";
import { publicationOf, requireReleaseCommit } from "./publication.ts";

const options = {
  registry: { type: "string" },
  provenance: { type: "boolean" },
  // npm keeps a --dry-run that precedes "--" for itself, and passes it on in this variable.
  "dry-run": { type: "boolean", default: process.env.npm_config_dry_run === "true" },
  unreleased: { type: "boolean" },
} as const;

/** The project names no address of its own. npm accepts provenance only if the manifest names the workflow's. */
function repositoryUrl(): string | undefined {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: name } = process.env;
  return server && name ? `git+${server}/${name}.git` : undefined;
}

function isPublished({ name, version }: Manifest, cwd: string, flags: readonly string[]): boolean {
  const words = ["view", `${name}@${version}`, "version", "--json", "--prefer-online", ...flags];
  const { status, stdout, stderr, error } = spawnSync("npm", words, { cwd, encoding: "utf8" });
  if (error !== undefined) throw error;
  if (status === 0) return stdout.includes(`"${version}"`);
  if (stdout.includes('"E404"')) return false;
  throw new Error(`cannot tell whether the registry has ${name}@${version}:\n${stderr}`);
}

function stageForRegistry(manifest: Manifest, staging: string): string {
  const folder = posix.basename(manifest.name);
  const url = repositoryUrl();
  const repository = url && { repository: { type: "git", url, directory: `packages/${folder}` } };
  return stage(folder, join(staging, folder), { ...manifest, ...repository });
}

function publish(): void {
  const { registry, provenance, unreleased, "dry-run": dryRun } = parseArgs({ options }).values;
  if (registry !== undefined && !URL.canParse(registry)) throw new Error(`--registry needs a URL, not "${registry}"`);
  if (unreleased && registry === undefined) throw new Error("--unreleased is for tests, and needs --registry");
  if (!unreleased) requireReleaseCommit(root);

  // A registry that npm's configuration names for the scope would take precedence over --registry.
  const target = registry === undefined ? [] : [`--registry=${registry}`, `--@quorate:registry=${registry}`];
  const flags = [...target, "--access=public", "--loglevel=warn"];
  if (provenance) flags.push("--provenance");
  if (dryRun) flags.push("--dry-run");

  using staging = mkdtempDisposableSync(join(tmpdir(), "publish-"));
  const all = publicationOf(libraries.map(manifestOf));
  // All are staged first, so that a broken build publishes nothing.
  const missing = all
    .filter((manifest) => !isPublished(manifest, staging.path, target))
    .map((manifest) => ({ name: manifest.name, cwd: stageForRegistry(manifest, staging.path) }));
  for (const { name, cwd } of missing) {
    // npm keeps the terminal, where it may ask for a second factor.
    const { status } = spawnSync("npm", ["publish", ...flags], { cwd, stdio: "inherit" });
    if (status !== 0) throw new Error(`npm did not publish ${name}; remove the cause, and run this command again`);
  }
  const done = dryRun ? "Would publish" : "Published";
  console.log(`${done} ${missing.length} packages; the registry already had ${all.length - missing.length}.`);
}

try {
  publish();
} catch (error) {
  console.error(`publish: ${(error as Error).message}`);
  process.exitCode = 1;
}
