import { readFileSync } from "node:fs";
import { afterEach, expect, it, vi } from "vitest";
import { measureBlocked } from "../src/backend/threads/blocked-time.js";

vi.mock("node:fs", () => ({ readFileSync: vi.fn() }));
afterEach(() => vi.restoreAllMocks());

it.each([
  ["a slow disk", ["1000000 0 1", "3000000 1000000 9"], 47],
  ["busy CPUs", ["1000000 0 1", "13000000 40000000 9"], 0],
  ["a system without the counters", [], 50],
])("tells how much of 50 ms was spent blocked, with %s", (_, counters: string[], expectedMs) => {
  vi.mocked(readFileSync).mockImplementation(() => counters.shift() ?? expect.unreachable("no such file"));
  vi.spyOn(performance, "now").mockReturnValueOnce(100).mockReturnValueOnce(150);
  expect(measureBlocked()()).toBe(expectedMs);
});
