import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { afterEach, describe, expect, it } from "vitest";
import { MvccError } from "../src/index.js";
import { buildPorts, bytes, mustOpen, nextEntry, removeScratch } from "./support/open.js";
import { everything, oneKey, put, revision } from "./support/write.js";

afterEach(removeScratch);

const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };

describe("spans of requests", () => {
  it("show transactions and ranges below the parent that is given, and nothing without one", async () => {
    const exporter = new InMemorySpanExporter();
    const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
    const mvcc = mustOpen({}, buildPorts({ tracer: provider.getTracer("@quorate/mvcc") }));
    put(mvcc, "untraced", "1");
    mvcc.range({ range: everything });
    const transaction = mvcc.begin(nextEntry(mvcc), parent);
    transaction.put({ key: bytes("a"), value: bytes("1"), lease: undefined });
    transaction.commit();
    mvcc.begin(nextEntry(mvcc), parent).abort();
    mvcc.range({ range: oneKey("a") }, parent);
    const cursor = mvcc.openRange({ range: everything }, parent);
    cursor.next({ maxRecords: 1, maxBytes: 1000 });
    cursor.close();
    expect(() => mvcc.range({ range: everything, revision: revision(99) }, parent)).toThrow(MvccError);
    await mvcc.close();
    const spans = exporter.getFinishedSpans().filter(({ name }) => name === "mvcc.txn" || name === "mvcc.range");
    expect(spans.map(({ name, attributes }) => ({ name, ...attributes }))).toMatchObject([
      { name: "mvcc.txn", "db.operation.name": "txn", "mvcc.revision": 3, "mvcc.changes": 1 },
      { name: "mvcc.txn", "mvcc.aborted": true },
      { name: "mvcc.range", "mvcc.single_key": true, "mvcc.count": 1, "db.response.returned_rows": 1 },
      { name: "mvcc.range", "mvcc.revision": 3, "mvcc.count": 2, "db.response.returned_rows": 1 },
      { name: "mvcc.range", "error.type": "mvcc/future-revision" },
    ]);
    expect(new Set(spans.map((span) => span.parentSpanContext?.spanId))).toEqual(new Set([parent.spanId]));
  });
});
