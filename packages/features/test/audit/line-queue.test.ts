import { silentLogger } from "@quorate/common";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { expect, test } from "vitest";
import { LineQueue, queuedMax } from "../../src/audit/line-queue.js";

const firstSeed = Number(process.env.SEED ?? 1);

test("whatever the disk does, each line is written once and in order, or is counted as dropped", async () => {
  const causes = new Set<unknown>();
  for (let seed = firstSeed; seed < firstSeed + 4; seed++) {
    const random = new SimulatedRandom(seed);
    const clock = new SimulatedClock();
    const written: { id?: number; event?: string; lines?: number }[] = [];
    let isFaulty = true;
    const append = async (text: string): Promise<void> => {
      expect(text.length).toBeLessThan(queuedMax + 1000);
      const delayMs = isFaulty ? random.pick([0, 5, 5, 3000]) : 0;
      await new Promise<void>((resolve) => clock.after(delayMs, resolve));
      if (isFaulty && random.chance(0.4)) throw new Error("no space left on device");
      for (const line of text.split("\n").slice(0, -1)) written.push(JSON.parse(line.replace(/,"padding".*/, "}")));
    };
    const logger = { ...silentLogger, warn: (_: string, fields = {}) => causes.add(Reflect.get(fields, "error")) };
    const queue = new LineQueue("one", { clock, logger, file: { append } });
    const count = 200;
    for (let id = 0; id < count; id++) {
      queue.add(clock.wallMs(), { id, padding: random.chance(0.1) ? "-".repeat(queuedMax / 4) : "" });
      await clock.advance(random.pick([0, 0, 10, 300]));
    }
    isFaulty = false;
    // The report of the dropped lines must not wait for another request.
    await clock.advance(10_000);
    const ids = written.flatMap(({ id }) => id ?? []);
    const dropped = written.reduce((sum, { lines = 0 }) => sum + lines, 0);
    expect(ids, `SEED=${seed}`).toEqual([...new Set(ids)].toSorted((a, b) => a - b));
    expect(queue.totals, `SEED=${seed}`).toEqual({ written: ids.length, dropped });
    expect(ids.length + dropped, `SEED=${seed}`).toBe(count);
    expect([written[0]?.event, clock.timerCount], `SEED=${seed}`).toEqual(["start", 0]);
  }
  expect(causes).toEqual(new Set(["no space left on device", "the disk is too slow"]));
});
