import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { expect, it, onTestFinished, vi } from "vitest";
import { removeScratch, scratchDirectory } from "./support/open.js";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
const fences = [...readme.matchAll(/```ts\n([\s\S]*?)```/g)].map(([, fence]) => fence);

it("the first example in the README compiles, and runs in an empty directory", () => {
  const example = readFileSync(new URL("./readme-first-example.ts", import.meta.url), "utf8");
  expect(example).toBe(fences[0]?.replace('"@quorate/mvcc"', '"../src/index.js"'));
  const cwd = scratchDirectory();
  onTestFinished(removeScratch);
  const built = new URL("../dist/index.js", import.meta.url).href;
  writeFileSync(`${cwd}/example.mjs`, example.replace("../src/index.js", built));
  const output = execFileSync(process.execPath, ["example.mjs"], { cwd, encoding: "utf8" });
  expect(output).toBe("red was green\nfruit/apple red\nfruit/pear yellow\n");
});

it("the second example in the README is the one that is compiled and run here", async () => {
  const example = readFileSync(new URL("./readme-example.ts", import.meta.url), "utf8");
  expect(example).toBe(fences[1]?.replace('"@quorate/mvcc"', '"../src/index.js"'));

  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-example.js");
  expect(log.mock.calls).toEqual([
    ["revision", 2, "changes", 2],
    ["now", 1],
    ["before", "green"],
    ["since", "put fruit/apple,put fruit/pear,delete fruit/pear"],
    ["durable", 2],
  ]);
});
