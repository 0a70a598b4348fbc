// The client's side of HTTP/2, frame by frame.
import { randomBytes } from "node:crypto";
import { getEventListeners, once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type CallChannelOptions, createCallChannel } from "../../src/calls/call-channel.js";
import type { CallRequest } from "../../src/calls/call-outcome.js";
import { FrameParser } from "../../src/calls/frame-parser.js";
import { HpackDecoder } from "../../src/hpack/hpack-decoder.js";
import { encodeHeaders } from "../../src/hpack/hpack-encoder.js";
import { clientPreface, ErrorCode, FrameType, Setting } from "../../src/http2/protocol.js";
import { Code } from "../../src/index.js";
import { ManualClock } from "../support/manual-clock.js";
import { EchoService } from "../support/echo-services.js";
import {
  callHeaders,
  frame,
  grpcMessage,
  lineOf,
  RawPeer,
  type SeenFrame,
  settings,
  uint32,
} from "../support/raw-peer.js";
import { settle } from "../support/recorder.js";
import { StreamingClientCall } from "../../src/calls/streaming-client-call.js";

const request = { path: "/a.B/C", metadata: new Map(), message: Buffer.of(1), timeoutMs: undefined, signal: undefined };
const headers = (flags: number, fields: Record<string, string>, id = 1) =>
  frame(FrameType.HEADERS, flags, id, encodeHeaders(Object.entries(fields)));
const grpcHead = { ":status": "200", "content-type": "application/grpc" };
const [head, ok] = [headers(4, grpcHead), headers(5, { "grpc-status": "0" })];
const data = (payload: Uint8Array | number[], flags = 0) => frame(FrameType.DATA, flags, 1, payload);
const goaway = (last: number, code: number) =>
  frame(FrameType.GOAWAY, 0, 0, Buffer.concat([uint32(last), uint32(code), Buffer.from("why")]));
const failed = (status: number, message: string, wasSent = true) => ({
  kind: "failed",
  failure: { status, message, wasSent },
});
const broken = (reason: string) => failed(Code.Unavailable, `error reading from server: ${reason}`);

function build(options: Partial<CallChannelOptions> = {}) {
  const clock = new ManualClock();
  const written: Buffer[] = [];
  const write = (chunk: Buffer, _: unknown, done: () => void) => {
    written.push(chunk.subarray(chunk.indexOf(clientPreface) === 0 ? clientPreface.length : 0));
    done();
  };
  const socket = new Duplex({ read() {}, write });
  const defaults = { scheme: "http", authority: "host", connectTimeoutMs: 100, answerBytesMax: 10 } as const;
  const channel = createCallChannel({ ...defaults, connect: async () => socket, ...options }, { clock });
  const decoder = new HpackDecoder({ tableBytesMax: 4096, listBytesMax: 1 << 20 });
  const seen: SeenFrame[] = [];
  const cutter = new FrameParser((type, flags, id, payload) => {
    const decoded = type === FrameType.HEADERS && flags === 4 ? decoder.decode(payload, 0, payload.length).fields : [];
    seen.push({ type, flags, id, payload, fields: decoded.map(({ name, value }) => [name, value]) });
  });
  /** Sends as the server. @returns what the client has sent since the last call. */
  async function exchange(...frames: Buffer[]): Promise<SeenFrame[]> {
    await settle();
    if (frames.length > 0) socket.push(Buffer.concat(frames));
    for (const _ of [1, 2]) await settle();
    cutter.push(Buffer.concat(written.splice(0)));
    return seen.splice(0);
  }
  const lines = async (...frames: Buffer[]) =>
    (await exchange(...frames)).map((one) => lineOf(one).replace(/ :method.*/, ""));
  const call = (changes: Partial<CallRequest> = {}) => channel.call({ ...request, ...changes });
  return { channel, clock, socket, exchange, lines, call };
}

describe("the client and the server", () => {
  /** Each side has stream 1 open when it gets the frames. @returns whether it ends the connection. */
  async function ending(frames: Buffer[]): Promise<{ client: boolean; server: boolean }> {
    const { call, exchange, socket, channel } = build({ answerBytesMax: 100 });
    void call();
    await exchange(settings());
    await exchange(...frames);
    const client = socket.destroyed;
    channel.close();
    const peer = new RawPeer(new EchoService().services).begin().send(callHeaders(1, "/t.S/Echo"), ...frames);
    return { client, server: peer.lines().some((line) => line.startsWith("GOAWAY")) };
  }

  it.each(Object.entries({ ...FrameType, unknown: 99 }))("reject the same %s frames", async (_, type) => {
    const differences: string[] = [];
    for (const before of [[], [frame(FrameType.HEADERS, 0, 1)]])
      for (const id of before.length === 0 ? [0, 1] : [0, 1, 3])
        for (const flags of [0, 1, 4, 8, 0x20])
          for (const length of [0, 1, 4, 5, 6, 8, 9]) {
            const { client, server } = await ending([...before, frame(type, flags, id, Buffer.alloc(length))]);
            if (client !== server)
              differences.push(JSON.stringify({ before: before.length, id, flags, length, client }));
          }
    expect(differences).toEqual([]);
  });

  it.each(Object.entries(Setting))("reject the same values of %s", async (_, name) => {
    for (const value of [0, 1, 2, 16_383, 16_384, 2 ** 24 - 1, 2 ** 24, 2 ** 31 - 1, 2 ** 31]) {
      const { client, server } = await ending([settings([[name, value]])]);
      expect({ value, client }).toEqual({ value, client: server });
    }
  });
});

describe("a call", () => {
  it.each([
    [undefined, undefined],
    [0.2, "1m"],
    [99_999_999, "99999999m"],
    [100_000_000, "100000S"],
    [1e15, "99999999S"],
  ])("with a timeout of %s ms sends its head with %s", async (timeoutMs, text) => {
    const { call, exchange } = build();
    void call({ timeoutMs, metadata: new Map([["a", "b"]]) });
    const sent = await exchange(settings());
    expect(sent.slice(0, 3).map(lineOf)).toEqual(["SETTINGS 0", "WINDOW_UPDATE 0 2147418112", "SETTINGS 0 ack"]);
    expect(sent[0]?.payload).toEqual(
      settings([
        [2, 0],
        [4, 64 << 20],
      ]).subarray(9),
    );
    expect(Object.fromEntries(sent[3]?.fields ?? [])).toEqual({
      ":method": "POST",
      ":scheme": "http",
      ":path": "/a.B/C",
      ":authority": "host",
      te: "trailers",
      "content-type": "application/grpc",
      "user-agent": "quorate",
      "grpc-timeout": text,
      a: "b",
    });
  });

  const respond = (...bytes: number[]) => ({ kind: "answer", message: Buffer.from(bytes) });
  const notWhole = failed(Code.Internal, "the answer is not one whole message");
  const padded = (...bytes: number[]) => [2, ...bytes, 0, 0];
  const block = [...encodeHeaders([["grpc-status", "0"]])];
  const reset = (code: number, status: number): [object, Buffer[]] => [
    failed(status, `stream terminated by RST_STREAM with error code: ${code}`, code !== ErrorCode.REFUSED_STREAM),
    [frame(FrameType.RST_STREAM, 0, 9, uint32(0)), frame(FrameType.RST_STREAM, 0, 1, uint32(code))],
  ];

  it.each<[object, Buffer[]]>([
    [respond(), [head, data([0, 0, 0, 0, 0]), ok]],
    [respond(...Array(10).fill(0)), [head, data(grpcMessage(Buffer.alloc(10))), ok]],
    [respond(7), [head, data(padded(0, 0, 0, 0, 1), 8), data([0], 8), data([7]), ok]],
    [respond(7), [head, data([0, 0, 0, 0, 1, 7]), frame(FrameType.HEADERS, 0x25, 1, [0, 0, 0, 0, 0, ...block])]],
    [respond(7), [head, data([0, 0, 0, 0, 1, 7]), frame(FrameType.HEADERS, 0x2d, 1, padded(0, 0, 0, 0, 0, ...block))]],
    [
      respond(7),
      [
        head,
        data([0, 0, 0, 0, 1, 7]),
        frame(FrameType.HEADERS, 1, 1, block.slice(0, 2)),
        frame(FrameType.CONTINUATION, 4, 1, block.slice(2)),
      ],
    ],
    [notWhole, [head, ok]],
    [notWhole, [head, data([1, 0, 0, 0, 0]), ok]],
    [notWhole, [head, data([0, 0, 0, 0, 2, 7]), ok]],
    [
      failed(Code.ResourceExhausted, "grpc: received message larger than max (11 vs. 10)"),
      [head, data(Buffer.alloc(16))],
    ],
    [broken("the answer ends without a status"), [head, data([], 1)]],
    [failed(5, "é%zz"), [headers(5, { "grpc-status": "5", "grpc-message": "%c3%A9%zz" })]],
    [failed(5, ""), [headers(4, { "grpc-status": "5" }), data([], 1)]],
    [
      failed(Code.Unknown, 'unexpected content-type "": is a member listening there?'),
      [headers(5, { ":status": "200" })],
    ],
    [failed(Code.Unknown, "unexpected HTTP status code received from server: none"), [headers(5, { a: "b" })]],
    [
      failed(Code.Unauthenticated, "unexpected HTTP status code received from server: 401"),
      [headers(4, { ":status": "401" }), data([], 1)],
    ],
    reset(ErrorCode.REFUSED_STREAM, Code.Unavailable),
    reset(ErrorCode.CANCEL, Code.Canceled),
    reset(ErrorCode.PROTOCOL_ERROR, Code.Internal),
    [failed(Code.Unavailable, "the server ends the connection", false), [goaway(0, ErrorCode.NO_ERROR)]],
    [failed(Code.Unavailable, "the server ends the connection: why", false), [goaway(0, ErrorCode.ENHANCE_YOUR_CALM)]],
    [respond(), [goaway(1, ErrorCode.NO_ERROR), head, data([0, 0, 0, 0, 0]), ok]],
    [broken("frame inside a header block"), [headers(0, grpcHead), data([])]],
    [broken("ping of a wrong size"), [frame(FrameType.PING, 0, 0, Buffer.alloc(7))]],
    [broken("frame too large"), [data(Buffer.alloc(16_385))]],
    [broken("continuation of nothing"), [frame(FrameType.CONTINUATION, 4, 1)]],
    [broken("padding longer than the frame"), [data([1], 8)]],
    [broken("frame size out of range"), [settings([[5, 16_383]])]],
    [
      broken("header block too large"),
      [headers(0, {}), ...Array(64).fill(frame(FrameType.CONTINUATION, 0, 1, Buffer.alloc(16_380)))],
    ],
  ])("ends as the server's frames say (%#)", async (expected, frames) => {
    const { call, exchange, clock } = build();
    const outcome = call({ timeoutMs: 50 });
    await exchange(settings([[5, 16_384]]));
    await exchange(...frames);
    expect([await outcome, clock.pending]).toEqual([expected, 0]);
  });

  it("keeps to a stream's window as settings change it, and drops the rest after an early status", async () => {
    const { call, lines } = build();
    void call({ message: Buffer.alloc(20) });
    expect((await lines(settings([[4, 3]]))).slice(3)).toEqual(["HEADERS 1", "DATA 1 3"]);
    expect(await lines(settings([[4, 5]]), frame(FrameType.SETTINGS, 1, 0))).toEqual(["SETTINGS 0 ack", "DATA 1 2"]);
    expect(await lines(...[9, 1].map((id) => frame(FrameType.WINDOW_UPDATE, 0, id, uint32(4))))).toEqual(["DATA 1 4"]);
    expect(await lines(ok)).toEqual(["RST_STREAM 1 code=0"]);
  });

  it("splits a long head, and announces once that it uses no table if the server's is small", async () => {
    const { call, exchange } = build();
    void call({ metadata: new Map([["a", "~".repeat(20_000)]]) });
    const [first, second] = (await exchange(settings([[1, 4095]]))).slice(3);
    expect([first, second]).toMatchObject([
      { type: FrameType.HEADERS, flags: 0 },
      { type: FrameType.CONTINUATION, flags: 4 },
    ]);
    void call();
    expect([first, (await exchange())[0]].map((one) => one?.payload[0] === 0x20)).toEqual([true, false]);
  });

  it("says whether it was cancelled or late before or after it was sent", async () => {
    const { call, lines, clock, channel } = build();
    const early = [call({ signal: AbortSignal.abort() }), call({ timeoutMs: 10 }), call({ timeoutMs: 11 })];
    clock.advance(10);
    await lines(settings());
    clock.advance(1);
    expect(await Promise.all([...early, call({ signal: AbortSignal.abort() })])).toEqual([
      failed(Code.Canceled, "cancelled before there was a connection", false),
      failed(Code.DeadlineExceeded, "no connection before the deadline", false),
      failed(Code.DeadlineExceeded, "context deadline exceeded"),
      failed(Code.Canceled, "the call was cancelled"),
    ]);
    channel.close();
    expect(await call()).toEqual(failed(Code.Unavailable, "the connection was closed by this client", false));
  });

  it("fails if the server takes no calls, or is late", async () => {
    const [full, late] = [build(), build()];
    const outcomes = [full.call(), late.call()];
    await full.exchange(settings([[3, 0]]));
    late.clock.advance(100);
    const reasons = ["the server takes no calls", "no connection within 100 ms"];
    expect(await Promise.all(outcomes)).toEqual(reasons.map((reason) => failed(Code.Unavailable, reason, false)));
    expect(late.socket.destroyed).toBe(true);
  });
});

describe("a connection", () => {
  it.each([true, false])("pings after silence, also without calls: %s", async (withoutCalls) => {
    const { call, lines, clock, socket } = build({ pings: { everyMs: 10, timeoutMs: 5, withoutCalls } });
    void call();
    await lines(settings());
    clock.advance(1);
    const [ping, pong] = [frame(FrameType.PING, 0, 0, Buffer.alloc(8)), frame(FrameType.PING, 1, 0, Buffer.alloc(8))];
    expect(await lines(head, ok, ping, pong)).toEqual(["PING 0 ack"]);
    clock.advance(19);
    expect(await lines(pong)).toEqual(withoutCalls ? ["PING 0"] : []);
    const outcome = call();
    clock.advance(14);
    expect(socket.destroyed).toBe(false);
    clock.advance(6);
    expect([await outcome, socket.destroyed, clock.pending]).toEqual([
      broken("the server gives no sign of life"),
      true,
      0,
    ]);
  });

  it("ends after a GOAWAY once its calls have", async () => {
    const { call, lines, socket } = build();
    void call();
    await lines(settings());
    await lines(goaway(1, 0));
    expect(socket.writableEnded).toBe(false);
    await lines(ok);
    expect(socket.writableEnded).toBe(true);
  });

  it("returns window for a response when half of it is used, unless its stream is paused", async () => {
    const { call, lines } = build({ answerWindow: 8 });
    void call();
    await lines(settings());
    expect([await lines(head, data([0, 0, 0, 0])), await lines(data([9]))]).toEqual([[], ["WINDOW_UPDATE 1 5"]]);
    expect(await lines(data(Buffer.alloc(11)))).toEqual(["RST_STREAM 1 code=8"]);
  });
});

describe("a stream", () => {
  it.each([
    [ErrorCode.CANCEL, 49, Code.Canceled],
    [ErrorCode.CANCEL, 50, Code.DeadlineExceeded],
    [ErrorCode.INTERNAL_ERROR, 50, Code.Internal],
  ])("that the server resets with %i after %i of its 50 ms ends with %i", async (error, ms, code) => {
    const { channel, clock, lines } = build();
    const ended = vi.fn();
    channel.stream({ ...request, timeoutMs: 50 }, { message() {}, ended });
    await lines(settings());
    clock.advance(ms);
    await lines(frame(FrameType.RST_STREAM, 0, 1, uint32(error)));
    expect(ended.mock.calls.map(([status]) => status.code)).toEqual([code]);
  });

  it.each<[number, string, Buffer[], string[]]>([
    [Code.OK, "", [head, data([0, 0, 0, 0, 0]), ok], ["RST_STREAM 1 code=0"]],
    [Code.Internal, "the answer ends in the middle of a message", [head, data([0]), ok], ["RST_STREAM 1 code=0"]],
    [
      Code.Internal,
      "grpc: received unexpected payload format 1",
      [head, data([1, 0, 0, 0, 0])],
      ["RST_STREAM 1 code=8"],
    ],
    [
      Code.ResourceExhausted,
      "grpc: received message larger than max (11 vs. 10)",
      [head, data([0, 0, 0, 0, 11])],
      ["RST_STREAM 1 code=8"],
    ],
    [
      Code.Canceled,
      "stream terminated by RST_STREAM with error code: 8",
      [frame(FrameType.RST_STREAM, 0, 1, uint32(8))],
      [],
    ],
  ])("ends once with %i '%s', and then sends nothing", async (code, message, frames, sent) => {
    const { channel, lines } = build();
    const statuses: unknown[] = [];
    const stream = channel.stream(request, { message() {}, ended: (status) => statuses.push(status) });
    await lines(settings());
    expect(await lines(...frames, ok)).toEqual(sent);
    stream.write(Buffer.of(1));
    stream.end();
    stream.cancel();
    expect([statuses, await lines()]).toEqual([[{ code, message }], []]);
  });

  it("lets go of its unsent messages when it is cancelled", () => {
    const stream = build().channel.stream(request, { message() {}, ended() {} });
    stream.write(Buffer.of(1));
    expect(stream).toHaveProperty("unsent.length", 6);
    stream.cancel();
    expect(stream).toHaveProperty("unsent.length", 0);
  });

  it("reports each message as taken when its last byte has left", async () => {
    const { channel, lines } = build();
    const taken: number[] = [];
    const stream = channel.stream(request, { message() {}, ended() {} });
    for (const number of [1, 2, 3]) stream.write(Uint8Array.of(number), () => taken.push(number));
    await lines(settings([[4, 11]]));
    expect(taken).toEqual([1]);
    await lines(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1)));
    expect(taken).toEqual([1, 2]);
  });
});

it("sends every byte once when the system takes only a part of a write", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  const [[accepted]] = await Promise.all([once(server, "connection") as Promise<Socket[]>, once(socket, "connect")]);
  const { channel } = build({ connect: async () => socket });
  onTestFinished(() => void [channel.close(), accepted?.destroy(), server.close()]);
  const stream = channel.stream(request, { message() {}, ended() {} });
  accepted?.write(Buffer.concat([settings([[4, 1 << 30]]), frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1 << 30))]));
  await new Promise<void>((resolve) => stream.write(Buffer.of(), resolve));
  const expected = [grpcMessage(Buffer.of())];
  while (socket.writableLength === 0) {
    const message = randomBytes(30_011);
    expected.push(grpcMessage(message));
    stream.write(message, () => {});
  }
  socket.end();
  const received: Buffer[] = [];
  const cutter = new FrameParser((type, _, __, payload) => type === FrameType.DATA && received.push(payload));
  cutter.push(Buffer.concat((await accepted?.toArray()) ?? []).subarray(clientPreface.length));
  expect(Buffer.concat(received).equals(Buffer.concat(expected))).toBe(true);
});

describe("a channel", () => {
  it.each([new Error("why"), "why"])(
    "fails calls and streams with the reason of a failed attempt (%#)",
    async (reason) => {
      const { channel, call, clock } = build({ connect: () => Promise.reject(reason) });
      const ended = vi.fn();
      const stream = channel.stream(request, { message() {}, ended });
      expect([await call(), clock.pending]).toEqual([failed(Code.Unavailable, "why", false), 0]);
      await settle();
      expect([ended.mock.lastCall?.[0], stream.wasSent]).toEqual([{ code: Code.Unavailable, message: "why" }, false]);
    },
  );

  it("that is closed aborts its attempt, destroys a late socket, and dials no more", async () => {
    const late = Promise.withResolvers<Duplex>();
    const connect = vi.fn((_: AbortSignal) => late.promise);
    const { channel, call, socket } = build({ connect });
    const outcome = call();
    channel.close();
    late.resolve(socket);
    await outcome;
    const ended = vi.fn();
    channel.stream(request, { message() {}, ended });
    await settle();
    expect([connect.mock.calls.map(([signal]) => signal.aborted), socket.destroyed]).toEqual([[true], true]);
    expect(ended.mock.lastCall?.[0].message).toBe("the connection was closed by this client");
  });

  it("opens no stream that was cancelled meanwhile, and fails one beyond the stream limit of the server", async () => {
    const [open, full, ended] = [build(), build(), vi.fn()];
    open.channel.stream(request, { message() {}, ended }).cancel();
    full.channel.stream(request, { message() {}, ended });
    expect([await open.lines(settings()), await full.lines(settings([[3, 0]]))].map(({ length }) => length)).toEqual([
      3, 3,
    ]);
    expect(ended.mock.calls.map(([status]) => status.message)).toEqual(["the server takes no calls"]);
  });

  it.each([
    [false, undefined],
    [true, undefined],
    [true, new Error("reset")],
  ])("describes a loss once, and says whether the server had begun: %s (%s)", async (hasBegun, error) => {
    const describe = vi.fn(() => "own words");
    const { call, exchange, socket } = build({ describe });
    const { signal } = new AbortController();
    const outcome = call({ signal });
    await exchange(...(hasBegun ? [settings()] : []));
    socket.destroy(error);
    expect(await outcome).toEqual(hasBegun ? broken("own words") : failed(Code.Unavailable, "own words", false));
    await settle();
    const loss = error === undefined ? { kind: "closed", hasBegun } : { kind: "failed", error, hasBegun };
    expect([describe.mock.calls, getEventListeners(signal, "abort")]).toEqual([[[loss]], []]);
  });

  it("ends an idle connection at a GOAWAY, and ignores frames of calls that are over", async () => {
    const { call, lines, socket } = build();
    void call();
    await lines(settings());
    expect([await lines(ok, head, data([1]), ok), socket.writableEnded]).toEqual([[], false]);
    await lines(goaway(1, 0));
    expect(socket.writableEnded).toBe(true);
  });

  it("returns the window of a paused stream when it resumes, and reports nothing as taken after its end", async () => {
    const { channel, lines } = build({ answerWindow: 8 });
    const [stream, taken] = [channel.stream(request, { message() {}, ended() {} }), vi.fn()];
    await lines(settings());
    stream.pause();
    expect(await lines(head, data([0, 0, 0, 0, 0]))).toEqual([]);
    stream.resume();
    stream.resume();
    expect(await lines()).toEqual(["WINDOW_UPDATE 1 5"]);
    stream.write(Buffer.of(1), taken);
    stream.end();
    stream.cancel();
    expect([await lines(), taken.mock.calls]).toEqual([["DATA 1 6", "DATA 1 end 0", "RST_STREAM 1 code=8"], []]);
    expect(() => stream.write("text" as never)).toThrow("message must be a Uint8Array");
  });
});

it.each([0, 6])("a stream cuts a long message from its pieces, with %i bytes of the next in the last", (more) => {
  const [long, received] = [randomBytes(1 << 20), [] as Buffer[]];
  const stream = new StreamingClientCall(
    { message: (bytes) => received.push(bytes), ended() {} },
    { messageBytesMax: long.length },
  );
  const bytes = Buffer.concat([grpcMessage(long), grpcMessage(Buffer.of(1, 2))]);
  const cuts = [0, 3, 9, 500_000, long.length + 5 + more, bytes.length];
  for (const [at, end] of cuts.slice(1).entries()) stream.receive(bytes.subarray(cuts[at], end));
  expect([received.length, received[0]?.equals(long), received[1]]).toEqual([2, true, Buffer.of(1, 2)]);
});
