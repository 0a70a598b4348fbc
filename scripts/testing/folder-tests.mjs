// @ts-check
// Prints the test files of a folder of a package. Usage: folder-tests.mjs DIRECTORY FOLDER, such as packages/core lease
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

/**
 * The files in the test folder of the same name, those that are named after the folder, and those that import from it.
 * @param {string} directory of the package, below the repository's root.
 * @param {string} folder a path below `src`.
 * @returns {string[]} paths below the package's directory.
 */
export function folderTests(directory, folder) {
  const cwd = join(import.meta.dirname, "../..", directory);
  return globSync("test/**/*.test.ts", { cwd })
    .filter(
      (file) =>
        file.startsWith(`test/${folder}/`) ||
        basename(file).includes(basename(folder)) ||
        readFileSync(join(cwd, file), "utf8").includes(`/src/${folder}/`),
    )
    .sort();
}

if (import.meta.main) console.log(folderTests(process.argv[2] ?? "", process.argv[3] ?? "").join("\n"));
