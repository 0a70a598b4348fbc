// In JavaScript, because a compiler would refuse these calls.
import { expect, it } from "vitest";
import { Lessor } from "../src/index.js";

it("refuses wrong arguments, and changes nothing", () => {
  expect(() => new Lessor({ minTtlSeconds: "2" })).toThrow("options.minTtlSeconds must be a number");
  const lessor = new Lessor();
  const lease = { id: 7n, ttlSeconds: 10, grantedAt: 1 };
  lessor.grant(lease, 0);
  lessor.promote(0, 0);
  const other = { ...lease, id: 8n };
  expect(() => lessor.grant({ ...lease, id: 8 }, 0)).toThrow("a lease ID must be a bigint, but is the number 8");
  expect(() => lessor.grant({ id: 8n, ttl: 10, grantedAt: 1 }, 0)).toThrow("ttlSeconds must be a number");
  expect(() => lessor.grant({ id: 8n, ttlSeconds: 10 }, 0)).toThrow("grantedAt must be an integer");
  expect(() => lessor.grant(other)).toThrow("nowMs must be a number");
  expect(() => lessor.renew(7, 0)).toThrow("a lease ID must be a bigint");
  expect(() => lessor.tick(new Date())).toThrow("nowMs must be a number, but is an instance of Date");
  expect(() => lessor.promote(0)).toThrow("extendMs must be a number");
  expect(() => lessor.attach(7n, [Buffer.from("a"), "b"])).toThrow("a key must be a Uint8Array");
  expect(() => lessor.attach(7n, Buffer.from("a"))).toThrow("keys must be an array");
  expect(() => lessor.restore([other, { ...lease, id: "7" }])).toThrow("a lease ID must be a bigint");
  expect([lessor.list(), lessor.keysOf(7n)]).toEqual([[7n], []]);
  expect([lessor.tick(9_000).expired, lessor.tick(10_000).expired]).toEqual([[], [7n]]);
});
