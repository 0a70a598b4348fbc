import { describe, expect, it } from "vitest";
import { proxyFor } from "../../src/index.js";

const server = { host: "db.example.test", port: 2379 };

describe("proxyFor", () => {
  it.each([
    [{ HTTPS_PROXY: "http://p:3128" }, { host: "p", port: 3128 }],
    [{ https_proxy: "p:3128" }, { host: "p", port: 3128 }],
    [
      { HTTPS_PROXY: "upper:1", https_proxy: "lower:1" },
      { host: "upper", port: 1 },
    ],
    [
      { HTTPS_PROXY: "", https_proxy: "http://lower/" },
      { host: "lower", port: 80 },
    ],
    [{ HTTPS_PROXY: "https://[::1]" }, { host: "::1", port: 443 }],
    [{ HTTPS_PROXY: "http://ann:p%40ss@p:1" }, { host: "p", port: 1, credentials: "ann:p@ss" }],
    [{ HTTPS_PROXY: "ann@p:1" }, { host: "p", port: 1, credentials: "ann:" }],
    [{ HTTP_PROXY: "http://p:1", http_proxy: "http://p:1" }, undefined],
    [{ HTTPS_PROXY: "http://p:x" }, undefined],
    [{ HTTPS_PROXY: "p:1", no_proxy: "example.test" }, undefined],
  ])("reads %j", (environment, proxy) => {
    expect(proxyFor(server, "https", environment)).toEqual(proxy);
  });

  it("takes HTTP_PROXY for plain HTTP, and no proxy for a socket", () => {
    const environment = { HTTP_PROXY: "plain:1", HTTPS_PROXY: "secure:1" };
    expect(proxyFor(server, "http", environment)?.host).toBe("plain");
    expect(proxyFor({ path: "/run/s" }, "https", environment)).toBeUndefined();
  });

  it.each([
    ["localhost", "", true],
    ["127.8.9.1", "", true],
    ["::1", "", true],
    ["::ffff:127.0.0.1", "", true],
    ["127.example.test", "", false],
    ["db.example.test", "other, *", true],
    ["db.example.test", "other, EXAMPLE.test ,", true],
    ["example.test", "example.test", true],
    ["badexample.test", "example.test", false],
    ["db.example.test", ".example.test", true],
    ["db.example.test", "*.example.test", true],
    ["example.test", ".example.test,*.example.test", false],
    ["db.example.test", "example.test:2379", true],
    ["db.example.test", "example.test:2380,:2379", false],
    ["10.1.2.3", "10.1.2.3", true],
    ["10.1.2.3", "10.1.2.3:2380,.2.3", false],
    ["10.1.2.3", "10.9.9.9/8", true],
    ["10.1.2.3", "10.0.0.0/16,10.0.0.0/33,::/0,x/8", false],
    ["db.example.test", "0.0.0.0/0", false],
    ["2001:db8::1", "2001:DB8:0::1", true],
    ["2001:db8::1", "[2001:db8::1]:2379", true],
    ["2001:db8::1", "2001:db8::/32", true],
    ["2001:db9::1", "2001:db8::/32", false],
  ])("reaches %s with NO_PROXY=%j directly: %s", (host, list, isDirect) => {
    const proxy = proxyFor({ host, port: 2379 }, "https", { HTTPS_PROXY: "p:1", NO_PROXY: list });
    expect(proxy === undefined).toBe(isDirect);
  });
});
