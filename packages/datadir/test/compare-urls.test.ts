import { describe, expect, it } from "vitest";
import { describeUrlDifference } from "../src/bootstrap/compare-urls.js";

const hosts: Readonly<Record<string, readonly string[]>> = { both: ["::1", "127.0.0.1"], other: ["10.0.0.1"] };

async function resolve(host: string): Promise<readonly string[]> {
  if (host === "down") throw new Error("no such host");
  return hosts[host] ?? [host];
}

describe("describeUrlDifference", () => {
  it.each([
    [["http://both:1"], ["http://127.0.0.1:1"], undefined],
    [["http://[::1]:1"], ["http://both:1"], undefined],
    [["http://both:1", "http://[::1]:1"], ["http://[::1]:1", "http://127.0.0.1:1"], undefined],
    [["http://down:1", "http://other:1"], ["http://10.0.0.1:1", "http://down:1"], undefined],
    [["http://both:1"], ["http://other:1"], 'resolved urls: "http://[::1]:1" != "http://10.0.0.1:1"'],
    [["http://other:1"], ["https://other:1"], 'resolved urls: "http://10.0.0.1:1" != "https://10.0.0.1:1"'],
    [["http://down:1"], ["http://other:1"], "failed to resolve host: no such host"],
  ])("compares %j with %j", async (ours, theirs, difference) => {
    expect(await describeUrlDifference(ours, theirs, resolve)).toBe(difference);
  });
});
