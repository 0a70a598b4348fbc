// Repeats what has failed, for the end of a log of which often only the end is kept. Usage: quote-failures.mjs [--brief] FILE...
import { readFileSync } from "node:fs";
import { basename } from "node:path";
import { outputLines } from "./output-lines.mjs";

const linesInAll = 140;
const briefLinesInAll = 8;
const columnsMax = 240;

/** How vitest, node's own runner, turbo, the compiler and plain programs begin to tell of a failure. */
const heading = /^(?:FAIL|✖ |ERROR |⎯+ Unhandled )|\bFAILED\b|: error TS\d/;

/**
 * Picks the heading of each failure, and as much of what follows it as there is room for. Without any, the last lines.
 * @param {string} output of a run that has failed
 * @param {number} linesMax
 */
export function quoteFailures(output, linesMax) {
  const lines = outputLines(output).filter(({ text }) => text !== "");
  const failures = [];
  // Runners that work side by side mix their lines.
  const lastOf = new Map();
  for (const { writer, text } of lines) {
    if (heading.test(text)) {
      failures.push([writer + text]);
      lastOf.set(writer, failures.at(-1));
    } else lastOf.get(writer)?.push(`  ${text}`);
  }
  const share = Math.max(1, Math.floor(linesMax / failures.length));
  const quoted =
    failures.length === 0
      ? lines.slice(-linesMax).map(({ writer, text }) => writer + text)
      : failures.flatMap((failure) => failure.slice(0, share));
  return quoted.slice(0, linesMax).map((line) => line.slice(0, columnsMax));
}

if (process.argv[1] === import.meta.filename) {
  const isBrief = process.argv[2] === "--brief";
  const paths = process.argv.slice(isBrief ? 3 : 2);
  for (const path of paths) {
    const lines = Math.ceil((isBrief ? briefLinesInAll : linesInAll) / paths.length);
    const quoted = quoteFailures(readFileSync(path, "utf8"), lines);
    console.log([`\n=== failed in ${basename(path)}`, ...quoted].join("\n"));
  }
}
