import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { after, describe, it } from "node:test";
import { renderReference } from "../../docs/library-api/render.ts";
import { brokenLinks } from "../../docs/links.ts";
import { parsePage } from "../../docs/parse-page.ts";
import { openRepository } from "../../docs/repository.ts";
import { libraries, manifestOf, product, root, stage } from "../pack-packages.ts";
import { pagesOf } from "../package-pages.ts";

const work = mkdtempSync(join(tmpdir(), "stage-"));
after(() => rmSync(work, { recursive: true }));

describe("a packed package", () => {
  for (const name of libraries) {
    it(`${name} has working links, and a reference with every export`, async () => {
      const files = openRepository(stage(name, join(work, name)));
      // Only links count: code may name pages of the repository.
      const isLink = (problem) => {
        const [path, link] = problem.split(": ");
        return path.endsWith(".md") && parsePage(files.read(path)).links.includes(link);
      };
      assert.deepEqual(brokenLinks(files).filter(isLink), []);
      assert.ok(parsePage(files.read("README.md")).links.includes("API.md"));
      const reference = files.read("API.md");
      const exported = Object.keys(await import(join(root, "packages", name, "dist/index.js")));
      assert.deepEqual(
        exported.filter((one) => !reference.includes(`\`${one}\``)),
        [],
      );
    });
  }

  it("quorate ships what its README links to", () => {
    const shipped = [...manifestOf(product).files.filter((one) => !one.startsWith("!")), "LICENSE"];
    const holds = (one, path) =>
      path === one || path.startsWith(`${one}/`) || posix.matchesGlob(`${path}/README.md`, one);
    const paths = parsePage(readFileSync(join(root, "README.md"), "utf8"))
      .links.filter((link) => !/^(https?:|#)/.test(link))
      .map((link) => posix.normalize(link.split("#")[0]));
    assert.deepEqual(
      paths.filter((path) => !shipped.some((one) => holds(one, path))),
      [],
    );
  });
});

it("copies what a README links to, and unlinks what those pages link to", () => {
  const texts = {
    "packages/a/README.md":
      "[`g`](../../guide/g.md#x) [e](../../examples/e) [s](src/s.ts) `[c](../c.md)` [w](https://w.test)",
    "packages/a/src/s.ts": "",
    "guide/g.md": "[a](../packages/a) [far](far.md#y) ![picture](p.png)",
    "guide/far.md": "",
    "examples/e/main.ts": "",
  };
  const pages = pagesOf({ paths: Object.keys(texts), read: (path) => texts[path] }, "packages/a", ["README.md", "src"]);
  assert.deepEqual(Object.fromEntries(pages), {
    "README.md": {
      text: "[`g`](repository/guide/g.md#x) [e](repository/examples/e) [s](src/s.ts) `[c](../c.md)` [w](https://w.test)",
    },
    "repository/guide/g.md": {
      text: "[a](../../README.md) far (`guide/far.md` in the repository) picture (`guide/p.png` in the repository)",
    },
    "repository/examples/e/main.ts": { copyOf: "examples/e/main.ts" },
  });
});

it("shows options as a table, follows supporting types, and hides what is internal", () => {
  writeFileSync(join(work, "index.d.ts"), 'export { Store as Db, type Options } from "./store.js";');
  writeFileSync(
    join(work, "store.d.ts"),
    `type Mode = "a" | "b";
    type Secret = string;
    export type Options = Readonly<{ /** Größe. Default 5. */ size?: number | undefined; mode: Mode }>;
    export declare class Store {
      #private;
      private hidden;
      /** @internal */
      constructor(secret: Secret);
      /** Opens it. @throws when closed. */
      open(options: Options): void;
    }`,
  );
  const page = renderReference("demo", join(work, "index.d.ts"));
  for (const part of [
    "| `` size?: number \\| undefined `` | Größe. Default 5. |",
    "| `` open(options: Options): void `` | Opens it.<br>**Throws:** when closed. |",
    "### Db",
    "See [`Mode`](#api-mode).",
    'type Mode = "a" | "b";',
  ]) {
    assert.ok(page.includes(part), `${part} is missing from\n${page}`);
  }
  assert.doesNotMatch(page, /Secret|hidden|#private/);
});

it("puts the main exports first, and marks the others as advanced", () => {
  const file = join(work, "ranked.d.ts");
  writeFileSync(file, "export declare function fast(): void; export declare function open(): Db; export type Db = 1;");
  const headings = renderReference("demo", file, ["open", "Db"]).match(/^##.*/gm);
  assert.deepEqual(headings, ["## Main API", "### open", "### Db", "## Advanced functions", "### fast"]);
  assert.throws(() => renderReference("demo", file, ["gone"]), /gone has no declaration/);
});
