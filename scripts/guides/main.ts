// Runs the commands of the guides in docs/, two guides at a time. Usage: main.ts [GUIDE...]
// Every `sh` block runs, in order, in one `bash -e` session. `<!-- test: COMMANDS -->` is hidden shell (prelude.sh has
// helpers for it), and `<!-- not run: REASON -->` skips the next block.
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { report, skip } from "../../tests/harness/dist/index.js";
import { installPatroni } from "../../tests/programs/dist/patroni/installation.js";
import { extract } from "./extract.ts";
import { guides } from "./guides.ts";
import { findObstacle, repository, runScript } from "./run.ts";

const guideLimitMs = 600_000;
const interruption = new AbortController();

async function runGuide(name: string): Promise<void> {
  const page = `docs/${name}.md`;
  const path = join(repository, page);
  try {
    const { script, blocks, skips } = extract(readFileSync(path, "utf8"));
    for (const { line, reason } of skips) skip(`${page}:${line}`, reason);
    if (script.trim() === "") return skip(page, "it has no commands to run");
    const started = performance.now();
    const { status, detail } = await runScript(script, guideLimitMs, AbortSignal.any([interruption.signal]));
    const title = `${page} (${blocks} blocks, ${Math.round((performance.now() - started) / 1000)} s)`;
    if (status === "skipped") skip(title, detail);
    else report(title, ...(status === "passed" ? [] : [detail]));
  } catch (error) {
    report(page, String(error));
  }
}

const queue = process.argv.length > 2 ? process.argv.slice(2).map((page) => basename(page, ".md")) : [...guides];
const unknown = queue.find((name) => !guides.includes(name));
if (unknown !== undefined) {
  console.error(`unknown guide "${unknown}"; the guides are: ${guides.join(", ")}`);
  process.exit(2);
}
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.on(signal, () => {
    queue.length = 0;
    interruption.abort();
  });
}
const obstacle = findObstacle();
if (obstacle === undefined) {
  // A guide has no network, so Patroni and the modules of the tutorial's Go program must be installed first.
  if (queue.includes("security")) installPatroni();
  if (queue.includes("tutorial")) {
    spawnSync("go", ["mod", "download"], { cwd: join(repository, "tests/compat/go"), stdio: "inherit" });
  }
  const work = async (): Promise<void> => {
    for (let name = queue.shift(); name !== undefined; name = queue.shift()) await runGuide(name);
  };
  await Promise.all([work(), work()]);
} else {
  const detail = `needs bash, unshare, ip and permission to create namespaces: ${obstacle}`;
  for (const name of queue) skip(`docs/${name}.md`, detail);
}
