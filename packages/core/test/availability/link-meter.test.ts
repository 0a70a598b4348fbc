import { expect, it } from "vitest";
import { LinkMeter } from "../../src/availability/link-meter.js";

it.each([
  [200, true],
  [700, false],
])("a link with a round trip of %i ms every second is only slightly slow: %s", (stallMs, isSlightlySlow) => {
  const meter = new LinkMeter({
    heartbeatMs: 100,
    electionTicks: 10,
    electionMs: 1000,
    periodMs: 1000,
    requestTimeoutMs: 7000,
  });
  for (const [second, roundTripMs] of [0, stallMs, stallMs, stallMs, stallMs, stallMs].entries()) {
    const { number } = meter.sending(1000 * second, { wantsReply: true });
    for (let ms = 0; ms < 1000; ms += 100) {
      if (ms === roundTripMs)
        meter.received({ number, acknowledged: number, heldMs: 0 }, 1000 * second + ms, { isBusy: false });
      meter.ticked({ isLeader: false });
    }
  }
  expect([meter.grade, meter.isSlightlySlow]).toEqual(["slow", isSlightlySlow]);
});
