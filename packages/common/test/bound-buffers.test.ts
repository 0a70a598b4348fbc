import { expect, it } from "vitest";
import { collectGarbage } from "../src/index.js";
import { bufferBound } from "../src/internal.js";

const mebibyte = 2 ** 20;

it("keeps the unused buffers of a thread far below what V8 allows", () => {
  const bound = bufferBound("young");
  const before = process.memoryUsage().arrayBuffers;
  let peak = 0;
  for (let i = 0; i < 400; i++) {
    Buffer.allocUnsafeSlow(mebibyte / 2);
    bound(4 * mebibyte);
    peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
  }
  expect(peak).toBeLessThan(16 * mebibyte);
});

it("returns by how much the buffers may still grow", () => {
  const bound = bufferBound("young");
  collectGarbage("all");
  collectGarbage("all"); // This waits until the buffers of the first are freed.
  expect(bound(8 * mebibyte)).toBe(8 * mebibyte);
  const kept = [Buffer.allocUnsafeSlow(3 * mebibyte)];
  expect(bound(8 * mebibyte) / mebibyte).toBeCloseTo(5, 0);
  kept.push(Buffer.allocUnsafeSlow(6 * mebibyte));
  expect(bound(8 * mebibyte)).toBe(8 * mebibyte);
  expect(kept).toHaveLength(2);
});
