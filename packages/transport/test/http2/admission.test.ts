import { describe, expect, it } from "vitest";
import { silentLogger } from "@quorate/common";
import type { HttpCall } from "../../src/http/http-call.js";
import { HttpApplication } from "../../src/http/http2-exchange.js";
import { FrameType } from "../../src/http2/protocol.js";
import { type Limits, resolveLimits } from "../../src/limits.js";
import { EchoService } from "../support/echo-services.js";
import { buildEngine, callHeaders, frame, grpcMessage, RawPeer } from "../support/raw-peer.js";
import { Uploader } from "../support/uploader.js";

const kib = 1024;
/** The defaults, a sixteenth as large. */
const scaled: Partial<Limits> = {
  initialWindowBytes: 4 * kib,
  streamWindowBytes: 64 * kib,
  admittedBytes: 1024 * kib,
  connectionWindowBytes: 256 * kib,
  heldBytesPerConnection: 8192 * kib,
  heldBytesTotal: 32_768 * kib,
};
const hold = "/t.S/Hold";

function begin(limits: Partial<Limits> = {}) {
  const service = new EchoService();
  const engine = buildEngine({ ...scaled, ...limits });
  const connect = (): Uploader => new Uploader(new RawPeer(service.services, {}, { engine }));
  const respond = (): number => service.held.splice(0).map((call) => call.reply(Buffer.alloc(0))).length;
  /** Runs until nothing moves. @returns the most bytes that were held and handled at once. */
  const run = (clients: readonly Uploader[]): number => {
    let peak = 0;
    for (let moved = 1; moved > 0;) {
      moved = 0;
      for (const client of clients) moved += client.send();
      peak = Math.max(peak, engine.counts.heldBytes + engine.counts.handledBytes);
      moved += respond();
    }
    return peak;
  };
  return { service, engine, connect, answer: respond, run };
}

describe("admission of large messages", () => {
  for (const [connections, count, size] of [
    [1, 200, 100 * kib],
    [1, 2000, 10 * kib],
    [1, 3000, 3 * kib],
    [40, 10, 100 * kib],
    [1, 3, 3000 * kib],
  ] as const) {
    it(`completes ${count} interleaved messages of ${size} bytes on each of ${connections} connections`, () => {
      const { engine, connect, run } = begin();
      const clients = Array.from({ length: connections }, () => connect().start(hold, { count, size }));
      expect(run(clients)).toBeLessThan(6000 * kib);
      expect(clients.flatMap(({ outcomes }) => outcomes)).toEqual(Array(connections * count).fill("0"));
      expect([engine.counts.heldBytes, engine.counts.handledBytes, engine.warnings]).toEqual([0, 0, []]);
    });
  }

  it("admits no more while handlers are busy, and still serves small requests", () => {
    const { service, connect } = begin();
    const client = connect().start(hold, { count: 50, size: 100 * kib });
    while (client.send() > 0);
    expect(service.held.length).toBe(10);
    client.start("/t.S/Echo", { count: 1, size: 500 });
    while (client.send() > 0);
    expect(client.outcomes).toEqual(["0"]);
  });

  it("does not wait for ever for a handler that never answers", () => {
    const { service, engine, connect } = begin();
    const client = connect().start(hold, { count: 11, size: 100 * kib });
    while (client.send() > 0);
    engine.clock.advance(5200);
    while (client.send() > 0);
    expect(service.held.length).toBe(11);
  });

  it("lets connections take turns", () => {
    const { connect, answer: response } = begin();
    const busy = connect().start(hold, { count: 100, size: 100 * kib });
    while (busy.send() > 0);
    const other = connect().start(hold, { count: 1, size: 100 * kib });
    other.send();
    response();
    while (other.send() > 0);
    response();
    other.read();
    expect(other.outcomes).toEqual(["0"]);
  });

  it("lets others pass a slow client, which completes too", () => {
    const { engine, connect, answer: response, run } = begin();
    const slow = connect().start(hold, { count: 100, size: 100 * kib });
    slow.send();
    const fast = connect().start(hold, { count: 5, size: 100 * kib });
    for (let second = 0; second < 60; second++) {
      slow.send(20 * kib);
      engine.clock.advance(1000);
      fast.send();
      response();
    }
    expect(fast.outcomes).toEqual(Array(5).fill("0"));
    run([slow]);
    expect(slow.outcomes).toEqual(Array(100).fill("0"));
  });

  it("evicts a stalled message only when another waits for its memory", () => {
    const { engine, connect, run } = begin({ heldBytesTotal: 2000 * kib });
    const stalled = connect().start(hold, { count: 1, size: 900 * kib });
    stalled.send(kib);
    engine.clock.advance(60_000);
    stalled.read();
    expect(stalled.outcomes).toEqual([]);
    const other = connect().start(hold, { count: 1, size: 900 * kib });
    other.send();
    engine.clock.advance(200);
    run([other, stalled]);
    expect([stalled.outcomes, other.outcomes]).toEqual([["8"], ["0"]]);
    expect(engine.warnings).toMatchObject([{ limit: "stalledRequestMs" }]);
  });

  it("passes on the turn of a connection that closes", () => {
    const { engine, connect, run } = begin();
    const [gone, other] = [0, 1].map(() => connect().start(hold, { count: 20, size: 100 * kib })) as [
      Uploader,
      Uploader,
    ];
    gone.send();
    other.send();
    gone.peer.connection.onWireClosed();
    run([other]);
    expect(other.outcomes).toEqual(Array(20).fill("0"));
    engine.clock.advance(200);
    expect([engine.counts.heldBytes, engine.deadlines.entries]).toEqual([0, 0]);
  });

  it("restores the initial window when the load is over", () => {
    const { engine, connect, run } = begin();
    const client = connect().start(hold, { count: 20, size: 100 * kib });
    run([client]);
    expect(client.peer.connection.initialWindow).toBe(kib);
    engine.clock.advance(1500);
    expect(client.peer.connection.initialWindow).toBe(4 * kib);
  });

  it("widens a busy stream of small messages on a throttled connection", () => {
    const { connect } = begin();
    const client = connect().start(hold, { count: 20, size: 100 * kib });
    while (client.send() > 0);
    const renewals = Buffer.concat(Array(40).fill(grpcMessage(Buffer.alloc(15))));
    client.peer.send(callHeaders(101, "/t.S/Stream"), frame(FrameType.DATA, 0, 101, renewals));
    expect(client.peer.lines()).toContain(`WINDOW_UPDATE 101 ${800 + 63 * kib}`);
  });

  it("acknowledges a slow upload every second, so that its client's keep-alive sees a live server", () => {
    const { engine, connect } = begin();
    const client = connect().start(hold, { count: 1, size: 100 * kib });
    client.send();
    engine.clock.advance(1000);
    client.send(16 * kib);
    expect(client.peer.lines()).toEqual([`WINDOW_UPDATE 0 ${20 * kib}`]);
  });

  it("admits an HTTP body of a declared length like a message", () => {
    const calls: HttpCall[] = [];
    const handle = (call: HttpCall): boolean => {
      call.readBody({ chunk: () => true, end: () => {}, fail: () => {} });
      return calls.push(call) > 0;
    };
    const httpCalls = { handle, upgrades: () => false, webSocketBytesMax: 0 };
    const application = new HttpApplication(() => new Response(), { logger: silentLogger }, httpCalls);
    const peer = new RawPeer(new EchoService().services, scaled, { application }).begin();
    const updates = (): string[] => peer.lines().filter((line) => line.startsWith("WINDOW_UPDATE"));
    updates();
    const extra = [["content-length", "600000"]] as const;
    peer.send(callHeaders(1, "/v3/kv/put", { extra }), callHeaders(3, "/v3/kv/put", { extra }));
    expect(updates()).toEqual(["WINDOW_UPDATE 1 600000"]);
    calls[0]?.answer(200, [], "");
    expect(updates()).toEqual(["WINDOW_UPDATE 3 600000"]);
  });

  it("has memory for the largest message that is allowed", () => {
    const { heldBytesPerConnection, heldBytesTotal } = resolveLimits({ maxReceiveBytes: 2 ** 30 });
    expect(Math.min(heldBytesPerConnection, heldBytesTotal)).toBeGreaterThan(2 ** 30);
  });
});
