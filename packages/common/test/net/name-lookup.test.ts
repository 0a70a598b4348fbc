import { describe, expect, it } from "vitest";
import { lookUpAddresses, lookUpNames, namesInHostsFile } from "../../src/net/name-lookup.js";

describe("lookUpAddresses", () => {
  it.each([
    ["10.0.0.1", "10.0.0.1"],
    ["::FFFF:10.0.0.1", "10.0.0.1"],
    ["::ffff:a00:1", "10.0.0.1"],
    ["2001:DB8:0:0::1", "2001:db8::1"],
    ["fe80:0::1%Eth0", "fe80::1%Eth0"],
  ])("spells %s as %s", async (host, address) => {
    expect(await lookUpAddresses(host)).toEqual([address]);
  });

  it("finds localhost, and shares only a lookup that is in progress", async () => {
    const [first, second] = await Promise.all([lookUpAddresses("localhost"), lookUpAddresses("localhost")]);
    expect(second).toBe(first);
    expect(first).toContain("127.0.0.1");
    // A recent answer may stand in for a slow lookup.
    await expect.poll(() => lookUpAddresses("localhost"), { timeout: 20_000 }).not.toBe(first);
  });
});

describe("lookUpNames", () => {
  it("finds the name of the loopback address", async () => {
    expect(await lookUpNames("127.0.0.1")).toContain("localhost");
  });
});

describe("namesInHostsFile", () => {
  const text =
    "# 10.0.0.1 old\n10.0.0.1\tm1  m1.store.test # first\r\n 10.0.0.1 peer\n10.0.0.10 m10\n2001:DB8::0:1 six\n";

  it.each([
    ["10.0.0.1", ["m1", "m1.store.test", "peer"]],
    ["2001:db8::1", ["six"]],
    ["10.0.0.2", []],
  ])("gives %s the names %j", (address, names) => {
    expect(namesInHostsFile(text, address)).toEqual(names);
  });
});
