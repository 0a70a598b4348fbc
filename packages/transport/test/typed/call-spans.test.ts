import { context, propagation, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { Code, GrpcError } from "../../src/index.js";
import { collect, method, serve } from "./support.js";

const exporter = new InMemorySpanExporter();
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
beforeEach(() => exporter.reset());

const tracer = trace.getTracer("test");
const serveWork = () =>
  serve((server) =>
    server.serverStream(method, async function* () {
      yield propagation.getActiveBaggage()?.getEntry("tenant")?.value ?? "none";
      tracer.startSpan("work").end();
    }),
  );

it("nests the caller, the client, the server and the handler's work", async () => {
  const { client } = await serveWork();
  await tracer.startActiveSpan("caller", (span) => collect(client.serverStream(method, "")).then(() => span.end()));
  const spans = exporter.getFinishedSpans();
  expect(spans.map(({ name, kind }) => `${name} ${kind}`)).toEqual([
    "work 0",
    "test.Service/Method 1",
    "test.Service/Method 2",
    "caller 0",
  ]);
  for (const [at, span] of spans.entries())
    expect(span.parentSpanContext?.spanId).toBe(spans[at + 1]?.spanContext().spanId);
});

it("propagates the decision not to sample", async () => {
  const { client } = await serveWork();
  const unsampled = trace.setSpanContext(context.active(), {
    traceId: "1".repeat(32),
    spanId: "2".repeat(16),
    traceFlags: 0,
  });
  await context.with(unsampled, () => collect(client.serverStream(method, "")));
  expect(exporter.getFinishedSpans()).toEqual([]);
});

it("uses the application's propagator", async () => {
  propagation.setGlobalPropagator({
    fields: () => ["tenant"],
    inject: (_, carrier, setter) => setter.set(carrier, "tenant", "ann"),
    extract: (parent, carrier, getter) =>
      propagation.setBaggage(
        parent,
        propagation.createBaggage({ tenant: { value: `${getter.get(carrier, "tenant")}` } }),
      ),
  });
  onTestFinished(() => propagation.disable());
  expect(await collect((await serveWork()).client.serverStream(method, ""))).toEqual(["ann"]);
});

it("counts a refusal as an error of the client only", async () => {
  const { client } = await serve((server) =>
    server.unary(method, () => Promise.reject(new GrpcError(Code.NotFound, ""))),
  );
  await expect(client.unary(method, "")).rejects.toThrow(GrpcError);
  expect(
    exporter.getFinishedSpans().map(({ status, attributes }) => [status.code, attributes["rpc.status_code"]]),
  ).toEqual([
    [SpanStatusCode.UNSET, "NOT_FOUND"],
    [SpanStatusCode.ERROR, "NOT_FOUND"],
  ]);
});
