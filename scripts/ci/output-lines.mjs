import { stripVTControlCharacters } from "node:util";

/** pnpm's is a directory and a script, turbo's a package and a task. */
const prefixes = /^(?:(?:\.|[\w.-]+\/[\w./-]+) \S+: )?(?:[\w@/-]+:[\w:-]+: )?/;

/**
 * Splits the output of test runners into lines without colours.
 * @param {string} output
 * @returns {{ writer: string, text: string }[]} `writer` is what turbo or pnpm have put before the line
 */
export function outputLines(output) {
  return stripVTControlCharacters(output)
    .split("\n")
    .map((line) => {
      const writer = prefixes.exec(line)[0];
      return { writer, text: line.slice(writer.length).trim() };
    });
}
