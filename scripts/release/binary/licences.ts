import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { licenceSeparator, licencesOf } from "../../bundler/licences.ts";
import { addons, root } from "./assets.ts";
import { commandLineBundle, consoleSite, serverBundle } from "./runtime/layout.ts";

/** The licences of everything in the executable. @param work a directory for downloads. */
export function allLicences(work: string): string {
  const read = (path: string): string => readFileSync(join(root, path), "utf8");
  const packages = [
    ...[serverBundle, commandLineBundle].map((directory) => read(`${directory}/LICENSES.txt`)),
    licencesOf(Object.values(addons).map(({ directory }) => join(directory, "package.json"))),
  ].flatMap((text) => text.trim().split(licenceSeparator));
  const texts = [
    `Quorate: Apache-2.0\n\n${read("LICENSE").trim()}`,
    `Node.js ${process.version}\n\n${nodeLicence(work).trim()}`,
    "SQLite is in the public domain: https://sqlite.org/copyright.html",
    ...[...new Set(packages)].sort(),
    `The web console\n\n${read(`${consoleSite}/licenses.txt`).trim()}`,
  ];
  return `${texts.join(licenceSeparator)}\n`;
}

/** The package `node` keeps only the executable of the package that it downloads. The licence is in the latter. */
function nodeLicence(work: string): string {
  const name = `node-linux-${process.arch}@${process.versions.node}`;
  const cached = join(root, "node_modules/.cache", `${name}.LICENSE`);
  if (!existsSync(cached)) {
    const options = { cwd: work, encoding: "utf8" } as const;
    const archive = execFileSync("npm", ["pack", "--prefer-offline", "--loglevel=error", name], options).trim();
    mkdirSync(dirname(cached), { recursive: true });
    writeFileSync(`${cached}.${process.pid}`, execFileSync("tar", ["-xzOf", archive, "package/LICENSE"], options));
    renameSync(`${cached}.${process.pid}`, cached);
  }
  return readFileSync(cached, "utf8");
}
