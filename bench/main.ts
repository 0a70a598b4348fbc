// The command behind `pnpm bench`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { benchmarks } from "./benchmarks.ts";

const usage = `usage: pnpm bench [NAME] [--short] [ARGUMENT...]
  --short       a small run that shows whether the benchmark works; further arguments override its own
  NAME --help   the arguments of that benchmark

${benchmarks.map(({ name, measures }) => `${name.padEnd(18)} ${measures}`).join("\n")}`;

const words = process.argv.slice(2);
const given = words[0]?.startsWith("-") ? undefined : words.shift();
const benchmark = benchmarks.find(({ name }) => name === (given ?? "requests"));
if (benchmark === undefined) {
  console.error(`there is no benchmark "${given}"\n${usage}`);
  process.exit(2);
}
const file = join(import.meta.dirname, benchmark.file);

if (words.includes("--help")) {
  const comment = /^(\/\/.*\n)+/.exec(readFileSync(file, "utf8"))?.[0] ?? "";
  console.log(given === undefined ? usage : comment.replace(/^\/\/ ?/gm, "").trimEnd());
} else {
  const rest = words.filter((word) => word !== "--short");
  process.argv = [process.execPath, file, ...(rest.length < words.length ? benchmark.short : []), ...rest];
  await import(pathToFileURL(file).href);
  // Idle connections and timers of a finished benchmark must not keep it running.
  process.exit();
}
