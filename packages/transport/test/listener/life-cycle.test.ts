import { readFileSync } from "node:fs";
import { connect, Server } from "node:net";
import { type ConnectionOptions, connect as connectTls } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { clientPreface } from "../../src/http2/protocol.js";
import { createListener, GrpcServices, type ListenerOptions, type TlsOptions } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";
import { tlsProbe } from "../../src/listener/tls-probe.js";
import { EchoService } from "../support/echo-services.js";
import { FakeSocket } from "../support/fake-socket.js";
import { often } from "../support/loopback.js";
import { callHeaders, frame, settings, unaryRequest } from "../support/raw-peer.js";
import { buildRecorder } from "../support/recorder.js";

const greeting = Buffer.concat([clientPreface, settings([[4, 0]])]);
const get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
const file = (name: string): Buffer => readFileSync(new URL(`../fixtures/${name}`, import.meta.url));
const serverContext = { cert: file("server.crt"), key: file("server.key"), ca: file("ca.crt") };

/** A listener whose server is handed sockets in memory. */
async function start(options: ListenerOptions = {}) {
  const [recorder, service] = [buildRecorder(), new EchoService()];
  const listener = createListener(
    { services: service.services, http: () => new Response("page"), ...options },
    recorder.ports,
  );
  const listen = vi.spyOn(Server.prototype, "listen");
  const { port } = await listener.listen({ host: "127.0.0.1", port: 0 });
  const server = listen.mock.contexts.at(-1) as Server;
  onTestFinished(() => listener.stop({ graceMs: 0 }));
  function accept(changes: Partial<FakeSocket> = {}): FakeSocket {
    const socket = Object.assign(new FakeSocket(), changes);
    server.emit("connection", socket);
    return socket;
  }
  const open = async (...input: (string | Uint8Array)[]): Promise<FakeSocket> => {
    const socket = accept();
    await socket.exchange(...input);
    return socket;
  };
  const warnings = () => recorder.lines.map(([, fields]) => `${fields?.limit}: ${fields?.error}`);
  return { ...recorder, listener, server, port, service, accept, open, warnings };
}

describe("a listener", () => {
  it("counts connections and unparsed input, reports them, and logs an error of its server", async () => {
    const { listener, open, values, server, lines } = await start();
    const [socket] = [await open(greeting, "\0"), await open(greeting)];
    listener.report();
    expect([listener.stats(), values]).toMatchObject([{ connections: 2, inputBytes: 256 }, { connections: 2 }]);
    await socket.destroy(new Error("reset")).exchange();
    server.emit("error", new Error("EMFILE"));
    expect(listener.stats()).toMatchObject({ connections: 1, connectionsTotal: 2, inputBytes: 0 });
    expect(lines).toEqual([["warn: listener failed", { error: "EMFILE" }]]);
  });

  it("serves the connections that waited once, however often it is opened", async () => {
    const { listener, open, clock, warnings } = await start({ startsPaused: true });
    const [silent, gone] = [await open(), await open()];
    await gone.destroy().exchange();
    for (const _ of [1, 2]) listener.open();
    expect(clock.pending).toBe(1);
    clock.advance(120_000);
    expect([silent.destroyed, warnings()]).toEqual([true, ["handshakeMs: no request or handshake"]]);
  });

  it("drops the client that has stalled longest, over either protocol, and only after the given time", async () => {
    const calls: HttpCall[] = [];
    const httpCalls = { handle: (call: HttpCall) => calls.push(call) > 0, upgrades: () => false, webSocketBytesMax: 0 };
    const { listener, open, accept, clock, warnings } = await start({ httpCalls });
    const sockets = [await open(greeting)];
    for (const isHttp1 of [false, true, false, true]) {
      const socket = accept({ isStuck: isHttp1 });
      await socket.exchange(...(isHttp1 ? [get] : [greeting, unaryRequest(1, "/t.S/Echo", Buffer.of(1))]));
      calls.pop()?.answer(200, [], "a".repeat(70_000));
      sockets.push(socket);
      clock.advance(1);
    }
    expect([listener.unsentBytes() > 280_000, listener.dropStalled(5)]).toEqual([true, false]);
    for (const count of [1, 2, 3, 4]) {
      expect([listener.dropStalled(5 - count), sockets.findLastIndex(({ destroyed }) => destroyed)]).toEqual([
        true,
        count,
      ]);
    }
    expect([listener.dropStalled(0), listener.unsentBytes(), listener.stats().droppedForMemory]).toEqual([false, 0, 4]);
    expect(warnings()).toEqual(["queuedBytesTotal: the client does not read, and 6 bytes wait for it"]);
    listener.resize({ queuedBytesTotal: 99_999, queuedBytesPerConnection: 1, admittedBytes: 1, heldBytesTotal: 1 });
    const last = accept({ isStuck: true });
    await last.exchange(get);
    calls.pop()?.answer(200, [], "a".repeat(70_000));
    expect(last.destroyed).toBe(true);
  });

  it("parses what its scheduler has deferred before it closes an ended connection", async () => {
    const scheduler = { mayRead: () => false, run() {}, defer() {}, accepted: vi.fn() };
    const { listener, open, service, clock } = await start({ scheduler, limits: { maxConnections: 1 } });
    const socket = await open(greeting, unaryRequest(1, "/t.S/Echo", Buffer.from("a")));
    clock.advance(9000);
    await open();
    expect([listener.stats().inputBytes > greeting.length, service.seen, scheduler.accepted.mock.calls.length]).toEqual(
      [true, [], 1],
    );
    await socket.exchange(null);
    expect([service.seen, socket.writableEnded]).toEqual([["echo a"], true]);
  });

  it("that stops takes no connection, cancels what runs, and leaves no timer", async () => {
    const { listener, open, accept, service, clock } = await start();
    const sockets = [
      await open(greeting, callHeaders(1, "/t.S/Stream", { extra: [["grpc-timeout", "9S"]] })),
      await open(),
    ];
    listener.suspendHttp2({ graceMs: 99 });
    const stopped = listener.stop({ graceMs: 99 });
    expect([...sockets, accept()].map(({ destroyed }) => destroyed)).toEqual([false, true, true]);
    await stopped;
    listener.suspendHttp2({ graceMs: 99 });
    expect([service.seen, listener.stats().connections, clock.pending]).toEqual([["cancelled"], 0, 0]);
  });
});

describe("HTTP/2 that is suspended", () => {
  it.each([false, true])(
    "drains its connections and cuts them after the grace, unless it is resumed: %s",
    async (isResumed) => {
      const { listener, open, service, clock } = await start();
      const socket = await open(greeting, callHeaders(1, "/t.S/Stream"));
      listener.resumeHttp2();
      expect(await socket.exchange()).toBe("");
      for (const graceMs of [10, 1]) listener.suspendHttp2({ graceMs });
      clock.advance(9);
      expect([await socket.exchange(), socket.destroyed]).toEqual([expect.stringContaining("graceful_stop"), false]);
      if (isResumed) listener.resumeHttp2();
      clock.advance(1);
      expect([socket.destroyed, service.seen.length, (await open(greeting)).destroyed]).toEqual([
        !isResumed,
        Number(!isResumed),
        !isResumed,
      ]);
    },
  );

  it("cannot be resumed on a listener for HTTP/1.1", async () => {
    const { listener, open } = await start({ accepts: "http1Only" });
    listener.resumeHttp2();
    expect((await open(greeting)).destroyed).toBe(true);
  });

  it("turns away only the address that makes another call than a probe, until the next suspension", async () => {
    const probes = new GrpcServices();
    probes.unary("/p.P/Check", (call) => call.fail({ code: 5, message: "probed" }));
    const { listener, open, accept } = await start({ probes });
    listener.suspendHttp2({ graceMs: 0 });
    const [client, prober] = [await open(greeting), accept({ remoteAddress: "192.0.2.9" })];
    const refused = await client.exchange(callHeaders(1, "/t.S/Stream"));
    expect([
      refused.includes("graceful_stop"),
      refused.endsWith(frame(3, 0, 1, [0, 0, 0, 7]).toString("latin1")),
    ]).toEqual([true, true]);
    expect([(await prober.exchange(greeting)).includes("graceful_stop"), (await open(greeting)).destroyed]).toEqual([
      false,
      true,
    ]);
    listener.resumeHttp2();
    expect(await prober.exchange()).toContain("graceful_stop");
    listener.suspendHttp2({ graceMs: 0 });
    expect((await open(greeting)).destroyed).toBe(false);
  });
});

describe("the gate of a listener", () => {
  it.each([
    ["admit", get, ""],
    ["http1", get, expect.stringMatching(/^HTTP\/1.1 503 Service Unavailable\r\n.*\r\n\r\nfull$/s)],
    ["http2", greeting, ""],
    ["close", "", ""],
  ])("can refuse at '%s'", async (step, input, output) => {
    const permit = {
      beginHandshake: () => true,
      establish: (_: unknown, protocol: string) => protocol !== step,
      release: vi.fn(),
    };
    const admit = vi.fn((_: { close(): void }) => (step === "admit" ? undefined : permit));
    const { accept, warnings } = await start({ gate: { refusal: "full", admit, admitsStream: () => true } });
    const socket = accept(step === "close" ? { remoteAddress: "192.0.2.2" } : {});
    if (step === "close") admit.mock.lastCall?.[0].close();
    expect([await socket.exchange(input), socket.destroyed, warnings()]).toEqual([output, true, ["memory: full"]]);
    expect([admit.mock.lastCall?.[0], permit.release.mock.calls.length]).toMatchObject([
      { address: socket.remoteAddress, isLocal: step === "close" },
      Number(step !== "admit"),
    ]);
  });
});

describe("TLS on a listener", () => {
  const identity = { cert: file("client.crt"), key: file("client.key") };
  async function startTls(tls: Partial<TlsOptions> = {}, options: ListenerOptions = {}) {
    const started = await start({ tls: { context: () => serverContext, ...tls }, ...options });
    function dial(settings: ConnectionOptions = {}) {
      const client = connectTls({ host: "127.0.0.1", port: started.port, ca: serverContext.ca, ...settings });
      const seen = { text: "", client };
      client
        .on("error", () => {})
        .on("data", (chunk) => Object.assign(seen, { text: seen.text + chunk }))
        .write(get);
      onTestFinished(() => void client.destroy());
      return seen;
    }
    return { ...started, dial };
  }

  it("answers a peer's probe without a handshake, and serves plain text only if that is allowed", async () => {
    const [strict, lenient] = [await startTls(), await startTls({ allowsPlain: true })];
    const probe = strict.accept();
    expect([await probe.exchange(tlsProbe.request), probe.destroyed, strict.lines]).toEqual([
      "\x15\x03\x03\0\x02\x02\x32",
      true,
      [],
    ]);
    expect([await strict.accept().exchange(get), await lenient.accept().exchange(get)]).toEqual([
      "",
      expect.stringMatching(/page$/),
    ]);
  });

  it.each([
    ["timeout", "\x16\x03", "TLS handshake timeout"],
    ["close", "\x16\x03", "socket hang up"],
    ["bad record", "\x16\x03\x01\0\x01a\x17\x03\x01\0\x01a", expect.stringMatching(/^tls: \w/)],
    ["missing file", "\x16\x03", "no file"],
  ])("logs a handshake once that ends by a %s", async (cause, input, error) => {
    const context = vi.fn(() => {
      if (cause === "missing file") throw new Error("no file");
      return serverContext;
    });
    const { port, clock, lines, listener } = await startTls(
      { context },
      cause === "close" ? { rejectedMessage: "own" } : {},
    );
    const socket = connect(port, "127.0.0.1")
      .on("error", () => {})
      .resume();
    socket.write(input, "latin1");
    await expect.poll(() => context.mock.calls.length, often).toBe(1);
    if (cause === "timeout") clock.advance(120_000);
    if (cause === "close") socket.end();
    await expect.poll(() => lines.length > 0 && listener.stats().connections, often).toBe(0);
    const limited = [expect.any(String), expect.objectContaining({ limit: "handshakeMs", error })];
    const line = [
      cause === "close" ? "warn: own" : "warn: rejected connection",
      { "remote-addr": expect.stringMatching(/^127.0.0.1:[1-9]/), error },
    ];
    expect([lines, clock.pending]).toEqual([cause === "timeout" ? [limited, line] : [line], 0]);
  });

  const unknownAuthority = "tls: failed to verify certificate: x509: certificate signed by unknown authority";
  it.each<[string, Partial<TlsOptions>, ConnectionOptions]>([
    ["tls: client didn't provide a certificate", {}, {}],
    [unknownAuthority, { context: () => ({ ...serverContext, ca: [] }) }, identity],
    [unknownAuthority, { context: () => ({ ...serverContext, ca: file("nocn.crt") }) }, identity],
    [
      "true null false",
      { checkClient: (socket, deviates) => `${socket.authorized} ${socket.authorizationError} ${deviates?.()}` },
      identity,
    ],
    ["later", { checkClient: async () => "later" }, identity],
    ["text", { checkClient: () => Promise.reject(new Error("text")) }, identity],
  ])("refuses a client with '%s' (%#)", async (reason, tls, settings) => {
    const { dial, lines } = await startTls({ clientCertificate: "verify", ...tls });
    const seen = dial(settings);
    await expect.poll(() => seen.client.closed, often).toBe(true);
    expect([lines.map(([, fields]) => fields?.error), seen.text]).toEqual([[reason], ""]);
  });

  it("knows a client's name at each connection, also a resumed one, and schedules both steps of a handshake", async () => {
    const costs: unknown[] = [];
    const defer = (_: unknown, work: () => void, costMs?: number) => {
      costs.push(costMs);
      setImmediate(work);
    };
    const http: ListenerOptions["http"] = (_, { commonName }) => new Response(`[${commonName}]`);
    const { dial, clock } = await startTls(
      { clientCertificate: "ifGiven" },
      { http, scheduler: { mayRead: () => true, run() {}, defer } },
    );
    const names: unknown[] = [];
    let session: Buffer | undefined;
    for (const settings of [() => identity, () => identity, () => ({ session }), () => ({})]) {
      const seen = dial({ ...settings(), ALPNProtocols: ["http/1.1"] });
      seen.client.on("session", (ticket) => (session = ticket));
      await expect.poll(() => seen.text, often).toMatch(/\]$/);
      names.push(/\[(.*)\]$/.exec(seen.text)?.[1]);
    }
    expect([new Set(names.slice(0, 3)).size, names.indexOf("undefined"), costs.slice(0, 2), clock.pending]).toEqual([
      1,
      3,
      [1.5, undefined],
      0,
    ]);
  });
});
