import { expect, it } from "vitest";
import { collectGarbage } from "../src/index.js";

it("returns the pages of a heap that has shrunk to the system", () => {
  const objects = Array.from({ length: 3000 }, () => Array.from({ length: 1000 }, (_, i) => ({ i })));
  const peakBytes = process.memoryUsage.rss();
  objects.length = 0;
  collectGarbage("all-and-shrink");
  expect(peakBytes - process.memoryUsage.rss()).toBeGreaterThan(60 << 20);
});
