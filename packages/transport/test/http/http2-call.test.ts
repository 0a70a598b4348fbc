import { silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import { encodeHeaders } from "../../src/hpack/hpack-encoder.js";
import { HttpApplication } from "../../src/http/http2-exchange.js";
import { FrameType } from "../../src/http2/protocol.js";
import { GrpcServices, type Limits } from "../../src/index.js";
import type { HttpCall } from "../../src/http/http-call.js";
import { frame, RawPeer, uint32 } from "../support/raw-peer.js";

const data = (text: string, flags = 0) => frame(FrameType.DATA, flags, 1, Buffer.from(text));

/** A POST over HTTP/2 whose body has not come yet. Its reader wants one chunk at a time. */
function start(headers: Record<string, string> = {}, limits: Partial<Limits> = {}) {
  let call!: HttpCall;
  const handle = (given: HttpCall): boolean => {
    call = given;
    return true;
  };
  const calls = { handle, upgrades: () => false, webSocketBytesMax: 0 };
  const application = new HttpApplication(() => new Response(), { logger: silentLogger }, calls);
  const peer = new RawPeer(new GrpcServices(), limits, { application }).begin([[4, 4]]);
  const fields = { ":method": "POST", ":scheme": "https", ":path": "/p", ":authority": "h", ...headers };
  peer.send(frame(FrameType.HEADERS, 4, 1, encodeHeaders(Object.entries(fields)))).lines();
  const heard: string[] = [];
  const read = () =>
    call.readBody({
      chunk: (bytes) => heard.push(`${Buffer.from(bytes)}`) < 0,
      end: () => heard.push("end"),
      fail: ({ name, message }) => heard.push(`${name}: ${message}`),
    });
  return { peer, call, heard, read };
}

it("shows the authority and gRPC's timeout as headers", () => {
  const { call } = start({ a: "b", "grpc-timeout": "1S" });
  expect(call.headers).toEqual([
    ["a", "b"],
    ["host", "h"],
    ["grpc-timeout", "1S"],
  ]);
  expect(call.info).toMatchObject({ protocol: "HTTP/2", method: "POST", target: "/p", host: "h" });
});

it("holds the body while its reader pauses, and ends it after the last chunk", () => {
  const { peer, call, heard, read } = start({ expect: "100-Continue" });
  expect(peer.send(data("a"), data("bc")).lines()).toEqual([]);
  expect(peer.connection.heldBytes).toBe(3 + 2 * 256);
  read();
  expect(peer.send(data("", 1)).lines()).toEqual(["HEADERS 1 :status=100"]);
  for (const expected of [["a"], ["a", "bc"], ["a", "bc", "end"], ["a", "bc", "end"]]) {
    expect(heard).toEqual(expected);
    call.resumeBody();
  }
  expect(peer.connection.heldBytes).toBe(0);
});

it.each([
  [{}, [], ["WINDOW_UPDATE 1 2"]],
  [{ "content-length": "8" }, ["WINDOW_UPDATE 1 8"], []],
  [{ "content-length": "9" }, [], ["WINDOW_UPDATE 1 2"]],
])("with the headers %j grants window at once, or as the body is read", (headers, atOnce, later) => {
  const { peer, read } = start(headers, { maxReceiveBytes: 4, streamWindowBytes: 4 });
  read();
  expect([peer.lines(), peer.send(data("ab")).lines()]).toEqual([atOnce, later]);
});

it("resets a stream whose unread body exceeds the limit, and tells its handler", () => {
  const { peer, call, heard, read } = start({}, { heldBytesPerConnection: 300 });
  call.onGone(() => heard.push("gone"));
  read();
  expect(peer.send(data("a"), data("b"), data("c")).lines()).toEqual(["RST_STREAM 1 code=11"]);
  expect([heard, peer.connection.heldBytes]).toEqual([["a", "AbortError: the client is gone", "gone"], 0]);
  expect(call.write("late")).toBe(true);
});

it("answers with the length in bytes, and drops the unread body", () => {
  const { peer, call } = start();
  peer.send(data("unread"));
  call.answer(201, [["a", "b"]], "é");
  expect(peer.lines()).toEqual(["HEADERS 1 :status=201 a=b content-length=2", "DATA 1 end 2", "RST_STREAM 1 code=0"]);
  expect(peer.connection.heldBytes).toBe(0);
});

it("sends one head, and pieces at the client's pace", () => {
  const { peer, call, heard } = start({}, { streamHighWaterBytes: 2 });
  call.onDrain(() => heard.push("drain"));
  for (const status of [200, 500]) call.head(status, []);
  expect([call.write("123456"), call.write("7"), peer.lines()]).toEqual([
    true,
    false,
    ["HEADERS 1 :status=200", "DATA 1 4"],
  ]);
  for (const expected of [[], ["drain"]]) {
    peer.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1)));
    expect(heard).toEqual(expected);
  }
});

it("sends a reset that happens between two reads without waiting for other output", () => {
  const { peer } = start();
  peer.connection.streams.get(1)?.reset(2);
  expect(peer.lines()).toEqual(["RST_STREAM 1 code=2"]);
});

it.each([
  ["its end", 2],
  ["a reset", 0],
])("queues nothing that is written after %s", (cause, queuedBytes) => {
  const { peer, call } = start();
  call.answer(200, [], "123456");
  if (cause === "a reset") peer.send(frame(FrameType.RST_STREAM, 0, 1, uint32(8)));
  call.answer(200, [], "late");
  expect(peer.connection.queuedBytes).toBe(queuedBytes);
});
