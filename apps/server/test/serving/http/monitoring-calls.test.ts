import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { RealClock, RealRandom, silentLogger, silentMeter } from "@quorate/common";
import { createListener } from "@quorate/transport";
import { expect, it, onTestFinished, vi } from "vitest";
import { createMetricsHandler } from "../../../src/serving/http/http-handler.js";
import { monitoringCalls } from "../../../src/serving/http/monitoring-calls.js";
import { buildPorts, FakeMember } from "./fake-member.js";

async function serve({ isDirect }: { isDirect: boolean }) {
  const member = new FakeMember();
  const ports = buildPorts(member);
  const http = vi.fn(createMetricsHandler(ports));
  const listener = createListener(
    { http, ...(isDirect ? { httpCalls: monitoringCalls(ports) } : {}) },
    { clock: new RealClock(), random: new RealRandom(), logger: silentLogger, meter: silentMeter },
  );
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  const ask = async (method: string, target: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${target}`, { method, redirect: "manual" });
    const headers = [...response.headers].filter(([name]) => name !== "date" && name !== "content-length");
    return { status: response.status, headers, start: (await response.text()).slice(0, 120) };
  };
  return { member, port, http, ask };
}

it.each([
  ["GET", "/livez", 0],
  ["GET", "/readyz?verbose&exclude=non_learner", 0],
  ["GET", "/metrics?quorate", 0],
  ["GET", "/readyz/non_learner", 1],
  ["GET", "//livez", 1],
  ["POST", "/readyz", 1],
])("responds to %s %s as the Fetch handler does, which it calls %d times", async (method, target, calls) => {
  const [direct, usual] = [await serve({ isDirect: true }), await serve({ isDirect: false })];
  expect(await direct.ask(method, target)).toEqual(await usual.ask(method, target));
  expect(direct.http).toHaveBeenCalledTimes(calls);
});

it("responds to a probe that has closed its sending side", async () => {
  const { member, port } = await serve({ isDirect: true });
  vi.spyOn(member, "serializableRead").mockImplementation(() => sleep(20, undefined));
  expect(await text(connect(port, "127.0.0.1").end("GET /livez HTTP/1.0\r\n\r\n"))).toMatch(/ 200 OK\r\n.*ok\n$/s);
});
