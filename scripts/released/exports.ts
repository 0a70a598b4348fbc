// Fails when a package exports a name that tests/released/names does not list.
// With --update, adds those names to names/next. Ends with "N passed, N failed".
import { appendFileSync, globSync, mkdirSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { parseArgs } from "node:util";
import { parseSync } from "oxc-parser";
import { libraries } from "../packs/pack-packages.ts";

const root = join(import.meta.dirname, "../..");
const lists = join(root, "tests/released/names");
const { values } = parseArgs({ options: { update: { type: "boolean" } } });

/** The names that a module exports, each with whether it is only a type. */
function exportsOf(file: string): [name: string, isType: boolean][] {
  const entries = parseSync(file, readFileSync(file, "utf8")).module.staticExports.flatMap((one) => one.entries);
  return entries.flatMap(({ exportName, moduleRequest, isType }) => {
    if (exportName.name !== null) return [[exportName.name, isType]];
    if (moduleRequest === null) throw new Error(`${file} has a default export`);
    return exportsOf(join(dirname(file), moduleRequest.value.replace(/\.js$/, ".ts")));
  });
}

const directories = ["apps/server", ...libraries.map((name) => `packages/${name}`)].sort();
let failed = 0;
for (const directory of directories) {
  const name = basename(directory);
  const listed = new Map(globSync(`**/${name}.ts`, { cwd: lists }).flatMap((file) => exportsOf(join(lists, file))));
  const missing = exportsOf(join(root, directory, "src/index.ts"))
    .filter(([one]) => !listed.has(one))
    .map(([one, isType]) => (isType ? `type ${one}` : one));
  if (missing.length === 0) continue;
  if (values.update === true) {
    mkdirSync(join(lists, "next"), { recursive: true });
    const lines = missing.map((one) => `  ${one},\n`).join("");
    appendFileSync(join(lists, "next", `${name}.ts`), `export {\n${lines}} from "@quorate/${name}";\n`);
    console.log(`added to @quorate/${name}: ${missing.join(", ")}`);
  } else {
    failed += 1;
    console.log(`FAILED  @quorate/${name} has unlisted exports: ${missing.join(", ")}`);
  }
}
if (failed > 0) console.log("If they are meant to be public, run: pnpm check:exports --update && pnpm format");
console.log(`${directories.length - failed} passed, ${failed} failed`);
process.exitCode = failed === 0 ? 0 : 1;
