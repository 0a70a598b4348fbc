// Runs one step of `npm test` with short output. Usage: run-step.mjs PROGRAM [ARGUMENT...]
// It prints counts and skipped tests as they come, and after a failure everything that the failed part wrote.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { countResults, namedSkips } from "../ci/count-results.mjs";
import { outputLines } from "../ci/output-lines.mjs";

const [program, ...words] = process.argv.slice(2);
const child = spawn(program, words, { stdio: ["ignore", "pipe", "pipe"] });
const held = [];
for (const input of [child.stdout, child.stderr]) {
  createInterface({ input }).on("line", (line) => {
    const [{ writer, text }] = outputLines(line);
    const isCount = Object.values(countResults(line)).some((count) => count > 0);
    if (isCount || namedSkips(line).length > 0) console.log(writer + text);
    else held.push({ writer, text, line });
  });
}

const [code] = await once(child, "close");
if (code !== 0) {
  // Turbo ends with a line such as "Failed:    @quorate/wal#test", and begins that task's lines with "@quorate/wal:test: ".
  const tasks = held
    .findLast(({ writer, text }) => writer === "" && text.startsWith("Failed: "))
    ?.text.match(/\S+#[\w:-]+/g);
  const writers = tasks?.map((task) => `${task.replace("#", ":")}: `).concat("");
  const shown = writers?.flatMap((name) => held.filter(({ writer }) => writer === name)) ?? held;
  for (const { line } of shown) console.log(line);
  process.exitCode = 1;
}
