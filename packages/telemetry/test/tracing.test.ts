import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { type LogFields, type Logger, silentLogger } from "@quorate/common";
import { type Attributes, SpanKind, trace } from "@opentelemetry/api";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it, vi } from "vitest";
import { startTracing, type Tracing, type TracingOptions } from "../src/index.js";

const ended: (() => Promise<void> | void)[] = [];

afterEach(async () => {
  vi.unstubAllEnvs();
  for (const end of ended.splice(0).reverse()) await end();
});

/** A collector in this process: keeps the encoded `ExportTraceServiceRequest`s it is sent. */
async function startCollector(): Promise<{ address: string; received: Buffer[] }> {
  const server = new Server();
  const received: Buffer[] = [];
  const bytes = (value: Buffer): Buffer => value;
  server.addService(
    {
      export: {
        path: "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
        requestStream: false,
        responseStream: false,
        requestSerialize: bytes,
        requestDeserialize: bytes,
        responseSerialize: bytes,
        responseDeserialize: bytes,
      },
    },
    {
      export: (call: { request: Buffer }, reply: (error: null, response: Buffer) => void) => {
        received.push(call.request);
        reply(null, Buffer.alloc(0));
      },
    },
  );
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  ended.push(() => server.forceShutdown());
  return { address: `127.0.0.1:${port}`, received };
}

async function start(options: Partial<TracingOptions>, logger: Logger = silentLogger): Promise<Tracing> {
  const tracing = await startTracing({ instanceId: "", samplingPerMillion: 1_000_000, ...options }, { logger });
  ended.push(() => tracing.shutdown());
  return tracing;
}

function makeSpan(tracing: Tracing, name: string, attributes: Attributes = {}, traceparent?: string): boolean {
  const context = tracing.contextOf((header) => (header === "traceparent" ? traceparent : undefined));
  const span = tracing.tracer("@quorate/wal").startSpan(name, { kind: SpanKind.INTERNAL, attributes }, context);
  const isRecording = span.isRecording();
  span.end();
  return isRecording;
}

/** A collector for OTLP over HTTP that responds with this status. */
async function startHttpCollector(status = 200) {
  const received: { request: IncomingMessage; body: string }[] = [];
  const server = createServer(async (request, response) => {
    received.push({ request, body: (await buffer(request)).toString("latin1") });
    response.writeHead(status, { connection: "close" }).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  ended.push(() => void server.close());
  return { address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, received };
}

const traceId = "4bf92f3577b34da6a3ce929d0e0e4736";
const parentId = "00f067aa0ba902b7";

describe("startTracing", () => {
  it("sends finished spans to the collector", async () => {
    const { address, received } = await startCollector();
    const tracing = await start({ address, serviceName: "store", instanceId: "m1" });
    makeSpan(tracing, "wal.sync", { "wal.record.bytes": 12 });
    await tracing.flush();
    const text = Buffer.concat(received).toString("latin1");
    for (const part of [
      "service.name",
      "store",
      "service.instance.id",
      "m1",
      "@quorate/wal",
      "wal.sync",
      "wal.record.bytes",
    ]) {
      expect(text).toContain(part);
    }
  });

  it("sends what is left when it shuts down", async () => {
    const { address, received } = await startCollector();
    const tracing = await start({ address });
    makeSpan(tracing, "wal.last");
    await tracing.shutdown();
    expect(Buffer.concat(received).toString("latin1")).toContain("wal.last");
  });

  it("continues the trace of a request", async () => {
    const { address, received } = await startCollector();
    const tracing = await start({ address });
    expect(makeSpan(tracing, "kv.put", {}, `00-${traceId}-${parentId}-01`)).toBe(true);
    await tracing.flush();
    const sent = Buffer.concat(received);
    expect(sent.includes(Buffer.from(traceId, "hex"))).toBe(true);
    expect(sent.includes(Buffer.from(parentId, "hex"))).toBe(true);
  });

  it("follows the decision of a request's parent whatever the rate is", async () => {
    const { address } = await startCollector();
    const never = await start({ address, samplingPerMillion: 0 });
    expect(makeSpan(never, "a", {}, `00-${traceId}-${parentId}-01`)).toBe(true);
    const always = await start({ address });
    expect(makeSpan(always, "a", {}, `00-${traceId}-${parentId}-00`)).toBe(false);
  });

  it("keeps none of its own traces at a rate of 0 and all at a million", async () => {
    const { address } = await startCollector();
    const never = await start({ address, samplingPerMillion: 0 });
    const always = await start({ address });
    expect(makeSpan(never, "a")).toBe(false);
    expect(makeSpan(always, "a")).toBe(true);
  });

  it("hands the context on in W3C's form", async () => {
    const { address } = await startCollector();
    const tracing = await start({ address });
    const parent = `00-${traceId}-${parentId}-01`;
    const context = tracing.contextOf((header) => (header === "traceparent" ? parent : undefined));
    const carrier: Record<string, string> = {};
    tracing.propagator.inject(context, carrier, { set: (to, key, value) => void Object.assign(to, { [key]: value }) });
    expect(carrier.traceparent).toBe(parent);
    expect(trace.getSpanContext(context)?.isRemote).toBe(true);
  });

  it("logs a failed export once in ten seconds", async () => {
    const { address } = await startHttpCollector(400);
    vi.stubEnv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf");
    const lines: LogFields[] = [];
    const tracing = await start(
      { address },
      { ...silentLogger, warn: (message, fields) => lines.push({ message, ...fields }) },
    );
    for (let i = 0; i < 3; i++) {
      makeSpan(tracing, "lost");
      await expect(tracing.flush()).rejects.toBeDefined();
    }
    expect(lines).toMatchObject([
      { message: "failed to export spans", collector: address, error: expect.stringContaining("Bad Request") },
    ]);
  });

  it("keeps elections at a rate of 0", async () => {
    const { address } = await startCollector();
    expect(makeSpan(await start({ address, samplingPerMillion: 0 }), "raft.election")).toBe(true);
  });

  it("keeps alarms at a rate of 0, and the expiry of a lease whose grant was sampled", async () => {
    const { address } = await startCollector();
    const tracing = await start({ address, samplingPerMillion: 0 });
    const isExpiryKept = (traceFlags: number): boolean => {
      const links = [{ context: { traceId: "ab".repeat(16), spanId: "cd".repeat(8), traceFlags } }];
      return tracing.tracer("test").startSpan("core.lease-expiry", { root: true, links }).isRecording();
    };
    expect([makeSpan(tracing, "core.alarm"), isExpiryKept(1), isExpiryKept(0)]).toEqual([true, true, false]);
  });

  it("takes the address as a URL", async () => {
    const { address, received } = await startCollector();
    const tracing = await start({ address: `http://${address}` });
    makeSpan(tracing, "by.url");
    await tracing.flush();
    expect(Buffer.concat(received).toString("latin1")).toContain("by.url");
  });

  it("shuts down although no collector answers", async () => {
    const tracing = await start({ address: "127.0.0.1:1" });
    makeSpan(tracing, "lost");
    await expect(tracing.shutdown()).resolves.toBeUndefined();
  });
});

describe("the standard variables", () => {
  it("name the collector for gRPC", async () => {
    const { address, received } = await startCollector();
    vi.stubEnv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", `http://${address}`);
    const tracing = await start({});
    makeSpan(tracing, "by.variable");
    await tracing.flush();
    expect(Buffer.concat(received).toString("latin1")).toContain("by.variable");
  });

  it.each([
    ["http/protobuf", "application/x-protobuf"],
    ["http/json", "application/json"],
  ])("choose %s, its endpoint and its headers", async (protocol, type) => {
    const { address, received } = await startHttpCollector();
    vi.stubEnv("OTEL_EXPORTER_OTLP_PROTOCOL", protocol);
    vi.stubEnv("OTEL_EXPORTER_OTLP_ENDPOINT", address);
    vi.stubEnv("OTEL_EXPORTER_OTLP_HEADERS", "x-tenant=seven");
    const tracing = await start({});
    makeSpan(tracing, "by.http");
    await tracing.flush();
    expect(received[0]?.request).toMatchObject({
      url: "/v1/traces",
      headers: { "content-type": type, "x-tenant": "seven" },
    });
    expect(received[0]?.body).toContain("by.http");
  });

  const attributes = "k8s.pod.name=pod-7,service.instance.id=from-variable";
  it.each([
    ["", "", {}, { "service.name": "etcd", "service.instance.id": "member" }],
    [
      "store",
      attributes,
      {},
      { "service.name": "store", "service.instance.id": "from-variable", "k8s.pod.name": "pod-7" },
    ],
    [
      "store",
      attributes,
      { serviceName: "a", instanceId: "b" },
      { "service.name": "a", "service.instance.id": "b", "k8s.pod.name": "pod-7" },
    ],
  ])("describe the resource: '%s', '%s' and the options %j", async (name, given, options, expected) => {
    const { address, received } = await startHttpCollector();
    vi.stubEnv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/json");
    vi.stubEnv("OTEL_SERVICE_NAME", name);
    vi.stubEnv("OTEL_RESOURCE_ATTRIBUTES", given);
    const tracing = await start({ address, defaultInstanceId: "member", ...options });
    makeSpan(tracing, "a");
    await tracing.flush();
    const pairs: { key: string; value: { stringValue: string } }[] = JSON.parse(received[0]?.body ?? "")
      .resourceSpans[0].resource.attributes;
    expect(Object.fromEntries(pairs.map(({ key, value }) => [key, value.stringValue]))).toEqual(expected);
  });

  it.each([
    ["always_on", "", [true, true, true]],
    ["always_off", "", [false, false, false]],
    ["traceidratio", "0.0001", [false, false, false]],
    ["parentbased_always_on", "", [true, true, false]],
    ["parentbased_traceidratio", "0", [false, true, false]],
    ["parentbased_traceidratio", "1", [true, true, false]],
    ["unknown", "", [false, true, false]],
  ])(
    "sample by %s %s: requests without a parent, with a sampled one, with an unsampled one",
    async (sampler, argument, expected) => {
      vi.stubEnv("OTEL_TRACES_SAMPLER", sampler);
      vi.stubEnv("OTEL_TRACES_SAMPLER_ARG", argument);
      const random = vi.spyOn(Math, "random").mockReturnValue(0.5);
      ended.push(() => random.mockRestore());
      const { address } = await startCollector();
      const tracer = (await start({ address, samplingPerMillion: 0 })).tracer("@quorate/transport");
      const parents = [
        undefined,
        ...[1, 0].map((traceFlags) => ({ traceId, spanId: parentId, traceFlags, isRemote: true })),
      ];
      const sampled = parents.map((parent) => {
        const context = tracer.sample?.(parent);
        return context !== undefined && tracer.startSpan("call", { kind: SpanKind.SERVER }, context).isRecording();
      });
      expect(sampled).toEqual(expected);
    },
  );
});
