// Identifies the code that a qualification has tested.
import { execFileSync } from "node:child_process";
import { createHash, hash } from "node:crypto";
import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** Only the product makes the executable. Checks must be committed before they run; a run itself changes the manual. */
export type Part = "product" | "checks" | "manual";

/** The first match counts. Any other file, including the lock file, belongs to the product. */
const rules: readonly (readonly [RegExp, Part])[] = [
  [/\.md$|^(docs|bench\/results)\//, "manual"],
  [
    /^(tests|bench|\.ci|\.github|examples|scripts\/(ci|cluster|docs|guides|packs|qualify|suites|testing|tidy))\//,
    "checks",
  ],
  [
    /^(biome\.json|knip\.json|scripts\/(test|verify)\.sh|scripts\/release\/(main|cut|publish|publication|shipped-code)\.ts)$/,
    "checks",
  ],
  [/^[^/]+\/[^/]+\/(test\/|vitest\.config\.ts$)/, "checks"],
  [/^packages\/([^/]+\/bench|state-machine\/model)\//, "checks"],
];

export function partOf(file: string): Part {
  return rules.find(([pattern]) => pattern.test(file))?.[1] ?? "product";
}

/** Of the product's tracked files as they are on disk, and of the Node that builds them. */
export function fingerprintOf(root: string, node = `${process.version} ${process.arch}`): string {
  const sum = createHash("sha256").update(node);
  const files = execFileSync("git", ["ls-files", "-z"], { cwd: root, encoding: "utf8" }).split("\0").slice(0, -1);
  for (const file of files.filter((one) => partOf(one) === "product")) {
    const path = join(root, file);
    const stat = lstatSync(path);
    const content = stat.isSymbolicLink() ? readlinkSync(path) : checksumOf(path);
    sum.update(`${file}\0${stat.mode & 0o100}\0${content}\0`);
  }
  return sum.digest("hex");
}

export const checksumOf = (path: string): string => hash("sha256", readFileSync(path));
