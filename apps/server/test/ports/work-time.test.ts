import { expect, it, vi } from "vitest";
import { measureWorkTime } from "../../src/ports/work-time.js";

it("counts CPU time and disk reads, but not the time in which the thread could not run", () => {
  const usage = { cpuMs: 0, blocksRead: 0 };
  const read = vi.fn(() => ({ ...usage }));
  const workTime = measureWorkTime(read);
  let nowMs = 0;
  const work = (cpuMs: number, waitMs = 0): number => {
    usage.cpuMs += cpuMs;
    nowMs += cpuMs + waitMs;
    return workTime(cpuMs + waitMs, nowMs);
  };
  expect([work(30), work(0.5), work(2, 90)]).toEqual([30, 0.5, 2]);
  usage.blocksRead += 8;
  expect(work(2, 20)).toBe(22);
  read.mockClear();
  for (let i = 0; i < 640; i++) work(1 / 16);
  expect(read).toHaveBeenCalledTimes(10);
});
