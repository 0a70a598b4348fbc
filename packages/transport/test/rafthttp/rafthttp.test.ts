import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type MemberId, silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { createListener, loadRafthttp, type RafthttpOwner } from "../../src/index.js";
import { MessageParser, lengthPrefix } from "../../src/rafthttp/frames.js";
import { atEnd, cluster, until } from "../peers/support.js";
import { realPorts } from "../support/ports.js";

const [self, peer, removed] = [1n, 2n, 0xdeadn] as [MemberId, MemberId, MemberId];
const framed = (text: string): Buffer => Buffer.concat([lengthPrefix(text.length), Buffer.from(text)]);
const etcdHeaders = {
  "x-server-from": "2",
  "x-server-version": "3.4.23",
  "x-min-cluster-version": "3.0.0",
  "x-etcd-cluster-id": "c1",
  "x-raft-to": "1",
};

/** A member, and a stand-in for its etcd peer that hands requests below `/raft` to `handle`. */
async function start(handle: (request: IncomingMessage, response: ServerResponse) => void = () => {}, more = {}) {
  const events: string[] = [];
  const remote = { headers: {} as Record<string, string> };
  const server = createServer((request, response) => {
    if (request.url === "/version") response.writeHead(200, remote.headers).end('{"etcdserver":"3.4.23"}');
    else if (request.url === "/raft/probing") response.end(JSON.stringify({ OK: true, Now: new Date() }));
    else if (request.url === "/raft/stream/msgapp/1") response.writeHead(200, etcdHeaders).write("\0");
    else handle(request, response);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const owner: RafthttpOwner = {
    version: () => "3.4.0",
    isRemoved: (member) => member === removed,
    wasRemoved: () => void events.push("removed"),
    hasNativeLink: () => false,
    programFound: (_, { kind }) => void events.push(kind),
    message: (from, message, source) => {
      const text = Buffer.from(message).toString();
      if (text === "bad") return "invalid";
      events.push(`${source} ${from}:${text}`);
      return undefined;
    },
    snapshot: (_, message) => async (file) => {
      const chunks = [];
      for await (const chunk of file) chunks.push(chunk);
      events.push(`snapshot ${Buffer.from(message)}:${Buffer.concat(chunks)}`);
    },
    appendExpander: () => () => new Uint8Array(0),
    linkLost: () => void events.push("lost"),
  };
  const limits = { messageBytesMax: 1000, reconnectMinMs: 5, ...more };
  const lines: string[] = [];
  const logger = {
    ...silentLogger,
    warn: (text: string) => lines.push(`warn ${text}`),
    error: (text: string) => lines.push(`error ${text}`),
  };
  const wire = new (await loadRafthttp())({ self, cluster, peerUrls: [], limits }, owner, { ...realPorts(), logger });
  wire.setPeers([{ member: peer, urls: [`http://127.0.0.1:${(server.address() as AddressInfo).port}`] }]);
  const listener = createListener(
    {
      http: ({ method, url, headers }, _, body) =>
        wire.routes.serve({ method, path: new URL(url).pathname, headers, body }),
    },
    realPorts(),
  );
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  atEnd(async () => {
    wire.stop();
    server.close().closeAllConnections();
    await listener.stop({ graceMs: 0 });
  });
  await until(() => events.includes("etcd"));
  const ask = (path: string, headers: Record<string, string> = {}, body?: string | Buffer) =>
    fetch(`http://127.0.0.1:${port}${path}`, {
      headers: { ...etcdHeaders, ...headers },
      ...(body === undefined ? {} : { method: "POST", body: Buffer.from(body) }),
    });
  return { wire, events, ask, remote, lines };
}

describe("etcd's peer protocol", () => {
  it("receives on the stream that it dials, and asks again what the peer runs when that ends", async () => {
    const streams: ServerResponse[] = [];
    const { wire, events, remote } = await start((_, response) => {
      response.writeHead(200, etcdHeaders).write(framed("hello"));
      streams.push(response);
    });
    await until(() => events.includes("stream 2:hello") && wire.status(peer)?.roundTripMs !== undefined);
    expect(wire.status(peer)).toMatchObject({ isConnected: true, etcdVersion: "3.4.23" });
    remote.headers = { "x-quorate-server": "3.7.1" };
    streams[0]?.end();
    await until(() => events.includes("quorate"));
    expect(events).toContain("lost");
    expect(wire.status(peer)).toMatchObject({ isConnected: false, etcdVersion: undefined });
    expect(streams).toHaveLength(1);
  });

  it("sends on the stream that the peer dials", async () => {
    const { wire, ask } = await start();
    const response = await ask("/raft/stream/message/2");
    expect(response.headers.get("x-server-version")).toBe("3.4.0");
    expect(wire.send(peer, Buffer.from("hello"), { needsLink: true })).toBe(true);
    const frames = new MessageParser(1000);
    const found: string[] = [];
    for await (const chunk of response.body ?? []) {
      frames.push(chunk);
      for (let one = frames.next(); one !== undefined; one = frames.next()) found.push(Buffer.from(one).toString());
      if (found.length >= 2) break;
    }
    expect(found.slice(0, 2)).toEqual(["\b\b", "hello"]);
  });

  it("posts a message once, even when the connection breaks before the response", async () => {
    const posted: string[] = [];
    const { wire, events } = await start((request, response) => {
      if (request.url !== "/raft") return;
      request.on("data", (body: Buffer) => {
        if (posted.push(body.toString()) === 2) request.socket.destroy();
        else response.writeHead(204).end();
      });
    });
    expect(wire.send(peer, Buffer.from("held"), { needsLink: true })).toBe(false);
    for (const [at, text] of ["a", "b", "c"].entries()) {
      wire.send(peer, Buffer.from(text), { needsLink: false });
      await until(() => posted.length > at && (at === 0 || events.includes("lost")));
    }
    expect(posted).toEqual(["a", "b", "c"]);
  });

  it.each([
    [410, etcdHeaders, true],
    [410, {}, false],
    [410, { "x-etcd-cluster-id": "c2" }, false],
    [403, etcdHeaders, false],
  ])("takes status %i with %j for its removal: %s", async (status, headers, isRemoved) => {
    let dials = 0;
    const { events } = await start((_, response) => {
      dials++;
      response.writeHead(status, headers).end();
    });
    await until(() => dials >= 2);
    expect(events.includes("removed")).toBe(isRemoved);
  });

  it("takes messages and snapshots by POST", async () => {
    const { events, ask } = await start();
    expect((await ask("/raft", {}, "hello")).status).toBe(204);
    expect((await ask("/raft/snapshot", {}, Buffer.concat([framed("head"), Buffer.from("file")]))).status).toBe(204);
    expect(events).toEqual(expect.arrayContaining(["pipeline 2:hello", "snapshot head:file"]));
  });

  it("lets a new snapshot replace one whose sender has become silent", async () => {
    const { wire, events, ask } = await start(undefined, { keepAliveTimeoutMs: 1000 });
    async function* body() {
      yield framed("old");
      await new Promise(() => {});
    }
    const old = wire.routes.serve({
      method: "POST",
      path: "/raft/snapshot",
      headers: new Headers(etcdHeaders),
      body: body(),
    });
    const send = async () => (await ask("/raft/snapshot", {}, framed("new"))).status;
    expect(await send()).toBe(503);
    await expect.poll(send, { timeout: 20_000 }).toBe(204);
    expect([(await old).status, events.filter((event) => event.startsWith("snapshot"))]).toEqual([
      500,
      ["snapshot new:"],
    ]);
  });

  it.each([
    ["cluster ID mismatch", "c2", "error request sent was ignored due to cluster ID mismatch"],
    ["incompatible version", "c1", "error request sent was ignored by peer"],
  ])("logs etcd's lines when it is refused with %s", async (reason, theirs, line) => {
    const { lines } = await start((_, response) =>
      response.writeHead(412, { "x-etcd-cluster-id": theirs }).end(`${reason}\n`),
    );
    await until(() => lines.includes(line));
    expect(lines[0]).toMatch(/^warn request sent was ignored by remote peer due to /);
  });

  it.each([
    ["2", { "x-etcd-cluster-id": "c2" }, "request cluster ID mismatch"],
    ["2", { "x-server-version": "2.3.0" }, "failed version compatibility check"],
    ["2", { "x-raft-to": "3" }, "ignored streaming request; ID mismatch"],
    ["7", {}, "failed to find remote peer in cluster"],
    ["dead", {}, "rejected stream from remote peer because it was removed"],
  ])("logs etcd's line when it refuses member %s with %j", async (from, headers, line) => {
    const { ask, lines } = await start();
    await ask(`/raft/stream/message/${from}`, headers);
    expect(lines).toContain(`warn ${line}`);
  });

  it("opens a stream to an unlisted member once that has posted a message", async () => {
    const { ask } = await start();
    expect((await ask("/raft/stream/message/7")).status).toBe(404);
    await ask("/raft", { "x-server-from": "7" }, "heartbeat");
    expect((await ask("/raft/stream/message/7")).status).toBe(200);
  });

  it("refuses bad requests, with 410 and 403 only for a removed member", async () => {
    const { events, ask } = await start();
    const cases: readonly (readonly [number, string, Record<string, string>, (string | Buffer)?])[] = [
      [410, "/raft/stream/message/dead", {}],
      [403, "/raft", { "x-server-from": "dead" }, "x"],
      [403, "/raft/snapshot", { "x-server-from": "dead" }, "x"],
      [412, "/raft/stream/message/dead", { "x-etcd-cluster-id": "c2" }],
      [412, "/raft/stream/message/2", { "x-raft-to": "3" }],
      [412, "/raft/stream/message/2", { "x-server-version": "2.3.0" }],
      [412, "/raft/stream/msgapp/2", { "x-min-cluster-version": "3.5.0" }],
      [412, "/raft", { "x-server-version": "" }, "x"],
      [404, "/raft/stream/message/xyz", {}],
      [404, "/raft/stream/other/2", {}],
      [405, "/raft", {}],
      [409, "/raft/stream/message/2", { "x-quorate-server": "true" }],
      [400, "/raft", { "x-server-from": "1" }, "x"],
      [400, "/raft", {}, "bad"],
      [413, "/raft", {}, "x".repeat(1001)],
      [400, "/raft/snapshot", {}, "short"],
      [400, "/raft/snapshot", {}, Buffer.alloc(8, 255)],
    ];
    for (const [status, path, headers, body] of cases) {
      expect([path, headers, (await ask(path, headers, body)).status]).toEqual([path, headers, status]);
    }
    expect(events).toEqual(["etcd"]);
  });
});
