import { expect, it } from "vitest";
import { compilerPause } from "../../src/process/compiler-pause.js";

it.each([
  ["a list on two cores", { millicores: 2000, otherCpuMs: 900, entries: 200, seconds: 10 }, ["1 true", "11 false"]],
  ["a list that never ends", { millicores: 2000, otherCpuMs: 900, entries: 0, seconds: 99 }, ["1 true", "31 false"]],
  ["a list on four cores", { millicores: 4000, otherCpuMs: 1800, entries: 200, seconds: 10 }, []],
  ["many writes", { millicores: 2000, otherCpuMs: 900, entries: 5000, seconds: 10 }, []],
  ["a light load under a limit", { millicores: 200, otherCpuMs: 50, entries: 20, seconds: 10 }, []],
])("decides whether the compiler pauses during %s", (_, { millicores, otherCpuMs, entries, seconds }, expected) => {
  const changes: string[] = [];
  let second = 0;
  const measured = compilerPause(millicores, (isPaused) => changes.push(`${second} ${isPaused}`));
  while (++second < 99) measured({ elapsedMs: 1000, entries, otherCpuMs: second <= seconds ? otherCpuMs : 0 });
  expect(changes).toEqual(expected);
});

it("does not resume only because the compiler's own work has ended", () => {
  let isPaused = false;
  const measured = compilerPause(2000, (next) => {
    isPaused = next;
  });
  const states = [400, 900, 400, 200, 400].map((otherCpuMs) => {
    measured({ elapsedMs: 1000, entries: 0, otherCpuMs });
    return isPaused;
  });
  expect(states).toEqual([false, true, true, false, false]);
});
