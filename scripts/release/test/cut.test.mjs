import assert from "node:assert/strict";
import { join } from "node:path";
import { it } from "node:test";
import { commitOf } from "../commit.ts";
import { cutRelease } from "../cut.ts";
import { staleCopies } from "../version-copies.ts";
import { manifest, repository } from "./repository.mjs";

const pass = () => {};

it("a release sets every copy of the version, dates the changelog, commits and tags", (test) => {
  const { root, git, read } = repository(test);
  cutRelease(root, "0.10.0", pass);
  for (const directory of [".", "packages/a", "tests/b"]) {
    assert.equal(JSON.parse(read(`${directory}/package.json`)).version, "0.10.0");
  }
  assert.equal(read("contrib/helm/c/Chart.yaml"), 'version: 0.10.0\nappVersion: "0.10.0"\n');
  assert.equal(
    read(join("docs", "guide.md")),
    "quorate-{a,b}-0.10.0.tgz quorate:0.10.0-root; 0.1.0 prints `quorate-0.1.0`",
  );
  assert.match(read("CHANGELOG.md"), /## Unreleased\n\n## 0\.10\.0 - \d{4}-\d\d-\d\d\n\n### Added/);
  assert.equal(git("describe", "--dirty"), "v0.10.0");
  assert.equal(git("tag", "--list", "--format=%(contents)"), "Quorate 0.10.0\n\n### Added\n\n- A flag.");
  assert.throws(() => cutRelease(root, "0.10.1", pass), /needs the changes/);
});

it("a refused or failed release leaves the repository as it was", (test) => {
  const { root, git, write } = repository(test);
  const head = git("rev-parse", "HEAD");
  assert.throws(() => cutRelease(root, "v1.0", pass), /not MAJOR/);
  assert.throws(() => cutRelease(root, "0.8.12", pass), /lower/);
  assert.throws(() => cutRelease(root, "0.9.0", pass), /already released/);
  assert.throws(() => cutRelease(root, "1.0.0", () => assert.fail("tests failed")), /tests failed/);
  assert.deepEqual([git("status", "--porcelain"), git("tag"), git("rev-parse", "HEAD")], ["", "", head]);
  write("notes", "");
  assert.throws(() => cutRelease(root, "1.0.0", pass), /uncommitted/);
});

it("a stale copy is found, except in a private package", (test) => {
  const { root, write } = repository(test);
  assert.deepEqual(staleCopies(root), []);
  write("packages/new/package.json", manifest("0.1.0"));
  assert.deepEqual(staleCopies(root), ["packages/new/package.json"]);
});

it("the commit is marked when files have changed, and unknown outside a checkout", (test) => {
  const { root, git, write } = repository(test);
  const commit = git("rev-parse", "HEAD").slice(0, 8);
  assert.equal(commitOf(root), commit);
  write("CHANGELOG.md", "");
  assert.equal(commitOf(root), `${commit}.dirty`);
  assert.equal(commitOf(join(root, "packages/a")), undefined);
});
