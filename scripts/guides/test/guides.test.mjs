import assert from "node:assert/strict";
import { test } from "node:test";
import { extract } from "../extract.ts";
import { findObstacle, runScript } from "../run.ts";

const block = (language, ...lines) => [`\`\`\`${language}`, ...lines, "```"];
const page = (...parts) => parts.flat().join("\n");
const run = (...parts) => runScript(extract(page(...parts)).script, 60_000);
const skip = findObstacle() ?? false;

test("sh blocks and hidden commands keep their line numbers, and nothing else is extracted", () => {
  const indented = block("sh", "a").map((line) => `   ${line}`);
  const hidden = ["<!-- test: b", "c -->", "<!-- not run: no tool -->"];
  assert.deepEqual(extract(page("text", indented, block("text", "x"), hidden, block("sh", "y"))), {
    script: "\nguide_block 2\na\n\n\n\n\nb\nc\n\n\n\n",
    blocks: 1,
    skips: [{ line: 11, reason: "no tool" }],
  });
});

test("malformed markup is an error", () => {
  assert.throws(() => extract("```sh\na"), /line 1: the block is not closed/);
  assert.throws(() => extract("<!-- test: a"), /line 1: the comment is not closed/);
  assert.throws(() => extract("<!-- not run: why -->\ntext"), /line 2: .* followed by an sh block/);
  assert.throws(() => extract("text <!-- test: a -->"), /must begin its line/);
});

test("a failure names the line, the command and the output", { skip }, async () => {
  const { status, detail } = await run(block("sh", "echo one"), "<!-- test: printed two -->", block("sh", "true"));
  assert.equal(status, "failed");
  assert.match(detail, /^line 4 exited with status 1: printed two\n.*\n +\| one$/);
});

test("a guide passes only if it reaches its end", { skip }, async () => {
  assert.equal((await run(block("sh", "sleep 1000 &", "a=1"), block("sh", '[ "$a" = 1 ]'))).status, "passed");
  assert.equal((await run(block("sh", "exit 0"))).status, "failed");
  assert.deepEqual(await run("<!-- test: skip no tool -->"), { status: "skipped", detail: "no tool" });
  assert.match((await runScript("sleep 1000", 200)).detail, /timed out/);
});
