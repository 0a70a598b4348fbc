// Turns a copy of Node's executable into the single executable.
import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

/** The text in Node's executable that is changed to say that it has a program in it. */
const nodeFuse = "NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2";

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
    output: "blob",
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
  execFileSync(process.execPath, ["--experimental-sea-config", "sea.json"], { cwd: work, stdio: "pipe" });

  copyFileSync(node, target);
  chmodSync(target, 0o755);
  const postject = createRequire(import.meta.url).resolve("postject/dist/cli.js");
  const words = [target, "NODE_SEA_BLOB", join(work, "blob"), "--sentinel-fuse", nodeFuse];
  // It warns about each of Node's note sections, which does no harm. A failure still shows its output.
  execFileSync(process.execPath, [postject, ...words], { stdio: "pipe", encoding: "utf8" });
}
