import { expect, it } from "vitest";
import { LimitLog } from "../src/limit-log.js";
import { defaultLimits, resolveLimits } from "../src/limits.js";
import { defaultPeerLimits, peerLimitsFor, peerListenerLimits } from "../src/peers/peer-limits.js";
import { buildRecorder } from "./support/recorder.js";

const [KiB, MiB] = [2 ** 10, 2 ** 20];

it("has default limits on bytes that users' configurations rely on", () => {
  expect(defaultLimits).toMatchObject({
    maxReceiveBytes: 4 * MiB,
    maxHeaderListBytes: MiB,
    maxHeaderBlockBytes: MiB,
    initialWindowBytes: 64 * KiB,
    streamWindowBytes: MiB,
    admittedBytes: 16 * MiB,
    connectionWindowBytes: 4 * MiB,
    heldBytesPerConnection: 128 * MiB,
    heldBytesTotal: 512 * MiB,
    streamHighWaterBytes: 64 * KiB,
    queuedBytesPerConnection: 64 * MiB,
    queuedBytesTotal: 512 * MiB,
    socketHighWaterBytes: 256 * KiB,
    socketStopReadingBytes: MiB,
    keepAliveIntervalMs: 7_200_000,
    keepAliveWithoutStreams: false,
  });
  expect(defaultPeerLimits).toMatchObject({
    messageBytesMax: 64 * MiB,
    queueBytesMax: 64 * MiB,
    batchBytesMax: 256 * KiB,
    unsentBytesMax: MiB,
    snapshotChunkBytes: 128 * KiB,
    snapshotWindowBytes: 2 * MiB,
  });
  const windows = { initialWindowBytes: 4 * MiB, streamWindowBytes: 4 * MiB, connectionWindowBytes: 16 * MiB };
  expect(peerListenerLimits).toMatchObject({ ...windows, keepAliveWithoutStreams: true });
});

it("holds two messages of the largest size, and starts no stream with more than its window", () => {
  expect(resolveLimits()).toEqual(defaultLimits);
  expect(resolveLimits({ maxReceiveBytes: 300 * MiB, streamWindowBytes: KiB })).toMatchObject({
    heldBytesPerConnection: 600 * MiB,
    heldBytesTotal: 600 * MiB,
    initialWindowBytes: KiB,
  });
});

it("lets a peer's listener take the largest message within a batch, also for large entries", () => {
  const limitsOf = (messageBytesMax: number) => ({
    network: { messageBytesMax, queueBytesMax: messageBytesMax },
    listener: {
      ...peerListenerLimits,
      maxReceiveBytes: messageBytesMax + 256 * KiB,
      heldBytesPerConnection: 2 * messageBytesMax,
    },
  });
  expect(peerLimitsFor(MiB)).toEqual(limitsOf(64 * MiB));
  expect(peerLimitsFor(MiB).listener).toEqual(peerListenerLimits);
  expect(peerLimitsFor(50 * MiB)).toEqual(limitsOf(100 * MiB));
});

it("counts everything that a limit ends, and warns once for each kind and limit", () => {
  const { ports, lines, values } = buildRecorder();
  const log = new LimitLog(ports);
  const remote = { remoteAddress: "::ffff:127.0.0.1", remotePort: 7 };
  for (const _ of [1, 2]) {
    log.connectionClosed("idleMs", remote, "why");
    log.connectionClosed("maxConnections", {}, "why");
    log.connectionRefused(remote, "why");
    log.streamClosed("heldBytesTotal", remote, "why");
  }
  expect(lines).toMatchObject([
    ["warn: closed a connection that exceeded a limit", { limit: "idleMs", "remote-addr": "127.0.0.1:7" }],
    ["warn: closed a connection that exceeded a limit", { limit: "maxConnections", "remote-addr": "" }],
    ["warn: refused connections", { limit: "maxConnections" }],
    ["warn: ended a request that exceeded a limit", { limit: "heldBytesTotal" }],
  ]);
  expect(values).toEqual({
    "connections_closed_by_limit limit=idleMs": 2,
    "connections_closed_by_limit limit=maxConnections": 4,
    "streams_closed_by_limit limit=heldBytesTotal": 2,
  });
});
