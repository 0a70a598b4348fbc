import { describe, expect, it } from "vitest";
import { Metadata } from "../../src/grpc/metadata.js";
import { encodeStatusMessage } from "../../src/grpc/status.js";
import { parseTimeout } from "../../src/grpc/timeout.js";
import { FrameType } from "../../src/http2/protocol.js";
import { Code, GrpcServices, type Limits, type StreamCall, type UnaryCall } from "../../src/index.js";
import { callHeaders, frame, grpcMessage, RawPeer, uint32 } from "../support/raw-peer.js";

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
      [`${head} a=1`, "DATA 1 5", "HEADERS 1 end grpc-status=0 b=2"],
      (call, trailers) => call.reply(Buffer.of(), trailers),
    ],
    [[`${head} a=1`, "DATA 1 5", "HEADERS 1 end grpc-status=0"], (call) => call.reply(Buffer.of())],
    [[`${head} a=1`, "HEADERS 1 end grpc-status=0 b=2"], (call, trailers) => call.end(trailers)],
    [
      [`${head} a=1`, "HEADERS 1 end grpc-status=5 b=2"],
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
