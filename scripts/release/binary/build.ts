// Makes the single executable of a built checkout and of the Node that runs this (contributing/decisions/0035-single-executable.md).
// Usage: build.ts OUTPUT-DIRECTORY WORK-DIRECTORY. Prints the path of the executable.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { embedProgram } from "./embed.ts";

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

// It gets its name last: an earlier build may be running.
const executable = join(output, "quorate");
const partial = join(output, `.quorate-${process.pid}`);
try {
  embedProgram(assets, { node: process.execPath, work, target: partial });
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
