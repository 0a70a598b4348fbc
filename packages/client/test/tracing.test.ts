import { context, SpanStatusCode, trace } from "@opentelemetry/api";
import { AsyncLocalStorage } from "node:async_hooks";
import type { Context, ContextManager } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { everything } from "../src/index.js";
import { buildClient, errorOf, until } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";
import { Rejection } from "./fake/fake-store.js";

const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
const tracer = provider.getTracer("test");

/** Keeps the active context over awaits, as a program's SDK does. */
class LocalContexts implements ContextManager {
  readonly #storage = new AsyncLocalStorage<Context>();
  active(): Context {
    return this.#storage.getStore() ?? ROOT;
  }
  with<A extends unknown[], F extends (...args: A) => ReturnType<F>>(
    active: Context,
    run: F,
    thisArg?: ThisParameterType<F>,
    ...args: A
  ): ReturnType<F> {
    return this.#storage.run(active, () => run.call(thisArg, ...args));
  }
  bind<T>(_active: Context, target: T): T {
    return target;
  }
  enable(): this {
    return this;
  }
  disable(): this {
    return this;
  }
}
const ROOT = context.active();

beforeAll(() => {
  context.setGlobalContextManager(new LocalContexts());
});
afterAll(() => context.disable());

describe("a call's span", () => {
  it("follows the conventions for RPC, and its context reaches the member", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member, {}, { tracer });
    exporter.reset();
    const outer = tracer.startSpan("work");
    await context.with(trace.setSpan(context.active(), outer), () => client.text.put("a", "1"));
    const [, span] = exporter.getFinishedSpans();
    expect(span).toMatchObject({
      name: "etcdserverpb.KV/Put",
      kind: 2,
      attributes: {
        "db.system.name": "etcd",
        "db.operation.name": "Put",
        "rpc.system.name": "grpc",
        "rpc.status_code": "OK",
        "rpc.system": "grpc",
        "rpc.service": "etcdserverpb.KV",
        "rpc.method": "Put",
        "rpc.grpc.status_code": 0,
        "server.address": "127.0.0.1",
        "server.port": member.port,
      },
    });
    expect(span?.parentSpanContext?.spanId).toBe(outer.spanContext().spanId);
    const attempt = exporter.getFinishedSpans().find(({ name }) => name === "client.attempt");
    const { traceId, spanId } = attempt?.spanContext() ?? { traceId: "", spanId: "" };
    expect(member.calls[0]?.metadata.get("traceparent")).toEqual([`00-${traceId}-${spanId}-01`]);
  });

  it("names a refusal without failing, and fails when nobody knows what became of a write", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member, {}, { tracer });
    exporter.reset();
    await errorOf(client.text.get("a", { revision: 9n }));
    member.handlers.set("/etcdserverpb.KV/Put", () => {
      throw new Rejection(14, "etcdserver: request timed out");
    });
    await errorOf(client.text.put("a", "1"));
    const [, refused, , lost] = exporter.getFinishedSpans();
    expect(refused?.attributes).toMatchObject({ "error.type": "etcd/future-revision", "rpc.grpc.status_code": 11 });
    expect(refused?.status.code).toBe(SpanStatusCode.UNSET);
    expect(lost?.attributes).toMatchObject({ "error.type": "etcd/timeout" });
    expect(lost?.status.code).toBe(SpanStatusCode.ERROR);
  });

  it("covers all attempts", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member, {}, { tracer });
    exporter.reset();
    member.handlers.set("/etcdserverpb.KV/Range", () => {
      member.handlers.clear();
      throw new Rejection(14, "etcdserver: leader changed");
    });
    await client.text.get("a");
    const [first, second, call] = exporter.getFinishedSpans();
    const server = { "server.address": "127.0.0.1", "server.port": member.port };
    expect(call?.attributes["client.attempts"]).toBe(2);
    expect(first?.attributes).toEqual({
      ...server,
      "client.attempt.reason": "first",
      "error.type": "etcd/leader-changed",
    });
    expect(second?.attributes).toEqual({ ...server, "client.attempt.reason": "etcd/leader-changed" });
    expect(second?.parentSpanContext?.spanId).toBe(call?.spanContext().spanId);
    const parents = member.calls.map(({ metadata }) => String(metadata.get("traceparent")[0]).split("-")[2]);
    expect(parents).toEqual([first, second].map((attempt) => attempt?.spanContext().spanId));
  });
});

describe("the active span", () => {
  it("is passed on by a client that traces nothing itself", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member);
    const outer = tracer.startSpan("work");
    await context.with(trace.setSpan(context.active(), outer), () => client.text.get("a"));
    const { traceId, spanId } = outer.spanContext();
    expect(member.calls[0]?.metadata.get("traceparent")).toEqual([`00-${traceId}-${spanId}-01`]);
    await client.text.get("a");
    expect(member.calls[1]?.metadata.get("traceparent")).toEqual([]);
  });
});

describe("a watch's stream", () => {
  it("has a span that ends with it", async () => {
    await using member = await FakeMember.start();
    const client = buildClient(member, {}, { tracer });
    exporter.reset();
    const watch = client.text.watch("a");
    await watch.ready;
    expect(exporter.getFinishedSpans()).toEqual([]);
    watch.cancel();
    expect(exporter.getFinishedSpans().map((span) => span.name)).toEqual(["etcdserverpb.Watch/Watch"]);
    client.close();
  });
});

describe("an application's trace", () => {
  const childrenOf = (id: string | undefined) =>
    exporter.getFinishedSpans().filter((span) => span.parentSpanContext?.spanId === id);

  it("shows its operations, each with its calls", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member, {}, { tracer });
    const id = await tracer.startActiveSpan("work", async (span) => {
      const lease = await client.leases.hold({ ttlSeconds: 600 });
      await using _lock = await client.lock("l", { lease });
      await client.tryLock("l", { lease });
      await using leadership = await client.election("e").campaign(lease, "a");
      await leadership.proclaim("b");
      await client.transact(async (view) => view.put(client.text, "a", `${await view.get(client.text, "a")}`));
      await errorOf(client.transact(() => JSON.parse("{")));
      return span.spanContext().spanId;
    });
    client.close();
    const shown = childrenOf(id).map((span) => {
      const calls = childrenOf(span.spanContext().spanId).map(({ name }) => name.split("/")[1]);
      return [span.name, calls.join(" "), span.attributes];
    });
    expect(shown).toEqual([
      ["client.hold", "LeaseGrant", {}],
      ["client.lock", "Txn Range Range", {}],
      ["client.try-lock", "", { "client.acquired": false }],
      ["client.campaign", "Txn Range Range", {}],
      ["client.proclaim", "Txn", {}],
      ["client.transact", "Range Txn", { "client.runs": 1 }],
      ["client.transact", "", { "client.runs": 1, "error.type": "_OTHER" }],
      ["client.resign", "Txn", {}],
      ["client.unlock", "Txn", {}],
    ]);
  });

  it.each(["Watch", "LeaseKeepAlive"])(
    "is linked from the shared stream %s, and from its successor",
    async (method) => {
      await using member = await FakeMember.start();
      await using other = await FakeMember.start();
      await using client = buildClient(member, {}, { tracer });
      exporter.reset();
      const use = () =>
        tracer.startActiveSpan("work", async (span) => {
          const user =
            method === "Watch" ? client.text.watch("a") : await client.leases.hold({ ttlSeconds: 600, onLost() {} });
          if ("ready" in user) await user.ready;
          return { user, traceId: span.spanContext().traceId };
        });
      const [first, second] = [await use(), await use()];
      await first.user[Symbol.asyncDispose]();
      client.setEndpoints(other.url);
      await until(() => other.calls.length > 0);
      client.close();
      const streams = childrenOf(undefined).filter(({ name }) => name.endsWith(`/${method}`));
      expect(streams.map(({ links }) => links.map((link) => link.context.traceId))).toEqual([
        [first.traceId, second.traceId],
        [second.traceId],
      ]);
      const own = exporter.getFinishedSpans().filter((span) => span.spanContext().traceId === first.traceId);
      expect(own.map(({ name }) => name)).toEqual(
        method === "Watch" ? ["client.watch"] : ["client.attempt", "etcdserverpb.Lease/LeaseGrant", "client.hold"],
      );
    },
  );
});

describe("a view's listener", () => {
  it("runs in the trace of a sampled write, and outside it for the next write", async () => {
    await using member = await FakeMember.start();
    await using client = buildClient(member, {}, { tracer });
    await using view = await client.text.view(everything);
    const active: (string | undefined)[] = [];
    view.on("change", () => active.push(trace.getActiveSpan()?.spanContext().spanId));
    const delivery = { traceId: "0123456789abcdef".repeat(2), spanId: "fedcba9876543210" };
    for (const stream of member.watchStreams) stream.traces = [{ revision: view.revision + 1n, ...delivery }];
    exporter.reset();
    for (const value of ["sampled", "unsampled"]) await client.text.put("a", value);
    await until(() => active.length === 2);
    const handling = exporter.getFinishedSpans().filter(({ name }) => name === "client.watch-event");
    expect(handling).toMatchObject([{ parentSpanContext: delivery }]);
    expect(active).toEqual([handling[0]?.spanContext().spanId, undefined]);
  });
});
