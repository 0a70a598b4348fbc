import { expect, it } from "vitest";
import { startPeer, startRelay, until, untilLinked } from "./support.js";

/** Neither the keep-alive nor the usual attempts come to the rescue. */
const limits = { keepAliveTimeoutMs: 600_000, connectMs: 600_000, reconnectMinMs: 600_000, reconnectMaxMs: 600_000 };

it("replaces a silent link when new connections work again", async () => {
  const [a, b] = [await startPeer(1, { limits }), await startPeer(2)];
  const relay = await startRelay(b.port);
  a.network.setPeers([{ member: b.id, urls: [relay.url] }]);
  await untilLinked(a, b);
  const suspectUntil = (isSo: () => boolean) =>
    until(() => {
      a.network.suspect(b.id);
      return isSo();
    });
  relay.stall();
  // As for a backlogged link, new connections work all along.
  await suspectUntil(() => relay.taken >= 3);
  relay.refuseNew();
  const startMs = performance.now();
  await suspectUntil(() => performance.now() - startMs > 2700);
  expect(a.lost).toEqual([]);
  relay.admitNew();
  await suspectUntil(() => a.lost.length > 0);
  await untilLinked(a, b);
  a.network.send(b.id, [Buffer.from("again")]);
  await until(() => b.messages.length > 0);
  expect(b.messages).toEqual(["1:again"]);
});
