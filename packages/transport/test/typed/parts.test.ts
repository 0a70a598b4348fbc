import { getEventListeners } from "node:events";
import { Readable } from "node:stream";
import { TracerProvider, InMemorySpanExporter, SimpleSpanProcessor } from "@opentelemetry/sdk-trace";
import { describe, expect, it, vi } from "vitest";
import type { StreamHost } from "../../src/http2/stream.js";
import { Code, GrpcError, type GrpcInterceptor, jsonMethod, type StreamCall } from "../../src/index.js";
import { emptyMetadata } from "../../src/grpc/metadata.js";
import { CallSpans } from "../../src/typed/call-spans.js";
import { startCall } from "../../src/typed/client-call.js";
import { ReceiveQueue } from "../../src/typed/receive-queue.js";
import { ResponsePacer } from "../../src/typed/response-pacer.js";
import { RunningHandlers } from "../../src/typed/running-handlers.js";
import { sendAll } from "../../src/typed/send-all.js";
import { type AnyHandler, ServedCall } from "../../src/typed/served-call.js";
import { FakeChannel, type FakeStream } from "../support/fake-channel.js";
import { buildRecorder, settle } from "../support/recorder.js";
import { collect } from "./support.js";

const method = jsonMethod<unknown, unknown>("/a.B/C");

function buildSpans() {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }).getTracer("test");
  return { spans: new CallSpans(tracer), finished: () => exporter.getFinishedSpans() };
}

function buildPacer(limits = { queuedBytesPerConnection: 80, queuedBytesTotal: 800 }) {
  const connection = { isBlocked: false, engine: { limits, queued: { bytes: 0 } }, onPumped: () => {} };
  return { connection, pacer: ResponsePacer.of(connection as unknown as StreamHost) };
}

it.each([
  ["push end fail", [1]],
  ["push fail end", [1, "failed"]],
  ["push end abort", ["aborted"]],
  ["push return abort", []],
])("an inbox after %s yields %j", async (steps, expected) => {
  const inbox = new ReceiveQueue({ pause() {}, resume() {} });
  const actions: Record<string, () => void> = {
    push: () => inbox.push(Buffer.of(1)),
    end: () => inbox.end(),
    fail: () => inbox.end({ error: "failed" }),
    abort: () => inbox.abort({ error: "aborted" }),
    return: () => inbox.abort(),
  };
  for (const step of steps.split(" ")) actions[step]?.();
  const seen: unknown[] = [];
  await collect(inbox.read(([byte]) => seen.push(byte))).catch((error) => seen.push(error));
  expect(seen).toEqual(expected);
});

describe("ResponsePacer", () => {
  it("starts 32 calls in an iteration, in their order", async () => {
    const { pacer, connection } = buildPacer();
    const resumed: number[] = [];
    const started = Array.from({ length: 70 }, (_, number) => pacer.mayStart({}, () => resumed.push(number)));
    expect([
      started.indexOf(false),
      pacer.mayContinue({}, () => {}),
      ResponsePacer.of(connection as never) === pacer,
    ]).toEqual([32, true, true]);
    await settle();
    expect([resumed.length, resumed[0]]).toEqual([32, 32]);
    await settle();
    expect(resumed).toHaveLength(38);
  });

  it.each([
    [80, 800],
    [800, 80],
  ])("holds calls beyond an eighth of the lower limit (%i, %i) while the connection is blocked", (own, total) => {
    const { pacer, connection } = buildPacer({ queuedBytesPerConnection: own, queuedBytesTotal: total });
    const [resume, cancelled] = [vi.fn(), {}];
    const mayContinue = (isBlocked: boolean, bytes: number, call = {}): boolean => {
      connection.isBlocked = isBlocked;
      connection.engine.queued.bytes = bytes;
      return pacer.mayContinue(call, resume);
    };
    expect([
      mayContinue(false, 11),
      mayContinue(true, 10),
      mayContinue(true, 11),
      mayContinue(true, 11, cancelled),
    ]).toEqual([true, true, false, false]);
    pacer.release(cancelled);
    connection.onPumped();
    connection.isBlocked = false;
    expect([resume.mock.calls.length, pacer.mayStart({}, resume)]).toEqual([1, false]);
    connection.onPumped();
    expect(resume).toHaveBeenCalledTimes(3);
  });
});

it("running handlers are awaited until the last has ended, without a timer left", async () => {
  const [handlers, { clock }] = [new RunningHandlers(), buildRecorder()];
  const works = [1, 2].map(() => Promise.withResolvers<void>());
  for (const { promise } of works) void handlers.track("a", () => promise);
  const waited = handlers.wait(9, clock);
  for (const { resolve } of works) {
    resolve();
    await settle();
  }
  expect([await waited, clock.pending]).toEqual([[], 0]);
});

it("a source is closed once, leaves no listener, and passes on the failure of a stream", async () => {
  const [abort, close] = [new AbortController(), vi.fn(() => ({ done: true, value: 0 }) as const)];
  const source = { [Symbol.iterator]: () => ({ next: () => ({ done: false, value: 1 }), return: close }) };
  const sent = sendAll(source, abort.signal, () => false);
  await settle();
  abort.abort();
  await sent;
  expect([close.mock.calls.length, getEventListeners(abort.signal, "abort")]).toEqual([1, []]);
  const failing = new Readable({ read: () => void failing.destroy(new Error("failed")) });
  await expect(sendAll(failing, new AbortController().signal, () => true)).rejects.toThrow("failed");
});

describe("a client's call", () => {
  function start(
    input: Parameters<typeof startCall>[2],
    socketAddress: Parameters<CallSpans["client"]>[1] = { host: "a", port: 1 },
  ) {
    const [channel, { clock }, { spans, finished }, abort] = [
      new FakeChannel(),
      buildRecorder(),
      buildSpans(),
      new AbortController(),
    ];
    const responses = startCall({ channel, clock, spans, socketAddress }, method, input, {
      timeoutMs: 5,
      signal: abort.signal,
    });
    return { responses, clock, finished, abort, stream: channel.streams[0] as FakeStream };
  }

  it.each<[object, (call: ReturnType<typeof start>) => void, boolean]>([
    [{ status: 4, message: "the call did not end within 5 ms" }, ({ clock }) => clock.advance(5), true],
    [{ name: "AbortError" }, ({ abort }) => abort.abort(), true],
    [
      { status: 13, message: "the response cannot be decoded", cause: { code: "json/malformed" } },
      ({ stream }) => stream.events.message(Buffer.from("{")),
      true,
    ],
    [
      { status: 5, name: "GrpcError", code: "transport/call-failed" },
      ({ stream }) => stream.events.ended({ code: 5, message: "" }),
      false,
    ],
    [{ status: 2 }, ({ stream }) => stream.events.ended({ code: -1, message: "" }), false],
    [{ status: 2 }, ({ stream }) => stream.events.ended({ code: 1.5, message: "" }), false],
  ])("fails with %j, and leaves nothing behind", async (error, cause, isCancelled) => {
    const call = start({ request: 1 });
    cause(call);
    await expect(call.responses.next()).rejects.toMatchObject(error);
    await call.responses.return(undefined);
    const { stream, clock, abort, finished } = call;
    expect([stream.isCancelled, clock.pending, getEventListeners(abort.signal, "abort")]).toEqual([isCancelled, 0, []]);
    expect(finished()).toMatchObject([
      { name: "a.B/C", status: { code: 2 }, attributes: { "server.address": "a", "server.port": 1 } },
    ]);
  });

  it("sends its next request when the last has left, and is cancelled by a failing source", async () => {
    function* requests() {
      yield* [1, 2];
      throw new Error("failed");
    }
    const { stream, responses, finished } = start({ requests: requests() }, { path: "/socket" });
    for (const count of [1, 2]) {
      await settle();
      expect(stream.written).toHaveLength(count);
      stream.untaken.shift()?.();
    }
    await expect(responses.next()).rejects.toThrow("failed");
    expect([stream.isCancelled, stream.isEnded, finished()[0]?.attributes["server.address"]]).toEqual([
      true,
      false,
      "/socket",
    ]);
  });
});

describe("a served call", () => {
  function serve(kind: StreamCall["kind"], handler: AnyHandler, interceptors: GrpcInterceptor[] = [], request = "1") {
    const [{ ports, lines }, { spans, finished }] = [buildRecorder(), buildSpans()];
    const finish = (code: number): void => {
      if (call.isOver) return;
      call.isOver = true;
      served.ended(code);
    };
    const call = {
      ...{
        kind,
        path: method.path,
        metadata: emptyMetadata,
        peer: { remoteAddress: "a", remotePort: 7 },
        isOver: false,
      },
      ...{ send: vi.fn(() => true), setHead: vi.fn(), onDrain: vi.fn(), onMessage: vi.fn(), onHalfClose: vi.fn() },
      ...{
        pauseReading: vi.fn(),
        resumeReading: vi.fn(),
        end: () => finish(0),
        fail: vi.fn(({ code }) => finish(code)),
      },
    };
    const exchange = call as unknown as StreamCall;
    const served = new ServedCall(exchange, method, {
      span: spans.server(exchange),
      logger: ports.logger,
      clock: { monotonicMs: () => 0 },
      pacer: buildPacer().pacer,
      interceptors,
    });
    const done = served.run(handler, kind === "client-stream" ? undefined : Buffer.from(request));
    return { call, done, finish, lines, finished };
  }

  it.each<[string, GrpcInterceptor]>([
    ["an interceptor called next twice", (_, next) => next().then(next)],
    ["an interceptor must call next or throw", async () => {}],
    ["aborted", () => Promise.reject(new DOMException("aborted", "AbortError"))],
  ])("logs that %s", async (message, interceptor) => {
    const { done, lines, call, finished } = serve("unary", () => 1, [interceptor]);
    await done;
    expect([lines, call.send.mock.calls]).toEqual([
      [["error: grpc handler failed", { "rpc.method": "/a.B/C", error: expect.stringContaining(message) }]],
      [],
    ]);
    expect(finished()).toMatchObject([
      { status: { code: 2 }, attributes: { "network.peer.address": "a", "network.peer.port": 7 } },
    ]);
  });

  it.each([
    [new DOMException("", "AbortError"), 0],
    [new Error(""), 1],
    [undefined, 0],
  ])("that is cancelled aborts its signal, and logs %s %i times", async (error, count) => {
    let reason: unknown;
    const { done, finish, lines, call } = serve("unary", async (_, { signal }) => {
      finish(Code.DeadlineExceeded);
      await settle();
      reason = signal.reason;
      if (error !== undefined) throw error;
    });
    await done;
    expect([reason, lines.length, call.send.mock.calls]).toMatchObject([
      { status: 4, message: "the call ended before its handler" },
      count,
      [],
    ]);
  });

  it("does not abort its signal after its own end, and fails a reader that is left", async () => {
    const handler = vi.fn();
    await serve("client-stream", handler).done;
    const [requests, { signal }] = handler.mock.lastCall ?? [];
    await expect(collect(requests)).rejects.toMatchObject({
      status: 1,
      message: "the handler ended before its requests",
    });
    expect(signal.aborted).toBe(false);
  });

  it("refuses headers after its first response, and keeps the cause of an undecodable request", async () => {
    const errors: unknown[] = [];
    const note: GrpcInterceptor = (_, next) => next().catch((error) => Promise.reject(errors[errors.push(error) - 1]));
    const { done, call } = serve(
      "server-stream",
      function* (_, context) {
        context.setHeaders({});
        yield 1;
        context.setHeaders({ a: "b" });
      },
      [note],
    );
    await done;
    await serve("unary", () => 1, [note], "{").done;
    expect([errors, call.setHead.mock.calls]).toMatchObject([
      [
        { code: "argument/invalid", message: "setHeaders must precede the first response" },
        { status: 3, message: "the request cannot be decoded", cause: { code: "json/malformed" } },
      ],
      [],
    ]);
    expect(errors[1]).toBeInstanceOf(GrpcError);
  });
});
