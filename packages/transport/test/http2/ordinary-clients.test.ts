import { describe, expect, it } from "vitest";
import { ErrorCode, FrameType, Setting } from "../../src/http2/protocol.js";
import { Code } from "../../src/grpc/status.js";
import type { Limits } from "../../src/limits.js";
import { EchoService } from "../support/echo-services.js";
import { callHeaders, frame, grpcMessage, RawPeer, settings, uint32, unaryRequest } from "../support/raw-peer.js";

const { DATA, PING, PRIORITY, RST_STREAM, WINDOW_UPDATE } = FrameType;
/** Any frame that is counted by mistake ends the connection long before a test does. */
const strict = { resetBurst: 10, resetsPerSecond: 0, idleFrameBurst: 10, idleFramesPerSecond: 0 };
const ids = Array.from({ length: 1000 }, (_, i) => 2 * i + 1);
const empty = Buffer.alloc(0);
const cancel = (id: number): Buffer => frame(RST_STREAM, 0, id, uint32(ErrorCode.CANCEL));

function begin(limits: Partial<Limits> = {}, window = 65_535) {
  const service = new EchoService();
  const peer = new RawPeer(service.services, { ...strict, ...limits }).begin([[Setting.INITIAL_WINDOW_SIZE, window]]);
  peer.frames();
  return { peer, service };
}

describe("an ordinary client keeps its connection", () => {
  const cases: Record<string, (world: ReturnType<typeof begin>) => void> = {
    "when it follows each event with a window update and a ping": ({ peer, service }) => {
      peer.send(callHeaders(1, "/t.S/Silent"));
      for (const _ of ids) {
        service.streams[0]?.send(Buffer.alloc(30));
        peer.send(frame(WINDOW_UPDATE, 0, 0, uint32(35)), frame(PING, 0, 0, Buffer.alloc(8)));
      }
    },
    "when it acknowledges a backlog of events one by one": ({ peer, service }) => {
      peer.send(callHeaders(1, "/t.S/Silent"));
      for (let i = 0; i < 3000; i++) service.streams[0]?.send(Buffer.alloc(30));
      for (let i = 0; i < 3000; i++) peer.send(...[0, 1].map((id) => frame(WINDOW_UPDATE, 0, id, uint32(35))));
    },
    "when it cancels all its watch streams at once": ({ peer }) => {
      for (const id of ids) peer.send(callHeaders(id, "/t.S/Stream"), frame(DATA, 0, id, grpcMessage(empty)));
      peer.send(...ids.map(cancel));
    },
    "when it gives up all calls that wait": ({ peer }) => {
      peer.send(...ids.map((id) => unaryRequest(id, "/t.S/Hold", empty)));
      peer.engine.clock.advance(100);
      peer.send(...ids.map(cancel));
    },
    "when short deadlines expire before the server reads the requests": ({ peer }) => {
      const extra = [["grpc-timeout", "5m"]] as const;
      for (const id of ids) {
        peer.send(callHeaders(id, "/t.S/Hold", { extra }), frame(DATA, 1, id, grpcMessage(empty)), cancel(id));
      }
    },
    "when its resets cross the responses": ({ peer }) => {
      peer.send(...ids.map((id) => unaryRequest(id, "/t.S/Echo", empty)), ...ids.map(cancel));
    },
    "when the server ends many streams whose frames are in flight": ({ peer }) => {
      peer.send(...ids.map((id) => callHeaders(id, "/no.S/M")));
      peer.send(...ids.flatMap((id) => [frame(DATA, 0, id, grpcMessage(empty)), frame(DATA, 1, id)]));
    },
    "when it sends a priority with each request": ({ peer }) => {
      for (const id of ids) peer.send(frame(PRIORITY, 0, id, [0, 0, 0, 0, 0]), unaryRequest(id, "/t.S/Echo", empty));
    },
    "when it tunes its window while many streams are open": ({ peer }) => {
      for (const id of ids) peer.send(callHeaders(id, "/t.S/Stream"), frame(DATA, 0, id, grpcMessage(empty)));
      for (let power = 17; power <= 24; power++) peer.send(settings([[Setting.INITIAL_WINDOW_SIZE, 2 ** power]]));
    },
  };
  for (const [title, act] of Object.entries(cases)) {
    it(title, () => {
      const world = begin();
      act(world);
      expect([world.peer.connection.phase, world.peer.engine.warnings]).toEqual(["open", []]);
    });
  }

  it("when cancelled work, which it cannot see, fills the stream limit", () => {
    const { peer } = begin({ maxConcurrentStreams: 1 });
    peer.send(unaryRequest(1, "/t.S/Hold", empty), cancel(1));
    peer.send(...ids.slice(1).map((id) => unaryRequest(id, "/t.S/Hold", empty)));
    expect(peer.connection.phase).toBe("open");
  });

  it("when one large event waits for many of its streams", () => {
    const { peer, service } = begin({ queuedBytesPerConnection: 200_000, queuedBytesTotal: 200_000 }, 0);
    peer.send(...ids.map((id) => callHeaders(id, "/t.S/Silent")));
    const event = Buffer.alloc(100_000);
    for (const call of service.streams) call.send(event);
    expect([peer.engine.counts.streams, peer.engine.relieved]).toEqual([1000, 0]);
    peer.send(frame(WINDOW_UPDATE, 0, 0, uint32(2 ** 20)), frame(WINDOW_UPDATE, 0, 1, uint32(2 ** 20)));
    peer.connection.onWireClosed();
    expect(peer.engine.queued.bytes).toBe(0);
  });
});

describe("a call that its client resets", () => {
  for (const [waitedMs, code] of [
    [100, "Canceled"],
    [990, "DeadlineExceeded"],
  ] as const) {
    it(`after ${waitedMs} ms of a timeout of one second is counted as ${code}`, () => {
      const { peer, service } = begin();
      peer.send(callHeaders(1, "/t.S/Silent", { extra: [["grpc-timeout", "1S"]] }));
      peer.engine.clock.advance(waitedMs);
      peer.send(cancel(1));
      expect(service.services.list().find(({ method }) => method === "Silent")?.handled[Code[code]]).toBe(1);
    });
  }
});

describe("a connection that exceeds a limit", () => {
  it("is logged with its address and the limit, at most every ten seconds", () => {
    const { peer, service } = begin();
    const { engine } = peer;
    const flood = (): void => {
      const frames = ids.map(() => frame(0x99, 0, 0));
      new RawPeer(service.services, {}, { engine }).begin().send(...frames);
    };
    for (let i = 0; i < 5; i++) flood();
    engine.clock.advance(10_000);
    flood();
    const line = {
      msg: "closed a connection that exceeded a limit",
      limit: "idleFrameBurst",
      "remote-addr": "127.0.0.1:1",
    };
    expect(engine.warnings).toMatchObject([
      { ...line, refused: 1 },
      { ...line, refused: 5 },
    ]);
  });
});
