import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8");

it("the example in the README is the one that is compiled and run here", async () => {
  expect(read("../README.md")).toContain(read("./readme-example.ts").replace("../src/index.js", "@quorate/deployment"));

  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-example.js");
  expect(log.mock.calls).toEqual([["m1", 0]]);
});
