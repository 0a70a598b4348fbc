import { describe, expect, it, vi } from "vitest";
import { encodeHeaders } from "../../src/hpack/hpack-encoder.js";
import { FrameType } from "../../src/http2/protocol.js";
import type { Stream } from "../../src/http2/stream.js";
import { GrpcServices, type Limits } from "../../src/index.js";
import { callFields, callHeaders, frame, RawPeer, settings, uint32 } from "../support/raw-peer.js";

const { DATA, HEADERS, PRIORITY, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE, CONTINUATION } = FrameType;
const block = encodeHeaders(callFields("/a/b"));
const status = encodeHeaders([[":status", "200"]]);
const widen = (id: number, bytes: number) => frame(WINDOW_UPDATE, 0, id, uint32(bytes));
const reset = (id: number) => frame(RST_STREAM, 0, id, uint32(8));

/** A connection whose application only notes what it hears. */
function build(limits: Partial<Limits> = {}, pairs: [number, number][] = []) {
  const [streams, heard]: [Stream[], string[]] = [[], []];
  function open(stream: Stream) {
    streams.push(stream);
    const note = (event: string) => () => void heard.push(`${stream.id} ${event}`);
    const onData = (_: Buffer, start: number, end: number) => note(`data ${end - start}`)();
    return { onData, onEnd: note("end"), onAbort: note("abort"), onWritable: note("room") };
  }
  const peer = new RawPeer(new GrpcServices(), limits, { application: { open } }).begin(pairs);
  const [first] = peer.frames();
  const { engine, connection, wire } = peer;
  const start = (id = 1, options = {}): Stream => {
    peer.send(callHeaders(id, "/a/b", options));
    return streams.at(-1) as Stream;
  };
  const lines = (...frames: Buffer[]) => (frames.length > 0 ? peer.send(...frames) : peer).lines();
  const exceeded = () => engine.warnings.map(({ limit, error }) => `${limit}: ${error}`);
  return { peer, engine, connection, wire, streams, heard, start, lines, exceeded, first };
}

describe("a frame", () => {
  it("may reach each limit exactly", () => {
    const { start, lines, connection, heard } = build({}, [
      [2, 1],
      [5, 16_777_215],
      [4, 2 ** 31 - 1],
    ]);
    start();
    const same = [settings([[4, 2 ** 31 - 2]]), widen(1, 1), widen(0, 2 ** 31 - 1 - 65_535)];
    expect(lines(...same, frame(GOAWAY, 0, 0, Buffer.alloc(8)))).toEqual(["SETTINGS 0 ack"]);
    expect(lines(settings([[4, 0]]), settings([[4, 2 ** 31 - 2]]))).toHaveLength(2);
    expect([lines(frame(HEADERS, 13, 1, [1, 0])), heard, connection.peerFrameBytes]).toEqual([[], ["1 end"], 65_527]);
  });

  it.each<[string, Buffer]>([
    ["an unknown frame", frame(0x77, 0, 0)],
    ["GOAWAY", frame(GOAWAY, 0, 0, Buffer.alloc(8))],
    ["PRIORITY", frame(PRIORITY, 0, 1, Buffer.alloc(5))],
    ["an acknowledged PING", frame(PING, 1, 0, Buffer.alloc(8))],
    ["acknowledged SETTINGS", frame(SETTINGS, 1, 0)],
    ["empty DATA", frame(DATA, 0, 3)],
    ["empty DATA of a reset stream", frame(DATA, 0, 1)],
    ["RST_STREAM of a reset stream", reset(1)],
    ["a small WINDOW_UPDATE", widen(0, 63)],
  ])("counts as idle if it is %s", (_, idle) => {
    const { start, lines, exceeded, engine } = build({ idleFrameBurst: 0 });
    start().reset(8);
    start(3);
    start(5);
    lines(...Array(9).fill(widen(0, 64)), frame(DATA, 1, 5), frame(DATA, 0, 1, [1]));
    expect(exceeded()).toEqual([]);
    lines(...Array(5).fill(idle));
    expect([exceeded(), engine.counts.goawaysForAbuse]).toEqual([["idleFrameBurst: too many idle frames"], 1]);
  });

  it.each<[string, Buffer]>([
    ["DATA after the end", frame(DATA, 0, 1, [1])],
    ["a stream error", widen(1, 0)],
    ["a malformed head", frame(HEADERS, 5, 3, status)],
    ["a stream beyond the limit", callHeaders(3, "/a/b")],
  ])("counts as a reset if it causes one: %s", (_, cause) => {
    const { start, lines, exceeded } = build({ resetBurst: 0, maxConcurrentStreams: 1 });
    start(1, { end: true });
    lines(cause);
    expect(exceeded().at(-1)).toBe("resetBurst: too many resets");
  });

  it("with data forgives one idle frame, and padding is returned as window", () => {
    const { start, lines, heard } = build({ idleFrameBurst: 1, initialWindowBytes: 8, streamWindowBytes: 8 });
    start();
    expect(lines(frame(0x77, 0, 0), frame(DATA, 8, 1, [3, 9, 0, 0, 0]), frame(0x77, 0, 0))).toEqual([
      "WINDOW_UPDATE 1 4",
    ]);
    expect([lines(frame(DATA, 1, 1, Buffer.alloc(7))), heard]).toEqual([[], ["1 data 1", "1 data 7", "1 end"]]);
  });

  it("for a stream that the client has reset is refused once, or ignored", () => {
    const { start, lines, engine } = build();
    start();
    expect(lines(reset(1), widen(1, 99), frame(DATA, 0, 1, [1]), frame(DATA, 0, 1, [1]), frame(HEADERS, 5, 1))).toEqual(
      ["RST_STREAM 1 code=5"],
    );
    expect(engine.counts).toMatchObject({ resetsByPeer: 1, resetsByUs: 1, streamsTotal: 1, goawaysForAbuse: 0 });
  });

  it.each<[string[], string, Buffer[]]>([
    [[], "2", [frame(DATA, 0, 1, [1, 2]), frame(HEADERS, 5, 1)]],
    [[], "0", [frame(HEADERS, 5, 1)]],
    [["RST_STREAM 1 code=1"], "2", [frame(DATA, 0, 1, [1]), frame(HEADERS, 5, 1)]],
    [["RST_STREAM 1 code=1"], "0", [frame(DATA, 0, 1, [1])]],
    [["RST_STREAM 1 code=1"], "0", [frame(HEADERS, 5, 1, status)]],
    [["RST_STREAM 1 code=1"], "0", [frame(HEADERS, 5, 1, encodeHeaders([["a", "b".repeat(999)]]))]],
    [["GOAWAY last=1 code=5 headers of a closed stream"], "0", [frame(HEADERS, 5, 1), frame(HEADERS, 5, 1)]],
  ])("gets %j after a declared length of %s (%#)", (expected, length, frames) => {
    const { start, lines } = build({ maxHeaderListBytes: 999 });
    start(1, { extra: [["content-length", length]] });
    expect(lines(...frames)).toEqual(expected);
  });
});

describe("a header block", () => {
  it.each([
    [{ maxContinuations: 2, maxHeaderBlockBytes: block.length }, []],
    [{ maxContinuations: 1, maxHeaderBlockBytes: block.length }, ["maxContinuations: header block too large"]],
    [{ maxHeaderBlockBytes: block.length - 1 }, ["maxHeaderBlockBytes: header block too large"]],
    [{ maxHeaderListBytes: 99 }, ["maxHeaderListBytes: header list too large"]],
    [{ maxConcurrentStreams: 0 }, ["maxConcurrentStreams: too many concurrent streams"]],
  ])("under %j is logged as %j", (limits, expected) => {
    const { lines, exceeded } = build(limits);
    lines(frame(HEADERS, 0, 1), frame(CONTINUATION, 0, 1), frame(CONTINUATION, 4, 1, block));
    expect(exceeded()).toEqual(expected);
  });

  it("counts as held memory with a partial frame, until its time is over", () => {
    const { peer, lines, engine, exceeded, connection } = build({ headersMs: 500 });
    const { heldBytes } = peer.reader;
    lines(frame(HEADERS, 0, 1, Buffer.alloc(600)), Buffer.of(0));
    expect(peer.reader.heldBytes - heldBytes).toBe(1200 + 256);
    engine.clock.advance(500);
    connection.onWireClosed();
    expect([exceeded(), peer.reader.heldBytes - heldBytes]).toEqual([["headersMs: slow header block"], 256]);
  });

  it("is refused, but not held against the client, if the gate has no memory", () => {
    const { start, lines, engine, exceeded } = build({ resetBurst: 0 });
    start();
    Object.assign(engine, { gate: { admitsStream: (own: number, total: number) => own + total !== 2 } });
    expect([lines(callHeaders(3, "/a/b")), exceeded()]).toEqual([
      ["RST_STREAM 3 code=7"],
      ["memory: no memory for more streams"],
    ]);
  });
});

describe("a connection", () => {
  it("announces a header table that is not the default, and no window update of zero", () => {
    const peer = new RawPeer(new GrpcServices(), { headerTableBytes: 99, connectionWindowBytes: 65_535 });
    peer.connection.flush();
    expect(peer.frames().map(({ payload }) => payload.toString("hex", 18))).toEqual(["000100000063"]);
  });

  it("returns its window at half of it, or after a second for a whole frame", () => {
    const { start, lines, engine } = build({ connectionWindowBytes: 65_536 });
    start();
    const send = (ms: number, ...lengths: number[]) => {
      engine.clock.advance(ms);
      return lines(...lengths.map((length) => frame(DATA, 0, 1, Buffer.alloc(length)))).join();
    };
    expect([
      send(0, 16_384, 16_383),
      send(0, 1),
      send(1000, 16_383),
      send(0, 1),
      send(999, 16_384),
      send(1, 1),
    ]).toEqual(["", "WINDOW_UPDATE 0 32768", "", "WINDOW_UPDATE 0 16384", "", "WINDOW_UPDATE 0 16385"]);
  });

  it("names the limit that held bytes exceed, and never refuses to release them", () => {
    const { connection, exceeded } = build({ heldBytesPerConnection: 10, heldBytesTotal: 11 });
    expect([10, 1, 2, -1, 0].map((bytes) => connection.reserveBytes(bytes))).toEqual([true, false, false, true, true]);
    const reason = "too many bytes of unfinished or unread requests";
    expect(exceeded()).toEqual([`heldBytesPerConnection: ${reason}`, `heldBytesTotal: ${reason}`]);
  });

  it("shrinks new windows beyond the admitted bytes, until half of them are free", () => {
    const { peer, connection, engine } = build({ admittedBytes: 2000 });
    const windows = (bytes: number, ms: number) => {
      connection.reserveBytes(bytes);
      engine.clock.advance(ms);
      return peer.frames().map(({ payload }) => payload.readUInt32BE(2));
    };
    const steps = [
      [2000, 0],
      [1024, 0],
      [1025, 0],
      [1025, 0],
      [-4073, 1000],
      [-1, 900],
      [0, 100],
    ] as const;
    expect(steps.map(([bytes, ms]) => windows(bytes, ms))).toEqual([[], [], [1024], [], [], [], [65_536]]);
  });

  it("stops reading beyond its backlog, and goes on at half of it", () => {
    const { lines, wire, start } = build({ socketStopReadingBytes: 34 });
    const stream = start();
    wire.isStuck = true;
    const pausedAfter = (run: () => unknown): boolean => {
      run();
      lines();
      return wire.isPaused;
    };
    const ping = () => lines(frame(PING, 0, 0, Buffer.alloc(8)));
    expect([ping, ping, () => stream.sendInterim(status), () => wire.unstick()].map(pausedAfter)).toEqual([
      false,
      false,
      true,
      false,
    ]);
  });

  it("is idle since its last stream, once everything has left", () => {
    const { connection, start, engine, lines } = build();
    const stream = start();
    engine.clock.advance(7);
    expect(connection.idleSinceMs).toBeUndefined();
    stream.reset(8);
    expect(connection.idleSinceMs).toBeUndefined();
    lines();
    expect(connection.idleSinceMs).toBe(engine.clock.monotonicMs());
  });

  it("fails once, lingers for five seconds, and then leaves no timer", () => {
    const { connection, start, engine, lines, wire, heard, exceeded } = build();
    const [debug, onClosed] = [vi.fn(), vi.fn()];
    Object.assign(engine, { logger: { debug } });
    connection.onClosed = onClosed;
    start();
    connection.fail(2, "why");
    connection.fail(2, "again");
    connection.failForLimit("idleMs", 2, "again");
    connection.drain();
    connection.writeWindowUpdate(0, 1);
    expect([lines(), heard, exceeded()]).toEqual([["GOAWAY last=1 code=2 why"], ["1 abort"], []]);
    expect(debug.mock.calls).toEqual([["http/2 connection ended", { "http2.error": 2, "http2.reason": "why" }]]);
    engine.clock.advance(4900);
    connection.close();
    expect(wire.isDestroyed).toBe(false);
    engine.clock.advance(100);
    expect(wire.isDestroyed).toBe(true);
    for (const _ of [1, 2]) connection.onWireClosed();
    connection.writeReset(1, 0);
    expect([onClosed.mock.calls.length, connection.isEnding, lines()]).toEqual([1, true, []]);
  });

  it("that is closed leaves the wheel, and logs a silent client before", () => {
    const [open, silent] = [build(), build({ keepAliveIntervalMs: 100, keepAliveTimeoutMs: 100 })];
    open.connection.onWireClosed();
    silent.engine.clock.advance(200);
    expect([open.engine.timers.entries, silent.exceeded()]).toEqual([
      0,
      ["keepAliveTimeoutMs: no response to a keep-alive ping"],
    ]);
    const mute = new RawPeer(new GrpcServices(), { handshakeMs: 100 });
    mute.engine.clock.advance(100);
    expect(mute.engine.warnings).toMatchObject([{ limit: "handshakeMs" }]);
  });

  it("that drains stays open until the second GOAWAY, and ignores later streams", () => {
    const { connection, start, lines, wire, streams } = build();
    start();
    connection.confirmDrain();
    connection.drain();
    expect([lines(reset(1)), wire.isEnded]).toEqual([["GOAWAY last=2147483647 code=0 graceful_stop", "PING 0"], false]);
    start(3);
    for (const _ of [1, 2]) connection.confirmDrain();
    const late = [callHeaders(5, "/a/b"), callHeaders(7, "/new"), frame(DATA, 0, 5, [1]), frame(HEADERS, 5, 7)];
    expect([lines(...late), streams.length]).toEqual([["GOAWAY last=3 code=0 graceful_stop"], 2]);
    expect([lines(frame(DATA, 1, 3), frame(DATA, 0, 3, [1])), wire.isEnded]).toEqual([["RST_STREAM 3 code=5"], true]);
  });

  it("is stalled since its last progress, and reports each round of sending", () => {
    const { connection, start, engine, lines } = build({}, [[4, 1 << 20]]);
    connection.onPumped = vi.fn();
    const [stream, startMs] = [start(), engine.clock.monotonicMs()];
    stream.write(Buffer.alloc(65_537));
    stream.push();
    engine.clock.advance(5);
    stream.write(Buffer.of(1));
    expect([connection.isBlocked, connection.stalledSinceMs, engine.counts.queuedBytes]).toEqual([true, startMs, 3]);
    lines(widen(0, 3));
    expect([connection.isBlocked, connection.stalledSinceMs - startMs, engine.counts.queuedBytes]).toEqual([
      false,
      5,
      0,
    ]);
    expect(connection.onPumped).toHaveBeenCalledOnce();
  });
});

describe("a stream", () => {
  it.each(["end", "reset"])("sends nothing after its %s", (step) => {
    const { start, lines, heard, engine } = build();
    const stream = start(1, { end: true });
    if (step === "end") stream.end(undefined);
    else stream.reset(8);
    stream.sendHeaders(status, false);
    stream.sendInterim(status);
    stream.sendGrpcHeaders();
    stream.write(Buffer.of(1));
    stream.consumed(1 << 20);
    stream.endOk();
    stream.reset(8);
    stream.drop();
    expect([lines(), stream.isOver, engine.counts]).toMatchObject([
      [step === "end" ? "DATA 1 end 0" : "RST_STREAM 1 code=8"],
      true,
      { streams: 0, queuedBytes: 0 },
    ]);
    expect(heard).toEqual(step === "end" ? ["1 end"] : ["1 end", "1 abort"]);
  });

  it("keeps its first ending while data waits, and sends many pieces in order", () => {
    const { peer, start, engine } = build({}, [[4, 0]]);
    const stream = start(1, { end: true });
    const bytes = Array.from({ length: 200 }, (_, at) => at);
    for (const byte of bytes) stream.write(Buffer.of(byte));
    stream.end(undefined);
    stream.endOk();
    stream.write(Buffer.of(1));
    const frames = peer.send(widen(1, 150), widen(1, 150)).frames();
    expect([
      frames.map(({ flags }) => flags),
      frames.flatMap(({ payload }) => [...payload]),
      engine.queued.bytes,
    ]).toEqual([[0, 1], bytes, 0]);
  });

  it("is full beyond its high-water mark, and accepts data again at half of it", () => {
    const { start, lines, heard, engine, exceeded } = build(
      { streamHighWaterBytes: 10, queuedBytesPerConnection: 11, queuedBytesTotal: 11 },
      [[4, 0]],
    );
    const stream = start();
    const push = (length: number): boolean => {
      stream.write(Buffer.alloc(length));
      return stream.push();
    };
    expect([push(10), push(1), engine.relieved]).toEqual([true, false, 0]);
    expect([5, 1, 1].map((bytes) => lines(widen(1, bytes)) && heard.length)).toEqual([0, 1, 1]);
    push(8);
    expect([exceeded(), engine.queued.bytes, stream.queuedBytes]).toEqual([
      ["queuedBytesPerConnection: too many bytes of unsent responses"],
      0,
      0,
    ]);
  });

  it("widens its window once at half of it, and sooner for a message that would not fit", () => {
    const { start, lines } = build({ initialWindowBytes: 10, streamWindowBytes: 100 });
    const stream = start();
    const after = (bytes: number, expected: number): string => {
      stream.expectMessage(expected);
      stream.consumed(bytes);
      return lines().join().replace("WINDOW_UPDATE 1 ", "");
    };
    expect([after(0, 10), after(4, 6), after(0, 7), after(5, 0), after(49, 0), after(1, 0), after(0, 101)]).toEqual([
      "",
      "",
      "4",
      "95",
      "",
      "50",
      "101",
    ]);
    stream.endMessage({ isHandled: true });
    expect([stream.admission, after(150, 0), after(1, 0)]).toEqual(["received", "", "50"]);
    stream.endMessage({ isHandled: false });
    expect(stream.admission).toBe("none");
  });
});
