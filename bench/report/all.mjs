// pnpm bench:all [options of pnpm bench]
//
// Measures everything, leaves the figures in bench/results, and makes docs/performance.md and the README's table of them. A full run takes about a quarter of an
// hour and wants a machine that does nothing else.
import { execFileSync, spawnSync } from "node:child_process";
import { join } from "node:path";

const here = join(import.meta.dirname, "..");
const results = (name) => join(here, "results", `${name}.json`);
const steps = [
  ["requests", "--json", results("bench"), ...process.argv.slice(2)],
  ["micro", "--json", results("micro")],
  ["profile", "--json", results("profile")],
];
for (const words of steps) {
  const { status } = spawnSync(process.execPath, [join(here, "main.ts"), ...words], { stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 1);
}
execFileSync(process.execPath, [join(here, "report/main.mjs")], { stdio: "inherit" });
