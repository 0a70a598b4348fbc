// Makes V8's code cache for a file of the command line, or one that the executable embeds.
import { execFileSync } from "node:child_process";

const program = `
const [source, target, ...parameters] = process.argv.slice(1);
const { readFileSync, writeFileSync } = require("node:fs");
const compiled = require("node:vm").compileFunction(readFileSync(source, "utf8"), parameters, { produceCachedData: true });
writeFileSync(target, compiled.cachedData);`;

/**
 * Writes the same bytes in every build. That takes a new process: a cache contains the number of scripts and functions
 * that its process compiled earlier, padding from reused memory, and hashes that depend on the random seed.
 * The program still draws its own seed.
 * @param parameters of the function that the file is compiled as.
 */
export function writeCodeCache(source: string, target: string, parameters: readonly string[]): void {
  const words = ["--random-seed=1", "--eval", program, source, target, ...parameters];
  // NODE_OPTIONS and similar variables make Node compile more scripts.
  const { LD_LIBRARY_PATH } = process.env;
  execFileSync(process.execPath, words, { env: { LD_LIBRARY_PATH }, stdio: "pipe" });
}
