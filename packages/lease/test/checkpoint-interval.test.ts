import type { LeaseId, LogIndex } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { Lessor } from "../src/index.js";

const idOf = (number: number): LeaseId => BigInt(number) as LeaseId;

/** A primary that has `count` leases since time 0. */
function primary(ttlSeconds: number, count = 1): Lessor {
  const lessor = new Lessor({ checkpointIntervalMinSeconds: 5, spreadFrom: Number.POSITIVE_INFINITY });
  for (let id = 1; id <= count; id++) lessor.grant({ id: idOf(id), ttlSeconds, grantedAt: 1 as LogIndex }, 0);
  lessor.promote(0, 0);
  return lessor;
}

function nextCheckpointSeconds(lessor: Lessor, fromSeconds = 0): number {
  let seconds = fromSeconds;
  while (!lessor.hasWork(seconds * 1000)) seconds++;
  return seconds;
}

describe("the first checkpoint", () => {
  it.each([
    { ttl: 60, count: 1, seconds: 5 },
    { ttl: 600, count: 1, seconds: 30 },
    { ttl: 86_400, count: 1, seconds: 300 },
    { ttl: 60, count: 4000, seconds: 20 },
  ])("is due after $seconds s with $count leases of $ttl s", ({ ttl, count, seconds }) => {
    expect(nextCheckpointSeconds(primary(ttl, count))).toBe(seconds);
  });

  it("waits for the holder's longest silence, and the second one does not", () => {
    const lessor = primary(60);
    lessor.renew(idOf(1), 20_000);
    lessor.renew(idOf(1), 30_000);
    expect(nextCheckpointSeconds(lessor, 30)).toBe(55);
    expect(lessor.tick(55_000).checkpoints).toEqual([{ id: 1n, remainingTtlSeconds: 35 }]);
    lessor.checkpoint(idOf(1), 35);
    expect(nextCheckpointSeconds(lessor, 55)).toBe(60);
  });
});

describe("a limited checkpoint of all leases", () => {
  it("takes those that have aged most", () => {
    const lessor = primary(60, 3);
    lessor.renew(idOf(1), 2000);
    expect(lessor.checkpointAll(4000, 2).flatMap((batch) => batch.map(({ id }) => id))).toEqual([2n, 3n]);
  });
});
