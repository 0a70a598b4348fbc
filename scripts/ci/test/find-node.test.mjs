import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, it } from "node:test";

const finder = join(import.meta.dirname, "../../../bin/find-node.sh");
const work = mkdtempSync(join(tmpdir(), "find-node-"));
after(() => rmSync(work, { recursive: true }));

/** Writes a command that says it is Node of this version. */
function fakeNode(directory, version) {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, "node"), `#!/bin/sh\necho ${version}\n`);
  chmodSync(join(directory, "node"), 0o755);
}

/** Runs the finder for an installation in `root`, with only `path` to look for commands. */
function find(root, path) {
  const script = `quorate_root=$1 quorate_name=quorate; . "$2"; echo "$quorate_node"`;
  const { status, stdout, stderr } = spawnSync("/bin/sh", ["-c", script, "sh", root, finder], {
    encoding: "utf8",
    env: { PATH: path },
  });
  return { status, node: stdout.trim(), stderr };
}

describe("find-node.sh", () => {
  for (const version of ["v26.15.0", "v26.21.1", "v27.0.0", "v30.1.0"]) {
    it(`takes ${version} from the PATH`, () => {
      fakeNode(join(work, version), version);
      assert.deepEqual(find(work, join(work, version)), { status: 0, node: "node", stderr: "" });
    });
  }
  for (const version of ["v8.17.0", "v22.21.1", "v24.24.0", "v26.1.5", "v26.14.0"]) {
    it(`refuses ${version} in a sentence`, () => {
      fakeNode(join(work, version), version);
      const { status, node, stderr } = find(work, join(work, version));
      assert.equal(status, 1);
      assert.equal(node, "");
      assert.match(stderr, new RegExp(`^quorate: this is Node ${version}, and Quorate needs 26.15 or newer`));
    });
  }
  it("says that there is none", () => {
    const { status, stderr } = find(work, join(work, "empty"));
    assert.equal(status, 1);
    assert.match(stderr, /^quorate: there is no node on the PATH/);
  });
  it("prefers a Node that is installed beside the package", () => {
    const modules = join(work, "lib/node_modules");
    mkdirSync(join(modules, "quorate"), { recursive: true });
    fakeNode(join(modules, "node/bin"), "v24.9.0");
    const { node } = find(join(modules, "quorate"), join(work, "v20.20.2"));
    assert.equal(node, `${modules}/quorate/../node/bin/node`);
  });
});
