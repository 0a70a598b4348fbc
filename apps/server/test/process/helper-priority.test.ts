import { execFileSync } from "node:child_process";
import { getPriority } from "node:os";
import { describe, expect, it } from "vitest";

const built = new URL("../../dist/process/helper-priority.js", import.meta.url);
const program = `import { readdirSync, readFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { lowerHelperPriority } from ${JSON.stringify(built.href)};
setPriority(Number(process.argv[1]));
lowerHelperPriority();
const threads = readdirSync("/proc/self/task").map((id) => [readFileSync("/proc/self/task/" + id + "/comm", "utf8").trim(), getPriority(Number(id))]);
console.log(JSON.stringify({ main: getPriority(), helpers: threads.filter(([name]) => name === "V8Worker").map(([, nice]) => nice) }));`;

function prioritiesAt(nice: number) {
  const words = ["--v8-pool-size=2", "--input-type=module", "--eval", program, "--", String(nice)];
  return JSON.parse(execFileSync(process.execPath, words, { encoding: "utf8" }));
}

describe("V8's helper threads", () => {
  it.for([getPriority(), 19])("yield to a main thread with the nice value %i", (nice, { skip }) => {
    skip(process.platform !== "linux", "only Linux has priorities for single threads");
    const lower = Math.min(nice + 6, 19);
    expect(prioritiesAt(nice)).toEqual({ main: nice, helpers: [lower, lower] });
  });
});
