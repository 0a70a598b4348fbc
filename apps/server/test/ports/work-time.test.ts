import { expect, it, vi } from "vitest";
import { measureWorkTime } from "../../src/ports/work-time.js";

function measured() {
  const usage = { cpuMs: 0, blocksRead: 0 };
  let latest = { ...usage };
  const tick = () => (latest = { ...usage });
  const read = vi.fn(tick);
  const workTime = measureWorkTime({ read, latest: () => latest });
  const work = (cpuMs: number, waitMs = 0): number => {
    usage.cpuMs += cpuMs;
    return workTime(cpuMs + waitMs);
  };
  return { usage, read, tick, work };
}

it("counts CPU time and disk reads, but not the time in which the thread could not run", () => {
  const { usage, read, work } = measured();
  expect([work(30), work(0.5), work(2, 90)]).toEqual([30, 0.5, 2]);
  usage.blocksRead += 8;
  expect(work(2, 20)).toBe(22);
  read.mockClear();
  for (let i = 0; i < 640; i++) work(1 / 16);
  expect(read).toHaveBeenCalledTimes(10);
});

it("reads nothing under a light load, and measures a long task from the last tick", () => {
  const { usage, read, tick, work } = measured();
  for (let i = 0; i < 100; i++) {
    for (let request = 0; request < 3; request++) work(0.5);
    usage.cpuMs += 1;
    tick();
  }
  expect(read).not.toHaveBeenCalled();
  expect(work(2, 90)).toBe(2);
});
