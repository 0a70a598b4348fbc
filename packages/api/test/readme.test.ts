import { readFileSync } from "node:fs";
import { expect, it, vi } from "vitest";

it("compiles and runs the README's example", async () => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8");
  expect(read("../README.md")).toContain(`\`\`\`ts\n${read("./readme-example.ts")}\`\`\``);
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  await import("./readme-example.js");
  expect(log.mock.calls).toEqual([[403, "etcdserver: permission denied"]]);
});
