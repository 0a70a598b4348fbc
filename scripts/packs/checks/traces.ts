// Runs README examples as a traced application would: with a registered SDK, inside a span, and without any option.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { run } from "./context.ts";

/** Paths of spans below the application's span, which the examples of each README must produce. */
const expectedPaths: Readonly<Record<string, readonly string[]>> = {
  auth: ["auth.password", "auth.login", "auth.permission"],
  client: [
    "etcdserverpb.KV/Put",
    "client.transact > etcdserverpb.KV/Txn",
    "client.lock",
    "client.campaign",
    "client.watch",
  ],
  lease: ["lease.grant", "lease.renew"],
  mvcc: ["mvcc.put", "mvcc.txn", "mvcc.get", "mvcc.list"],
  raft: ["raft.propose", "raft.replicate", "raft.commit", "raft.read-index"],
  replica: ["replica.propose > raft.commit", "replica.propose > wal.append"],
  transport: ["demo.Greeter/Shout > demo.Greeter/Shout"],
  wal: ["wal.append", "wal.snapshot"],
};

export const tracedPackages = Object.keys(expectedPaths);
export const sdkDependencies = {
  "@opentelemetry/api": "1.10.0",
  "@opentelemetry/context-async-hooks": "3.2.0",
  "@opentelemetry/sdk-trace": "3.2.0",
};

const program = `
import { globSync, writeFileSync } from "node:fs";
import { context, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { InMemorySpanExporter, TracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";

const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
trace.setGlobalTracerProvider(provider);
context.setGlobalContextManager(new AsyncLocalStorageContextManager());
process.on("exit", () => {
  const spans = exporter.getFinishedSpans().map((span) => [span.spanContext().spanId, [span.name, span.parentSpanContext?.spanId]]);
  writeFileSync("spans.json", JSON.stringify(spans));
});
await provider.getTracer("application").startActiveSpan("application", async (span) => {
  for (const file of globSync("example-*.ts").sort()) await import("./" + file);
  span.end();
});
// An example may still be serving.
process.exit();
`;

export async function checkTrace(name: string, project: string): Promise<void> {
  writeFileSync(join(project, "traced.mjs"), program);
  await run(project, process.execPath, "traced.mjs");
  const spans = new Map<string | null, [name: string, parent: string | null]>(
    JSON.parse(readFileSync(join(project, "spans.json"), "utf8")),
  );
  const pathOf = (id: string | null): string[] => {
    const span = spans.get(id);
    return span === undefined ? [] : [...pathOf(span[1]), span[0]];
  };
  const paths = new Set([...spans.keys()].map((id) => pathOf(id).join(" > ")));
  const missing = expectedPaths[name]?.filter((path) => !paths.has(`application > ${path}`)) ?? [];
  if (missing.length > 0) throw new Error(`the trace lacks ${missing.join(", ")}. It has:\n${[...paths].join("\n")}`);
}
