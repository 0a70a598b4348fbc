// Turns a copy of Node's executable into the single executable.
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @param assets from `collectAssets`, which has filled `work`.
 * @param paths `node` has the version of the Node that runs this, and may be for another processor.
 */
export function embedProgram(
  assets: Readonly<Record<string, string>>,
  { node, work, target }: Readonly<{ node: string; work: string; target: string }>,
): void {
  const settings = {
    main: "main.js",
    executable: node,
    output: target,
    assets,
    disableExperimentalSEAWarning: true,
    // As in bin/quorate. Node reads no other options: neither arguments nor NODE_OPTIONS. Without the
    // final `--` it would still look for --env-file among the arguments.
    execArgv: [
      "--disable-sigusr1",
      "--max-semi-space-size=8",
      "--v8-pool-size=2",
      "--disable-warning=ExperimentalWarning",
      "--",
    ],
    execArgvExtension: "none",
  };
  writeFileSync(join(work, "sea.json"), JSON.stringify(settings));
  execFileSync(process.execPath, ["--build-sea", "sea.json"], { cwd: work, stdio: "pipe" });
}
