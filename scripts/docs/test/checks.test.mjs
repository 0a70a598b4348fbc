import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { lengthProblems, wordsMax } from "../length.ts";
import { brokenLinks } from "../links.ts";
import { fillSections, plain, table } from "../markdown.ts";
import { openRepository } from "../repository.ts";
import { spanListProblems } from "../span-names.ts";

const repositoryOf = (files) => ({ paths: Object.keys(files), read: (path) => files[path] });
// Assembled, so that the link check does not take the paths in this file for real ones.
const manual = (name) => ["docs", name].join("/");

test("links to files, directories, images and anchors are accepted", () => {
  const repository = repositoryOf({
    "README.md": "# Top\n[a](guide/a%20b.md#the---force-flag) [b](guide#second-1) ![c](c.png) [d](#top) [e](/c.png)",
    "guide/a b.md": '## The `--force` flag\n[up](..) [web](https://example.com/x.md) <a id="own"></a> [own](#own)',
    "guide/README.md": "# Second\n# Second\n`[code](none.md)`\n```text\n[code](none.md)\n```",
    "c.png": "",
    "tests/testdata/recorded.md": "[ignored](none.md)",
  });
  assert.deepEqual(brokenLinks(repository), []);
});

test("missing files, anchors and images are reported, also in tables, references and HTML", () => {
  const repository = repositoryOf({
    "README.md": [
      "[a](none.md) [b](other.md#in-code) ![c](none.png) [d][ref] [e](Other.md) [f](../README.md)",
      "| x |\n| --- |\n| [g](#nowhere) |",
      '<img src="none.svg">',
      "[ref]: gone.md",
    ].join("\n\n"),
    "other.md": "```sh\n# in code\n```",
  });
  assert.deepEqual(brokenLinks(repository), [
    "README.md: none.md: no such file",
    "README.md: other.md#in-code: no such anchor",
    "README.md: none.png: no such file",
    "README.md: Other.md: no such file",
    "README.md: ../README.md: no such file",
    "README.md: #nowhere: no such anchor",
    "README.md: gone.md: no such file",
    "README.md: none.svg: no such file",
  ]);
});

test("contributors' pages that source files name must exist", () => {
  const page = (name) => ["contributing", name].join("/");
  const repository = repositoryOf({ [page("a.md")]: "# A", "src/x.ts": `// ${page("a.md")}, ${page("b.md")}` });
  assert.deepEqual(brokenLinks(repository), [`src/x.ts: ${page("b.md")}: no such file`]);
});

test("pages that source files name must exist", () => {
  const repository = repositoryOf({
    [manual("a.md")]: `# A\nSee \`${manual("c.md")}\`.`,
    "src/x.ts": `"see ${manual("a.md#a")}, ${manual("a.md#b")}, ../${manual("b.md")}, vendor/${manual("z.md")}"`,
  });
  assert.deepEqual(brokenLinks(repository), [
    `${manual("a.md")}: ${manual("c.md")}: no such file`,
    `src/x.ts: ${manual("a.md#b")}: no such anchor`,
    `src/x.ts: ${manual("b.md")}: no such file`,
  ]);
});

test("the manual's pages together may have as many words as the limit, and other files do not count", () => {
  const files = { [manual("a.md")]: "word\n".repeat(wordsMax - 2), [manual("a.svg")]: "x", "README.md": "x" };
  const withPage = (text) => lengthProblems(repositoryOf({ ...files, [manual("reference/b.md")]: text }));
  assert.deepEqual(withPage(" one \t two\n"), []);
  assert.match(withPage("one two three").join(), /^docs: 83001 words/);
});

test("a copy without git is listed without its dependencies", (t) => {
  const root = mkdtempSync(join(tmpdir(), "quorate-docs-"));
  t.after(() => rmSync(root, { recursive: true }));
  for (const path of ["b/c.md", "a.md", "node_modules/d.md"]) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), "one\r\ntwo");
  }
  const repository = openRepository(root);
  assert.deepEqual(repository.paths, ["a.md", "b/c.md"]);
  assert.equal(repository.read("a.md"), "one\ntwo");
});

test("generated sections are replaced and the prose around them stays", () => {
  const page = (body) => `before\n<!-- generated: x -->\n\n${body}\n\n<!-- end generated -->\nafter`;
  assert.equal(fillSections("p.md", page("old"), { x: "new $&" }), page("new $&"));
  assert.throws(() => fillSections("p.md", page("old"), { x: "", y: "" }), /no marker for y/);
  assert.throws(() => fillSections("p.md", page("old"), {}), /"x" is unknown/);
});

test("help text cannot break a table", () => {
  assert.equal(table(["h"], [[plain("a|b <key> *\nc")]]), "| h |\n| --- |\n| a\\|b \\<key> \\* c |");
});

test("the list of spans is compared with the source in both directions", () => {
  const repository = repositoryOf({
    "spans.md": "| `wal.sync` | `wal.old` | `wal.read` |",
    "packages/wal/src/a.ts": [
      'meter.counter({ name: "wal.metric" }); tracer.startSpan("wal.sync", { "wal.new": 1 });',
      `(operation: "read" | "write") => tracer.startSpan(\`wal.\${operation}\`);`,
    ].join("\n"),
    "packages/wal/src/b.ts": 'logger.info("opened", { "wal.offset": 1 });',
  });
  assert.deepEqual(spanListProblems(repository, "spans.md"), [
    "spans.md: lacks wal.new of packages/wal/src/a.ts",
    "spans.md: lacks wal.write of packages/wal/src/a.ts",
    "spans.md: lists wal.old, which the source lacks",
  ]);
});
