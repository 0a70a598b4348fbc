// Turns the checked-out commit into a tagged release (scripts/release/README.md).
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setVersion, versionOf } from "./version-copies.ts";

/** The changelog's first version heading, while its version has no tag. */
const unreleased = /^## (?:Unreleased|\d+\.\d+\.\d+ \(unreleased\))$/m;

/**
 * Sets the version, dates the changelog, commits and tags.
 * @param check runs on the changed tree. If it throws, the tree is restored and nothing is committed.
 */
export function cutRelease(root: string, version: string, check: () => void): void {
  const git = (...words: string[]): string => execFileSync("git", words, { cwd: root, encoding: "utf8" }).trim();
  const changelogFile = join(root, "CHANGELOG.md");
  const changelog = readFileSync(changelogFile, "utf8");
  const tag = `v${version}`;
  const current = versionOf(root);

  if (git("status", "--porcelain") !== "") {
    throw new Error('commit or remove the uncommitted changes first; "git reset --hard" undoes an interrupted release');
  }
  if (!/^(0|[1-9]\d*)(\.(0|[1-9]\d*)){2}$/.test(version)) throw new Error(`"${version}" is not MAJOR.MINOR.PATCH`);
  if (version.localeCompare(current, "en", { numeric: true }) < 0) {
    throw new Error(`${version} is lower than the current version, ${current}`);
  }
  if (git("tag", "--list", tag) !== "" || changelog.includes(`\n## ${version} - `)) {
    throw new Error(`${version} is already released`);
  }
  const notes = changelog.split(unreleased)[1]?.split(/^## /m)[0]?.trim() ?? "";
  if (notes === "") throw new Error('CHANGELOG.md needs the changes under "## Unreleased"');

  try {
    setVersion(root, version);
    const today = new Date().toISOString().slice(0, 10);
    writeFileSync(changelogFile, changelog.replace(unreleased, `## Unreleased\n\n## ${version} - ${today}`));
    check();
    git("commit", "--quiet", "--all", "--message", `Release ${version}`);
  } catch (error) {
    git("reset", "--quiet", "--hard"); // the tree was clean
    throw error;
  }
  git("tag", "--annotate", "--cleanup=whitespace", "--message", `Quorate ${version}\n\n${notes}`, tag);
}
