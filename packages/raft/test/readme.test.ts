import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";

it("the example in README.md is the one that is compiled and run here", async () => {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const example = readFileSync(new URL("./readme-example.ts", import.meta.url), "utf8");
  const fence = /```ts\n([\s\S]*?)```/.exec(readme)?.[1];
  expect(example).toBe(fence?.replace('"@quorate/raft"', '"../src/index.js"'));

  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-example.js");
  expect(log.mock.calls).toEqual([
    ["added at 2:", 5],
    ["read at 3:", 5],
    ["member 4 has", 5, "and knows the voters", "1 2 3 4"],
  ]);
});
