import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it } from "node:test";
import { freezeTypes } from "../freeze-types.ts";

// A type at its release, and today.
const breaking = {
  NewMethod: ["{ a(): void }", "{ a(): void; b(): void }"],
  NowRequired: ["{ a?: 1 }", "{ a: 1 }"],
  NowOptional: ["{ a: 1 }", "{ a?: 1 }"],
  RemovedOption: ["{ a?: 1; b?: 1 }", "{ a?: 1 }"],
  NarrowerParameter: ["{ a(x: 1 | 2): void }", "{ a(x: 1): void }"],
  WiderResult: ["{ a(): 1 }", "{ a(): 1 | 2 }"],
  RemovedCase: ['"a" | "b"', '"a"'],
  ChangedCase: ['{ kind: "a"; x: 1 } | { kind: "b" }', '{ kind: "a" } | { kind: "b" }'],
  UnexportedPart: ["{ a: Part }", "{ a: Part }"],
  Derived: ["Required<NewOption>", "Required<NewOption>"],
};
const compatible = {
  NewOption: ["{ a?: 1 }", "{ a?: 1; b?: 1 }"],
  NewParameter: ["{ a?<T>(x: T): T }", "{ a?<T>(x: T, y?: 1): T }"],
  NewCase: ['{ kind: "a" } | { kind: "b" }', '{ kind: "a" } | { kind: "b" } | { kind: "c" }'],
  UsesClass: ["{ a: Nominal }", "{ a: Nominal }"],
};

it("the comparison reports each kind of breaking change, and no compatible one", (test) => {
  const root = mkdtempSync(join(tmpdir(), "released-"));
  test.after(() => rmSync(root, { recursive: true }));
  const write = (age, part) => {
    const types = Object.entries({ ...breaking, ...compatible }).map(
      ([name, texts]) => `export type ${name} = ${texts[age]};`,
    );
    writeFileSync(join(root, "index.ts"), ["export class Nominal { #a = 1 }", part, ...types].join("\n"));
  };
  write(0, "interface Part { a: 1 }");
  const frozen = freezeTypes(root, "1.0.0", { demo: { specifier: "../index.js", entry: "index.ts" } });
  write(1, "interface Part { a: 1; b: 1 }");
  mkdirSync(join(root, "types"));
  writeFileSync(join(root, "types/old.ts"), frozen);
  copyFileSync(join(import.meta.dirname, "../../../tests/released/compatible.ts"), join(root, "compatible.ts"));

  const tsc = join(import.meta.dirname, "../../../node_modules/.bin/tsc");
  const { stdout } = spawnSync(tsc, "--strict --noEmit --pretty false --lib es5 types/old.ts".split(" "), {
    cwd: root,
    encoding: "utf8",
  });
  const lines = [...stdout.matchAll(/^\S+\((\d+),/gm)].map(([, line]) => frozen.split("\n")[line - 1]);
  assert.deepEqual([...new Set(lines.map((line) => /demo\.(\w+)/.exec(line)?.[1]))], Object.keys(breaking));
});
