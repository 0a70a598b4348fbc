import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { silentLogger } from "@quorate/common";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { createLeases, type EndedLease } from "../src/index.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Unlike the real clock, its timers are never late. */
const clock = {
  monotonicMs: () => Date.now(),
  after(delayMs: number, run: () => void) {
    const timer = setTimeout(run, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};

function build(saved?: string) {
  const ended: EndedLease[] = [];
  return {
    ended,
    leases: createLeases({ saved, onEnd: (lease) => ended.push(lease) }, { clock }),
  };
}

it("expires a lease exactly one TTL after its last renewal, and leaves no timer", () => {
  const { leases, ended } = build();
  const [long, lease] = [leases.grant({ ttlSeconds: 9000 }), leases.grant({ ttlSeconds: 0.5 })];
  for (const key of ["b", "ü", "a"]) lease.attach(key);
  lease.detach("b");
  vi.advanceTimersByTime(400);
  lease.renew();
  vi.advanceTimersByTime(499);
  expect([lease.remainingMs(), lease.signal.aborted, leases.list()]).toEqual([1, false, [lease, long]]);
  vi.advanceTimersByTime(1);
  expect(ended).toEqual([{ id: lease.id, reason: "expired", keys: ["a", "ü"] }]);
  expect([lease.signal.aborted, lease.remainingMs(), leases.leaseOf("a")]).toEqual([true, 0, undefined]);
  expect(() => lease.attach("a")).toThrow("lease/not-found");
  long.revoke();
  long.revoke();
  expect(ended.slice(1)).toEqual([{ id: long.id, reason: "revoked", keys: [] }]);
  expect(vi.getTimerCount()).toBe(0);
});

it("treats an overdue lease as expired when its timer is late", () => {
  const { leases, ended } = build();
  const [first, second] = [leases.grant({ ttlSeconds: 1 }), leases.grant({ ttlSeconds: 1 })];
  second.attach("lock");
  vi.setSystemTime(Date.now() + 1000);
  expect(() => first.renew()).toThrow("lease/not-found");
  expect(leases.leaseOf("lock")).toBeUndefined();
  expect(ended.map(({ reason }) => reason)).toEqual(["expired", "expired"]);
});

it("does not report a key that another lease has taken", () => {
  const { leases, ended } = build();
  const [first, second] = [leases.grant({ ttlSeconds: 1 }), leases.grant({ ttlSeconds: 2 })];
  first.attach("lock");
  second.attach("lock");
  vi.advanceTimersByTime(1000);
  first.detach("lock");
  expect([ended[0]?.keys, leases.leaseOf("lock")]).toEqual([[], second]);
});

it.each([() => JSON.parse("{"), async () => JSON.parse("{")])(
  "expires more than one batch although %s fails",
  async (onEnd) => {
    const printed = vi.spyOn(console, "error").mockImplementation(() => {});
    const leases = createLeases({ onEnd });
    for (let count = 0; count < 600; count++) leases.grant({ ttlSeconds: 1 });
    await vi.advanceTimersByTimeAsync(1010);
    expect(printed).toHaveBeenCalledTimes(600);
  },
);

it("closes without ending leases, and restores them with their full TTL", () => {
  const first = build();
  const lease = first.leases.grant({ ttlSeconds: 2 });
  lease.attach("a");
  vi.advanceTimersByTime(1500);
  first.leases.close();
  expect([first.ended, lease.signal.aborted, vi.getTimerCount()]).toEqual([[], true, 0]);
  for (const use of [lease.renew, () => first.leases.grant({ ttlSeconds: 1 })]) expect(use).toThrow("closed");
  const second = build(first.leases.save());
  expect(second.leases.get(lease.id)?.remainingMs()).toBe(2000);
  vi.advanceTimersByTime(2000);
  expect(second.ended).toEqual([{ id: lease.id, reason: "expired", keys: ["a"] }]);
});

it("refuses mistakes before any effect", () => {
  const { leases } = build();
  for (const options of [5, {}, { ttl: 5 }, ...[0, -1, Number.NaN, 1 / 0, "5"].map((ttlSeconds) => ({ ttlSeconds }))])
    expect(() => leases.grant(options as never)).toThrow(/ttl|options/);
  expect(() => leases.get(1 as never)).toThrow("bigint");
  for (const saved of ["{}", "[null]", '[{"id":"1","ttlSeconds":1,"keys":[1]}]'])
    expect(() => build(saved)).toThrow(TypeError);
  expect([leases.list(), vi.getTimerCount()]).toEqual([[], 0]);
});

it("traces an expiry by itself, with a link to the grant", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  createLeases({}, { tracer }).grant({ ttlSeconds: 1 }).renew();
  await vi.advanceTimersByTimeAsync(1010);
  const spans = exporter.getFinishedSpans();
  expect(spans.map(({ name }) => name)).toEqual(["lease.grant", "lease.renew", "lease.expire"]);
  expect(spans[2]?.links[0]?.context).toEqual(spans[0]?.spanContext());
});

it("does not end other leases inside an onEnd that looks them up", () => {
  const events: string[] = [];
  const onEnd = () => {
    events.push("begin");
    events.push(`${leases.list().length} left`);
  };
  const leases = createLeases({ onEnd }, { clock });
  for (const ttlSeconds of [1, 1, 2]) leases.grant({ ttlSeconds });
  vi.advanceTimersByTime(1000);
  expect(events).toEqual(["begin", "1 left", "begin", "1 left"]);
});

it("lists a lease's keys while it lives, and forgets the owner of a detached key", () => {
  const { leases } = build();
  const lease = leases.grant({ ttlSeconds: 1 });
  for (const key of ["b", "c", "a"]) lease.attach(key);
  lease.detach("c");
  expect([lease.keys(), leases.leaseOf("a"), leases.leaseOf("c")]).toEqual([["a", "b"], lease, undefined]);
  leases[Symbol.dispose]();
  expect(lease.keys()).toEqual([]);
  for (const use of [() => leases.list(), () => leases.get(lease.id)])
    expect(use).toThrow(expect.objectContaining({ code: "lease/closed", message: "the table of leases is closed" }));
});

it("names the lease in each span, and in the log when onEnd fails", async () => {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  const logger = { ...silentLogger, error: vi.fn() };
  const error = new Error("failed");
  const random = { bytes: () => Uint8Array.of(0, 0, 0, 0, 0, 0, 1, 254) };
  const leases = createLeases({ onEnd: () => Promise.reject(error) }, { tracer, logger, random, clock });
  const lease = leases.grant({ ttlSeconds: 3 });
  lease.attach("a");
  lease.renew();
  lease.revoke();
  await vi.advanceTimersByTimeAsync(1);
  expect(exporter.getFinishedSpans().map(({ name, attributes }) => [name, attributes])).toMatchObject([
    ["lease.grant", { "lease.id": "ff", "lease.ttl": 3 }],
    ["lease.renew", { "lease.id": "ff" }],
    ["lease.revoke", { "lease.id": "ff", "lease.keys": 1 }],
  ]);
  expect(logger.error.mock.calls).toEqual([["onEnd of a lease failed", { "lease.id": "ff", "lease.keys": 1, error }]]);
});
