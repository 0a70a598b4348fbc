import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

/** The files of a checkout. Paths are relative to its root, with forward slashes. */
export type Repository = Readonly<{ paths: readonly string[]; read: (path: string) => string }>;

/** Lists the files that git tracks or would track. A copy without git is walked instead. */
export function openRepository(root: string): Repository {
  const paths = (gitFiles(root) ?? walk(root, "")).filter((path) => isFile(join(root, path))).sort();
  return { paths, read: (path) => readFileSync(join(root, path), "utf8").replaceAll("\r\n", "\n") };
}

/** The TypeScript source of the server and the libraries. */
export function productSources({ paths }: Repository): readonly string[] {
  return paths.filter((path) => /^(apps\/server|packages\/[^/]+)\/src\/.*\.ts$/.test(path));
}

function gitFiles(root: string): string[] | undefined {
  if (!existsSync(join(root, ".git"))) return undefined;
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const { status, stdout } = spawnSync("git", args, { cwd: root, encoding: "utf8", maxBuffer: 64 * 1024 * 1024 });
  return status === 0 ? stdout.split("\0") : undefined;
}

const notSource = new Set([".git", ".turbo", "coverage", "dist", "node_modules", "target"]);

function walk(root: string, directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    if (notSource.has(entry.name)) return [];
    return entry.isDirectory() ? walk(root, `${directory}${entry.name}/`) : [`${directory}${entry.name}`];
  });
}

function isFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
}
