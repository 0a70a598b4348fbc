import { describe, expect, it } from "vitest";
import { buildPrimary, grant, leaseId } from "./build.js";

describe("the time by which leases age", () => {
  it("stands still between suspend and resume", () => {
    const lessor = buildPrimary();
    grant(lessor, 1, { ttl: 10 });
    lessor.suspend(4000);
    expect(lessor.tick(50_000).expired).toEqual([]);
    lessor.resume(60_000);
    expect(lessor.timeToLive(leaseId(1), 60_000)?.remainingSeconds).toBe(6);
    expect([lessor.hasWork(65_999), lessor.hasWork(66_000)]).toEqual([false, true]);
    expect(lessor.tick(66_000).expired).toEqual([1n]);
  });

  it("does not revive a lease whose expiry was handed out before the suspension", () => {
    const lessor = buildPrimary();
    grant(lessor, 1, { ttl: 10 });
    expect(lessor.tick(10_000).expired).toEqual([1n]);
    lessor.suspend(10_000);
    lessor.resume(60_000);
    expect(lessor.renew(leaseId(1), 60_000)).toEqual({ kind: "pending" });
  });

  it("skips a pause of the process, but gives a lease that is granted after it nothing extra", () => {
    const lessor = buildPrimary({ gapMaxMs: 1500 });
    grant(lessor, 1, { ttl: 10 });
    lessor.tick(1000);
    grant(lessor, 2, { ttl: 10, at: 500_000 });
    expect([1, 2].map((id) => lessor.timeToLive(leaseId(id), 500_000)?.remainingSeconds)).toEqual([9, 10]);
  });
});
