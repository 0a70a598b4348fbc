import { SpanStatusCode } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { LeaseId, LogIndex, MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { LeaseError, LeaseSpans, Lessor } from "../src/index.js";

const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };
const id = 255n as LeaseId;

function buildTraced() {
  const exporter = new InMemorySpanExporter();
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const spans = new LeaseSpans(provider.getTracer("@quorate/lease"));
  const lessor = new Lessor({}, { observe: spans.observe });
  lessor.promote(0, 0);
  const grant = () => spans.grant(parent, id, () => lessor.grant({ id, ttlSeconds: 5, grantedAt: 1 as LogIndex }, 0));
  const ended = () => exporter.getFinishedSpans().map(({ name, attributes }) => ({ name, ...attributes }));
  return { exporter, spans, lessor, grant, ended };
}

describe("LeaseSpans", () => {
  it("puts the expiry of a lease below its grant", () => {
    const { exporter, lessor, grant, ended } = buildTraced();
    grant();
    lessor.attach(id, [Uint8Array.of(1)]);
    for (const expired of lessor.tick(6000).expired) lessor.revoke(expired);
    expect(ended()).toEqual([
      { name: "lease.grant", "lease.id": "ff", "lease.ttl": 5 },
      { name: "lease.expire", "lease.id": "ff", "lease.keys": 1 },
    ]);
    const [granted, expired] = exporter.getFinishedSpans();
    expect(expired?.parentSpanContext?.spanId).toBe(granted?.spanContext().spanId);
  });

  it("names refusals, and tells a revocation from an expiry", () => {
    const { spans, lessor, grant, ended } = buildTraced();
    grant();
    expect(grant).toThrow(LeaseError);
    spans.revoke(parent, id, () => lessor.revoke(id));
    expect(ended().slice(1)).toEqual([
      { name: "lease.grant", "lease.id": "ff", "error.type": "lease/exists" },
      { name: "lease.revoke", "lease.id": "ff", "lease.keys": 0 },
    ]);
  });

  it("shows the hop of a renewal to the primary", () => {
    const { spans, ended } = buildTraced();
    const renewal = spans.request("renew", parent, id);
    renewal.forward(2n as MemberId).end();
    renewal.end({ ttlSeconds: 0 });
    expect(ended()).toEqual([
      { name: "lease.forward", "lease.id": "ff", "raft.leader": "2" },
      { name: "lease.renew", "lease.id": "ff", "lease.ttl": 0, "error.type": "lease/not-found" },
    ]);
  });

  it("remembers a grant across renewals, and only the latest 10,000 grants", () => {
    const { spans, lessor, ended } = buildTraced();
    for (let one = 1n as LeaseId; one <= 10_001n; one++) {
      const lease = { id: one, ttlSeconds: one <= 2n ? 5 : 60, grantedAt: 1 as LogIndex };
      spans.grant(parent, one, () => lessor.grant(lease, 0));
    }
    lessor.renew(2n as LeaseId, 1000);
    for (const expired of lessor.tick(6000).expired) lessor.revoke(expired);
    expect(ended().slice(10_001)).toEqual([{ name: "lease.expire", "lease.id": "2", "lease.keys": 0 }]);
  });

  it("fails a span only for an error that is not a refusal", () => {
    const { exporter, spans, lessor } = buildTraced();
    expect(() => spans.revoke(parent, id, () => lessor.revoke(id))).toThrow(LeaseError);
    expect(() => spans.revoke(parent, id, () => lessor.revoke(1 as never))).toThrow(TypeError);
    const statuses = exporter.getFinishedSpans().map(({ status }) => status.code);
    expect(statuses).toEqual([SpanStatusCode.UNSET, SpanStatusCode.ERROR]);
  });
});
