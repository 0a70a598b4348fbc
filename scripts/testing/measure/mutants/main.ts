// Scores one package, or one folder of a package. `pnpm test:measure mutants` starts this in its temporary checkout, whose sources it changes.
import { globSync, readFileSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import { folderTests } from "../../folder-tests.mjs";
import { equivalentMutants } from "./equivalent.ts";
import { hunt } from "./hunt.ts";
import { describeMutant, draw, mutantsIn, place } from "./sample.ts";
import { TestRunner } from "./test-runner.ts";

export type Job = Readonly<{ name: string; seed: string; count: number; only: string | undefined; tests: string[] }>;

const goalPercent = 90;

const job: Job = JSON.parse(process.argv[2] as string);
const [name, ...folders] = job.name.split("/");
const [directory, folder] = [name === "server" ? "apps/server" : `packages/${name}`, folders.join("/")];
const paths = globSync(join(directory, "src", folder, "**/*.ts")).sort();
// Stryker skips whatever is inside `as`, and its printer drops the parentheses around it.
const sources = new Map(paths.map((path) => [path, stripTypeScriptTypes(readFileSync(path, "utf8"))]));
const all = await mutantsIn(sources);
const only = job.only?.split(",");
const sample = only === undefined ? draw(all, job.seed, job.count) : all.filter(({ id }) => only.includes(id));
if (sample.length === 0) throw new Error(`${job.name} has no such mutants`);
for (const [path, source] of await place(sources, sample)) {
  writeFileSync(path, source);
  // Threads and child processes load the built files. Those of the server load its bundle, which gets no mutants.
  if (name !== "server") writeFileSync(path.replace(/\/src\/(.*)\.ts$/, "/dist/$1.js"), source);
}

process.chdir(directory);
const runner = await TestRunner.start();
const tests = await runner.cover(folder === "" || job.tests.length > 0 ? job.tests : folderTests(directory, folder));
console.log(`${job.name}: ${sample.length} of ${all.length} mutants, ${tests.length} tests`);
const kills = await hunt(runner, sample, tests);

let equivalent = 0;
for (const mutant of sample.toSorted((a, b) => all.indexOf(a) - all.indexOf(b))) {
  const kill = kills.get(mutant.id);
  const isListed = mutant.id in equivalentMutants;
  const report = (verdict: string): void => console.log(`${verdict}: ${describeMutant(mutant)}`);
  if (kill !== undefined && isListed) report(`listed as equivalent, but killed by "${kill.test.name}"`);
  else if (kill?.isTimeout) report("timeout");
  else if (isListed) equivalent += 1;
  else if (kill === undefined) report(tests.some(({ reaches }) => reaches.has(mutant.id)) ? "survived" : "not reached");
}
const timeouts = [...kills.values()].filter(({ isTimeout }) => isTimeout).length;
const percent = (100 * kills.size) / (sample.length - equivalent);
const survivors = sample.length - kills.size - equivalent;
console.log(
  `${job.name}: ${kills.size} killed (${timeouts} by a timeout), ${survivors} survived, ${equivalent} equivalent; score ${percent.toFixed(1)}%`,
);
process.exit(percent < goalPercent ? 1 : 0);
