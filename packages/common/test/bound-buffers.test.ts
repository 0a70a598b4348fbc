import { expect, it } from "vitest";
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
