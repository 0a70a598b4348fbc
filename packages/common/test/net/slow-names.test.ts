import dns from "node:dns";
import { afterEach, describe, expect, it, vi } from "vitest";
import { lookUpDirectly } from "../../src/net/direct-lookup.js";
import { isSystemLookupRunning, lookUpAddresses } from "../../src/net/name-lookup.js";
import { LookupCache } from "../../src/net/lookup-cache.js";

afterEach(() => vi.restoreAllMocks());

it("finds a name of the hosts file while the system's resolver is occupied", async () => {
  const ends: (() => void)[] = [];
  vi.spyOn(dns.promises, "lookup").mockImplementation(() => new Promise((end) => ends.push(() => end([] as never))));
  const slow = ["a.test", "b.test"].map(lookUpAddresses);
  expect(await lookUpAddresses("localhost")).toContain("127.0.0.1");
  expect(isSystemLookupRunning()).toBe(true);
  for (const end of ends) end();
  await Promise.all(slow);
  expect(isSystemLookupRunning()).toBe(false);
});

it.each([
  ["M1", ["10.0.0.1"]],
  ["m2", ["10.0.0.2"]],
  ["m3", []],
])("looks up %s in the hosts file, and then under the search domains", async (host, addresses) => {
  const readFile = async (path: string) => (path === "/etc/hosts" ? "10.0.0.1 one m1 # m3" : "search a.test b.test");
  const query = async (name: string) => (/^m[12]\.b\.test$/i.test(name) ? ["10.0.0.2"] : []);
  expect(await lookUpDirectly(host, { readFile, query })).toEqual(addresses);
});

describe("a recent answer", () => {
  /** Timers ring after a fast lookup and before a slow one. */
  async function build() {
    const time = { nowMs: 0 };
    const after = (_: number, run: () => void) => {
      const timer = setImmediate(run);
      return { cancel: () => clearImmediate(timer) };
    };
    const responses = new LookupCache({ monotonicMs: () => time.nowMs, after });
    await responses.get("m", async () => ["old"]);
    return { answers: responses, time };
  }
  const slow = () => new Promise<string[]>((resolve) => setImmediate(() => setImmediate(resolve, ["new"])));

  it("stands in only for a slow lookup", async () => {
    const { answers: responses } = await build();
    expect(await responses.get("m", async () => ["moved"])).toEqual(["moved"]);
    expect(await responses.get("m", slow)).toEqual(["moved"]);
  });

  it.each(["a minute", "a failure", "many other names"])("is forgotten after %s", async (event) => {
    const { answers: responses, time } = await build();
    if (event === "a minute") time.nowMs = 60_001;
    else if (event === "a failure")
      await expect(responses.get("m", () => Promise.reject(new Error()))).rejects.toThrow();
    else for (let n = 0; n < 1_024; n += 1) await responses.get(`${n}`, async () => ["other"]);
    expect(await responses.get("m", slow)).toEqual(["new"]);
  });
});
