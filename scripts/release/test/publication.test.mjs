import assert from "node:assert/strict";
import { it } from "node:test";
import { libraries, manifestOf } from "../../packs/pack-packages.ts";
import { cutRelease } from "../cut.ts";
import { publicationOf, requireReleaseCommit } from "../publication.ts";
import { repository } from "./repository.mjs";

const manifest = (name, more) => ({ name, version: "1.2.3", ...more });

it("publishes each public package after those that it needs, with their exact versions", () => {
  const workspace = [
    manifest("a", { dependencies: { b: "workspace:*", other: "^2.0.0" } }),
    manifest("b", { peerDependencies: { c: "workspace:^" } }),
    manifest("secret", { private: true }),
    manifest("c"),
  ];
  assert.deepEqual(publicationOf(workspace), [
    manifest("c"),
    manifest("b", { peerDependencies: { c: "1.2.3" } }),
    manifest("a", { dependencies: { b: "1.2.3", other: "^2.0.0" } }),
  ]);
});

it("refuses a public package that needs a private one", () => {
  for (const field of ["dependencies", "optionalDependencies", "peerDependencies"]) {
    const workspace = [manifest("a", { [field]: { secret: "workspace:*" } }), manifest("secret", { private: true })];
    assert.throws(() => publicationOf(workspace), /a is public, but needs the private package secret/);
  }
});

it("the project's public packages need no private one, and have what a registry shows", () => {
  const { version, license, engines } = manifestOf("quorate");
  const published = publicationOf(libraries.map(manifestOf));
  assert.deepEqual(published.map(({ name }) => name).sort(), libraries.map((name) => `@quorate/${name}`).sort());
  for (const one of published) {
    assert.deepEqual([one.version, one.license, one.engines], [version, license, engines], one.name);
    assert.ok(one.description && one.files.includes("dist"), one.name);
  }
});

it("only the unchanged commit of a release is published", (test) => {
  const { root, git, write } = repository(test);
  const refuses = (pattern) => assert.throws(() => requireReleaseCommit(root), pattern);
  refuses(/check out the commit "Release 0.9.0"/);
  cutRelease(root, "1.0.0", () => {});
  requireReleaseCommit(root);
  write("packages/a/src/.env", "");
  refuses(/untracked files.*\npackages\/a\/src\/\.env/);
  write("CHANGELOG.md", "");
  refuses(/without uncommitted changes/);
  git("commit", "--all", "--message=Go on");
  refuses(/check out the commit "Release 1.0.0"/);
});
