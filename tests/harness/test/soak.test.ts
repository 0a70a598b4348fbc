import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

const program = `
  import { runSoak, soakOptions } from "${new URL("../dist/index.js", import.meta.url)}";
  const { minutes, fails } = soakOptions({ minutes: 0, fails: "never" });
  let trace = "";
  const steps = ["a", "b"].map((name) => [name, async () => (trace += name)]);
  const verify = async () => {
    if (trace === fails) throw new Error("a write is lost");
    trace += "+";
  };
  console.log(await runSoak(steps, { minutes, verify }), trace + ".");`;

it.for([
  { words: [], status: 0, output: "undefined a+b+." },
  { words: ["--minutes=2", "--fails=a+b+a"], status: 1, output: "a a+b+a." },
  { words: ["--minutes=soon"], status: 2, output: '--minutes must be a number of at least 0, not "soon"' },
])("a soak with $words exits with $status", ({ words, status, output }) => {
  const run = spawnSync(process.execPath, ["--input-type=module", "-e", program, "--", ...words], { encoding: "utf8" });
  expect([run.status, run.stdout + run.stderr]).toEqual([status, expect.stringContaining(output)]);
});
