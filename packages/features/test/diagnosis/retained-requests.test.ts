import { describe, expect, it } from "vitest";
import { RetainedRequests } from "../../src/diagnosis/retained-requests.js";

const minute = 60_000;
const request = (path: string, endMs: number, tookMs: number, hasFailed = false) => ({
  path,
  endMs,
  tookMs,
  hasFailed,
});

/** Offers requests as calls end: only what is slow or has failed is added. */
function fill(shelves: RetainedRequests<ReturnType<typeof request>>, requests: readonly ReturnType<typeof request>[]) {
  let added = 0;
  for (const one of requests) {
    if (!one.hasFailed && !shelves.isSlow(one.path, one.endMs, one.tookMs)) continue;
    shelves.add(one);
    added += 1;
  }
  return added;
}

const times = (list: readonly { tookMs: number }[]) => list.map(({ tookMs }) => tookMs).sort((a, b) => b - a);

describe("RetainedRequests", () => {
  it("keeps the slowest requests of each method, whatever the others are like", () => {
    const shelves = new RetainedRequests<ReturnType<typeof request>>();
    fill(
      shelves,
      Array.from({ length: 1000 }, (_, i) => request("put", i, (i * 7) % 1000)),
    );
    fill(shelves, [request("get", 5, 0.1)]);
    const kept = shelves.list(1000);
    expect(times(kept.filter(({ path }) => path === "put"))).toEqual(Array.from({ length: 16 }, (_, i) => 999 - i));
    expect(times(kept.filter(({ path }) => path === "get"))).toEqual([0.1]);
  });

  it("looks at few of many requests that take about the same time", () => {
    const shelves = new RetainedRequests<ReturnType<typeof request>>();
    const requests = Array.from({ length: 100_000 }, (_, i) => request("put", i / 1000, (i * 7919) % 99_991));
    expect(fill(shelves, requests)).toBeLessThan(300);
  });

  it("starts a new selection every five minutes, and drops requests after an hour", () => {
    const shelves = new RetainedRequests<ReturnType<typeof request>>();
    for (let at = 0; at <= 90; at += 5) fill(shelves, [request("put", at * minute, 100 - at)]);
    expect(times(shelves.list(90 * minute))).toEqual(Array.from({ length: 13 }, (_, i) => 70 - 5 * i));
    expect(shelves.list(200 * minute)).toEqual([]);
  });

  it("keeps failed requests beside them, and the newest of a flood", () => {
    const shelves = new RetainedRequests<ReturnType<typeof request>>();
    fill(shelves, [request("get", 0, 1, true)]);
    fill(
      shelves,
      Array.from({ length: 10_000 }, (_, i) => request("put", i, i, true)),
    );
    const kept = shelves.list(10_000);
    expect(kept.filter(({ path }) => path === "get").length).toBe(1);
    expect(times(kept.filter(({ path }) => path === "put"))).toEqual(Array.from({ length: 300 }, (_, i) => 9999 - i));
  });
});
