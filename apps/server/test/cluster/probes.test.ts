import type { HttpCall } from "@quorate/transport/internal";
import { expect, it } from "vitest";
import { createMetricsHandler } from "../../src/api/http/http-handler.js";
import { monitoringCalls } from "../../src/api/http/monitoring-calls.js";
import { createMemberView } from "../../src/api/http/running-member-view.js";
import { buildPorts } from "../api/http/fake-member.js";
import { clusters } from "../support/clusters.js";

const mustStart = clusters();

it("answers probes alike with and without Fetch, before and after the quorum is lost", async () => {
  const harness = await mustStart();
  const { cluster } = harness;
  const leader = await harness.led();
  const view = createMemberView(
    harness.member(leader),
    { server: "", storage: "" },
    { clock: cluster.clock, onProbed() {} },
  );
  const ports = buildPorts(view);
  const probe = async (target: string): Promise<number> => {
    const direct = Promise.withResolvers<[number, string]>();
    const respond = (status: number, _: unknown, body: string) => direct.resolve([status, String(Buffer.from(body))]);
    const call = { info: { method: "GET", target }, headers: [], onGone() {}, answer: respond } as unknown as HttpCall;
    expect(monitoringCalls(ports).handle(call)).toBe(true);
    const fetched = createMetricsHandler(ports)(new Request(`http://localhost${target}`), call.info);
    const [page, response] = await cluster.finished(Promise.all([direct.promise, fetched]));
    expect(page).toEqual([response.status, await response.text()]);
    return response.status;
  };
  expect([await probe("/livez"), await probe("/readyz?verbose")]).toEqual([200, 200]);
  for (const id of cluster.running) if (id !== leader) cluster.crash(id, "process");
  await cluster.advance(5000);
  expect([await probe("/livez"), await probe("/readyz?verbose")]).toEqual([200, 503]);
});
