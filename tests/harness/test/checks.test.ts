import { spawnSync } from "node:child_process";
import { expect, it } from "vitest";

/** Runs a suite that would never end by itself. */
function run(body: string) {
  const imports = `import { check, finishChecks, reportRounds, skip } from "${new URL("../src/checks.ts", import.meta.url)}";`;
  const program = `${imports} setInterval(() => {}, 1000); await check("first", () => {}); ${body}`;
  return spawnSync(process.execPath, ["--input-type=module", "-e", program], { encoding: "utf8", timeout: 300_000 });
}

it.for([0, 1])("ends with node:test's summary and status after %i failed checks", (failed) => {
  const { status, stdout } = run(`await check("a", () => ${failed} && absent()); skip("go"); await finishChecks();`);
  expect(stdout).toMatch(new RegExp(`﹣ go .*pass ${2 - failed}.*fail ${failed}.*skipped 1`, "s"));
  expect(status).toBe(failed);
});

it.for([0, 3])("fails a loop that has found a problem after %i rounds", (rounds) => {
  const { status, stdout } = run(`reportRounds({ rounds: ${rounds}, problems: ["lost"] }); await finishChecks();`);
  expect([status, stdout]).toEqual([1, expect.stringContaining(`FAILED round ${rounds}: lost`)]);
});

it("ends at once after an error outside a check", () => {
  expect(run('throw new Error("outside");')).toMatchObject({ status: 1, stderr: expect.stringContaining("outside") });
});
