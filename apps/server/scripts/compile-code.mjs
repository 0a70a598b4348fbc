// Writes V8's cached code for the files of a bundle, which a start uses when it finds none from an earlier start. Usage: compile-code.mjs DIRECTORY
// The bytes must be the same in every build, so bundle.mjs runs this in a new process with a fixed seed and without a collection.
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { Script } from "node:vm";
import { codeFolder, packCode, scriptText } from "../dist/lifecycle/process/code-cache-file.js";

// The heap has its size by now, and the code is labelled with the flags.
setFlagsFromString("--min-semi-space-size=0");
setFlagsFromString("--max-semi-space-size=0");

const [directory] = process.argv.slice(2);
const target = `${directory}/code/${codeFolder}`;
/** Node runs these itself. */
const starters = ["main.js", "program.js", "embed-thread.js"];

mkdirSync(target, { recursive: true });
for (const file of readdirSync(directory).sort()) {
  if (!file.endsWith(".js") || starters.includes(file)) continue;
  const source = readFileSync(`${directory}/${file}`);
  const code = new Script(scriptText(source), { filename: file }).createCachedData();
  writeFileSync(`${target}/${file}.code`, packCode(code, source));
}
