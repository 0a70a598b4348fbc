import { SpanStatusCode } from "@opentelemetry/api";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import type { LogIndex } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { AuthSpans, AuthStore, Passwords, SimpleTokens } from "../src/index.js";

const parent = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 1 };

describe("AuthSpans", () => {
  it("fails a span for an unexpected error, but not for a refusal", () => {
    const exporter = new InMemorySpanExporter();
    const spans = new AuthSpans(
      new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test"),
    );
    expect(() => spans.issue(parent, () => JSON.parse("{"))).toThrow(SyntaxError);
    expect(() => spans.issue(parent, () => new AuthStore().passwordHashOf("ann"))).toThrow("auth/not-enabled");
    expect(
      exporter.getFinishedSpans().map(({ status, attributes }) => [status.code, attributes["error.type"]]),
    ).toEqual([
      [SpanStatusCode.ERROR, undefined],
      [SpanStatusCode.UNSET, "auth/not-enabled"],
    ]);
  });

  it("shows the outcome of password, token and permission checks, and no secret", async () => {
    const exporter = new InMemorySpanExporter();
    const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
    const spans = new AuthSpans(provider.getTracer("@quorate/auth"));
    const passwords = new Passwords({ cost: 4 });
    const store = new AuthStore({ tokens: new SimpleTokens({}, { clock: { monotonicMs: () => 0 } }) });
    const hash = await spans.password(parent, "hash", () => passwords.hash("secret"));
    store.addUser("root", hash);
    store.grantRole("root", "root");
    store.enable();
    expect(await spans.password(parent, "compare", () => passwords.matches("wrong", hash))).toBe(false);
    const { revision } = store;
    const token = spans.issue(parent, () =>
      store.login({ user: "root", revision, nonce: "abc", index: 1 as LogIndex }),
    );
    const root = spans.identify(parent, () => store.identify(token));
    const nobody = spans.identify(parent, () => store.identify("made.1"));
    spans.permission(parent, () => store.authorizeAdmin(root));
    spans.permission(parent, () => store.authorizeAdmin(nobody));
    const ended = exporter.getFinishedSpans();
    expect(ended.map(({ name, attributes }) => ({ name, ...attributes }))).toEqual([
      { name: "auth.password", "auth.operation": "hash" },
      { name: "auth.password", "auth.operation": "compare", "error.type": "auth/login-failed" },
      { name: "auth.token", "auth.operation": "issue" },
      { name: "auth.token", "auth.operation": "verify", "auth.revision": revision },
      { name: "auth.token", "auth.operation": "verify", "error.type": "auth/invalid-token" },
      { name: "auth.permission", "auth.allowed": true },
      { name: "auth.permission", "auth.allowed": false, "error.type": "auth/no-credentials" },
    ]);
    expect(ended.filter((span) => span.parentSpanContext?.spanId !== parent.spanId || span.status.code !== 0)).toEqual(
      [],
    );
  });
});
