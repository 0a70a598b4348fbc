import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { LateView } from "../../src/http/late-view.js";
import type { MemberView } from "../../src/http/member-view.js";

describe("a probe that arrives before the member has opened its data", () => {
  function probe() {
    const clock = new SimulatedClock();
    const view = new LateView({ serverVersion: "3.7.1", waitMs: 7000 }, { clock });
    return { clock, view, result: view.serializableRead(new AbortController().signal) };
  }

  it("gets the member's answer", async () => {
    const { clock, view, result } = probe();
    await clock.advance(6999);
    view.open({ serializableRead: async () => undefined } as unknown as MemberView);
    expect(await result).toBeUndefined();
  });

  it("fails when the start takes too long", async () => {
    const { clock, result } = probe();
    await clock.advance(7000);
    expect(await result).toBe("etcdserver: not started");
  });
});
