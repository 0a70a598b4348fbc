import { MvccError } from "@quorate/mvcc";
import type { HttpCall } from "@quorate/transport/internal";
import { expect, it } from "vitest";
import { createClientHandler, createMetricsHandler } from "../../src/serving/http/http-handler.js";
import { monitoringCalls } from "../../src/serving/http/monitoring-calls.js";
import { createMemberView } from "../../src/serving/http/running-member-view.js";
import { ask, buildPorts } from "../serving/http/fake-member.js";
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

it("reports readiness for serializable reads on the client port only while it serves them", async () => {
  const harness = await mustStart();
  const { cluster } = harness;
  const at = await harness.led();
  const others = harness.founders.filter((id) => id !== at);
  const access = { corsOrigins: [], hostWhitelist: ["*"], authenticatesByCertificate: false };
  const policy = { ...access, isPprofOn: false, isGatewayOn: false, console: "off" } as const;
  const observe = async () => {
    const options = { clock: cluster.clock, onProbed() {} };
    const ports = buildPorts(createMemberView(harness.member(at), { server: "", storage: "" }, options));
    const [client, metrics] = [createClientHandler(policy, ports), createMetricsHandler(ports)];
    const passes = async (handler: typeof client, target: string) =>
      (await cluster.finished(ask(handler, { target }))).ok;
    const serves = "ok" in (await harness.ask(at, "KV/Range", { key: "a", serializable: true }));
    for (const target of ["/readyz?exclude=linearizable_read", "/readyz/serializable_read"])
      expect([target, await passes(client, target)]).toEqual([target, serves]);
    for (const target of ["/livez", "/health?serializable=true"]) expect(await passes(client, target)).toBe(true);
    return { serves, passesOnMetricsPort: await passes(metrics, "/readyz?exclude=linearizable_read") };
  };
  for (const id of others) cluster.crash(id, "process");
  await cluster.advance(5000);
  expect(await observe()).toEqual({ serves: true, passesOnMetricsPort: true });

  cluster.crash(at, "process");
  await cluster.finished(cluster.start(at));
  await cluster.advance(5000);
  // The first pod of a StatefulSet must pass, or no other is started.
  expect(await observe()).toEqual({ serves: false, passesOnMetricsPort: true });

  await harness.start(...others);
  await cluster.finished(harness.member(at).core.caughtUp());
  expect(await observe()).toEqual({ serves: true, passesOnMetricsPort: true });

  for (const id of others) cluster.crash(id, "process");
  const fault = { code: "mvcc/corrupt", kind: "inconsistent", path: "db", reason: "a wrong index" } as const;
  harness.member(at).core.integrity.corruptionHandler.onCorruption(new MvccError(fault));
  expect(await observe()).toEqual({ serves: false, passesOnMetricsPort: false });
});
