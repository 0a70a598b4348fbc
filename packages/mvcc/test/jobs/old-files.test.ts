import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, it } from "vitest";
import { freedStepBytes } from "../../src/body/file/free-in-steps.js";
import { OldFiles } from "../../src/jobs/old-files.js";

const large = 10 * freedStepBytes;

it.each([
  ["does not wait for a large file on a disk with ample space", [large], 2 * large, false],
  ["waits on a disk with less space", [large], 2 * large - 1, true],
  ["waits when the free space is unknown", [large], undefined, true],
  ["waits for a small file", [freedStepBytes], 2 * large, true],
  ["counts all files that are not freed yet", [large, large], 2 * large, true],
])("%s", async (_, sizes, freeBytes, waits) => {
  const files = new OldFiles();
  const first = Promise.withResolvers<void>();
  files.add(100 * large, Promise.resolve());
  await nextTurn();
  for (const bytes of sizes) files.add(bytes, first.promise);
  let isWaiting = true;
  const waiting = files.waitIfNeeded(async () => freeBytes).then(() => (isWaiting = false));
  await nextTurn();
  expect(isWaiting).toBe(waits);
  first.resolve();
  await waiting;
});
