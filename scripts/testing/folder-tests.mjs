// @ts-check
// Prints the test files of a folder of the server. Usage: folder-tests.mjs FOLDER, such as core/lease
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

const server = join(import.meta.dirname, "../../apps/server");

/**
 * The files in the test folder of the same name, those that are named after the folder, and those that import from it.
 * @param {string} folder a path below `src`.
 * @returns {string[]} paths below the server's directory.
 */
export function folderTests(folder) {
  return globSync("test/**/*.test.ts", { cwd: server })
    .filter(
      (file) =>
        file.startsWith(`test/${folder}/`) ||
        basename(file).includes(basename(folder)) ||
        readFileSync(join(server, file), "utf8").includes(`/src/${folder}/`),
    )
    .sort();
}

if (process.argv[1] === import.meta.filename) console.log(folderTests(process.argv[2] ?? "").join("\n"));
