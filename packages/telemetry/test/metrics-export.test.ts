import { Server, ServerCredentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createMetrics } from "../src/index.js";
import type { HistogramCell } from "../src/cells.js";
import { startMetricsExport } from "../src/start-metrics-export.js";

/** A collector in this process: keeps the encoded `ExportMetricsServiceRequest`s it is sent. */
async function startCollector(): Promise<{ address: string; received: Buffer[]; server: Server }> {
  const server = new Server();
  const received: Buffer[] = [];
  const bytes = (value: Buffer): Buffer => value;
  const path = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
  const codecs = { requestSerialize: bytes, requestDeserialize: bytes, responseSerialize: bytes };
  server.addService(
    { export: { path, requestStream: false, responseStream: false, responseDeserialize: bytes, ...codecs } },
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
  return { address: `127.0.0.1:${port}`, received, server };
}

const options = { serviceName: "store", instanceId: "m1", intervalMs: 3_600_000, wallMs: () => 1_800_000_000_000 };

describe("startMetricsExport", () => {
  it("sends all families, with each value in one bucket of its histogram", async () => {
    const { address, received, server } = await startCollector();
    const metrics = createMetrics({ grpcMethods: [] });
    const family = metrics.own("quorate_test", { type: "histogram", help: "Test.", labels: ["kind"], buckets: [1, 2] });
    for (const value of [0.5, 1.5, 1.5, 9]) (family.with("some") as HistogramCell).observe(value);
    metrics.onCollect(() => metrics.etcd.etcd_server_has_leader.set(1));
    const sending = await startMetricsExport({ ...options, address, metrics });
    await sending.shutdown();
    const sent = Buffer.concat(received);
    for (const text of ["service.instance.id", "m1", "store", "etcd_server_has_leader", "quorate_test", "some"]) {
      expect(sent.includes(text)).toBe(true);
    }
    const counts = Buffer.from(new BigUint64Array([1n, 2n, 1n]).buffer);
    const bounds = Buffer.from(new Float64Array([1, 2]).buffer);
    expect([sent.includes(counts), sent.includes(bounds)]).toEqual([true, true]);
    server.forceShutdown();
  });

  it("describes the process with the attributes of the environment, below the given names", async () => {
    vi.stubEnv("OTEL_RESOURCE_ATTRIBUTES", "cloud.region=north,service.name=ignored,service.instance.id=pod-7");
    onTestFinished(() => void vi.unstubAllEnvs());
    const { address, received, server } = await startCollector();
    const metrics = createMetrics({ grpcMethods: [] });
    await (await startMetricsExport({ ...options, instanceId: "", address, metrics })).shutdown();
    server.forceShutdown();
    const texts = ["cloud.region", "north", "pod-7", "store", "ignored"];
    expect(texts.filter((text) => Buffer.concat(received).includes(text))).toEqual(texts.slice(0, -1));
  });

  it("ends although nobody takes them", async () => {
    const { address, server } = await startCollector();
    server.forceShutdown();
    const sending = await startMetricsExport({ ...options, address, metrics: createMetrics({ grpcMethods: [] }) });
    await sending.shutdown();
  });
});
