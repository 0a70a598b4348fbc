import { describe, expect, it } from "vitest";
import { ClientError, createClient } from "../src/index.js";
import { parseEndpoint, splitEndpoints } from "../src/endpoint.js";
import { buildClient, errorOf } from "./build.js";
import { FakeMember } from "./fake/fake-member.js";
import { FakeStore, Rejection } from "./fake/fake-store.js";

describe("parseEndpoint", () => {
  for (const [url, isTls, target] of [
    ["http://h:1", false, "dns:h:1"],
    ["https://h:80", true, "dns:h:80"],
    ["http://h:80/", false, "dns:h:80"],
    ["h:2379", false, "dns:h:2379"],
    ["h", false, "dns:h:2379"],
    ["https://[::1]:2379", true, "dns:[::1]:2379"],
    ["unix:///run/q.sock", false, "unix:/run/q.sock"],
    ["unixs://q.sock", true, "unix:q.sock"],
    [":2379", false, "dns:localhost:2379"],
    ["http://:2379", false, "dns:localhost:2379"],
    ["[127.0.0.1]:1", false, "dns:127.0.0.1:1"],
    ["https://[127.0.0.1]:1", true, "dns:127.0.0.1:1"],
    ["[h]:1", false, "dns:h:1"],
    ["[::ffff:127.0.0.1]:1", false, "dns:127.0.0.1:1"],
    ["[fe80::1%eth0]:1", false, "dns:[fe80::1%eth0]:1"],
    ["http://[fe80::1%25eth0]:1", false, "dns:[fe80::1%eth0]:1"],
    ["HTTPS://Db_1.Test.:01", true, "dns:db_1.test.:1"],
    ["http://b\u00fccher.test:1", false, "dns:xn--bcher-kva.test:1"],
    ["h:1/", false, "dns:h:1"],
    ["http://h:1/v3/", false, "dns:h:1"],
    ["http://h:1?a=b#c", false, "dns:h:1"],
    ["dns:///h:1", false, "dns:h:1"],
    ["passthrough:///h:1", false, "dns:h:1"],
    ["unix:q.sock", false, "unix:q.sock"],
    ["unix:/run/q.sock", false, "unix:/run/q.sock"],
    ["unixs:/run/q.sock", true, "unix:/run/q.sock"],
    ["unix://localhost:2379012", false, "unix:localhost:2379012"],
    ["unix:///run/my%20q.sock", false, "unix:/run/my q.sock"],
    ["unix://@q", false, "unix:@q"],
    ["unix-abstract:q", false, "unix:@q"],
  ] as const) {
    it(`reads ${url}`, () => {
      expect(parseEndpoint(url, false)).toMatchObject({ url, isTls, target });
    });
  }

  it("leaves TLS to the client's settings unless the scheme is http, https or unixs", () => {
    const urls = ["h:1", "unix:q", "dns:///h:1", "http://h:1"];
    expect(urls.map((url) => parseEndpoint(url, true).isTls)).toEqual([true, true, true, false]);
  });

  for (const url of [
    "",
    "ftp://h:1",
    "http://",
    "h:1/path",
    "u@h:1",
    "h:65536",
    "::1:2379",
    "[::g]:1",
    "dns://resolver/h:1",
    "h:x",
    "unix://",
  ]) {
    it(`refuses "${url}"`, () => {
      expect(() => parseEndpoint(url, false)).toThrow(ClientError);
    });
  }
});

describe("an address with a stray character", () => {
  for (const [url, character] of [
    ["http://a b:1", '" " (U+0020)'],
    ["\u201chttp://a:1\u201d", '"\u201c" (U+201C)'],
    ["a\u00a0:1", '"\u00a0" (U+00A0)'],
  ] as const) {
    it(`is refused by the character: ${url}`, () => {
      expect(() => parseEndpoint(url, false)).toThrow(`the character ${character} cannot be part of it`);
    });
  }
});

describe("splitEndpoints", () => {
  for (const [list, addresses] of [
    ["http://a:1, http://b:2", ["http://a:1", "http://b:2"]],
    [" a:1 ,,\tb:2\n,", ["a:1", "b:2"]],
    ['"a:1,b:2"', ["a:1", "b:2"]],
    ["'a:1', \"b:2\"", ["a:1", "b:2"]],
    ["unix:///run/my socket", ["unix:///run/my socket"]],
    ["", []],
  ] as const) {
    it(`reads ${JSON.stringify(list)}`, () => expect(splitEndpoints(list)).toEqual(addresses));
  }
});

describe("endpoints", () => {
  it("that do not know a method are left for those that do", async () => {
    await using peerPort = await FakeMember.start();
    await using member = await FakeMember.start();
    const unknown = new Rejection(12, "unknown service");
    for (const path of ["KV/Put", "Maintenance/Snapshot", "Watch/Watch"]) {
      peerPort.handlers.set(`/etcdserverpb.${path}`, () => {
        throw unknown;
      });
    }
    await using client = buildClient([peerPort, member]);
    for (const value of ["1", "2", "3"]) await client.text.put("a", value);
    expect([peerPort.store.revision, member.store.revision]).toEqual([1n, 4n]);
    member.handlers.set("/etcdserverpb.KV/Put", () => {
      throw unknown;
    });
    expect(await errorOf(client.text.put("a", "4"))).toMatchObject({ code: "etcd/unimplemented", mayHaveRun: false });
  });

  it("all get calls once they are connected", async () => {
    const store = new FakeStore();
    await using first = await FakeMember.start({ store });
    await using second = await FakeMember.start({ store });
    await using client = buildClient([first, second]);
    const puts = () => [first, second].map(({ calls }) => calls.filter(({ path }) => path.endsWith("/Put")).length);
    while (Math.min(...puts()) < 5) await client.text.put("a", "1");
    expect(client.endpoints().map((one) => one.failures)).toEqual([0, 0]);
  });

  it("are asked by name when a call says so", async () => {
    const store = new FakeStore();
    await using first = await FakeMember.start({ store });
    await using second = await FakeMember.start({ store });
    await using client = buildClient([first, second]);
    for (let index = 0; index < 3; index += 1) await client.text.get("a", { endpoint: second.url });
    expect([first.calls.length, second.calls.length]).toEqual([0, 3]);
    expect(await errorOf(client.text.get("a", { endpoint: "http://other:1" }))).toMatchObject({
      code: "client/bad-endpoint",
    });
  });

  it("come back after they failed", async () => {
    const store = new FakeStore();
    await using first = await FakeMember.start({ store });
    const second = await FakeMember.start({ store });
    await using client = buildClient([first, second], { attemptsMax: 1_000 }); // grpc-js waits, too, before it connects again
    second.stop();
    while (client.endpoints()[1]?.isHealthy) await client.text.get("a");
    expect(client.endpoints().map((one) => one.isHealthy)).toEqual([true, false]);
    expect(client.endpoints()[1]?.lastError).toContain("ECONNREFUSED");
    await using again = await FakeMember.start({ store, port: second.port });
    while (!again.calls.some(({ path }) => path.endsWith("/Put"))) await client.text.put("a", "1");
    expect(client.endpoints().map((one) => one.isHealthy)).toEqual([true, true]);
  });

  it("are those that members have published, after a sync", async () => {
    const store = new FakeStore();
    await using first = await FakeMember.start({ store });
    await using second = await FakeMember.start({ store });
    await using client = buildClient(first);
    first.handlers.set("/etcdserverpb.Cluster/MemberList", () => ({
      members: [{ ID: 1n, name: "s", peerURLs: [], clientURLs: [second.url], isLearner: false }],
    }));
    await client.syncEndpoints();
    expect(client.endpoints().map((one) => one.url)).toEqual([second.url]);
    await client.text.get("a");
    expect(second.calls.length).toBe(1);
  });

  it("may be a unix socket's path", async () => {
    const client = createClient({ endpoints: "unix:///does/not/exist.sock", attemptsMax: 1 });
    expect(await errorOf(client.text.get("a"))).toMatchObject({ code: "client/unreachable" });
    client.close();
  });
});

describe("Maintenance.health", () => {
  it("tells for each endpoint whether it answers, and why not", async () => {
    await using first = await FakeMember.start();
    const second = await FakeMember.start();
    second.stop();
    await using client = buildClient([first, second], { attemptsMax: 1 });
    const health = await client.maintenance.health();
    expect(health.map(({ endpoint, isHealthy }) => [endpoint, isHealthy])).toEqual([
      [first.url, true],
      [second.url, false],
    ]);
    expect(health[1]?.error).toMatchObject({ code: "client/unreachable" });
  });
});
