import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it } from "node:test";
import { compileFunction } from "node:vm";
import { writeCodeCache } from "../../bundler/code-cache.ts";
import { moduleParameters } from "../binary/runtime/layout.ts";

it("writes a usable code cache that does not depend on what the build compiled earlier", (context) => {
  const directory = mkdtempSync(join(tmpdir(), "code-cache-"));
  context.after(() => rmSync(directory, { recursive: true }));
  const [source, first, second] = ["source.cjs", "first", "second"].map((name) => join(directory, name));
  const code = "exports.double = (number) => 2 * number;";
  writeFileSync(source, code);

  writeCodeCache(source, first, moduleParameters);
  const compiled = compileFunction(code, moduleParameters, { cachedData: readFileSync(first) });
  writeCodeCache(source, second, moduleParameters);

  assert.equal(compiled.cachedDataRejected, false);
  assert.deepEqual(readFileSync(second), readFileSync(first));
});
