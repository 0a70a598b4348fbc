import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { anonymousCaller, type FromCore, type ToCore } from "@quorate/core/contract";
import { expect, it } from "vitest";
import { ThreadWaits } from "../../../src/serving/threads/thread-waits.js";

const trace = { traceId: "0123456789abcdef".repeat(2), spanId: "fedcba9876543210", traceFlags: 1 };
const list = (serial: number, traceFlags = 1): ToCore => ({
  kind: "lease-list",
  serial,
  caller: anonymousCaller,
  trace: { ...trace, traceFlags },
});

/** Both sides of a link on which each message takes 5 ms. Each function returns the number of spans that it has caused. */
function link() {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  let nowMs = 0;
  const ports = { clock: { wallMs: () => nowMs }, tracer };
  const [api, main] = [new ThreadWaits(ports), new ThreadWaits(ports)];
  const pass = (from: ThreadWaits, to: ThreadWaits, handle: () => void): number => {
    const waits = from.take();
    nowMs += 5;
    if (waits !== undefined) to.received(waits);
    exporter.reset();
    handle();
    return exporter.getFinishedSpans().length;
  };
  return {
    request(request: ToCore): number {
      api.sendingRequest(request);
      return pass(api, main, () => main.handlingRequest(request));
    },
    respond(serial: number): number {
      const response: FromCore = { kind: "reply", serial, parts: [] };
      main.sendingResponse(response);
      return pass(main, api, () => api.handlingResponse(response));
    },
  };
}

it("traces both directions of a sampled request, and neither of an unsampled one", () => {
  const { request, respond } = link();
  expect([request(list(1)), request(list(2, 0)), respond(2), respond(1), respond(1)]).toEqual([1, 0, 0, 1, 0]);
});

it("does not remember the requests that get no response", () => {
  const { request, respond } = link();
  request(list(1));
  request({ kind: "cancel", serial: 1 });
  request({ kind: "lock-wait", serial: 2, revision: 5, trace });
  expect([respond(1), respond(2)]).toEqual([0, 0]);
});

it("forgets the oldest of more than 10,000 requests", () => {
  const { request, respond } = link();
  for (let serial = 0; serial <= 10_000; serial++) request(list(serial));
  expect([respond(0), respond(1)]).toEqual([0, 1]);
});
