import { execFileSync } from "node:child_process";
import { copyFileSync, globSync } from "node:fs";
import { basename, join } from "node:path";

const root = join(import.meta.dirname, "../../..");

/**
 * Builds a program with the Go client that all tests and benchmarks use.
 * @param patterns its files, from the repository's root. They are copied, because Go builds the files of one directory only.
 * @returns its path in `directory`.
 */
export function buildGoProgram(directory: string, ...patterns: string[]): string {
  const sources = globSync(patterns, { cwd: root }).map((file) => {
    const copy = join(directory, basename(file));
    copyFileSync(join(root, file), copy);
    return copy;
  });
  const program = join(directory, "program");
  execFileSync("go", ["build", "-o", program, ...sources], { cwd: join(root, "tests/compat/go") });
  return program;
}
