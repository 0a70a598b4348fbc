import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { request as requestHttps } from "node:https";
import { connect } from "node:net";
import { Client, credentials } from "@grpc/grpc-js";
import { type LogFields, silentLogger } from "@quorate/common";
import { afterEach, describe, expect, it } from "vitest";
import {
  createListener,
  GrpcServices,
  type HttpHandler,
  type ListenerOptions,
  type ListenerPorts,
  type PeerInfo,
  type TlsOptions,
} from "../../src/index.js";
import { realPorts } from "../support/ports.js";

const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const serverContext = { cert: file("server.crt"), key: file("server.key"), ca: file("ca.crt") };
const ca = file("ca.crt");

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const run of cleanups.splice(0).reverse()) await run();
});

const site: HttpHandler = async (request, info) =>
  Response.json({
    protocol: info.protocol,
    method: info.method,
    target: info.target,
    host: info.host,
    body: await request.text(),
  });

async function start(
  tls: Partial<TlsOptions> = {},
  options: ListenerOptions = {},
  ports: Partial<ListenerPorts> = {},
): Promise<{ port: number; peers: PeerInfo[]; listener: ReturnType<typeof createListener> }> {
  const peers: PeerInfo[] = [];
  const services = new GrpcServices();
  services.unary("/test.Echo/Unary", (call, message) => {
    peers.push(call.peer);
    call.reply(Buffer.from(message));
  });
  const listener = createListener(
    { services, http: site, tls: { context: () => serverContext, ...tls }, ...options },
    { ...realPorts(), ...ports },
  );
  cleanups.push(() => listener.stop({ graceMs: 0 }));
  return { port: (await listener.listen({ host: "127.0.0.1", port: 0 })).port, peers, listener };
}

function call(port: number, certificate?: string): Promise<string> {
  const key = certificate === undefined ? null : file(`${certificate}.key`);
  const chain = certificate === undefined ? null : file(`${certificate}.crt`);
  const client = new Client(`localhost:${port}`, credentials.createSsl(ca, key, chain));
  cleanups.push(() => client.close());
  const same = (bytes: Buffer): Buffer => bytes;
  return new Promise((resolve, reject) => {
    const options = { deadline: Date.now() + 300_000 };
    client.makeUnaryRequest("/test.Echo/Unary", same, same, Buffer.from("over tls"), options, (error, value) =>
      error ? reject(error) : resolve(String(value)),
    );
  });
}

function fetchHttp2(
  port: number,
  headers: Record<string, string>,
  body?: string,
): Promise<{ headers: Record<string, unknown>; body: string }> {
  return new Promise((resolve, reject) => {
    const session = connectHttp2(`https://localhost:${port}`, { ca });
    session.on("error", reject);
    const stream = session.request(headers, { endStream: body === undefined });
    let text = "";
    let head: Record<string, unknown> = {};
    stream.on("response", (seen) => {
      head = seen;
    });
    stream.on("data", (chunk) => {
      text += String(chunk);
    });
    stream.on("error", reject);
    stream.on("close", () => {
      session.close();
      resolve({ headers: head, body: text });
    });
    if (body !== undefined) stream.end(body);
  });
}

describe("TLS", () => {
  it("serves gRPC and knows who calls", async () => {
    const { port, peers } = await start({ clientCertificate: "verify" });
    expect(await call(port, "client")).toBe("over tls");
    expect(await call(port, "nocn")).toBe("over tls");
    expect(peers.map((peer) => [peer.isTls, peer.commonName, peer.remoteAddress])).toEqual([
      [true, "alice", "127.0.0.1"],
      [true, undefined, "127.0.0.1"],
    ]);
  });

  it("says where a client was that has given up the handshake", async () => {
    const warned = Promise.withResolvers<LogFields>();
    const logger = { ...silentLogger, warn: (_: string, fields: LogFields = {}) => warned.resolve(fields) };
    const { port } = await start({}, {}, { logger });
    const client = connect(port, "127.0.0.1");
    await once(client, "connect");
    const address = `127.0.0.1:${client.localPort}`;
    client.end(Buffer.from([0x16, 0x03, 0x01])); // the first bytes of a greeting
    expect(await warned.promise).toMatchObject({ "remote-addr": address });
  });

  it("refuses a client without certificate where one is needed", async () => {
    const { port } = await start({ clientCertificate: "verify" });
    await expect(call(port)).rejects.toThrow();
  });

  it("takes a client's own certificate for an authority only when partial chains are trusted", async () => {
    const context = { ...serverContext, ca: file("client.crt") };
    const strict = await start({ clientCertificate: "verify", context: () => context });
    await expect(call(strict.port, "client")).rejects.toThrow();
    const trusting = { ...context, allowPartialTrustChain: true };
    const warned: LogFields[] = [];
    const logger = { ...silentLogger, warn: (_: string, fields: LogFields = {}) => warned.push(fields) };
    const { port } = await start({ clientCertificate: "verify", context: () => trusting }, {}, { logger });
    expect(await call(port, "client")).toBe("over tls");
    await expect(call(port, "nocn")).rejects.toThrow();
    expect(warned[0]?.error).toBe("tls: failed to verify certificate: x509: certificate signed by unknown authority");
  });

  it("lets a check refuse a certificate", async () => {
    const { port } = await start({ clientCertificate: "verify", checkClient: () => "not on the list" });
    await expect(call(port, "client")).rejects.toThrow();
  });

  it("lets nobody in when a check fails", async () => {
    const checks = [() => Promise.reject(new Error("no list")), () => JSON.parse("{") as string];
    for (const checkClient of checks) {
      const { port } = await start({ clientCertificate: "verify", checkClient });
      await expect(call(port, "client")).rejects.toThrow();
    }
  });

  it("hands HTTP/2 without gRPC to the fetch-style handler", async () => {
    const { port } = await start();
    const got = await fetchHttp2(port, { ":method": "GET", ":path": "/version?x" });
    expect(got.headers[":status"]).toBe(200);
    expect(JSON.parse(got.body)).toEqual({
      protocol: "HTTP/2",
      method: "GET",
      target: "/version?x",
      host: `localhost:${port}`,
      body: "",
    });
    const posted = await fetchHttp2(port, { ":method": "POST", ":path": "/p" }, "x".repeat(2_500_000));
    expect(JSON.parse(posted.body).body.length).toBe(2_500_000);
  });

  it("answers gRPC content types as gRPC", async () => {
    const { port } = await start();
    const got = await fetchHttp2(
      port,
      { ":method": "POST", ":path": "/version", "content-type": "application/grpc" },
      "",
    );
    expect([got.headers[":status"], got.headers["grpc-status"], got.headers["grpc-message"]]).toEqual([
      200,
      "12",
      'malformed method name: "/version"',
    ]);
  });

  it("serves HTTP/1.1", async () => {
    const { port } = await start();
    const body = await new Promise<string>((resolve, reject) => {
      const request = requestHttps(
        { host: "localhost", port, path: "/one", method: "POST", ca, agent: false },
        (response) => {
          let text = "";
          response.on("data", (chunk) => {
            text += String(chunk);
          });
          response.on("end", () => resolve(text));
        },
      );
      request.on("error", reject);
      request.end("hello");
    });
    expect(JSON.parse(body)).toMatchObject({ protocol: "HTTP/1.1", target: "/one", body: "hello" });
  });

  for (const text of [
    "GET /version HTTP/1.1\r\nHost: a\r\n\r\n",
    "hello\r\n\r\n",
    "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
  ]) {
    it(`closes a plain connection without an answer: ${JSON.stringify(text.slice(0, 12))}`, async () => {
      const { port } = await start();
      const seen = await new Promise<string>((resolve) => {
        const socket = connect(port, "127.0.0.1");
        let got = "";
        socket.on("data", (chunk) => {
          got += String(chunk);
        });
        socket.on("error", () => {});
        socket.on("close", () => resolve(got));
        socket.write(text);
      });
      expect(seen).toBe("");
    });
  }

  it("asks for the certificate at each handshake", async () => {
    let isBroken = true;
    const { port } = await start({
      context: () => {
        if (isBroken) throw new Error("no such file");
        return serverContext;
      },
    });
    await expect(fetchHttp2(port, { ":path": "/" })).rejects.toThrow();
    isBroken = false;
    expect(await call(port)).toBe("over tls");
  });
});

describe("a listener with http1Only", () => {
  it("can be one for a while", async () => {
    const { port, listener } = await start({});
    listener.suspendHttp2({ graceMs: 0 });
    const options = { host: "localhost", port, ca, ALPNProtocols: ["h2", "http/1.1"], agent: false };
    const [response] = await once(requestHttps(options).end(), "response");
    expect(response.resume().statusCode).toBe(200);
    const session = connectHttp2(`https://localhost:${port}`, { ca }).on("error", () => {});
    const events: string[] = [];
    await new Promise((closed) => session.on("remoteSettings", () => events.push("settings")).on("close", closed));
    expect(events).toEqual([]);
    listener.resumeHttp2();
    expect(await call(port)).toBe("over tls");
  });

  it("serves probes meanwhile, and is down for an address after its first other call", async () => {
    const services = new GrpcServices();
    services.unary("/test.Health/Check", (probe) => probe.reply(Buffer.from("live")));
    const { port, listener, peers } = await start({}, { probes: services });
    listener.suspendHttp2({ graceMs: 0 });
    /** What a new connection sees until it is closed. Without a path it stays idle. */
    const visit = (path?: string, localAddress = "127.0.0.1") => {
      const session = connectHttp2(`https://127.0.0.1:${port}`, { ca, servername: "localhost", localAddress } as never);
      const seen = new Set<string>();
      session.on("error", () => {}).on("goaway", () => seen.add("goaway"));
      session.on("remoteSettings", () => {
        seen.add("settings");
        if (path === undefined) return;
        const head = { ":method": "POST", ":path": path, "content-type": "application/grpc" };
        const stream = session.request(head).end(Buffer.alloc(5));
        stream.on("error", () => seen.add(`reset ${stream.rstCode}`));
        stream.on("data", (bytes: Buffer) => seen.add(`${bytes.subarray(5)}`)).on("close", () => session.close());
      });
      return { session, seen: new Promise((resolve) => session.on("close", () => resolve([...seen]))) };
    };
    expect(await visit("/test.Health/Check").seen).toContain("live");
    const idle = visit();
    await once(idle.session, "remoteSettings");
    expect(await visit("/test.Echo/Unary").seen).toEqual(["settings", "goaway", "reset 7"]);
    expect(await idle.seen).toEqual(["settings", "goaway"]);
    expect([await visit("/test.Echo/Unary").seen, await visit("/test.Echo/Unary").seen, peers]).toEqual([[], [], []]);
    if (process.platform === "linux") expect(await visit("/test.Health/Check", "127.0.0.2").seen).toContain("live");
    listener.resumeHttp2();
    expect(await call(port)).toBe("over tls");
  });

  it("is down for gRPC, and serves a client that offers both versions of HTTP", async () => {
    const { port, peers } = await start({}, { accepts: "http1Only" });
    await expect(call(port)).rejects.toThrow("No connection established");
    const options = { host: "localhost", port, ca, ALPNProtocols: ["h2", "http/1.1"], agent: false };
    const [response] = await once(requestHttps(options).end(), "response");
    expect([response.resume().statusCode, peers]).toEqual([200, []]);
  });
});

it.each([
  ["https", false, true],
  ["https", true, false],
  ["http", false, false],
])(
  "an idle %s client that pings, with keepAliveOverTls %s, keeps its connection: %s",
  async (scheme, keepAliveOverTls, isKept) => {
    const { port } = await start({ allowsPlain: true }, { keepAliveOverTls });
    const session = connectHttp2(`${scheme}://localhost:${port}`, { ca }).on("error", () => {});
    cleanups.push(() => session.destroy());
    await once(session, "connect");
    for (let sent = 0; sent < 8 && !session.destroyed; sent++) await new Promise((resolve) => session.ping(resolve));
    expect(!session.destroyed).toBe(isKept);
  },
);

it.each([0, 1, 2, 3, 4])("asks the gate at each step of a call, and obeys a refusal after %i", async (passes) => {
  const steps: string[] = [];
  const pass = (step: string): boolean => steps.push(step) <= passes;
  let releases = 0;
  const gate: NonNullable<ListenerOptions["gate"]> = {
    refusal: "no memory",
    admitsStream: () => pass("stream"),
    admit: ({ isLocal }) => {
      if (!pass(`local ${isLocal}`)) return undefined;
      return {
        beginHandshake: () => pass("handshake"),
        establish: (_peer, protocol) => pass(protocol),
        release: () => releases++,
      };
    },
  };
  const { port, listener } = await start({}, { gate });
  expect(await call(port).catch(({ code }) => code)).toBe(passes === 4 ? "over tls" : 14);
  await listener.stop({ graceMs: 0 });
  expect([...new Set(steps)]).toEqual(["local true", "handshake", "http2", "stream"].slice(0, passes + 1));
  expect(releases).toBe(Math.min(passes, 1));
});
