// Identifies the code that a qualification has tested.
import { execFileSync } from "node:child_process";
import { createHash, hash } from "node:crypto";
import { lstatSync, readFileSync, readlinkSync } from "node:fs";
import { join } from "node:path";

/** Every stage depends on the product. A change to the suites does not repeat the benchmarks, nor the reverse. */
export type Part = "product" | "suites" | "benchmarks";
export type Fingerprints = Readonly<Record<Part, string>>;

/** The first match counts. Any other file, including the lock file, belongs to the product. */
const rules: readonly (readonly [RegExp, readonly Part[]])[] = [
  // The manual, its figures and the tools that write them. `npm test` checks these at the release.
  [/\.md$|^(docs|\.github|scripts\/qualify|bench\/(results|report|test))\/|^bench\/report\.mjs$/, []],
  // These make no part of the executable. A fix that the release itself turns out to need must not void its qualification.
  [/^scripts\/release\/(main|cut|shipped-code)\.ts$/, []],
  [/^tests\/(harness|data|compat\/go)\/|^bench\/(load\/|control-group|process-usage|server)/, ["suites", "benchmarks"]],
  [/^bench\//, ["benchmarks"]],
  [/^(tests|\.ci|contrib|examples|scripts\/(ci|cluster|docs|guides|packs|released|testing|tidy))\//, ["suites"]],
  [/^(biome\.json|knip\.json|scripts\/(test|verify)\.sh)$/, ["suites"]],
  [/^[^/]+\/[^/]+\/(test\/|vitest\.config\.ts$)/, ["suites"]],
];

export function partsOf(file: string): readonly Part[] {
  return rules.find(([pattern]) => pattern.test(file))?.[1] ?? ["product"];
}

/** Of the tracked files as they are on disk, and of the Node that builds them. */
export function fingerprintsOf(root: string, node = `${process.version} ${process.arch}`): Fingerprints {
  const sums = {
    product: createHash("sha256").update(node),
    suites: createHash("sha256"),
    benchmarks: createHash("sha256"),
  };
  for (const file of execFileSync("git", ["ls-files", "-z"], { cwd: root, encoding: "utf8" })
    .split("\0")
    .slice(0, -1)) {
    for (const part of partsOf(file)) {
      const path = join(root, file);
      const stat = lstatSync(path);
      const content = stat.isSymbolicLink() ? readlinkSync(path) : checksumOf(path);
      sums[part].update(`${file}\0${stat.mode & 0o100}\0${content}\0`);
    }
  }
  const digest = (part: Part): string => sums[part].digest("hex");
  return { product: digest("product"), suites: digest("suites"), benchmarks: digest("benchmarks") };
}

export const checksumOf = (path: string): string => hash("sha256", readFileSync(path));
