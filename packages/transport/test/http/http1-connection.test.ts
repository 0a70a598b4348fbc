import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FlushScheduler } from "../../src/flush-scheduler.js";
import { Http1Server } from "../../src/http/http1-server.js";
import { SocketBacklog } from "../../src/http/socket-backlog.js";
import type { HttpHandler, Limits } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";
import { LimitLog } from "../../src/limit-log.js";
import { resolveLimits } from "../../src/limits.js";
import { FakeSocket } from "../support/fake-socket.js";
import { often } from "../support/loopback.js";
import { buildRecorder, settle } from "../support/recorder.js";

const peer = { remoteAddress: "192.0.2.1", remotePort: 7, isTls: false, commonName: undefined };
const request = (line: string, ...headers: string[]) =>
  `${[`${line} HTTP/1.1`, "Host: a", ...headers].join("\r\n")}\r\n\r\n`;
const upgrade = [
  "Connection: Upgrade",
  "Upgrade: WebSocket",
  "Sec-WebSocket-Version: 13",
  `Sec-WebSocket-Key: ${"A".repeat(22)}==`,
];
const continues = ["Expect: 100-continue", "Content-Length: 2"];
const never = new Promise<Response>(() => {});

/** One connection. Requests for `/call` become calls, and the others go to the handler. */
async function connect(first: string, handler: HttpHandler = () => never, limits: Partial<Limits> = {}) {
  const recorder = buildRecorder();
  const calls: HttpCall[] = [];
  const queued = { bytes: 0 };
  const backlog = new SocketBacklog(Date.now, (bytes) => Object.assign(queued, { bytes: queued.bytes + bytes }));
  const ports = {
    ...recorder.ports,
    backlog,
    flushScheduler: new FlushScheduler(),
    limitLog: new LimitLog(recorder.ports),
  };
  const handle = (call: HttpCall) => call.info.target === "/call" && calls.push(call) > 0;
  const server = new Http1Server(handler, resolveLimits(limits), ports, {
    handle,
    upgrades: () => true,
    webSocketBytesMax: 9,
  });
  const socket = new FakeSocket();
  onTestFinished(() => {
    socket.destroy();
    server.stop();
  });
  server.accept(socket.asSocket, Buffer.from(first, "latin1"), peer);
  const output = await socket.exchange();
  const idleSinceMs = () => server.idleSinceMs(socket.asSocket, -1);
  return { ...recorder, server, socket, output, queued, idleSinceMs, calls, call: calls[0] as HttpCall };
}

function read(call: HttpCall, wantsMore = true) {
  const events: unknown[] = [];
  call.readBody({
    chunk: (bytes) => events.push(Buffer.from(bytes).toString()) > 0 && wantsMore,
    end: () => events.push("end"),
    fail: (error) => events.push(`${error.name}: ${error.message}`),
  });
  call.onGone(() => events.push("gone"));
  return events;
}

describe("a request", () => {
  const rejection = (status: string, body = status) =>
    `HTTP/1.1 ${status}\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n${body}`;
  const [bad, unknownCoding] = [
    rejection("400 Bad Request"),
    rejection("501 Not Implemented", "Unsupported transfer encoding"),
  ];
  it.each([
    [request("GET /", "HOST: b"), bad],
    [request("GET /call", "Host: b", ...upgrade), bad],
    [
      "GET / HTTP/1.1\r\nA: host\r\n\r\n",
      rejection("400 Bad Request", "400 Bad Request: missing required Host header"),
    ],
    [request("GET /", "a b: c"), rejection("400 Bad Request", "400 Bad Request: invalid header name")],
    [`${request("GET /a:b", "Content-Length: x", "no colon")}a b: c`, bad],
    [request("G(T /"), bad],
    [request("POST /", "Transfer-Encoding: gzip, chunked"), unknownCoding],
    [request("POST /", "Transfer-Encoding: chunked, gzip"), unknownCoding],
    [request("GET /", `A: ${"a".repeat(200)}`), rejection("431 Request Header Fields Too Large")],
  ])("is refused (%#)", async (text, expected) => {
    const { output, socket, lines } = await connect(text, undefined, { maxHeaderListBytes: 200 });
    expect([output, socket.writableEnded]).toEqual([expected, true]);
    expect(lines.map(([, fields]) => fields?.limit)).toEqual(expected.includes("431") ? ["maxHeaderListBytes"] : []);
  });

  it("keeps an unknown method for itself alone, and needs no host in HTTP/1.0", async () => {
    const seen: unknown[] = [];
    const { socket } = await connect(request("x-GET /"), (_, { method, protocol, host }, body) => {
      seen.push([method, protocol, host, body !== undefined]);
      return new Response();
    });
    await socket.exchange(
      request("PUT /", "Content-Length: 0"),
      `${request("PUT /", "Transfer-Encoding: CHUNKED")}0\r\n\r\n`,
      "GET / HTTP/1.0\r\n\r\n",
    );
    expect(seen).toEqual([
      ["x-GET", "HTTP/1.1", "a", false],
      ["PUT", "HTTP/1.1", "a", false],
      ["PUT", "HTTP/1.1", "a", true],
      ["GET", "HTTP/1.0", undefined, false],
    ]);
  });

  it.each<[ResponseInit, string[]]>([
    [{ status: 204 }, []],
    [{ status: 304 }, []],
    [{ status: 200 }, ["Content-Length: 0"]],
    [{ headers: { "content-length": "7" } }, ["Content-Length: 7"]],
    [
      { status: 204, headers: ["a", "b", "c"].map((value) => ["set-cookie", value]) },
      ["Set-Cookie: a", "Set-Cookie: b", "Set-Cookie: c"],
    ],
  ])("is answered with %j as %j", async (init, headers) => {
    const { output } = await connect(request("HEAD /"), () => new Response(null, init));
    expect(output.match(/^(?!Date|Connection|Keep-Alive)[\w-]+: .*/gm) ?? []).toEqual(headers);
  });

  it.each([
    [request("POST /", "Expect: other"), /^HTTP\/1.1 417 .*Connection: close\r\nContent-Length: 0\r\n/s],
    [request("POST /", ...continues), /^HTTP\/1.1 200 .*Connection: close\r\n/s],
    [request("CONNECT a:1"), /^HTTP\/1.1 200 .*Connection: close\r\n/s],
  ])("is the last of its connection (%#)", async (text, expected) => {
    const { output, socket } = await connect(text, () => new Response());
    expect([output, socket.writableEnded]).toEqual([expect.stringMatching(expected), true]);
  });

  it.each(["/", "/call"])("for %s with a broken body is answered, and its connection closed", async (path) => {
    const failure = Promise.withResolvers<unknown>();
    const handler: HttpHandler = (given) =>
      given.text().then(
        () => never,
        (error) => {
          failure.resolve(error);
          return new Response();
        },
      );
    const { socket, call } = await connect(request(`POST ${path}`, "Transfer-Encoding: chunked"), handler);
    const fail = (error: Error): void => {
      failure.resolve(error);
      call.answer(400, [], "");
    };
    call?.readBody({ chunk: () => true, end() {}, fail });
    expect([await socket.exchange("x\r\n"), socket.destroyed]).toEqual([
      expect.stringContaining("Connection: close"),
      true,
    ]);
    const cause = { code: "HPE_INVALID_CHUNK_SIZE" };
    expect(await failure.promise).toMatchObject({
      code: "transport/bad-body",
      message: "invalid byte in chunk length",
      cause,
    });
  });

  it.each(["/", "/call"])("for %s is dropped when garbage follows it", async (path) => {
    const { socket, call } = await connect(`${request(`POST ${path}`, "Content-Length: 1")}a`);
    if (call !== undefined) read(call);
    expect([await socket.exchange("(\r\n"), socket.destroyed]).toEqual(["", true]);
  });

  it.each(["/", "/call"])("for %s may have 256 KiB that nobody reads, and no more", async (path) => {
    const { socket, call } = await connect(request(`POST ${path}`, "Content-Length: 300000"), () => new Response());
    call?.head(200, []);
    call?.end();
    await socket.exchange(Buffer.alloc(256 * 1024));
    expect(socket.destroyed).toBe(false);
    await socket.exchange("a");
    expect(socket.destroyed).toBe(true);
  });

  it("is read as fast as its handler asks, and fails its body when the client goes", async () => {
    let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
    const { socket } = await connect(request("POST /", "Content-Length: 999999"), (_, __, body) => {
      reader = body?.getReader();
      return never;
    });
    void reader?.read();
    await socket.exchange(...Array(6).fill(Buffer.alloc(65_536)));
    expect(socket.readableLength).toBeGreaterThan(0);
    for (let count = 0; count < 5; count++) await reader?.read();
    expect(socket.readableLength).toBe(0);
    socket.destroy();
    await expect(reader?.read()).rejects.toMatchObject({ name: "AbortError", message: "the client is gone" });
  });

  it.each(["drain", "close", "failure"])("gets a streamed response at the client's pace, until a %s", async (event) => {
    const [controllers, cancel] = [[] as ReadableStreamDefaultController[], vi.fn()];
    const body = new ReadableStream(
      { pull: (controller) => void controllers.push(controller), cancel },
      { highWaterMark: 0 },
    );
    const { socket } = await connect(request("GET /"), () => new Response(body));
    socket.isStuck = true;
    for (const length of [1, 70_000]) {
      controllers[0]?.enqueue(Buffer.alloc(length));
      await socket.exchange();
    }
    expect(controllers).toHaveLength(2);
    if (event === "close") socket.destroy();
    else socket.unstick();
    if (event === "failure") controllers[0]?.error(new Error("failed"));
    await socket.exchange();
    expect([controllers.length, cancel.mock.calls.length, socket.destroyed]).toEqual(
      { drain: [3, 0, false], close: [2, 1, true], failure: [2, 0, true] }[event],
    );
  });
});

describe("a connection", () => {
  it.each([
    ["GET /", 1000],
    ["GET /call", 1000],
    ["POST /call", 0],
  ])("whose client has ended its side waits for the response to %s for %i ms", async (line, ms) => {
    const { socket, clock } = await connect(request(line));
    await socket.exchange(null);
    clock.advance(999);
    expect(socket.writableEnded).toBe(ms === 0);
    clock.advance(1);
    expect(socket.writableEnded).toBe(true);
  });

  it("does not wait for the rest of a response that has begun, and leaves no timer when it closes", async () => {
    const endless = () => new Response(new ReadableStream({ start: (body) => body.enqueue(Buffer.of(1)) }));
    const all = [
      await connect(request("GET /"), endless),
      await connect(request("GET /call")),
      await connect(request("GET /")),
    ];
    all[1]?.call.head(200, []);
    for (const { socket } of all) await socket.exchange(null);
    expect(all.map(({ socket }) => socket.writableEnded)).toEqual([true, true, false]);
    await all[2]?.socket.destroy().exchange();
    expect(all.map(({ clock }) => clock.pending)).toEqual([0, 0, 0]);
  });

  it("is idle since its last response, and ends with that once the server stops", async () => {
    const { socket, calls, idleSinceMs, clock, server } = await connect(request("GET /call").repeat(2));
    const respond = (number: number): Promise<string> => {
      calls[number]?.answer(200, [], "");
      return socket.exchange();
    };
    await respond(0);
    expect(idleSinceMs()).toBeUndefined();
    await respond(1);
    expect(idleSinceMs()).toBe(clock.monotonicMs());
    await socket.exchange(request("GET /call"));
    server.stop();
    await respond(2);
    expect(socket.writableEnded).toBe(true);
  });

  it("takes no upgrade and no further request once the server stops", async () => {
    const { socket, calls, server } = await connect(request("GET /call"));
    server.stop();
    await socket.exchange(request("GET /call", ...upgrade));
    for (const call of calls) call.answer(200, [], "");
    expect((await socket.exchange()).match(/Connection: \w+/g)).toEqual(["Connection: keep", "Connection: close"]);
  });
});

describe("the headers of calls", () => {
  async function headersOf(...heads: string[][]) {
    const { calls } = await connect(heads.map((headers) => request("POST /call", ...headers)).join(""));
    return calls.map(({ headers }) => headers);
  }

  it("are one array while only the length differs", async () => {
    const [first, ...others] = await headersOf(["A: 1"], ["content-length: 0", "A: 1"], ["A: 1", "Content-Length: 00"]);
    expect(others.map((headers) => headers === first)).toEqual([true, true]);
  });

  it("never come from an earlier request", async () => {
    const heads = [["Authorization: a"], ["Authorization: b"], [], ["A: b"], ["B: b"], ["B: b", "B: b"], ["B: b"]];
    const received = (await headersOf(...heads)).map((pairs) => pairs.slice(1).map((pair) => pair.join(": ")));
    expect(received).toEqual(heads);
  });

  it.each([[[`A: ${"long".repeat(1024)}`]], [Array.from({ length: 50 }, (_, i) => `A: ${i}`)]])(
    "are not kept if they take much memory (%#)",
    async (headers) => {
      const [first, second] = await headersOf(headers, headers);
      expect(second).toEqual(first);
      expect(second).not.toBe(first);
    },
  );
});

describe("the response to a complete request", () => {
  async function respond(body: string) {
    const { socket, call } = await connect(request("POST /call", "Content-Length: 0"));
    read(call);
    await settle();
    call.answer(200, [], body);
    return socket;
  }

  it("leaves at the end of the event loop iteration if it is short", async () => {
    const socket = await respond("short");
    expect([socket.output, await socket.exchange()]).toEqual(["", expect.stringMatching(/short$/)]);
  });

  it("leaves at once if it is long", async () => {
    expect((await respond("long".repeat(4097))).output).toMatch(/long$/);
  });

  it.each([
    ["a half-close", null],
    ["a malformed request", "\0\r\n"],
    ["a request without a host", "GET / HTTP/1.1\r\n\r\n"],
  ])("leaves before %s ends the connection", async (_, input) => {
    expect(await (await respond("short")).exchange(input)).toMatch(/^HTTP\/1.1 200 .*short/s);
  });

  it("leaves before the handshake of a WebSocket that follows it", async () => {
    const { socket, call } = await connect(request("POST /call", "Content-Length: 0"));
    read(call);
    await settle();
    // The end of the iteration is held back, so that the handshake is certain to be ready first.
    vi.useFakeTimers({ toFake: ["setImmediate"] });
    call.answer(200, [], "short");
    vi.useRealTimers();
    socket.push(request("GET /call", ...upgrade));
    await expect.poll(() => socket.output, often).toContain(" 101 ");
    expect(socket.output).toMatch(/^HTTP\/1.1 200 .*shortHTTP\/1.1 101 /s);
  });
});

describe("a call", () => {
  it("reads its body at its reader's pace, and is not gone after a complete response", async () => {
    const { socket, call } = await connect(request("POST /call", ...continues));
    const events = read(call, false);
    expect([await socket.exchange("a", "b"), events]).toEqual(["HTTP/1.1 100 Continue\r\n\r\n", ["a"]]);
    for (const _ of [1, 2]) {
      call.resumeBody();
      await settle();
    }
    call.answer(200, [["a", "b"]], "é");
    call.answer(500, [], "");
    call.head(500, []);
    expect(await socket.exchange()).toMatch(/^HTTP\/1.1 200 OK\r\nA: b\r\nContent-Length: 2\r\nDate/);
    expect(events).toEqual(["a", "b", "end"]);
  });

  it.each([
    ["a", ["a", "AbortError: the client is gone", "gone"]],
    ["ab", ["ab", "end", "gone"]],
  ])("that has read '%s' hears %j when the client goes", async (body, expected) => {
    const { socket, call } = await connect(request("POST /call", "Content-Length: 2"));
    const events = read(call);
    expect(await socket.exchange(body)).toBe("");
    await socket.destroy().exchange();
    expect([events, call.write("late")]).toEqual([expected, true]);
  });

  it.each(["write", "answer"])("counts a large %s while the client does not read", async (step) => {
    const { socket, call, queued, idleSinceMs } = await connect(request("GET /call"));
    const [drained, text] = [vi.fn(), "a".repeat(70_000)];
    call.onDrain(drained);
    socket.isStuck = true;
    if (step === "answer") call.answer(200, [], text);
    else expect([call.head(200, []), call.write("a"), call.write(text)]).toEqual([undefined, true, false]);
    await socket.exchange();
    expect([queued.bytes > 140_000, idleSinceMs()]).toEqual([true, undefined]);
    socket.unstick();
    await socket.exchange();
    expect([queued.bytes, drained.mock.calls.length]).toEqual([0, step === "write" ? 1 : 0]);
  });
});

describe("requests that are pipelined behind a declined upgrade", () => {
  const offer = ["Connection: Upgrade", "Upgrade: h2c"];
  const echo: HttpHandler = async (asked) => new Response(`<${new URL(asked.url).pathname}>`);

  it.each([
    ["without a body", request("GET /1", ...offer)],
    ["with a body", `${request("POST /1", ...offer, "Content-Length: 2")}{}`],
    ["with a chunked body", `${request("POST /1", ...offer, "Transfer-Encoding: chunked")}2\r\n{}\r\n0\r\n\r\n`],
    ["with bare line feeds", request("GET /1", ...offer).replaceAll("\r", "")],
  ])("all get their responses, at the start of a connection and later: %s", async (_, first) => {
    const text = first + request("GET /2", ...offer) + request("GET /3");
    const { socket, output } = await connect(text, echo);
    expect(output.match(/<.*?>/g)).toEqual(["</1>", "</2>", "</3>"]);
    expect((await socket.exchange(text)).match(/<.*?>/g)).toEqual(["</1>", "</2>", "</3>"]);
  });
});

describe("a WebSocket", () => {
  const message = (text: string) => `\x81${String.fromCharCode(0x80 + text.length)}\0\0\0\0${text}`;
  async function open() {
    const connection = await connect(request("GET /call", ...upgrade));
    await expect.poll(() => connection.calls.length, often).toBe(1);
    await connection.socket.exchange();
    return { ...connection, call: connection.calls[0] as HttpCall };
  }

  it.each([request("POST /call", ...upgrade), request("GET /call", "Connection: Upgrade", "Upgrade: h2c")])(
    "is not opened (%#)",
    async (text) => {
      expect((await connect(text)).call.info.isWebSocket).toBeUndefined();
    },
  );

  it("shows its headers, passes line feeds on unchanged, and pauses with its reader", async () => {
    const { socket, call, idleSinceMs } = await open();
    expect([call.info, call.headers.length, call.headers[2], idleSinceMs()]).toMatchObject([
      { method: "POST", isWebSocket: true },
      5,
      ["Upgrade", "WebSocket"],
      undefined,
    ]);
    await socket.exchange(message("unread"));
    const events = read(call, false);
    await socket.exchange(message("a\nb"), message("c"));
    expect(events).toEqual(["a\nb"]);
    call.resumeBody();
    await settle();
    await socket.destroy().exchange();
    expect([events, call.write("late")]).toEqual([["a\nb", "c", "AbortError: the client is gone", "gone"], true]);
  });

  it("joins parts to one message without the final line feed, and is not gone after its own end", async () => {
    const { socket, call } = await open();
    const events = read(call);
    call.write("a\n", { isPart: true });
    call.answer(200, [], Buffer.from(" b\n"));
    call.write("late");
    expect(await socket.exchange()).toBe("\x01\x02a\n\x80\x02 b\x88\x00");
    await socket.destroy().exchange();
    expect(events).toEqual([]);
  });

  it("is full beyond 64 KiB, and drains once", async () => {
    const { socket, call, queued } = await open();
    const drained = vi.fn();
    call.onDrain(drained);
    socket.isStuck = true;
    expect([65_532, 1, 1].map((length) => call.write("a".repeat(length)))).toEqual([true, false, false]);
    expect(queued.bytes).toBe(2 * 65_542);
    socket.unstick();
    await socket.exchange();
    expect([drained.mock.calls.length, call.write("a")]).toEqual([1, true]);
  });

  it.each([
    [message("0123456789"), ["webSocketBytesMax"]],
    ["\x81\x00", []],
  ])("logs a broken limit, and no other error (%#)", async (bytes, limits) => {
    const { socket, lines } = await open();
    await socket.exchange(bytes);
    expect([socket.writableEnded, lines.map(([, fields]) => fields?.limit)]).toEqual([true, limits]);
  });
});
