import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join, matchesGlob } from "node:path";
import { it } from "node:test";

const root = join(import.meta.dirname, "../../..");

// Or the two halves of `npm test` both build again, each over the files that the other one reads.
it("a build is not outdated by what it makes itself", () => {
  const turbo = join(root, "node_modules/.bin/turbo");
  const options = { cwd: root, encoding: "utf8", stdio: "pipe", maxBuffer: 2 ** 26 };
  const { tasks } = JSON.parse(execFileSync(turbo, ["run", "build", "--dry=json"], options));
  assert.notEqual(tasks.length, 0);
  for (const { taskId, inputs, outputs } of tasks) {
    const made = Object.keys(inputs).filter((file) => outputs.some((glob) => matchesGlob(file, glob)));
    assert.deepEqual(made, [], taskId);
  }
});
