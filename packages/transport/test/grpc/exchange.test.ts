import { describe, expect, it, vi } from "vitest";
import { Metadata } from "../../src/grpc/metadata.js";
import { encodeStatusMessage } from "../../src/grpc/status.js";
import { parseTimeout } from "../../src/grpc/timeout.js";
import { FrameType } from "../../src/http2/protocol.js";
import { Code, GrpcServices, type Limits, type StreamCall, type UnaryCall } from "../../src/index.js";
import { callHeaders, frame, grpcMessage, RawPeer, settings, uint32 } from "../support/raw-peer.js";

const data = (payload: Uint8Array | number[], flags = 0) => frame(FrameType.DATA, flags, 1, payload);
const reset = frame(FrameType.RST_STREAM, 0, 1, uint32(8));
const head = "HEADERS 1 :status=200 content-type=application/grpc";

/** One call whose handler is the test. A unary one has sent an empty request. */
function open(kind: "unary" | "bidi", limits: Partial<Limits> = {}, extra: [string, string][] = []) {
  const services = new GrpcServices();
  let call!: StreamCall & UnaryCall;
  services[kind]("/t.S/M", (given: unknown) => {
    call = given as typeof call;
  });
  const peer = new RawPeer(services, limits).begin().send(callHeaders(1, "/t.S/M", { extra }));
  if (kind === "unary") peer.send(data([0, 0, 0, 0, 0], 1));
  peer.lines();
  return { peer, call, route: services.list()[0] };
}

describe("a call over the network", () => {
  it("sends a message in pieces behind one prefix", () => {
    const { peer, call, route } = open("unary");
    expect([call.sendPiece([Buffer.from("a"), Buffer.from("b")], 1), call.sendPiece([Buffer.from("c")], 0)]).toEqual([
      true,
      true,
    ]);
    call.sendPiece([Buffer.from("d")], 2);
    expect(() => call.sendPiece([Buffer.from("e")], 0)).toThrow("a message is as long as its first piece has said");
    const payloads = peer.frames().flatMap(({ type, payload }) => (type === FrameType.DATA ? [...payload] : []));
    expect(payloads).toEqual([...grpcMessage(Buffer.from("abc")), 0, 0, 0, 0, 3, 100]);
    expect(route).toMatchObject({ sent: 2, sentBytes: 4, received: 1, requestsEnded: 0 });
  });

  it.each<[string[], (call: StreamCall & UnaryCall, trailers: Metadata) => void]>([
    [
      [`${head} a=1`, "DATA 1 5", "HEADERS 1 end grpc-status=0 grpc-message= b=2"],
      (call, trailers) => call.reply(Buffer.of(), trailers),
    ],
    [[`${head} a=1`, "DATA 1 5", "HEADERS 1 end grpc-status=0 grpc-message="], (call) => call.reply(Buffer.of())],
    [[`${head} a=1`, "HEADERS 1 end grpc-status=0 grpc-message= b=2"], (call, trailers) => call.end(trailers)],
    [
      [`${head} a=1`, "HEADERS 1 end grpc-status=5 grpc-message= b=2"],
      (call, trailers) => call.fail({ code: 5, message: "" }, trailers),
    ],
  ])("sends its metadata, and nothing after its end (%#)", (expected, finish) => {
    const { peer, call, route } = open("unary");
    call.setHead(new Metadata([["a", "1"]]));
    for (const _ of [1, 2]) finish(call, new Metadata([["b", "2"]]));
    call.sendHead();
    expect([call.send(Buffer.of(1)), call.sendPiece([Buffer.of(1)], 0), peer.lines()]).toEqual([true, true, expected]);
    expect([route?.sentBytes, route?.handled.reduce((sum, count) => sum + count)]).toEqual([0, 1]);
  });

  it.each([
    ["replyParts", ["text"], "a message must be"],
    ["sendParts", ["text"], "a message must be"],
    ["sendPiece", ["text"], "a message must be"],
    ["fail", undefined, "status.code must be"],
    ["fail", { code: 1 }, "status.message must be a string"],
  ])("refuses %s(%j)", (name, argument, message) => {
    const { call } = open("bidi");
    expect(() => Reflect.get(call, name).call(call, argument)).toThrow(message);
  });

  it.each([[[data([], 1)]], [[data([], 1), reset]], [[reset]]])(
    "counts the end of its requests once (%#)",
    (frames) => {
      const { peer, route } = open("bidi");
      peer.send(...frames);
      expect(route?.requestsEnded).toBe(1);
    },
  );

  it.each([
    [1, "RST_STREAM 1 code=8"],
    [0, "HEADERS 1 end grpc-status=4 grpc-message=context deadline exceeded"],
  ])("whose deadline passes with %i bytes of a message unsent ends with %s", (restBytes, last) => {
    const { peer, call, route } = open("unary", {}, [["grpc-timeout", "1S"]]);
    const cancelled = vi.fn(() => call.end());
    call.onCancel(cancelled);
    call.sendPiece([Buffer.of(1)], restBytes);
    peer.lines();
    peer.engine.clock.advance(2000);
    expect(peer.lines()).toEqual([last]);
    expect(cancelled).toHaveBeenCalledOnce();
    expect([route?.handled[Code.DeadlineExceeded], route?.handled.reduce((sum, count) => sum + count)]).toEqual([1, 1]);
  });

  it.each([
    [899, Code.Canceled],
    [900, Code.DeadlineExceeded],
  ])("that is reset after %i of its 1,000 ms counts as %i", (ms, code) => {
    const { peer, route } = open("bidi", {}, [["grpc-timeout", "1S"]]);
    peer.engine.clock.advance(ms);
    peer.send(reset);
    expect(route?.handled[code]).toBe(1);
  });

  it("counts a large request as memory until it is answered", () => {
    const services = new GrpcServices();
    const calls: UnaryCall[] = [];
    services.unary("/t.S/M", (call) => void calls.push(call));
    const peer = new RawPeer(services).begin();
    for (const [id, length] of [
      [1, 1025],
      [3, 1024],
    ] as const)
      peer.send(callHeaders(id, "/t.S/M"), frame(FrameType.DATA, 1, id, grpcMessage(Buffer.alloc(length))));
    expect(peer.engine.counts.handledBytes).toBe(1025);
    calls[0]?.fail({ code: 17, message: "" });
    expect([peer.engine.counts.handledBytes, services.list()[0]?.handled[Code.Unknown]]).toEqual([0, 1]);
  });
});

it("sends a keep-alive ping although nothing else leaves, and counts the bytes in both directions", () => {
  const { peer } = open("bidi", { keepAliveIntervalMs: 1000 });
  const { counts, clock } = peer.engine;
  const before = { ...counts };
  clock.advance(1200);
  expect(peer.lines()).toEqual(["PING 0"]);
  peer.send(data([]));
  expect([counts.bytesOut - before.bytesOut, counts.bytesIn - before.bytesIn]).toEqual([17, 9]);
});

it.each([
  ["2H", { ms: 7_200_000 }],
  ["09M", { ms: 540_000 }],
  ["12345678m", { ms: 12_345_678 }],
  ["S", { problem: 'transport: timeout string is too short: "S"' }],
  ["123456789m", { problem: 'transport: timeout string is too long: "123456789m"' }],
  ["1s", { problem: 'transport: timeout unit is not recognized: "1s"' }],
  ["1/S", { problem: 'strconv.ParseUint: parsing "1/": invalid syntax' }],
  [":S", { problem: 'strconv.ParseUint: parsing ":": invalid syntax' }],
])("reads the timeout %s", (text, expected) => {
  expect(parseTimeout(text)).toEqual(expected);
});

it("escapes exactly the bytes of a status message that a header cannot carry", () => {
  expect(["\n\x1f ~\x7f", "%"].map(encodeStatusMessage)).toEqual(["%0A%1F ~%7F", "%25"]);
});

it("gives the values of metadata by name, and binary ones as bytes", () => {
  const metadata = Metadata.fromWire([
    ...new Metadata([
      ["A", "1"],
      ["b-bin", Buffer.of(1)],
      ["a", "2,3"],
    ]).wireFields,
    ["b-bin", "Ag,Aw=="],
  ]);
  expect([metadata.getAll("a"), metadata.getAll("c"), metadata.get("b-bin")]).toEqual([["1", "2,3"], [], "AQ"]);
  expect(metadata.getBinary("b-bin").map((bytes) => [...bytes])).toEqual([[1], [2], [3]]);
  expect([...metadata.entries()].map(([, value]) => value)).toEqual([
    "1",
    Buffer.of(1),
    "2,3",
    Buffer.of(2),
    Buffer.of(3),
  ]);
});

describe("the requests of a call", () => {
  const message = (length: number) => grpcMessage(Buffer.alloc(length));
  const failure = (code: number, text: string) =>
    expect.stringMatching(new RegExp(`grpc-status=${code} grpc-message=${text}`));

  it("wait for a listener within the limit, and are released when the call fails", () => {
    const { peer } = open("bidi", { heldBytesPerConnection: 10 });
    expect(peer.send(data(message(5))).engine.counts.heldBytes).toBe(10);
    expect(peer.send(data([0])).lines()[0]).toEqual(failure(8, "grpc: too many bytes of unread messages"));
    expect(peer.engine.counts.heldBytes).toBe(0);
  });

  it.each([
    [[message(11)], failure(8, "grpc: too many bytes of unfinished messages")],
    [[message(11).subarray(0, 9)], failure(8, "grpc: too many bytes of unfinished messages")],
    [[message(10), message(0)], failure(13, "cardinality violation: received multiple")],
    [[message(10).subarray(0, 9), reset], undefined],
  ])("of a unary call are held within the limit, and released at its end (%#)", (chunks, line) => {
    const services = new GrpcServices();
    services.unary("/t.S/M", () => expect.unreachable());
    const peer = new RawPeer(services, { heldBytesPerConnection: 10 }).begin().send(callHeaders(1, "/t.S/M"));
    peer.lines();
    peer.send(...chunks.map((chunk) => (chunk === reset ? chunk : data(chunk))));
    expect([peer.lines()[0], peer.engine.counts.heldBytes]).toEqual([line, 0]);
  });

  it("reach a listener in order across pauses, and the end comes last and once", () => {
    const { peer, call, route } = open("bidi");
    const heard: unknown[] = [];
    peer.send(data(message(900)), data(Buffer.concat([message(901), message(902)])));
    call.onHalfClose(() => heard.push("end"));
    call.onMessage(({ length }) => {
      heard.push(length);
      call.pauseReading();
      if (length === 901) call.resumeReading();
    });
    peer.send(data(message(4000), 1));
    const resume = (): string => {
      call.resumeReading();
      return heard.splice(0).join();
    };
    expect([heard.splice(0).join(), ...[1, 2, 3, 4].map(resume)]).toEqual(["900", "901,902", "4000", "end", ""]);
    expect([route, peer.engine.counts.heldBytes]).toMatchObject([
      { received: 4, receivedBytes: 6703, requestsEnded: 1 },
      0,
    ]);
  });

  it("that stall end the call, with a warning, when another needs their memory", () => {
    const { peer, call } = open("bidi", { initialWindowBytes: 9, heldBytesTotal: 200 });
    call.onMessage(() => {});
    peer.send(data(message(95).subarray(0, 5)));
    const admit = vi.fn();
    peer.engine.admission.request({ connection: { dataBytes: 0 }, admit, evict() {} }, 1);
    peer.engine.clock.advance(5100);
    const error = "grpc: the client stopped sending a message while others waited for memory";
    expect([peer.engine.warnings, admit.mock.calls.length]).toMatchObject([[{ limit: "stalledRequestMs", error }], 1]);
  });
});

describe("a cancelled call", () => {
  it.each<[string, (opened: ReturnType<typeof open>) => void]>([
    ["reply", ({ call }) => call.reply(Buffer.of())],
    ["end", ({ call }) => call.end()],
    ["failure", ({ call }) => call.fail({ code: 1, message: "" })],
    ["time limit", ({ peer }) => peer.engine.clock.advance(100)],
  ])("counts as work until its %s", (_, finish) => {
    const opened = open("bidi", { cancelledWorkMs: 100 }, [["grpc-timeout", "9S"]]);
    const { connection, engine } = opened.peer.send(reset);
    expect([connection.cancelledWork, engine.counts.cancelledWork]).toEqual([1, 1]);
    finish(opened);
    expect([connection.cancelledWork, engine.counts.cancelledWork, engine.deadlines.entries]).toEqual([0, 0, 0]);
    opened.call.end();
    expect([connection.cancelledWork, opened.peer.lines()]).toEqual([0, []]);
  });

  it.each([
    [99, "1001m", 1],
    [100, "1001m", 0],
    [0, "1S", 0],
  ])("after %i ms of %s counts as %i suspicious resets", (ms, timeout, count) => {
    const { peer } = open("bidi", { resetBurst: 0 }, [["grpc-timeout", timeout]]);
    peer.engine.clock.advance(ms);
    expect(peer.send(reset).engine.counts.goawaysForAbuse).toBe(count);
  });
});

it.each<[Partial<Limits>, [number, number][], number, string[]]>([
  [{}, [[4, 10]], 5, ["DATA 1 10"]],
  [{}, [[4, 10]], 6, ["DATA 1 10"]],
  [{}, [], 16_380, ["DATA 1 16384", "DATA 1 1"]],
  [
    {},
    [
      [4, 1 << 20],
      [5, 65_000],
    ],
    65_531,
    ["DATA 1 65000", "DATA 1 535"],
  ],
  [{ socketHighWaterBytes: 1 }, [], 1, []],
])("a message keeps to the limits %j and the settings %j with %i bytes", (limits, pairs, length, expected) => {
  const { peer, call } = open("bidi", limits);
  peer.send(settings(pairs)).lines();
  peer.wire.isStuck = true;
  call.send(Buffer.alloc(length));
  expect(peer.lines().slice(1)).toEqual(expected);
  expect(call.queuedBytes).toBe(length + 5 - expected.reduce((sum, line) => sum + Number(line.slice(7)), 0));
});

it("counts a cancelled call as work only if its handler cannot hear of the cancellation", () => {
  const counts = [true, false].map((isListening) => {
    const { peer, call } = open("bidi");
    if (isListening) call.onCancel(() => {});
    const before = peer.send(reset).engine.counts.cancelledWork;
    call.end();
    return [before, peer.engine.counts.cancelledWork];
  });
  expect(counts).toEqual([
    [0, 0],
    [1, 0],
  ]);
});

it.each(["onMessage", "onHalfClose"] as const)("fails a call whose %s throws", (name) => {
  const { peer, call } = open("bidi");
  call.onMessage(() => {});
  call[name](() => {
    throw new Error("broken");
  });
  expect(
    peer
      .send(data([0, 0, 0, 0, 0], 1))
      .lines()
      .join(),
  ).toMatch(/HEADERS 1 end .*grpc-status=[1-9]/);
});

it.each([
  [3999, 1],
  [4000, 0],
])("with %i bytes admitted, two unanswered requests of 2,000 shrink the windows %i times", (admittedBytes, times) => {
  const services = new GrpcServices();
  services.unary("/t.S/M", () => {});
  const peer = new RawPeer(services, { admittedBytes }).begin();
  peer.frames();
  for (const id of [1, 3])
    peer.send(callHeaders(id, "/t.S/M"), frame(FrameType.DATA, 1, id, grpcMessage(Buffer.alloc(2000))));
  expect(peer.frames().filter(({ type }) => type === FrameType.SETTINGS)).toHaveLength(times);
});

it("stops reading from a peer that has never read anything", () => {
  const peer = new RawPeer(new GrpcServices(), { socketStopReadingBytes: 1 });
  peer.wire.isStuck = true;
  expect(peer.begin().turn().wire.isPaused).toBe(true);
});
