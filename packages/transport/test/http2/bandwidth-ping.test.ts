import { describe, expect, it } from "vitest";
import { FrameType } from "../../src/http2/protocol.js";
import { EchoService } from "../support/echo-services.js";
import { frame, RawPeer, uint32, unaryRequest } from "../support/raw-peer.js";

const { PING, WINDOW_UPDATE } = FrameType;
/** As in `internal/transport/bdp_estimator.go` of grpc-go. */
const payload = [2, 4, 16, 16, 9, 14, 7, 7];
const bandwidthPing = frame(PING, 0, 0, payload);

function begin() {
  const service = new EchoService();
  const peer = new RawPeer(service.services, { keepAliveIntervalMs: 0 }).begin();
  let id = -1;
  const respond = (bytes: number): void => {
    id += 2;
    peer.send(unaryRequest(id, "/t.S/Hold", Buffer.alloc(0)));
    service.held.at(-1)?.reply(Buffer.alloc(bytes));
  };
  const acks = () => peer.frames().flatMap((seen) => (seen.type === PING ? [[seen.flags, ...seen.payload]] : []));
  respond(100);
  peer.frames();
  return { peer, respond, acks };
}

describe("grpc-go's bandwidth ping", () => {
  it("is acknowledged once, after a delay in which responses still leave at once", () => {
    const { peer, respond, acks } = begin();
    peer.send(bandwidthPing);
    peer.engine.clock.advance(90);
    respond(100);
    expect(peer.lines().map((line) => line.split(" ")[0])).toEqual(["HEADERS", "DATA", "HEADERS"]);
    peer.engine.clock.advance(300);
    expect(acks()).toEqual([[1, ...payload]]);
    peer.engine.clock.advance(60_000);
    expect([acks(), peer.engine.timers.entries]).toEqual([[], 0]);
  });

  it("is acknowledged as soon as a response waits for the client's window", () => {
    const { peer, respond, acks } = begin();
    peer.send(bandwidthPing);
    respond(100_000);
    expect(acks()).toEqual([[1, ...payload]]);
  });

  it("is acknowledged at once if a response has had to wait since the last one", () => {
    const { peer, respond, acks } = begin();
    respond(70_000);
    peer.frames();
    peer.send(frame(WINDOW_UPDATE, 0, 0, uint32(65_535)), frame(WINDOW_UPDATE, 0, 3, uint32(65_535)), bandwidthPing);
    expect(acks()).toHaveLength(1);
    respond(100);
    peer.send(bandwidthPing);
    expect(acks()).toEqual([]);
  });

  it("delays neither a keep-alive ping nor a second one of its kind", () => {
    const { peer, respond, acks } = begin();
    peer.send(bandwidthPing, frame(PING, 0, 0, Buffer.alloc(8)));
    expect(acks()).toEqual([[1, ...Buffer.alloc(8)]]);
    respond(100);
    peer.send(bandwidthPing);
    expect(acks()).toHaveLength(1);
    peer.engine.clock.advance(400);
    expect(acks()).toHaveLength(1);
  });
});
