import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { RealClock } from "@quorate/common";
import { describe, expect, it, onTestFinished } from "vitest";
import { httpGet } from "../../src/calls/http-get.js";
import { peerTarget } from "../../src/peers/peer-client.js";
import { defaultPeerLimits } from "../../src/peers/peer-limits.js";
import { lengthPrefix } from "../../src/rafthttp/frames.js";
import { HttpClient } from "../../src/rafthttp/http-client.js";
import { Pipeline } from "../../src/rafthttp/pipeline.js";
import { until } from "../peers/support.js";
import { settle } from "../support/recorder.js";
import { buildMember, chunks, etcdHeaders, peer, removed } from "./support.js";

type Handle = (response: ServerResponse, request: IncomingMessage) => unknown;

const get = { method: "GET", path: "/silent", timeoutMs: 50 } as const;
const messages = "/raft/stream/message/1";
const openStream: Handle = (response) => response.writeHead(200, etcdHeaders).flushHeaders();

/** A stand-in for etcd. A path without a handler gets no response. */
async function startEtcd(changes: Record<string, Handle> = {}) {
  const handlers: Record<string, Handle> = {
    "/version": (response) => response.end('{"etcdserver":"3.4.23","etcdcluster":"3.4.0"}'),
    "/raft/probing": (response) => response.end(JSON.stringify({ Now: new Date(1_000_250) })),
    "/raft/stream/msgapp/1": openStream,
    [messages]: openStream,
    ...changes,
  };
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    handlers[request.url as string]?.(response, request);
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url: `http://${host}`, host, requests, handlers };
}

describe("dialing etcd", () => {
  it("names this member, connects at the next URL, and reports silence after five seconds", async () => {
    const { url, host, requests } = await startEtcd();
    const { wire, clock, events, lines, values } = buildMember(["ftp://a", url], { keepAliveTimeoutMs: 10 });
    clock.advance(0);
    await until(() => lines.length > 0);
    clock.advance(100);
    await until(() => wire.status(peer)?.roundTripMs !== undefined);
    expect(wire.status(peer)).toEqual({
      isConnected: true,
      activeSinceMs: 1_000_100,
      roundTripMs: 0,
      clockDifferenceMs: 150,
      etcdVersion: "3.4.23",
    });
    expect(requests.map((one) => `${one.method} ${one.url}`)).toEqual(
      ["/version", messages, "/raft/stream/msgapp/1", "/raft/probing"].map((path) => `GET ${path}`),
    );
    expect(requests[1]?.headers).toMatchObject({
      host,
      "x-server-from": "1",
      "x-server-version": "3.4.0",
      "x-min-cluster-version": "3.0.0",
      "x-etcd-cluster-id": "c1",
      "x-peerurls": "http://a,http://b",
      "x-quorate-server": "true",
      "x-raft-to": "2",
    });
    expect(lines.slice(0, 3)).toEqual([
      ["warn: failed to dial remote peer", { "remote-peer-id": "2", error: "not a peer URL: ftp://a" }],
      ["info: detected the program of a remote peer", { "remote-peer-id": "2", program: "etcd", version: "3.4.23" }],
      ["info: peer became active", { "peer-id": "2" }],
    ]);
    expect(values["peer.active Local=1 Remote=2"]).toBe(1);
    clock.advance(5000);
    await until(() => events.length > 1);
    expect([events, lines.at(-1)?.[1]?.error]).toEqual([["etcd 3.4.23 3.4.0", "lost 2"], "no data within 5000 ms"]);
    expect(values).toMatchObject({ "peer.active Local=1 Remote=2": 0, "peer.send_failures To=2": 1 });
    await until(() => requests[1]?.socket.destroyed === true);
  });

  it.each<[string, string, Handle]>([
    ["/version has status 500", "/version", (response) => response.writeHead(500).end()],
    ["/version names no version", "/version", (response) => response.end("{}")],
    ["the stream was refused with status 200", messages, (response) => response.end()],
    ["the stream was refused with status 412", messages, (response) => response.writeHead(412, etcdHeaders).end()],
    ["cluster ID mismatch", messages, (response) => response.writeHead(200, { "x-etcd-cluster-id": "c2" }).end()],
    ["the stream has ended", messages, (response) => response.writeHead(200, etcdHeaders).end()],
  ])("fails with '%s'", async (error, path, handle) => {
    const { clock, lines, wire } = buildMember([(await startEtcd({ [path]: handle })).url]);
    clock.advance(0);
    const failure = () => lines.find(([line]) => /failed to dial|inactive/.test(line));
    await until(() => failure() !== undefined);
    expect([failure()?.[1]?.error, wire.status(peer)?.isConnected]).toEqual([error, false]);
    expect(lines.some(([line]) => line.includes("was ignored"))).toBe(error === "cluster ID mismatch");
  });

  it("logs a message on its stream that the owner refuses, and a malformed probe", async () => {
    const { url } = await startEtcd({
      [messages]: (response) =>
        response.writeHead(200, etcdHeaders).write(Buffer.concat([lengthPrefix(3), Buffer.from("bad")])),
      "/raft/probing": (response) => response.end("{}"),
    });
    const { clock, lines } = buildMember([url]);
    clock.advance(0);
    await until(() => lines.length === 5);
    expect(lines.slice(3)).toMatchObject([
      ["warn: dropped a Raft message of etcd", { "remote-peer-id": "2", error: "invalid" }],
      ["warn: prober detected unhealthy status", { error: "malformed response to a probe" }],
    ]);
  });

  it("reports each release of Quorate once, ends the streams of etcd, and leaves failures to the other protocol", async () => {
    const versions = ["a", "a", "b".repeat(70)];
    const { url, requests } = await startEtcd({
      "/version": (response) => {
        const version = versions.shift();
        response.writeHead(version ? 200 : 500, { "x-quorate-server": version ?? "" }).end('{"etcdserver":"3.7.1"}');
      },
    });
    const { clock, events, serve, lines } = buildMember([url]);
    await serve("/raft/stream/message/2");
    await until(() => {
      clock.advance(100);
      return requests.length >= 5;
    });
    expect([events, lines.length]).toEqual([["lost 2", "quorate a ", `quorate ${"b".repeat(64)} `], 2]);
    expect(await (await serve("/raft/stream/message/2")).text()).toBe("this peer ran Quorate a moment ago\n");
  });
});

describe("a request to etcd", () => {
  const unreachable = (reason: string) => ({ fault: { code: "peer/unreachable", member: 2n, reason } });

  it("fails without a member, a URL, room or a response", async () => {
    const { wire, clock } = buildMember([], { questionsMax: 1 }, { hasNativeLink: () => true });
    await expect(wire.request(removed, get)).rejects.toMatchObject({
      fault: { code: "peer/unknown", member: removed },
    });
    await expect(wire.request(peer, get)).rejects.toMatchObject(unreachable("the peer has no URL"));
    const { url, requests } = await startEtcd();
    wire.setPeers([{ member: peer, urls: [url] }]);
    const waiting = wire.request(peer, get);
    await expect(wire.request(peer, get)).rejects.toMatchObject(unreachable("too many requests"));
    await until(() => requests.length > 0);
    wire.setPeers([{ member: peer, urls: [url] }]);
    await settle();
    clock.advance(50);
    await expect(waiting).rejects.toMatchObject({ fault: { code: "peer/timeout", member: 2n } });
    await until(() => requests[0]?.socket.destroyed === true);
    const moved = wire.request(peer, get);
    wire.setPeers([{ member: peer, urls: [] }]);
    await expect(moved).rejects.toMatchObject(unreachable("the link is closed"));
    expect(requests.length).toBe(1);
  });

  it("ends with the member", async () => {
    const { url, requests } = await startEtcd();
    const { wire } = buildMember([url]);
    const waiting = wire.request(peer, get);
    await until(() => requests.length > 0);
    wire.stop();
    await expect(waiting).rejects.toMatchObject({ fault: { code: "peer/unreachable" } });
  });

  it("says how long it has waited for a response", async () => {
    const { url } = await startEtcd();
    const client = new HttpClient(url, { tls: undefined, limits: defaultPeerLimits }, new RealClock());
    await expect(client.open({ ...get, timeoutMs: 1 })).rejects.toThrow("no response within 1 ms");
    client.close();
  });

  it("is refused by a closed client at once", async () => {
    const client = new HttpClient("ftp://a", { tls: undefined, limits: defaultPeerLimits }, new RealClock());
    client.close();
    await expect(client.open(get)).rejects.toMatchObject({ code: "transport/closed", message: "the link is closed" });
  });

  it("posts a message with its length and type, and reports a refusal as a loss", async () => {
    const statuses = [204, 403];
    const { url, requests } = await startEtcd({
      "/raft": (response) => response.writeHead(statuses.shift() as number).end(),
    });
    const { wire, events, values } = buildMember([url]);
    for (const _ of [1, 2]) expect(wire.send(peer, Buffer.from("abc"), { needsLink: false })).toBe(true);
    await until(() => events.length > 0);
    expect(requests[0]).toMatchObject({
      method: "POST",
      headers: { "content-length": "3", "content-type": "application/protobuf" },
    });
    expect([events, values]).toEqual([["lost 2"], { "peer.sent To=2": 6, "peer.send_failures To=2": 1 }]);
  });

  it("uploads a snapshot for as long as its chunks come in time", async () => {
    const bodies: Buffer[] = [];
    const { url, requests, handlers } = await startEtcd({
      "/raft/snapshot": async (response, request) => {
        bodies.push(Buffer.concat(await request.toArray().catch(() => [])));
        response.writeHead(bodies.length === 1 ? 204 : 500).end(` ${"x".repeat(300)}`);
      },
    });
    const { wire, clock, values } = buildMember([url], { snapshotStallMs: 1000 }, { hasNativeLink: () => true });
    const upload = (...file: Parameters<typeof chunks>) => wire.upload(peer, Buffer.from("m"), chunks(...file));
    const pause = () => clock.advance(750);
    await upload(pause, "a", pause, "b");
    expect(bodies).toEqual([Buffer.concat([lengthPrefix(1), Buffer.from("mab")])]);
    expect(requests[0]).toMatchObject({ method: "POST", headers: { "content-type": "application/octet-stream" } });
    await expect(upload()).rejects.toMatchObject({
      code: "transport/unexpected-status",
      message: `the snapshot was refused with status 500: ${"x".repeat(199)}`,
    });
    delete handlers["/raft/snapshot"];
    await expect(upload(() => Promise.reject(new Error("unreadable")))).rejects.toMatchObject(
      unreachable("unreadable"),
    );
    expect(values).toMatchObject({ "snapshot.send.duration To=2": 1.5, "snapshot.send.failures To=2": 2 });
  });

  it("through httpGet needs status 200 and a body within its limit", async () => {
    const { url, host, requests } = await startEtcd({
      "/good": (response) => response.writeHead(200, { "x-a": "b" }).end("body"),
      "/bad": (response) => response.writeHead(404).end(),
    });
    const ask = (path: string, bodyBytesMax: number) =>
      httpGet(peerTarget(url, undefined), { path, bodyBytesMax, timeoutMs: 600_000 });
    expect(await ask("/good", 4)).toMatchObject({ body: "body", headers: { "x-a": "b" } });
    expect(requests[0]?.headers.host).toBe(host);
    await expect(ask("/good", 3)).rejects.toMatchObject({
      code: "transport/response-too-large",
      message: "the answer is too long",
    });
    await expect(ask("/bad", 4)).rejects.toMatchObject({
      code: "transport/unexpected-status",
      message: "unexpected status 404",
    });
  });
});

it("posts four messages at a time, and lets at most 64 and a number of bytes wait", async () => {
  const posts: (() => void)[] = [];
  const pipeline = new Pipeline(() => new Promise((resolve) => posts.push(resolve)), 100);
  const sendAll = (length: number) =>
    Array.from({ length: 70 }).filter(() => pipeline.send(new Uint8Array(length))).length;
  expect([sendAll(1), posts.length]).toEqual([68, 4]);
  pipeline.clear();
  expect(sendAll(2)).toBe(48);
  pipeline.clear();
  for (const done of posts.splice(0)) done();
  await settle();
  expect([sendAll(2), posts.length]).toEqual([50, 4]);
});
