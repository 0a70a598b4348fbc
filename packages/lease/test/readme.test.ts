import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";

const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
const fences = [...readme.matchAll(/```ts\n([\s\S]*?)```/g)].map(([, fence]) => fence);

it("the first example in the README is short, has no casts, and runs", async () => {
  const example = readFileSync(new URL("./readme-first-example.ts", import.meta.url), "utf8");
  expect(example).toBe(fences[0]?.replace('"@quorate/lease"', '"../src/index.js"'));
  expect(example.trim().split("\n").length).toBeLessThan(20);
  expect(example).not.toContain(" as ");

  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-first-example.js");
  await expect.poll(() => log.mock.calls).toEqual([["expired", ["sessions/ann"]]]);
});

it("the second example in the README is the one that is compiled and run here", async () => {
  const example = readFileSync(new URL("./readme-example.ts", import.meta.url), "utf8");
  expect(example).toBe(fences[1]?.replace('"@quorate/lease"', '"../src/index.js"'));

  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-example.js");
  expect(log.mock.calls).toEqual([
    ["keys:", ["sessions/ann"]],
    ["renewed for", 2],
    ["renewed by the isolated leader for", undefined],
    ["expired early:", false],
  ]);
});
