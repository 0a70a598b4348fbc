import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { createClientHandler, type HttpOptions } from "../../../src/serving/http/http-handler.js";
import { ask, buildPorts, FakeMember } from "./fake-member.js";

const open: HttpOptions = {
  isGatewayOn: true,
  isPprofOn: false,
  console: "on",
  corsOrigins: ["*"],
  hostWhitelist: ["*"],
  authenticatesByCertificate: true,
};

function build(options: Partial<HttpOptions> = {}) {
  const ports = buildPorts(new FakeMember());
  return { ports, handler: createClientHandler({ ...open, ...options }, ports) };
}

describe("the web console", () => {
  it("is a page that may talk to the members alone", async () => {
    const response = await ask(build().handler, { target: "/console/" });
    expect([response.status, await response.text()]).toEqual([200, "content of index.html"]);
    expect(response.headers.get("content-type")).toBe("text/html; charset=utf-8");
    expect(response.headers.get("cache-control")).toBe("no-cache");
    const policy = response.headers.get("content-security-policy") ?? "";
    // What a policy cannot say, or what would end the directive, is left out.
    expect(policy.split("; ")).toContain("connect-src 'self' http://10.0.0.1:2379");
    expect(policy).toMatch(/^default-src 'none'; script-src 'self'; /);
  });

  it("sends files compressed, and lets browsers keep those that have a hash in their names", async () => {
    const headers = { "accept-encoding": "gzip, br" };
    const response = await ask(build().handler, { target: "/console/assets/main-1a2b.js", headers });
    expect(response.headers.get("content-encoding")).toBe("gzip");
    expect(gunzipSync(await response.arrayBuffer()).toString()).toBe("content of assets/main-1a2b.js");
    expect(response.headers.get("cache-control")).toContain("immutable");
  });

  it("reads a file once, and none before somebody asks", async () => {
    const { ports } = build();
    const read: string[] = [];
    const files = {
      names: ports.console.files.names,
      read: (name: string) => {
        read.push(name);
        return ports.console.files.read(name);
      },
    };
    const handler = createClientHandler(open, { ...ports, console: { ...ports.console, files } });
    await ask(handler, { target: "/version" });
    expect(read).toEqual([]);
    await Promise.all([1, 2].map(() => ask(handler, { target: "/console/" })));
    await ask(handler, { target: "/console/index.html" });
    expect(read).toEqual(["index.html"]);
  });

  const others: readonly (readonly [string, string, number])[] = [
    ["GET", "/console/nosuch.js", 404],
    ["GET", "/console/..%2f..%2fetc%2fpasswd", 404],
    ["GET", "/console/assets/", 404],
    ["POST", "/console/", 405],
    ["GET", "/console", 307],
  ];
  for (const [method, target, status] of others) {
    it(`answers ${method} ${target} with ${status}`, async () => {
      expect((await ask(build().handler, { method, target })).status).toBe(status);
    });
  }

  it("says when it is to change nothing", async () => {
    const target = "/console/settings.json";
    const readOnly = await ask(build({ console: "read-only" }).handler, { target });
    expect(await readOnly.json()).toEqual({ isReadOnly: true });
    expect(await (await ask(build().handler, { target })).json()).toEqual({ isReadOnly: false });
  });

  for (const options of [{ console: "off" }, { isGatewayOn: false }] as const) {
    it(`is not there with ${JSON.stringify(options)}`, async () => {
      for (const target of ["/console/", "/console", "/console/settings.json"]) {
        const response = await ask(build(options).handler, { target });
        expect([response.status, await response.text()]).toEqual([404, "404 page not found\n"]);
      }
    });
  }
});
