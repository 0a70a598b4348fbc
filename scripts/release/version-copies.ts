// The version in the root package.json is the source. This module keeps its copies equal to it.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const number = String.raw`\d+\.\d+\.\d+`;

/** Files by pattern, each with the text that precedes and follows a copy of the version. */
const places: readonly Readonly<{ files: string; before: string; after?: string }>[] = [
  { files: "{.,packages/*,apps/*,tests/*}/package.json", before: '^  "version": "' },
  { files: "packages/common/src/product-version.ts", before: ' = "' },
  { files: "contrib/helm/*/Chart.yaml", before: '^(?:version: |appVersion: ")' },
  // The names of release files and images in the manual's commands.
  { files: "docs/*.md", before: String.raw`quorate[\w{},-]*-`, after: String.raw`\.tgz|-linux|:v\d` },
  { files: "docs/*.md", before: "quorate:" },
];

export function versionOf(root: string): string {
  return JSON.parse(readFileSync(join(root, "package.json"), "utf8")).version;
}

/** The new text of each file that has a copy other than `version`. */
function rewrite(root: string, version: string): Map<string, string> {
  const changed = new Map<string, string>();
  for (const { files, before, after = "" } of places) {
    const copy = new RegExp(`(?<=${before})${number}(?=${after})`, "gm");
    for (const file of globSync(files, { cwd: root })) {
      const text = changed.get(file) ?? readFileSync(join(root, file), "utf8");
      const next = text.replace(copy, version);
      if (next !== text) changed.set(file, next);
    }
  }
  return changed;
}

/** The files that disagree with the source. Private packages are exempt: nothing reads their version. */
export function staleCopies(root: string): string[] {
  const isPrivate = (file: string): boolean =>
    file.endsWith("package.json") && JSON.parse(readFileSync(join(root, file), "utf8")).private === true;
  return [...rewrite(root, versionOf(root)).keys()].filter((file) => !isPrivate(file)).sort();
}

/** Writes `version` to the source and to every copy. */
export function setVersion(root: string, version: string): void {
  for (const [file, text] of rewrite(root, version)) writeFileSync(join(root, file), text);
}
