import { expect, it, vi } from "vitest";
import { PathCheck } from "../../src/peers/path-check.js";
import { ManualClock } from "../support/manual-clock.js";
import { settle } from "../support/recorder.js";

function build() {
  const [clock, onRecovered] = [new ManualClock(), vi.fn()];
  const attempts: (PromiseWithResolvers<void> & { signal: AbortSignal })[] = [];
  const dial = (signal: AbortSignal): Promise<void> => {
    const attempt = { ...Promise.withResolvers<void>(), signal };
    attempts.push(attempt);
    return attempt.promise;
  };
  const check = new PathCheck({ dial, onRecovered }, { clock });
  const runAfter = (ms: number): number => {
    clock.advance(ms);
    void check.run();
    return attempts.length;
  };
  return { check, clock, attempts, runAfter, returned: onRecovered.mock.calls };
}

it("dials every 300 ms, gives each attempt 900 ms, and rests for two seconds after a success", async () => {
  const { attempts, runAfter, returned, clock } = build();
  expect([0, 299, 1, 599].map(runAfter)).toEqual([1, 1, 2, 3]);
  clock.advance(1);
  expect(attempts.map(({ signal }) => signal.aborted)).toEqual([true, false, false]);
  attempts[0]?.reject(new Error("aborted"));
  await settle();
  for (const place of [1, 2]) attempts[place]?.resolve();
  await settle();
  expect([returned, attempts[2]?.signal.aborted, clock.pending]).toEqual([[[600]], true, 0]);
  expect([1999, 1].map(runAfter)).toEqual([3, 4]);
});

it.each([
  [1200, false, 1],
  [1201, false, 0],
  [300, true, 0],
])("counts a success %i ms after a failure (cancelled: %s) as %i returns", async (ms, isCancelled, count) => {
  const { check, attempts, runAfter, returned } = build();
  runAfter(0);
  attempts[0]?.reject(new Error("refused"));
  await settle();
  if (isCancelled) check.cancel();
  runAfter(ms);
  attempts[1]?.resolve();
  await settle();
  expect(returned).toHaveLength(count);
});
