import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { realHostServices } from "../../../src/lifecycle/process/real-process.js";
import { runValidate } from "../../../src/lifecycle/validate/run-validate.js";
import { scratchDirectory } from "../process/scratch.js";

export async function validate(argv: readonly string[], environment: Record<string, string> = {}) {
  const output = { stdout: "", stderr: "" };
  const exitCode = await runValidate({
    ...realHostServices(),
    argv: ["validate", ...argv],
    environment,
    writeOut: (text) => {
      output.stdout += text;
    },
    writeError: (text) => {
      output.stderr += text;
    },
  });
  return { exitCode, ...output, rows: output.stdout.split("\n").map((line) => line.split(/ {2,}/)) };
}

export function save(text: string, directory = scratchDirectory()): string {
  const path = join(directory, "settings");
  writeFileSync(path, text);
  return path;
}
