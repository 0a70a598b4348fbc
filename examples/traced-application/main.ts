// One trace through the application's own code, the client, a write-ahead log and a store.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { context, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { InMemorySpanExporter, TracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { createClient } from "@quorate/client";
import type { LogIndex, Term } from "@quorate/common";
import { openMvcc } from "@quorate/mvcc";
import { openWal } from "@quorate/wal";
import { startMember } from "quorate";

// A real application uses an OTLP exporter here.
const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager());

// The client uses the global provider. The other packages take a tracer as a port.
await using member = await startMember();
await using client = createClient({ endpoints: member.endpoints });
const directory = mkdtempSync(`${tmpdir()}/traced-`);
const { wal } = await openWal(
  { directory: `${directory}/wal`, metadata: Buffer.from("orders") },
  { tracer: trace.getTracer("@quorate/wal") },
);
const store = openMvcc({ path: `${directory}/db` }, { tracer: trace.getTracer("@quorate/mvcc") });

const root = await trace.getTracer("shop").startActiveSpan("place order", async (span) => {
  const parent = span.spanContext();
  const [index, order] = [1 as LogIndex, Buffer.from("3 apples")];
  await client.text.put("orders/last", "1");
  await new Promise<void>((done) =>
    wal.append({ entries: [{ index, data: order }], mustSync: true, links: [parent] }, done),
  );
  const txn = store.begin({ index, term: 1 as Term }, parent);
  txn.put({ key: Buffer.from("orders/1"), value: order, lease: undefined });
  txn.commit();
  span.end();
  return parent;
});

await wal.close();
await store.close();
rmSync(directory, { recursive: true });
await provider.forceFlush();

const spans = exporter.getFinishedSpans().filter((span) => span.spanContext().traceId === root.traceId);
function printChildren(parentId: string | undefined, indent: string): void {
  for (const span of spans.filter(({ parentSpanContext }) => parentSpanContext?.spanId === parentId)) {
    console.log(`${indent}${span.name} (${span.instrumentationScope.name})`);
    printChildren(span.spanContext().spanId, `${indent}  `);
  }
}
printChildren(undefined, "");
await provider.shutdown();
