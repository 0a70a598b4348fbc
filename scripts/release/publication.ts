// Decides what a registry gets: which packages, in which order, and with which manifests.
import { execFileSync } from "node:child_process";
import type { Manifest } from "../packs/pack-packages.ts";
import { commitOf } from "./commit.ts";
import { versionOf } from "./version-copies.ts";

const dependencyFields = ["dependencies", "optionalDependencies", "peerDependencies"] as const;

/**
 * The public packages, each after those that it needs, so that an interrupted publication leaves none that cannot be
 * installed. Their `workspace:` ranges become exact versions, because the packages use each other's internals.
 * @throws if one of them needs a workspace package that is not published.
 */
export function publicationOf(workspace: readonly Manifest[]): Manifest[] {
  const publicOnes = workspace.filter((manifest) => manifest.private !== true);
  const ordered = new Map<string, Manifest>();
  const add = (manifest: Manifest): void => {
    if (ordered.has(manifest.name)) return;
    const resolved = structuredClone(manifest);
    for (const ranges of dependencyFields.map((field) => resolved[field] ?? {})) {
      for (const [name, range] of Object.entries(ranges)) {
        if (!range.startsWith("workspace:")) continue;
        const needed = publicOnes.find((one) => one.name === name);
        if (needed === undefined) throw new Error(`${manifest.name} is public, but needs the private package ${name}`);
        add(needed);
        ranges[name] = needed.version;
      }
    }
    ordered.set(manifest.name, resolved);
  };
  publicOnes.forEach(add);
  return [...ordered.values()];
}

/** npm never accepts a version twice, so other code must not take the number of a release. */
export function requireReleaseCommit(root: string): void {
  const subject = `Release ${versionOf(root)}`;
  const git = (...words: string[]): string => execFileSync("git", words, { cwd: root, encoding: "utf8" }).trim();
  if (commitOf(root)?.endsWith(".dirty") !== false || git("log", "-1", "--format=%s") !== subject)
    throw new Error(`this is not a release: check out the commit "${subject}", without uncommitted changes`);
  const untracked = git("ls-files", "--others", "--exclude-standard", "packages");
  if (untracked !== "") throw new Error(`remove these untracked files, which could be published:\n${untracked}`);
}
