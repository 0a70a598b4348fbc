// Runs Helm on the chart without a cluster, and says why a test cannot run.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { isInstalled } from "@quorate/tests-harness";
import { executable, root } from "../binary/processes.ts";

export const chart = join(root, "contrib/helm/quorate");

export const needsExecutable = !existsSync(executable) && "needs dist/quorate: npm run build:binary";

/** Why a test is skipped, or false. */
export function needs(...programs: string[]): string | false {
  const missing = programs.filter((program) => !isInstalled(program));
  return missing.length > 0 && `needs ${missing.join(", ")}`;
}

/** @param values arguments of `--set`. */
export function helm(command: string, ...values: string[]): { isAccepted: boolean; output: string } {
  const words = [...command.split(" "), chart, ...values.flatMap((value) => ["--set", value])];
  const { status, stdout, stderr } = spawnSync("helm", words, { encoding: "utf8" });
  return { isAccepted: status === 0, output: stdout + stderr };
}
