import { describe, expect, it } from "vitest";
import { RpcConventions } from "../src/rpc-conventions.js";

describe("RpcConventions", () => {
  it("spells status codes as gRPC does", () => {
    const conventions = new RpcConventions({});
    const names = [0, 1, 4, 16, 99].map((code) => conventions.status(code)["rpc.status_code"]);
    expect(names).toEqual(["OK", "CANCELLED", "DEADLINE_EXCEEDED", "UNAUTHENTICATED", "99"]);
  });

  it.each([
    [undefined, "Put", "NotFound"],
    ["http", "Put", "NotFound"],
    ["rpc", "etcdserverpb.KV/Put", "NOT_FOUND"],
    ["http, rpc/dup", "etcdserverpb.KV/Put", "NOT_FOUND"],
  ])("with the opt-in %s names the method %s", (optIn, method, errorType) => {
    const conventions = new RpcConventions({ OTEL_SEMCONV_STABILITY_OPT_IN: optIn });
    expect([conventions.call("etcdserverpb.KV", "Put")["rpc.method"], conventions.errorType(5)]).toEqual([
      method,
      errorType,
    ]);
  });
});
