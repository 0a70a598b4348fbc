import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readRereadable } from "../src/rereadable.js";

it("reads a file each time, and each of the last 64 pipes once", () => {
  const cwd = mkdtempSync(join(tmpdir(), "quorate-pipes-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const pipes = Array.from({ length: 65 }, (_, index) => `${index}`);
  execFileSync("mkfifo", pipes, { cwd });
  writeFileSync(join(cwd, "file"), "");
  let reads = 0;
  const read = (name: string) => readRereadable(join(cwd, name), () => Uint8Array.of(++reads))[0];
  expect(["file", "file", "0", "0"].map(read)).toEqual([1, 2, 3, 3]);
  pipes.forEach(read);
  expect(["1", "0"].map(read)).toEqual([4, 68]);
});
