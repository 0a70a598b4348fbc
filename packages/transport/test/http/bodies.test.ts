import { EventEmitter, getEventListeners } from "node:events";
import type { ServerResponse } from "node:http";
import { describe, expect, it, vi } from "vitest";
import { BodyQueue } from "../../src/http/body-queue.js";
import { HeadNormalizer } from "../../src/http/head-normalizer.js";
import { sendResponse } from "../../src/http/http-handler.js";
import { responseForParseError } from "../../src/http/http1-errors.js";
import { HttpApplication } from "../../src/http/http2-exchange.js";
import { PipelineLimiter } from "../../src/http/pipeline-limiter.js";
import { bodyError } from "../../src/http/unwanted-body.js";
import { encodeHeaders } from "../../src/hpack/hpack-encoder.js";
import { GrpcServices, type HttpHandler, type Limits } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";
import { FakeSocket } from "../support/fake-socket.js";
import { frame, RawPeer, settings, uint32 } from "../support/raw-peer.js";
import { buildRecorder, settle } from "../support/recorder.js";
import { collect } from "../typed/support.js";

describe("BodyQueue", () => {
  it.each([
    ["push push end push end", [1, 2], [1, 2]],
    ["end fail", [], []],
    ["push end fail push", "failed", [1]],
    ["push fail push end fail", "failed", [1]],
    ["push cancel push fail end", [], [1, 2]],
  ])("after %s gives %j and releases %j", async (steps, expected, released) => {
    const onConsumed = vi.fn();
    const queue = new BodyQueue({ onDemand() {}, onConsumed });
    let length = 0;
    for (const step of steps.split(" ")) {
      if (step === "push") queue.push(new Uint8Array(++length));
      else if (step === "end") queue.end();
      else if (step === "fail") queue.fail(new Error("failed"));
      else await queue.stream.cancel();
    }
    const lengths = await collect(queue.stream).then(
      (chunks) => chunks.map(({ length }) => length),
      (error) => error.message,
    );
    expect([lengths, onConsumed.mock.calls.flat()]).toEqual([expected, released]);
  });

  it("asks for data only when it is empty, and releases a chunk only when it is read", async () => {
    const [onDemand, onConsumed] = [vi.fn(), vi.fn()];
    const queue = new BodyQueue({ onDemand, onConsumed });
    const reader = queue.stream.getReader();
    await settle();
    const first = reader.read();
    for (const length of [1, 2, 3]) queue.push(new Uint8Array(length));
    await Promise.all([first, reader.read()]);
    expect([onDemand.mock.calls.length, onConsumed.mock.calls.flat()]).toEqual([1, [1, 2]]);
  });
});

it.each([
  ["before", []],
  ["first", []],
  ["second", ["head", "write", "end"]],
])("a response whose client goes at '%s' is cancelled after %j", async (moment, expected) => {
  const [gone, cancel, steps] = [
    new AbortController(),
    vi.fn(() => Promise.reject(new Error("ignored"))),
    [] as string[],
  ];
  const note = (step: string) => () => void steps.push(step);
  const body = new ReadableStream({
    start: (controller) => moment === "second" && controller.enqueue(Buffer.of(1)),
    cancel,
  });
  if (moment === "before") gone.abort();
  const sent = sendResponse(
    new Response(body),
    { writeHead: note("head"), write: note("write"), end: note("end"), abort: note("abort") },
    gone.signal,
  );
  for (const _ of [1, 2]) await settle();
  gone.abort();
  await sent;
  expect([steps, cancel.mock.calls.length, getEventListeners(gone.signal, "abort")]).toEqual([expected, 1, []]);
});

it.each([
  ["\r\nA\r\nContent-Length: 1\r\n\r\n", "\n"],
  [`A\r\nContent-Length:${" \t".repeat(200)}${"0".repeat(300)}10\r\n\r\n`, "\n".repeat(10)],
  ["A\r\nX-Content-Length: 1\r\nX-Transfer-Encoding: a\r\n\r\n", ""],
  ["Content-Length: 1\r\n\r\n", ""],
  ["\r\nContent-Length: 1\r\n\r\n", ""],
  ["A\r\nContent-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n", "1\n\n\n\na\n0123456789\n\n0\nA: b\nC: d\n\n"],
])("a body keeps its bare line feeds, and the next heads get whole line ends (%#)", (head, body) => {
  const normalized = Buffer.concat(new HeadNormalizer().normalize(Buffer.from(`${head}${body}${"B\n\n".repeat(2)}`)));
  expect(normalized.toString()).toBe(`${head}${body}${"B\r\n\r\n".repeat(2)}`);
});

it("a client that is gone or too slow gets no answer, and other errors of a body keep their text", () => {
  const errors = ["ECONNRESET", "ERR_HTTP_REQUEST_TIMEOUT", "OTHER"].map((code) =>
    Object.assign(new Error("why"), { code }),
  );
  expect(errors.map((error) => responseForParseError(error)?.slice(-15))).toEqual([
    undefined,
    undefined,
    "400 Bad Request",
  ]);
  expect(bodyError(errors[2] as Error).message).toBe("why");
});

it.each([false, true])(
  "a pipeline pauses at 64 requests, and resumes below unless Node has paused it: %s",
  async (_paused) => {
    const socket = Object.assign(new FakeSocket(), { _paused });
    const bound = new PipelineLimiter(socket.asSocket);
    const responses = Array.from({ length: 65 }, () => new EventEmitter());
    const paused = responses.map((response) => {
      bound.add(response as ServerResponse);
      return socket.isPaused();
    });
    expect(paused.indexOf(true)).toBe(63);
    responses.pop()?.emit("close");
    expect(socket.isPaused()).toBe(true);
    await socket.resume().exchange();
    expect(socket.isPaused()).toBe(true);
    responses[0]?.emit("close");
    expect(socket.isPaused()).toBe(_paused);
  },
);

describe("a request over HTTP/2", () => {
  const data = (length: number, flags = 0) => frame(0, flags, 1, Buffer.alloc(length));
  function open(method: string, headers: Record<string, string>, limits: Partial<Limits>, handler?: HttpHandler) {
    const calls: HttpCall[] = [];
    const offered = {
      handle: (call: HttpCall) => handler === undefined && calls.push(call) > 0,
      upgrades: () => false,
      webSocketBytesMax: 0,
    };
    const application = new HttpApplication(handler ?? (() => expect.unreachable()), buildRecorder().ports, offered);
    const peer = new RawPeer(new GrpcServices(), limits, { application }).begin();
    peer.frames();
    peer.send(
      frame(1, 4, 1, encodeHeaders(Object.entries({ ":method": method, ":scheme": "http", ":path": "/", ...headers }))),
    );
    return { peer, call: calls[0] as HttpCall };
  }

  it.each([
    [8, ["WINDOW_UPDATE 1 8"]],
    [9, []],
  ])("of %i bytes gets %j at once if it may be a message", (length, lines) => {
    const { peer, call } = open(
      "POST",
      { host: "a", "content-length": `${length}` },
      { maxReceiveBytes: 4, initialWindowBytes: 1 },
    );
    call.readBody({ chunk: () => true, end() {}, fail() {} });
    expect([peer.lines(), call.info.host, call.headers.length]).toEqual([lines, "a", 2]);
  });

  it("whose answer waits for the client gets window for the rest of its body", () => {
    const { peer, call } = open("POST", { host: "a" }, { initialWindowBytes: 16 });
    peer.send(settings([[4, 0]]));
    call.head(200, []);
    call.write("a");
    call.end();
    expect(peer.send(data(16)).lines().join()).toContain("WINDOW_UPDATE 1 ");
  });

  it("that stalls is reset and logged when another needs its memory", () => {
    const { peer, call } = open("POST", { "content-length": "8" }, { initialWindowBytes: 1, heldBytesTotal: 16 });
    const fail = vi.fn();
    call.readBody({ chunk: () => true, end() {}, fail });
    peer.engine.admission.request({ connection: { dataBytes: 0 }, admit: () => fail("admitted"), evict() {} }, 1);
    peer.engine.clock.advance(5000);
    const warning = { limit: "stalledRequestMs", error: "the client stopped sending a request body" };
    expect([peer.lines().at(-1), peer.engine.warnings]).toMatchObject(["RST_STREAM 1 code=11", [warning]]);
    expect(fail.mock.calls.flat()).toMatchObject(["admitted", { name: "AbortError", message: "the client is gone" }]);
  });

  it.each([
    [false, 1],
    [true, 0],
  ])("whose head was sent: %s, gets 100 Continue %i times", (isSent, count) => {
    const { peer, call } = open("POST", { expect: "100-Continue" }, {});
    if (isSent) call.head(200, []);
    for (const _ of [1, 2]) call.readBody({ chunk: () => true, end() {}, fail() {} });
    expect(peer.lines().filter((line) => line.endsWith(":status=100"))).toHaveLength(count);
  });

  it("is reset when its handler leaves too much unread, and its memory is released", async () => {
    let body: ReadableStream | undefined;
    const { peer } = open("POST", {}, { heldBytesPerConnection: 513 }, (_, __, given) => {
      body = given;
      return new Promise(() => {});
    });
    expect([
      peer.send(data(1)).engine.counts.heldBytes,
      peer.send(data(1)).lines(),
      peer.engine.counts.heldBytes,
    ]).toEqual([257, ["RST_STREAM 1 code=11"], 0]);
    await expect(body?.getReader().read()).rejects.toMatchObject({ name: "AbortError", message: "the client is gone" });
  });

  it.each<[string, ResponseInit, string]>([
    ["GET", { status: 304 }, ":status=304"],
    ["GET", { headers: { a: "b", "content-length": "0" } }, ":status=200 a=b content-length=0"],
    ["HEAD", {}, ":status=200"],
  ])("for %s with %j gets only the head %s", async (method, init, head) => {
    const chunks = method === "HEAD" ? ReadableStream.from([Buffer.of(1), Buffer.of(2)]) : null;
    const { peer } = open(method, {}, {}, () => new Response(chunks, init));
    for (const _ of [1, 2]) await settle();
    expect(peer.send(frame(8, 0, 0, uint32(99))).lines()).toEqual([
      `HEADERS 1 ${head}`,
      "DATA 1 end 0",
      "RST_STREAM 1 code=0",
    ]);
  });
});
