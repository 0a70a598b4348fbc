import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import { peerListenerLimits } from "../../src/index.js";
import { introduce, startPeer, startRelay, until, untilLinked } from "./support.js";

/** Two connected members. The first reaches the second through a relay, and records refusals. */
async function startPair(options: Parameters<typeof startPeer>[1] = {}) {
  const rejections: MemberId[] = [];
  const a = await startPeer(1, { ...options, receiver: { connectionRefused: (id) => void rejections.push(id) } });
  const b = await startPeer(2, { listener: { limits: { ...peerListenerLimits, keepAliveMinPingMs: 1 } } });
  const relay = await startRelay(b.port);
  introduce(a, b);
  a.network.setPeers([{ member: b.id, urls: [relay.url] }]);
  await Promise.all([untilLinked(a, b), untilLinked(b, a)]);
  return { a, b, relay, refusals: rejections };
}

describe("a refused connection", () => {
  it("is reported repeatedly when the peer's port is closed", async () => {
    const { b, relay, refusals: rejections } = await startPair();
    await Promise.all([relay.close(), b.stop()]);
    await until(() => rejections.length >= 2);
    expect(new Set(rejections)).toEqual(new Set([b.id]));
  });

  it("is tried again without a growing pause", async () => {
    const {
      b,
      relay,
      refusals: rejections,
    } = await startPair({ limits: { reconnectMinMs: 2, reconnectMaxMs: 3_600_000 } });
    await Promise.all([relay.close(), b.stop()]);
    await until(() => rejections.length >= 40);
    expect(new Set(rejections)).toEqual(new Set([b.id]));
  });

  it("is reported when a proxy accepts connections for a peer that is gone", async () => {
    const { b, refusals: rejections } = await startPair();
    await b.stop();
    await until(() => rejections.length > 0);
    expect(rejections[0]).toBe(b.id);
  });

  it("is not reported when a broken link can be opened again", async () => {
    const { a, b, relay, refusals: rejections } = await startPair();
    b.network.setPeers([]);
    relay.cut();
    await until(() => a.lost.includes(b.id));
    await untilLinked(a, b);
    expect(rejections).toEqual([]);
  });

  it("is not reported until the peer's own connections have closed", async () => {
    const { a, b, relay, refusals: rejections } = await startPair({ limits: { probeIntervalMs: 20 } });
    await relay.close();
    await until(() => a.lines.some(({ fields }) => String(fields?.error).includes("ECONNREFUSED")));
    expect(rejections).toEqual([]);
    b.network.setPeers([]);
    await until(() => rejections.length > 0);
  });

  it("is not reported for a peer that is silent", async () => {
    const {
      b,
      relay,
      refusals: rejections,
    } = await startPair({
      limits: { keepAliveIntervalMs: 20, keepAliveTimeoutMs: 500, connectMs: 500 },
    });
    relay.stall();
    b.network.setPeers([]);
    const { taken } = relay;
    await until(() => relay.taken >= taken + 4); // two attempts, so the first has timed out
    expect(rejections).toEqual([]);
  });
});
