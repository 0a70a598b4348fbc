import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { createMetricsHandler } from "../../../src/serving/http/http-handler.js";
import { DeferredMemberView } from "../../../src/serving/http/deferred-member-view.js";
import type { MemberView } from "../../../src/serving/http/member-view.js";
import { buildPorts } from "./fake-member.js";

describe("a probe that arrives before the member has opened its data", () => {
  function probe() {
    const clock = new SimulatedClock();
    const view = new DeferredMemberView({ serverVersion: "3.7.1", waitMs: 7000 }, { clock });
    return { clock, view, result: view.serializableRead(new AbortController().signal) };
  }

  it("gets the member's answer", async () => {
    const { clock, view, result } = probe();
    await clock.advance(6999);
    view.attach({ serializableRead: async () => undefined } as unknown as MemberView);
    expect(await result).toBeUndefined();
  });

  it("fails when the start takes too long", async () => {
    const { clock, result } = probe();
    await clock.advance(7000);
    expect(await result).toBe("etcdserver: not started");
  });
});

describe("a probe of a member whose client ports are closed", () => {
  function probe(hasLeader: boolean) {
    const clock = new SimulatedClock();
    const view = new DeferredMemberView({ serverVersion: "3.7.1", waitMs: 7000 }, { clock });
    const read = async () => undefined;
    const member = { hasLeader: () => hasLeader, alarms: () => [], isLearner: () => false, isDiskFull: () => false };
    view.attach({ ...member, serializableRead: read, linearizableRead: read } as unknown as MemberView);
    const pages = createMetricsHandler(buildPorts(view));
    const statusOf = async (target: string) =>
      (await pages(new Request(`http://localhost${target}`), { method: "GET", target } as never)).status;
    return { clock, view, statusOf };
  }
  const readiness = [
    "/readyz",
    "/readyz?exclude=linearizable_read",
    "/readyz/linearizable_read",
    "/readyz/serializable_read",
    "/health",
  ];
  const liveness = ["/livez", "/health?serializable=true"];

  it.each(readiness)("%s fails until they open, and again when the member stops", async (target) => {
    const { clock, view, statusOf } = probe(true);
    const early = statusOf(target);
    await clock.advance(1);
    await clock.advance(7000);
    expect(await early).toBe(503);
    const waiting = statusOf(target);
    await clock.advance(2500);
    view.clientPortsOpened();
    expect(await waiting).toBe(200);
    view.stopping();
    expect(await statusOf(target)).toBe(503);
  });

  it.each(liveness)("%s passes at once", async (target) => {
    expect(await probe(true).statusOf(target)).toBe(200);
  });

  it("fails a check for serializable reads while clients are diverted", async () => {
    const { view, statusOf } = probe(true);
    const statuses = () => Promise.all(["/readyz/serializable_read", "/livez"].map(statusOf));
    view.clientPortsOpened();
    view.divert(true);
    expect(await statuses()).toEqual([503, 200]);
    view.divert(false);
    expect(await statuses()).toEqual([200, 200]);
  });

  it("lets the first pod of a new cluster pass a check that needs no quorum", async () => {
    expect(await probe(false).statusOf("/readyz?exclude=linearizable_read")).toBe(200);
  });
});
