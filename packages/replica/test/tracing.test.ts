import { AsyncLocalStorage } from "node:async_hooks";
import { type Context, type ContextManager, context, ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { findFreePort } from "@quorate/tests-harness";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openReplica } from "../src/index.js";

const storage = new AsyncLocalStorage<Context>();
const manager: ContextManager = {
  active: () => storage.getStore() ?? ROOT_CONTEXT,
  with: (active, run, self, ...args) => storage.run(active, () => run.call(self, ...args)),
  bind: (_, target) => target,
  enable: () => manager,
  disable: () => manager,
};

it("puts each call, and no background work, into the caller's trace once an SDK is registered", async () => {
  const exporter = new InMemorySpanExporter();
  context.setGlobalContextManager(manager);
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
  const directory = mkdtempSync(join(tmpdir(), "replica-tracing-"));
  onTestFinished(() => {
    context.disable();
    trace.disable();
    rmSync(directory, { recursive: true });
  });
  const [a, b] = [`127.0.0.1:${await findFreePort()}`, `127.0.0.1:${await findFreePort()}`];
  const machine = { apply: () => trace.getActiveSpan() === undefined, snapshot: () => 0, restore() {} };
  const open = (name: string, members: Record<string, string>) =>
    openReplica({ directory: join(directory, name), name, members, machine, requestTimeoutMs: 60_000 });
  await using _other = await open("b", { a, b });
  const id = await trace.getTracer("test").startActiveSpan("work", async (span) => {
    await using replica = await open("a", { a });
    await replica.addMember("b", b);
    expect(await replica.propose(1)).toBe(true);
    expect(await replica.read(() => trace.getActiveSpan())).toBe(span);
    await replica.adoptState("b");
    await replica.resetComparison();
    await replica.transferLeadership("a");
    await replica.removeMember("b");
    return span.spanContext().spanId;
  });
  const spans = exporter.getFinishedSpans();
  const calls = [
    "open",
    "add-member",
    "propose",
    "read",
    "adopt-state",
    "reset-comparison",
    "transfer-leadership",
    "remove-member",
  ];
  expect(spans.filter((span) => span.parentSpanContext?.spanId === id).map(({ name }) => name)).toEqual(
    calls.map((call) => `replica.${call}`),
  );
  // The members' polls of each other are not traced.
  expect(spans.map(({ name }) => name).filter((name) => !/^(replica|raft|wal)\./.test(name))).toEqual([]);
});
