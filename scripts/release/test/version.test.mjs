import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { join } from "node:path";
import { it } from "node:test";
import { staleCopies, versionOf } from "../version-copies.ts";

const root = join(import.meta.dirname, "../../..");
const run = (program, ...words) => execFileSync(join(root, "bin", program), words, { encoding: "utf8" });

it("every copy of the version equals the root package's", () => {
  assert.deepEqual(staleCopies(root), []);
});

it("the programs, the metric and the diagnosis name the same build", async () => {
  const [, build, version, commit = ""] =
    /^Git SHA: quorate-(([\d.]+)(?:\+([0-9a-f]{8}(?:\.dirty)?))?)$/m.exec(run("quorate", "--version")) ?? [];
  assert.equal(version, versionOf(root));
  for (const name of ["quoratectl", "quorateutl"]) {
    assert.equal(run(name, "version").split("\n")[0], `${name} version: ${version}`);
  }

  const member = await createRequire(import.meta.url)(root).startMember();
  try {
    const [endpoint] = member.endpoints;
    const metrics = await (await fetch(`${endpoint}/metrics?quorate`)).text();
    const labels = /^quorate_build_info\{(.*)\} 1$/m.exec(metrics)?.[1].split(",").sort();
    assert.deepEqual(labels, [`commit="${commit}"`, `version="${version}"`]);
    const diagnosis = await (await fetch(`${endpoint}/quorate/v1/diagnosis`, { method: "POST", body: "{}" })).json();
    assert.equal(diagnosis.members[0].version, build);
  } finally {
    await member.stop();
  }
});
