import { describe, expect, it, vi } from "vitest";
import { LimitLog } from "../../src/limit-log.js";
import { ConnectionRoom } from "../../src/listener/connection-room.js";
import { HandshakeQueue } from "../../src/listener/handshake-queue.js";
import { OpenConnections } from "../../src/listener/open-connections.js";
import { ScheduledInput } from "../../src/listener/scheduled-input.js";
import { protocolOf, sniff } from "../../src/listener/sniff.js";
import { peerOf, SocketWire } from "../../src/listener/socket-wire.js";
import { FakeSocket } from "../support/fake-socket.js";
import { buildRecorder } from "../support/recorder.js";

describe("SocketWire", () => {
  it.each([
    ["pause hold resume", true],
    ["pause hold release", true],
    ["pause hold resume release", false],
    ["hold pause release resume", false],
    ["hold release", false],
    ["pause resume", false],
  ])("after %s is paused: %s", (steps, isPaused) => {
    const socket = new FakeSocket();
    const wire = new SocketWire(socket.asSocket);
    for (const step of steps.split(" ")) {
      if (step === "pause" || step === "resume") wire[step]();
      else wire.hold(step === "hold");
    }
    expect(socket.isPaused()).toBe(isPaused);
  });

  it.each([
    [{}, 40_000],
    [{ savesMemory: true }, 16_000],
  ])("with %j hands its socket %i bytes at first, and all at its end", (options, first) => {
    const socket = Object.assign(new FakeSocket(), { isStuck: true });
    const wire = new SocketWire(socket.asSocket, options);
    wire.write(Buffer.alloc(40_000), () => {});
    expect([socket.writableLength, wire.backlog]).toEqual([first, 40_000]);
    wire.end();
    expect([socket.writableLength, wire.backlog, socket.writableEnded]).toEqual([40_000, 40_000, true]);
  });

  it("has a peer without an address on a Unix socket", () => {
    const socket = Object.assign(new FakeSocket(), { remoteAddress: undefined, remotePort: undefined });
    expect(peerOf(socket.asSocket, undefined)).toEqual({ remoteAddress: "", remotePort: 0, isTls: false });
    const { ports, lines } = buildRecorder();
    new LimitLog(ports).connectionRefused(socket, "why");
    expect(lines[0]?.[1]).toMatchObject({ limit: "maxConnections", "remote-addr": "" });
  });
});

describe("sniff", () => {
  it.each(["end", "error", "close", "timeout", "request"])(
    "leaves no timer and no listener after the %s",
    async (event) => {
      const [{ clock }, socket, done] = [buildRecorder(), new FakeSocket(), vi.fn()];
      sniff(socket.asSocket, (run) => clock.after(5, run), done);
      await socket.exchange("GET / ");
      if (event === "timeout") clock.advance(5);
      else if (event === "request") await socket.exchange("HTTP/1.1\n");
      else socket.emit(event, new Error("reset"));
      expect([clock.pending, ...["readable", "end", "close"].map((name) => socket.listenerCount(name))]).toEqual([
        0, 0, 0, 0,
      ]);
      const isDropped = event !== "request" && event !== "close";
      expect([socket.destroyed, socket.listenerCount("error"), done.mock.calls.length]).toEqual([
        isDropped,
        Number(isDropped),
        Number(event === "request"),
      ]);
    },
  );

  it("takes a first line of at most 4,096 bytes, with nothing around it", () => {
    const line = (length: number) => `GET /${"a".repeat(length - 15)} HTTP/1.1\n`;
    const texts = [
      line(4096),
      line(4097),
      "a".repeat(4095),
      "a".repeat(4096),
      "\n",
      "a GET / HTTP/1.1\n",
      "GET / HTTP/1.11\n",
      "GET / HTTP/1.\r1\n",
    ];
    expect(texts.map((text) => protocolOf(Buffer.from(text)))).toEqual([
      "http1",
      "unknown",
      undefined,
      ...Array(5).fill("unknown"),
    ]);
  });
});

it("deferred input pauses its socket from 16 KiB on, and is parsed in steps or all at once", () => {
  const [steps, parsed, hold] = [[] as (() => void)[], [] as number[], vi.fn()];
  const scheduler = {
    stepBytes: 10,
    mayRead: () => false,
    run() {},
    defer: (_: unknown, step: () => void) => void steps.push(step),
  };
  const input = new ScheduledInput(scheduler, {
    peer: peerOf(new FakeSocket().asSocket, undefined),
    hold,
    parse: ({ length }) => void parsed.push(length),
  });
  for (const length of [4, 16_379, 1, 10]) input.receive(Buffer.alloc(length));
  for (const _ of [1, 2]) steps.shift()?.();
  expect([hold.mock.calls.flat(), parsed, input.heldBytes]).toEqual([[true, true, false], [4, 6, 10], 16_374]);
  input.flush();
  steps.shift()?.();
  expect([parsed.slice(3), input.heldBytes, steps]).toEqual([[16_363, 1, 10], 0, []]);
});

it("a waiting handshake reads at most 4 KiB, and none begins after its client has ended", async () => {
  const [steps, begin] = [[] as [string, () => void][], vi.fn()];
  const queue = new HandshakeQueue({ schedule: (_, work, step) => void steps.push([step, work]), begin });
  const [long, ended] = [new FakeSocket(), new FakeSocket()];
  for (const socket of [long, ended]) queue.add(socket.asSocket, Buffer.alloc(4095));
  queue.finish(long.asSocket, () => {});
  await long.exchange("a", "bc");
  await ended.exchange(null);
  expect([long.readableLength, steps.map(([step]) => step)]).toEqual([2, ["begin", "begin", "finish"]]);
  for (const [, work] of steps) work();
  expect([begin.mock.calls.length, long.readableLength, long.eventNames(), ended.destroyed]).toEqual([
    1,
    4098,
    [],
    true,
  ]);
});

describe("OpenConnections", () => {
  function build(size: ConstructorParameters<typeof ConnectionRoom>[0]) {
    const [{ ports, clock, lines }, room] = [buildRecorder(), new ConnectionRoom(size)];
    const closed: string[] = [];
    function listen() {
      const connections = new OpenConnections(room, { clock, limitLog: new LimitLog(ports) });
      return (name: string, idleMs?: number) => {
        const socket = { destroy: () => closed.push(name) } as never;
        const state = {
          idleFromMs: idleMs === undefined ? undefined : clock.monotonicMs() - idleMs,
          isAdmitted: connections.admit(socket),
        };
        connections.track(socket, { idleFromMs: () => state.idleFromMs });
        return Object.assign(state, { release: () => connections.release(socket) });
      };
    }
    return { listen, closed, clock, lines, room };
  }

  it("closes the longest idle connection of all listeners, and frees its place once", () => {
    const { listen, closed, lines, room } = build({ max: 3, origin: "a flag" });
    const [a, b] = [listen(), listen()];
    const all = [a("a5", 5), b("b9", 9), a("a7", 7), a("a"), b("b"), b("c"), b("refused", 1), b("refused too")];
    expect([closed, all.map(({ isAdmitted }) => isAdmitted).lastIndexOf(true)]).toEqual([["b9", "a7", "a5"], 5]);
    const error = "it was idle longest; too many connections: no more than 3 may be open (a flag)";
    expect(lines[0]?.[1]).toMatchObject({ limit: "maxConnections", error });
    for (const { release } of all) release();
    expect(room.size.taken[0]).toBe(0);
  });

  it("searches 2,000 connections at most once in a millisecond", () => {
    const { listen, clock } = build({ max: 2000 });
    const open = listen();
    const [first] = Array.from({ length: 2001 }, () => open("busy"));
    Object.assign(first ?? {}, { idleFromMs: 0 });
    expect(open("early").isAdmitted).toBe(false);
    clock.advance(1);
    expect(open("later").isAdmitted).toBe(true);
  });
});
