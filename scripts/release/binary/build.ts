// Makes the single executable of a built checkout and of the Node that runs this (docs/decisions/0035-single-executable.md).
// Usage: build.ts OUTPUT-DIRECTORY WORK-DIRECTORY. Prints the path of the executable.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, copyFileSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

/** The text in Node's executable that is changed to say that it has a program in it. */
const nodeFuse = "NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2";

const [output, work] = process.argv.slice(2);
if (output === undefined || work === undefined) throw new Error("usage: build.ts OUTPUT-DIRECTORY WORK-DIRECTORY");
if (process.platform !== "linux") {
  console.error("The single executable is for Linux. Here, use npm or scripts/release/archive.sh (docs/install.md).");
  process.exit(1);
}
const { collectAssets } = await import("./assets.ts");
const { allLicences } = await import("./licences.ts");
const { sbomOf } = await import("./sbom.ts");

const assets = await collectAssets(work);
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

// It gets its name last: an earlier build may be running.
const executable = join(output, "quorate");
const partial = join(output, `.quorate-${process.pid}`);
try {
  copyFileSync(process.execPath, partial);
  chmodSync(partial, 0o755);
  const postject = createRequire(import.meta.url).resolve("postject/dist/cli.js");
  const words = [partial, "NODE_SEA_BLOB", join(work, "blob"), "--sentinel-fuse", nodeFuse];
  // It warns about each of Node's note sections, which does no harm. A failure still shows its output.
  execFileSync(process.execPath, [postject, ...words], { stdio: "pipe", encoding: "utf8" });
  execFileSync(partial, ["--version"], { stdio: ["ignore", 2, 2] });
  const licences = allLicences(work);
  const sha256 = createHash("sha256").update(readFileSync(partial)).digest("hex");
  writeFileSync(join(output, "LICENSES.txt"), licences);
  writeFileSync(`${executable}.sha256`, `${sha256}  quorate\n`);
  writeFileSync(`${executable}.cdx.json`, sbomOf(licences, sha256));
  renameSync(partial, executable);
} finally {
  rmSync(partial, { force: true });
}
console.log(executable);
