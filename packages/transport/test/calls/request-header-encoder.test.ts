import { expect, it } from "vitest";
import { RequestHeaderEncoder } from "../../src/calls/request-header-encoder.js";

it("keeps encoded fields in buffers of their own, so that each does not hold a pool of Node's in memory", () => {
  const head = new RequestHeaderEncoder({ scheme: "http", authority: "a" }).encode("/a.B/C", new Map(), undefined);
  expect(head.buffer.byteLength).toBe(head.length);
});
