import { afterEach, expect, it } from "vitest";
import { mustOpen, removeScratch } from "./support/open.js";
import { everything, put, revision } from "./support/write.js";

afterEach(removeScratch);

it.each([
  { sort: { order: "descend", target: "key" }, limit: 1 },
  { minMod: revision(100) },
  { keysOnly: true, sort: { order: "ascend", target: "value" } },
] as const)("never passes off a range that `bytesMax` has cut as a whole one: %j", async (options) => {
  const mvcc = mustOpen();
  for (let i = 100; i < 200; i++) put(mvcc, `k${i}`, "v".repeat(100));
  const whole = mvcc.range({ range: everything, ...options });
  const bounded = mvcc.range({ range: everything, ...options, bytesMax: 1000 });
  expect(bounded.count).toBe(100);
  const isCut = Buffer.concat(bounded.records).length >= 1000;
  expect(bounded).toEqual(isCut ? { ...bounded, more: true } : whole);
  await mvcc.close();
});
