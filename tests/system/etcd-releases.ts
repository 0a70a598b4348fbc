// Runs the migration suite and the migration guide with several releases of etcd.
// Usage: etcd-releases.ts [--directory DIR] [--release VERSION]... [--jobs N] [SCENARIO... | guide]
// The release `installed` is the etcd on the PATH.
import { spawnSync } from "node:child_process";
import { delimiter, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { report } from "@quorate/tests-harness";
import { buildEtcd, referenceRelease } from "../../scripts/ci/build-etcd.ts";
import { countResults } from "../../scripts/ci/count-results.mjs";

/** Between them, they are on both sides of each row of decision 0039. Go cannot fetch 3.4 as a module. */
const releases = ["installed", "3.5.16", "3.5.37", "3.6.5", "3.6.18", referenceRelease];
const repository = join(import.meta.dirname, "../..");

const { values, positionals } = parseArgs({
  options: {
    directory: { type: "string", default: join(repository, "node_modules/.cache/etcd") },
    release: { type: "string", multiple: true, default: releases },
    jobs: { type: "string", default: "2" },
  },
  allowPositionals: true,
});
const scenarios = positionals.filter((name) => name !== "guide");

/** A skip is a failure here, because it leaves the release untested. */
function run(name: string, path: string, ...words: string[]): void {
  const env = { ...process.env, PATH: path };
  const { status, stdout } = spawnSync(process.execPath, words, {
    cwd: repository,
    env,
    encoding: "utf8",
    stdio: ["ignore", "pipe", "inherit"],
  });
  // Quoted, so that `.ci/run` does not add the run's own count.
  console.log(`=== ${name}\n${stdout.replaceAll(/^/gm, "| ")}`);
  const { passed, skipped } = countResults(stdout);
  report(name, ...(status === 0 && passed > 0 && skipped === 0 ? [] : [`status ${status}, ${skipped} skipped`]));
}

for (const release of values.release) {
  let path = process.env.PATH ?? "";
  if (release !== "installed") {
    const directory = resolve(values.directory, release);
    buildEtcd(release, directory);
    path = directory + delimiter + path;
  }
  if (positionals.length === 0 || scenarios.length > 0) {
    const words = [`--jobs=${values.jobs}`, ...(scenarios.length > 0 ? scenarios : ["--all"])];
    run(`etcd ${release}: suite`, path, "tests/chaos/dist/migration/main.js", ...words);
  }
  if (positionals.length === 0 || positionals.includes("guide"))
    run(`etcd ${release}: guide`, path, "scripts/guides/main.ts", "migration");
}
