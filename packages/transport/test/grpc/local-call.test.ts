import { silentLogger } from "@quorate/common";
import { describe, expect, it } from "vitest";
import {
  Code,
  GrpcServices,
  type LocalCall,
  LocalCaller,
  Metadata,
  type Status,
  type StreamCall,
} from "../../src/index.js";
import { emptyMetadata } from "../../src/grpc/metadata.js";
import { ManualClock } from "../support/manual-clock.js";

const text = (value: string): Uint8Array => new TextEncoder().encode(value);
const peer = { remoteAddress: "127.0.0.1", remotePort: 1, isTls: false, commonName: undefined };

/** Calls with a clock that stands still, and remembers what is answered. */
function build(options: { room?: number; timeoutMs?: number; metadata?: Metadata } = {}) {
  const services = new GrpcServices();
  const clock = new ManualClock();
  const ended: number[] = [];
  const caller = new LocalCaller(
    { services, maxReceiveBytes: 10, onHandled: (_, code) => ended.push(code) },
    { clock, logger: silentLogger },
  );
  const messages: string[] = [];
  const statuses: Status[] = [];
  const call = (path: string): LocalCall =>
    caller.call(
      path,
      { metadata: options.metadata ?? emptyMetadata, peer, timeoutMs: options.timeoutMs },
      {
        message: (parts) => messages.push(Buffer.concat(parts).toString()) < (options.room ?? 100),
        end: (status) => statuses.push(status),
      },
    );
  return { services, clock, ended, messages, statuses, call };
}

describe("a local call", () => {
  it("is answered, counted and reported as one over the network", () => {
    const { services, call, messages, statuses, ended } = build();
    services.unary("/t.S/Echo", (one, message) => one.replyParts([message.slice(), text("!")]));
    call("/t.S/Echo").request(text("hello"));
    expect([messages, statuses, ended]).toEqual([["hello!"], [{ code: Code.OK, message: "" }], [Code.OK]]);
    expect(services.list()[0]).toMatchObject({ started: 1, received: 1, receivedBytes: 5, sent: 1, sentBytes: 6 });
    expect(services.list()[0]?.handled[Code.OK]).toBe(1);
  });

  it("gets a message that is sent in pieces as one", () => {
    const { services, call, messages, statuses } = build();
    services.unary("/t.S/Large", (one) => {
      one.sendPiece([text("a"), text("b")], 1);
      one.sendPiece([text("c")], 0);
      one.end();
    });
    call("/t.S/Large").request(text(""));
    expect([messages, statuses]).toEqual([["abc"], [{ code: Code.OK, message: "" }]]);
    expect(services.list()[0]).toMatchObject({ sent: 1, sentBytes: 3 });
  });

  it("is looked at by interceptors, with its metadata", () => {
    const { services, call, messages, statuses } = build({ metadata: new Metadata([["authorization", "x"]]) });
    services.unary("/t.S/Echo", (one, message) => one.reply(message.slice()));
    services.intercept(({ metadata }) => ({
      code: Code.Unauthenticated,
      message: metadata.get("authorization") ?? "",
    }));
    call("/t.S/Echo").request(text("a"));
    expect([messages, statuses]).toEqual([[], [{ code: Code.Unauthenticated, message: "x" }]]);
  });

  it("is refused where there is no method, no request, two of them, or one that is too large", () => {
    const { services, call, statuses } = build();
    services.unary("/t.S/Wait", () => {});
    call("/t.S/Other").request(text("a"));
    call("/t.S/Wait").halfClose();
    const twice = call("/t.S/Wait");
    twice.request(text("a"));
    twice.request(text("b"));
    call("/t.S/Wait").request(text("12345678901"));
    expect(statuses.map(({ code }) => code)).toEqual([
      Code.Unimplemented,
      Code.Internal,
      Code.Internal,
      Code.ResourceExhausted,
    ]);
    expect(statuses.at(-1)?.message).toBe("grpc: received message larger than max (11 vs. 10)");
  });

  it("ends at its deadline, and its handler hears of that", () => {
    const { services, call, statuses, clock } = build({ timeoutMs: 50 });
    let cancelled = 0;
    services.unary("/t.S/Wait", (one) => one.onCancel(() => cancelled++));
    call("/t.S/Wait").request(text("a"));
    clock.advance(49);
    expect(statuses).toEqual([]);
    clock.advance(1);
    expect([statuses, cancelled, clock.pending]).toEqual([
      [{ code: Code.DeadlineExceeded, message: "context deadline exceeded" }],
      1,
      0,
    ]);
  });

  it("says nothing more after it was cancelled", () => {
    const { services, call, messages, statuses, ended } = build();
    let handler: StreamCall | undefined;
    let cancelled = 0;
    services.bidi("/t.S/Chat", (one) => {
      handler = one;
      one.onCancel(() => cancelled++);
    });
    const chat = call("/t.S/Chat");
    chat.cancel();
    chat.cancel();
    handler?.send(text("late"));
    handler?.end();
    expect([messages, statuses, ended, cancelled]).toEqual([[], [], [Code.Canceled], 1]);
  });

  it("carries messages both ways, each side at its own pace", () => {
    const { services, call, messages, statuses } = build({ room: 2 });
    const read: string[] = [];
    let chat: StreamCall | undefined;
    services.bidi("/t.S/Chat", (one) => {
      chat = one;
      one.onMessage((message) => {
        read.push(Buffer.from(message).toString());
        one.pauseReading();
      });
      one.onHalfClose(() => one.end());
    });
    const local = call("/t.S/Chat");
    let asked = 0;
    local.onReading(() => asked++);
    expect([local.request(text("a")), local.request(text("b"))]).toEqual([false, false]);
    local.halfClose();
    expect(read).toEqual(["a"]);
    let room = 0;
    chat?.onDrain(() => room++);
    expect([chat?.send(text("1")), chat?.send(text("2"))]).toEqual([true, false]);
    local.resume();
    chat?.resumeReading(); // hands over "b", which pauses again
    expect([read, statuses.length, room]).toEqual([["a", "b"], 0, 1]);
    chat?.resumeReading();
    expect([messages, statuses, asked]).toEqual([["1", "2"], [{ code: Code.OK, message: "" }], 0]);
  });

  it("answers INTERNAL for a handler that throws", () => {
    const { services, call, statuses } = build();
    services.unary("/t.S/Boom", () => {
      throw new Error("boom");
    });
    call("/t.S/Boom").request(text("a"));
    expect(statuses).toEqual([{ code: Code.Internal, message: "internal error" }]);
  });
});

describe("the handler of a local call", () => {
  function open(options: Parameters<typeof build>[0] = {}) {
    const built = build(options);
    let handler!: StreamCall;
    built.services.clientStream("/t.S/Up", (one) => {
      handler = one;
    });
    const local = built.call("/t.S/Up");
    return { ...built, local, handler, route: built.services.list()[0] };
  }

  it("sees its method, its caller and its deadline", () => {
    const { handler, clock, local } = open({ timeoutMs: 50 });
    const deadlineMs = clock.monotonicMs() + 50;
    expect(handler).toMatchObject({
      path: "/t.S/Up",
      kind: "client-stream",
      peer,
      deadlineMs,
      queuedBytes: 0,
      isOver: false,
    });
    local.cancel();
    expect([handler.isOver, clock.pending, open().handler.deadlineMs]).toEqual([true, 0, undefined]);
  });

  it("does not run when the time is over already", () => {
    expect(open({ timeoutMs: 0 })).toMatchObject({ handler: undefined, statuses: [{ code: Code.DeadlineExceeded }] });
  });

  it("gets its own copy of what came before it listened, and then the end, once", () => {
    const { handler, local } = open();
    const heard: unknown[] = [];
    const message = text("0123456789");
    local.onReading(() => heard.push("reading"));
    expect(local.request(message)).toBe(false);
    message.fill(0);
    handler.onMessage((bytes) => heard.push(bytes));
    expect(local.request(message)).toBe(true);
    message.fill(1);
    handler.resumeReading();
    local.halfClose();
    handler.onHalfClose(() => heard.push("end"));
    local.halfClose();
    expect(heard.map(String)).toEqual([text("0123456789"), "reading", new Uint8Array(10), "end"].map(String));
  });

  it.each([["halfClose", "halfClose", "cancel"], ["cancel", "halfClose"], ["halfClose"]] as const)(
    "counts the end of a stream of requests once, and never that of a single one (%#)",
    (...steps) => {
      const { services, call, local, route } = open();
      services.serverStream("/t.S/Down", () => {});
      const single = call("/t.S/Down");
      single.request(text(""));
      for (const step of steps) for (const one of [local, single]) one[step]();
      expect([route?.requestsEnded, services.list()[1]?.requestsEnded]).toEqual([1, 0]);
    },
  );

  it("never makes either side wait after the end, and counts nothing more", () => {
    const { handler, local, call, route, messages, statuses } = open({ room: 0 });
    handler.onDrain(() => messages.push("drain"));
    const late = text("12345678901");
    expect([local.request(late), call("/t.S/Unknown").request(late)]).toEqual([true, true]);
    expect([local.request(text("a")), handler.send(late), handler.sendPiece([late], 0)]).toEqual([true, true, true]);
    local.resume();
    expect([messages, statuses.length, route]).toMatchObject([[], 2, { received: 0, sent: 0, sentBytes: 0 }]);
  });

  it.each(["replyParts", "sendParts", "sendPiece"])("cannot pass text to %s", (name) => {
    const { handler } = open();
    expect(() => Reflect.get(handler, name).call(handler, ["text"], 0)).toThrow("a message must be a Uint8Array");
  });

  it("may fail with a code that gRPC does not know", () => {
    const { handler, route, statuses } = open();
    handler.fail({ code: 17, message: "" });
    expect([route?.handled[Code.Unknown], statuses]).toMatchObject([1, [{ code: 17 }]]);
  });
});
