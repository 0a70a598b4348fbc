import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { checkTree } from "../check-tree.mjs";
import { buildTree } from "./tree.mjs";

const raft = (text) => ({ "packages/raft/src/a.ts": text });
const manifest = (name, dependencies) =>
  `{\n  "name": "@quorate/${name}",\n  "dependencies": {\n${dependencies
    .map((one) => `    "${one}": "1.0.0"`)
    .join(",\n")}\n  }\n}\n`;

// Each row: what is wrong, the files, and the exact problems `file:line: rule`.
const bad = [
  ["a file without a subject", { "packages/raft/src/utils.ts": "" }, ["packages/raft/src/utils.ts:1: vague-name"]],
  [
    "errors without a code",
    raft(
      [
        'export const a = new TypeError("a");',
        'export const b = Object.assign(Error("b"), { name: "b" });',
        "export class C extends Error {}",
        'export const d = JSON.parse("");',
        'export const e = withCode("raft/e", new Error("e"));',
        'export const f = Object.assign(new Error("f"), { code: "EIO" });',
        'export class G extends Error { readonly code = "raft/g"; }',
        'try { JSON.parse(""); } catch {}',
      ].join("\n"),
    ),
    [1, 2, 3, 4].map((line) => `packages/raft/src/a.ts:${line}: error-code`),
  ],
  [
    "a URL that is taken for a path",
    raft('export const a = new URL("..", import.meta.url).pathname;\nexport const b = new URL("a:b/c").pathname;\n'),
    ["packages/raft/src/a.ts:1: url-pathname"],
  ],
  ["a syntax error", raft("const = 1;\n"), ["packages/raft/src/a.ts:1: syntax"]],
  ["a TODO without an issue", raft("// TODO tidy up\n"), ["packages/raft/src/a.ts:1: todo"]],
  [
    "an import past another package's door",
    {
      "packages/wal/package.json": manifest("wal", ["@quorate/common"]),
      "packages/wal/src/a.ts": 'import { b } from "@quorate/common/dist/b.js";\n',
    },
    ["packages/wal/src/a.ts:1: deep-import"],
  ],
  [
    "a relative import out of the package",
    { "packages/wal/src/a.ts": 'import { b } from "../../common/src/b.js";\n' },
    ["packages/wal/src/a.ts:1: deep-import"],
  ],
  [
    "the package's own door from inside",
    { "packages/wal/src/a.ts": 'import { b } from "@quorate/wal";\n' },
    ["packages/wal/src/a.ts:1: deep-import"],
  ],
  [
    "an import from a folder above",
    { "packages/core/src/wire/a.ts": 'import "../b.js";\n', "packages/core/src/b.ts": "" },
    ["packages/core/src/wire/a.ts:1: folder-edge"],
  ],
  [
    "a member that knows its listeners and the process",
    {
      "apps/server/src/member/a.ts": '\nimport type { A } from "../serving/http/a.js";\nimport "../lifecycle/b.js";\n',
    },
    ["apps/server/src/member/a.ts:2: folder-edge", "apps/server/src/member/a.ts:3: folder-edge"],
  ],
  [
    "a feature that knows another",
    { "packages/features/src/backup/a.ts": 'import "../migration/b.js";\nimport "../origin/b.js";\n' },
    ["packages/features/src/backup/a.ts:1: folder-edge"],
  ],
  [
    "a folder that the table does not have",
    { "apps/server/src/misty/a.ts": "" },
    ["apps/server/src/misty/a.ts:1: folder-edge"],
  ],
  [
    "a script that goes past a door",
    { "bench/a.mjs": 'import "../packages/wal/src/a.js";\n' },
    ["bench/a.mjs:1: deep-import"],
  ],
  [
    "an edge that the table does not have",
    {
      "packages/raft/package.json": manifest("raft", ["@quorate/wal"]),
      "packages/raft/src/a.ts": 'import { b } from "@quorate/wal";\n',
    },
    ["packages/raft/package.json:4: package-edge", "packages/raft/src/a.ts:1: package-edge"],
  ],
  [
    "such an edge in tests",
    { "packages/wal/package.json": '{ "name": "@quorate/wal", "devDependencies": { "@quorate/mvcc": "1" } }' },
    ["packages/wal/package.json:1: package-edge"],
  ],
  [
    "such an edge by a dynamic import, or in a type",
    { "packages/wal/src/a.ts": 'await import("@quorate/raft");\nexport type B = import("@quorate/lease").B;\n' },
    [
      "packages/wal/src/a.ts:1: package-edge",
      "packages/wal/src/a.ts:1: undeclared-dependency",
      "packages/wal/src/a.ts:2: package-edge",
      "packages/wal/src/a.ts:2: undeclared-dependency",
    ],
  ],
  [
    "a core with a dependency from outside",
    { "packages/lease/package.json": manifest("lease", ["lodash"]) },
    ["packages/lease/package.json:4: package-edge"],
  ],
  [
    "a package that no table knows",
    { "packages/extra/package.json": '{ "name": "@quorate/extra" }' },
    ["packages/extra/package.json:1: package-edge"],
  ],
  [
    "a dependency that is not declared",
    { "packages/wal/src/a.ts": 'import { b } from "@quorate/common";\n' },
    ["packages/wal/src/a.ts:1: undeclared-dependency"],
  ],
  [
    "a dependency that only tests declare",
    {
      "packages/wal/package.json": '{ "name": "@quorate/wal", "devDependencies": { "lodash": "1" } }',
      "packages/wal/src/a.ts": 'import "lodash";\n',
    },
    ["packages/wal/src/a.ts:1: undeclared-dependency"],
  ],
  [
    "majorities outside their module",
    {
      "packages/core/src/a.ts":
        "a = b > voters.length / 2;\na = 2 * b.length >= voters.length;\na = (ids.size >> 1) + 1;\na = b > members / 2;\n",
    },
    [1, 2, 3, 4].map((n) => `packages/core/src/a.ts:${n}: majority`),
  ],
  [
    "inferences about the origin of a member's data",
    {
      "packages/core/src/a.ts":
        'a = mark.term === 1;\na = (log.term(b) ?? 0) <= 1;\na = files.has("recovered");\na = files.has("migration");\na = b.unverified !== undefined;\n',
    },
    [1, 2, 3, 4, 5].map((n) => `packages/core/src/a.ts:${n}: origin`),
  ],
  ["Date", raft("export const a = Date.now();\n"), ["packages/raft/src/a.ts:1: forbidden-global"]],
  [
    "new Date",
    { "packages/auth/src/a.ts": "export const a = new Date();\n" },
    ["packages/auth/src/a.ts:1: forbidden-global"],
  ],
  [
    "Math.random",
    { "packages/lease/src/a.ts": "export const a = Math.random();\n" },
    ["packages/lease/src/a.ts:1: forbidden-global"],
  ],
  [
    "timers",
    { "packages/mvcc/src/a.ts": "setTimeout(f, 1);\nsetInterval(f, 1);\nsetImmediate(f);\n" },
    [1, 2, 3].map((n) => `packages/mvcc/src/a.ts:${n}: forbidden-global`),
  ],
  ["process", raft("export const a = process.env;\n"), ["packages/raft/src/a.ts:1: forbidden-global"]],
  [
    "a global by another way",
    raft('export const a = globalThis["Date"];\n'),
    ["packages/raft/src/a.ts:1: forbidden-global"],
  ],
  ["node:fs", raft('import { readFileSync } from "node:fs";\n'), ["packages/raft/src/a.ts:1: forbidden-module"]],
  [
    "fs without node:",
    { "packages/lease/src/a.ts": 'import { readFileSync } from "fs";\n' },
    [
      "packages/lease/src/a.ts:1: forbidden-module",
      "packages/lease/src/a.ts:1: undeclared-dependency",
      "packages/lease/src/a.ts:1: package-edge",
    ],
  ],
  [
    "node:net",
    { "packages/auth/src/a.ts": 'import { connect } from "node:net";\n' },
    ["packages/auth/src/a.ts:1: forbidden-module"],
  ],
  [
    "worker threads outside mvcc",
    raft('import { Worker } from "node:worker_threads";\n'),
    ["packages/raft/src/a.ts:1: forbidden-module"],
  ],
  [
    "node:fs in mvcc",
    { "packages/mvcc/src/a.ts": 'import { readFileSync } from "node:fs";\n' },
    ["packages/mvcc/src/a.ts:1: forbidden-module"],
  ],
  [
    "a script that nothing reads",
    { "packages/raft/test/scripts/election.txt": "" },
    ["packages/raft/test/scripts/election.txt:1: unread-script"],
  ],
  [
    "a script in a folder below the one that is read",
    { "packages/raft/test/scripts/deep/election.txt": "", "packages/raft/test/a.test.ts": 'run("./scripts/");\n' },
    ["packages/raft/test/scripts/deep/election.txt:1: unread-script"],
  ],
  [
    "a script that the runner of its folder does not look at",
    { "packages/raft/test/scripts/election.text": "", "packages/raft/test/a.test.ts": 'run("./scripts/");\n' },
    ["packages/raft/test/scripts/election.text:1: unread-script"],
  ],
  [
    "it.skip without a reason",
    { "packages/raft/test/a.test.ts": '\nit.skip("x", f);\n' },
    ["packages/raft/test/a.test.ts:2: skipped-test"],
  ],
  [
    "describe.skipIf without a reason",
    { "packages/raft/test/a.test.ts": 'describe.skipIf(true)("x", f);\n' },
    ["packages/raft/test/a.test.ts:1: skipped-test"],
  ],
  [
    "a package without a README",
    { "packages/raft/README.md": undefined, "packages/raft/src/a.ts": "" },
    ["packages/raft/package.json:1: package-readme"],
  ],
  [
    "a README without an example",
    { "packages/raft/README.md": "# Raft\n" },
    ["packages/raft/README.md:1: readme-example"],
  ],
  [
    "an example that no test compiles",
    { "packages/raft/test/readme.test.ts": "", "packages/raft/src/a.ts": "" },
    ["packages/raft/README.md:3: readme-example"],
  ],
];

const good = [
  ["a long file with a long function", raft(`function f() {\n${"// line\n".repeat(500)}}\n`)],
  [
    "the table's edges",
    {
      "packages/wal/package.json": manifest("wal", ["@quorate/common"]),
      "packages/wal/src/a.ts": 'import { b } from "@quorate/common";\n',
    },
  ],
  [
    "the package's own door from its tests",
    { "packages/wal/test/a.test.ts": 'import { b } from "@quorate/wal";\nimport { it } from "vitest";\n' },
  ],
  [
    "another door that the package has",
    {
      "tests/x/package.json": '{ "name": "x", "dependencies": { "@quorate/wal": "1" } }',
      "packages/wal/package.json": '{ "name": "@quorate/wal", "exports": { "./worker": "./w.js" } }',
      "tests/x/src/a.ts": 'import "@quorate/wal/worker";\n',
    },
  ],
  [
    "names that only look like globals",
    raft(
      "export const a = (b: { Date: number; process(): void }) => b.Date + Math.max(1, 2);\nexport function f(process: () => void) { process(); }\n",
    ),
  ],
  [
    "imports from the own folder and from those below",
    { "packages/core/src/a.ts": 'import "./b.js";\nimport "./wire/c.js";\n' },
  ],
  ["a majority in its module", { "packages/core/src/contract/quorum.ts": "a = b > voters.length / 2;\n" }],
  ["the first term in its module", { "packages/core/src/origin/machine.ts": "a = term <= 1;\n" }],
  ["other terms", { "packages/core/src/a.ts": "a = term > b.term;\na = term === 0;\n" }],
  ["other halves", { "packages/core/src/a.ts": "a = b[b.length >> 1];\na = b.length > 2 * max;\na = ms / 2;\n" }],
  ["Date where the world begins", { "apps/server/src/main.ts": "export const a = Date.now();\n" }],
  ["tests of a core that read files", { "packages/raft/test/a.test.ts": 'import { readFileSync } from "node:fs";\n' }],
  ["worker threads in mvcc", { "packages/mvcc/src/a.ts": 'import { Worker } from "node:worker_threads";\n' }],
  [
    "scripts whose folder is read",
    {
      "packages/raft/test/scripts/a.txt": "",
      "packages/raft/test/a.test.ts": 'run(new URL("./scripts/", import.meta.url));\n',
    },
  ],
  [
    "scripts of a named folder",
    { "packages/raft/test/scripts/deep/a.txt": "", "packages/raft/test/a.test.ts": 'run("scripts/deep");\n' },
  ],
  [
    "a skipped test with its reason",
    { "packages/raft/test/a.test.ts": '// Needs a disk that can be filled.\nit.skip("x", f);\n' },
  ],
  ["a TODO with an issue", raft("// TODO #12 read it in slices\n")],
];

describe("checkTree", () => {
  for (const [title, files, expected] of bad) {
    it(`reports ${title}`, () => {
      const found = checkTree(buildTree(files)).map(({ file, line, rule }) => `${file}:${line}: ${rule}`);
      assert.deepEqual(found.sort(), [...expected].sort());
    });
  }

  it("says what is wrong", () => {
    const [problem] = checkTree(buildTree({ "packages/raft/src/utils.ts": "" }));
    assert.equal(problem.text, "utils.ts: a function lives beside the noun it serves");
  });

  for (const [title, files] of good) {
    it(`allows ${title}`, () => assert.deepEqual(checkTree(buildTree(files)), []));
  }
});
