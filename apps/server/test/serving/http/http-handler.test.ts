import { gunzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { createClientHandler, createMetricsHandler, type HttpOptions } from "../../../src/serving/http/http-handler.js";
import { ask, buildPorts, FakeMember } from "./fake-member.js";

const open: HttpOptions = {
  isGatewayOn: true,
  isPprofOn: true,
  console: "on",
  corsOrigins: ["*"],
  hostWhitelist: ["*"],
  authenticatesByCertificate: true,
};

function build(options: Partial<HttpOptions> = {}) {
  const member = new FakeMember();
  const ports = buildPorts(member);
  return { member, ports, handler: createClientHandler({ ...open, ...options }, ports) };
}

describe("createClientHandler", () => {
  it("says which versions are not decided yet", async () => {
    const { member, handler } = build();
    member.clusterVersion = undefined;
    const response = await ask(handler, { target: "/version" });
    expect(await response.text()).toBe('{"etcdserver":"3.7.1","etcdcluster":"not_decided","storage":"unknown"}');
  });

  it("hands what is under /v3/ to the gateway, by its present name and without escapes", async () => {
    for (const target of ["/v3beta/kv/range", "/v3/kv/r%61nge"]) {
      const response = await ask(build().handler, { method: "GET", target });
      expect(await response.text()).toBe("no call: /v3/kv/range");
    }
  });

  it("refuses a certificate's name under /v3/ while clients have to say who they are", async () => {
    const { handler, member } = build();
    const asked = { method: "POST", target: "/v3beta/kv/range", isTls: true, commonName: "alice" };
    expect((await ask(handler, asked)).status).toBe(404);
    member.knowsUsers = true;
    const refused = await ask(handler, asked);
    expect([refused.status, (await refused.text()).startsWith("CommonName of client")]).toEqual([400, true]);
    expect((await ask(handler, { ...asked, method: "GET", target: "/version" })).status).toBe(200);
  });

  const redirects: readonly (readonly [string, string])[] = [
    ["/v3", "/v3/"],
    ["/v3/../version?x=1", "/version?x=1"],
    ["/a//b/./c/", "/a/b/c/"],
    ["/..", "/"],
    ["/debug/pprof", "/debug/pprof/"],
    ["/a/<b>//", "/a/<b>/"],
  ];
  for (const [target, location] of redirects) {
    it(`sends ${target} to ${location}`, async () => {
      const response = await ask(build().handler, { target });
      expect([response.status, response.headers.get("location")]).toEqual([307, location]);
      expect(await response.text()).not.toContain("<b>");
    });
  }

  it("sends no page along when it redirects a POST", async () => {
    const response = await ask(build().handler, { method: "POST", target: "//version" });
    expect([response.status, response.headers.get("content-type"), await response.text()]).toEqual([307, null, ""]);
  });

  it("does not take an escaped slash for one", async () => {
    expect((await ask(build().handler, { target: "/livez%2Fserializable_read" })).status).toBe(404);
    expect((await ask(build().handler, { target: "/livez/%73erializable_read" })).status).toBe(200);
  });

  it("refuses escapes that are none, and hosts that are none", async () => {
    expect((await ask(build().handler, { target: "/%zz" })).status).toBe(400);
    const response = await ask(build().handler, { target: "/version", host: "x@localhost" });
    expect([response.status, await response.text()]).toEqual([400, "400 Bad Request: malformed Host header"]);
  });

  it("looks at the host of an absolute target in place of the header", async () => {
    const { handler } = build({ hostWhitelist: ["localhost"] });
    expect((await ask(handler, { target: "http://localhost:1/version", host: "evil" })).status).toBe(200);
    expect((await ask(handler, { target: "http://evil/version", host: "localhost" })).status).toBe(421);
    expect((await ask(handler, { target: "/version", host: undefined })).status).toBe(421);
  });

  it("answers methods that Fetch does not know", async () => {
    expect((await ask(build().handler, { method: "TRACE", target: "/version" })).status).toBe(405);
    expect((await ask(build().handler, { method: "BREW", target: "/nosuch" })).status).toBe(404);
  });

  it("has the paths of Go's profiles only when they are asked for", async () => {
    const { handler } = build({ isPprofOn: false });
    expect((await ask(handler, { target: "/debug/pprof/" })).status).toBe(404);
    expect((await ask(handler, { target: "/debug/pprof" })).status).toBe(404);
  });

  it("answers with profiles that Node's tools read", async () => {
    const { handler } = build();
    const time = (await (await ask(handler, { target: "/debug/pprof/profile?seconds=1" })).json()) as Record<
      string,
      unknown
    >;
    expect(Object.keys(time)).toEqual(expect.arrayContaining(["nodes", "startTime", "endTime", "samples"]));
    const memory = (await (await ask(handler, { target: "/debug/pprof/heap" })).json()) as Record<string, unknown>;
    expect(Object.keys(memory)).toContain("head");
    const kinds = await (await ask(handler, { target: "/debug/pprof/goroutine" })).json();
    expect(kinds).toEqual({ Timeout: 2, TCPSocketWrap: 1 });
  });

  it("takes one profile at a time", async () => {
    const { ports } = build();
    let finish = (): void => {};
    const wait = () =>
      new Promise<void>((resolve) => {
        finish = resolve;
      });
    const handler = createClientHandler(open, { ...ports, wait });
    const first = ask(handler, { target: "/debug/pprof/heap" });
    const second = await ask(handler, { target: "/debug/pprof/profile" });
    expect([second.status, await second.text()]).toEqual([500, "another profile is being taken\n"]);
    while ((await Promise.race([first, new Promise((resolve) => setImmediate(resolve, "waits"))])) === "waits")
      finish();
    expect((await first).status).toBe(200);
  });
});

describe("health", () => {
  it("names what is wrong, alarms first", async () => {
    const { member, handler, ports } = build();
    const health = async (query = "") => (await ask(handler, { target: `/health${query}` })).text();
    member.readError = "etcdserver: request timed out";
    expect(await health()).toBe('{"health":"false","reason":"RANGE ERROR:etcdserver: request timed out"}\n');
    member.leads = false;
    expect(await health()).toBe('{"health":"false","reason":"RAFT NO LEADER"}\n');
    expect(await health("?serializable=true")).toContain("RANGE ERROR");
    member.active.add("CORRUPT");
    expect(await health()).toContain("ALARM CORRUPT");
    expect(ports.metrics.etcd.etcd_server_health_failures.value).toBe(4);
  });

  it("is alive but not ready with a full disk, unless that check is excluded", async () => {
    const { member, handler } = build();
    member.hasFullDisk = true;
    const response = await ask(handler, { target: "/readyz" });
    expect(response.status).toBe(503);
    expect(await response.text()).toContain("[-]disk_space failed: the disk is full\n");
    for (const target of ["/livez", "/readyz?exclude=disk_space", "/readyz/serializable_read"]) {
      expect((await ask(handler, { target })).status).toBe(200);
    }
  });

  it("is not ready while the client ports are closed, which is not reported as corruption", async () => {
    const { member, handler } = build();
    Object.assign(member, { whyClientPortsClosed: async () => "the member is stopping" });
    const response = await ask(handler, { target: "/readyz" });
    expect(response.status).toBe(503);
    expect(await response.text()).toContain("[-]client_ports failed: the member is stopping\n");
    for (const target of ["/livez", "/readyz?exclude=client_ports", "/readyz/data_corruption"]) {
      expect((await ask(handler, { target })).status).toBe(200);
    }
  });

  it("counts what the probes find", async () => {
    const { member, handler, ports } = build();
    await ask(handler, { target: "/readyz" });
    member.learns = true;
    const response = await ask(handler, { target: "/readyz?exclude=linearizable_read" });
    expect([response.status, await response.text()]).toEqual([
      503,
      "[+]data_corruption ok\n[+]serializable_read ok\n[-]non_learner failed: not supported for learner\n\n",
    ]);
    const text = await ports.metrics.expose();
    expect(text).toContain('etcd_server_healthcheck{name="non_learner",type="readyz"} 0\n');
    expect(text).toContain('etcd_server_healthchecks_total{name="non_learner",status="error",type="readyz"} 1\n');
    expect(text).toContain(
      'etcd_server_healthchecks_total{name="linearizable_read",status="success",type="readyz"} 1\n',
    );
  });
});

describe("metrics", () => {
  it("are compressed for clients that take that", async () => {
    const handler = createMetricsHandler(buildPorts(new FakeMember()));
    const response = await ask(handler, { target: "/metrics", headers: { "accept-encoding": "br, gzip;q=0.5" } });
    expect(response.headers.get("content-encoding")).toBe("gzip");
    expect(gunzipSync(await response.arrayBuffer()).toString()).toContain("# TYPE etcd_server_has_leader gauge\n");
    const plain = await ask(handler, { target: "/metrics", headers: { "accept-encoding": "gzip;q=0" } });
    expect(plain.headers.get("content-encoding")).toBeNull();
  });

  it("hold our own families when they are asked for", async () => {
    const { handler, ports } = build();
    ports.metrics.own("quorate_test", { type: "counter", help: "Test.", labels: [] });
    expect(await (await ask(handler, { target: "/metrics" })).text()).not.toContain("quorate_test");
    expect(await (await ask(handler, { target: "/metrics?quorate" })).text()).toContain("quorate_test 0\n");
  });

  it("come as OpenMetrics to those who prefer it, but not where etcd has one format alone", async () => {
    const { handler } = build();
    const typeOf = async (target: string, accept: string): Promise<string> =>
      (await ask(handler, { target, headers: { accept } })).headers.get("content-type")?.split(";")[0] ?? "";
    const prometheus = "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2";
    expect(await typeOf("/metrics?quorate", prometheus)).toBe("application/openmetrics-text");
    expect(await typeOf("/metrics", prometheus)).toBe("text/plain");
    expect(await typeOf("/metrics?quorate", "text/plain, application/openmetrics-text;q=0.5")).toBe("text/plain");
    expect(await typeOf("/metrics?quorate", "*/*")).toBe("text/plain");
  });

  it("stand beside health alone on their own port", async () => {
    const handler = createMetricsHandler(buildPorts(new FakeMember()));
    expect((await ask(handler, { target: "/version" })).status).toBe(404);
    expect((await ask(handler, { target: "/livez/serializable_read?verbose" })).status).toBe(200);
    expect((await ask(handler, { target: "/health", host: "evil.example" })).status).toBe(200);
  });
});
