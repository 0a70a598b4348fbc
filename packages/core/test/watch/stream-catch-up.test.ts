import type { Clock } from "@quorate/common";
import type { Change, WatchHub, WatchSink } from "@quorate/mvcc";
import { describe, expect, it } from "vitest";
import type { Flow } from "../../src/schedule/flows.js";
import type { Scheduler, Task } from "../../src/schedule/scheduler.js";
import { StreamCatchUp } from "../../src/watch/stream-catch-up.js";

/** A stream that never catches up, after its first turn. Its client has room for `roomSteps` in each turn. */
function laggingStream(roomSteps = Number.POSITIVE_INFINITY) {
  const tasks: Task[] = [];
  let steps = 0;
  const watchHub = { advanceSink: () => ++steps && "more" } as unknown as WatchHub<unknown>;
  const scheduler = { enqueue: (_: string, task: Task) => tasks.push(task) } as unknown as Scheduler;
  const catchUp = new StreamCatchUp({ watchHub, scheduler, stepBytes: () => undefined }, { clock: {} as Clock });
  const sink = {
    get isFull() {
      return steps >= roomSteps;
    },
  } as WatchSink<unknown>;
  const stepsAfter = (puts: number, valueBytes: number): number => {
    catchUp.applied(Array.from({ length: puts }, () => ({ valueBytes }) as Change));
    steps = 0;
    tasks.shift()?.run();
    return steps;
  };
  catchUp.wake({ flow: {} as Flow, request: undefined, sink });
  stepsAfter(0, 0);
  return stepsAfter;
}

describe("a catch-up turn of a lagging watch stream", () => {
  it("has more steps the more was applied since its last turn, up to four", () => {
    const stepsAfter = laggingStream();
    expect(stepsAfter(20, 256)).toBe(1);
    expect(stepsAfter(3, 200_000)).toBe(3);
    expect(stepsAfter(0, 0)).toBe(1);
    expect(stepsAfter(1000, 256)).toBe(2);
    expect(stepsAfter(100, 200_000)).toBe(4);
  });

  it("ends when the client's buffer is full", () => {
    expect(laggingStream(2)(100, 200_000)).toBe(2);
  });
});
