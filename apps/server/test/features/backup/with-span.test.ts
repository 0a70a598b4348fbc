import { SpanStatusCode } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { describe, expect, it } from "vitest";
import { backedUpCluster } from "./backed-up-cluster.js";

async function tracedBackup() {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  return {
    ...(await backedUpCluster({ members: 1, tracer: () => tracer, settings: { baseEveryMs: 3000 } })),
    spans: (step: string) => exporter.getFinishedSpans().filter(({ name }) => name === `core.backup-${step}`),
  };
}

describe("the spans of continuous backup", () => {
  it("cover each scheduled upload, with the size of its object", async () => {
    const { target, put, pass, spans } = await tracedBackup();
    const revision = await put(3);
    await pass(6000);
    for (const kind of ["log", "base"]) {
      const sizes = [...target.objects].filter(([name]) => name.includes(`/${kind}/`)).map(([, { length }]) => length);
      expect(sizes.length).toBeGreaterThan(1);
      expect(spans(kind).map(({ attributes }) => attributes["backup.bytes"])).toEqual(sizes);
      expect(spans(kind).at(-1)?.attributes["mvcc.revision"]).toBe(revision);
    }
    expect(spans("open").length).toBe(1);
    expect(spans("retention")[0]?.attributes).toEqual({ "backup.deleted": 0 });
  });

  it("mark a failed attempt", async () => {
    const { target, put, pass, spans } = await tracedBackup();
    target.fault = () => "full";
    await put();
    await pass(2500);
    expect(spans("log").at(-1)?.status).toEqual({ code: SpanStatusCode.ERROR });
    expect(spans("log").at(-1)?.attributes).toEqual({ "error.type": "store/failed" });
  });
});
