import type { MemberId } from "@quorate/common";
import { SimulatedRandom } from "@quorate/testkit";
import { expect, it, vi } from "vitest";
import { MixedNetwork } from "../../src/etcd-peers/mixed-network.js";

it("has Quorate's network check the path to a silent peer", async () => {
  const nativeNetwork = { suspect: vi.fn(), passesSmallPackets: vi.fn(async () => true) };
  const parts = {
    nativeNetwork,
    state: { compatibility: { onFinish() {} } },
    config: { bootstrap: { advertisedPeerUrls: [] } },
  };
  const network = new MixedNetwork(parts as never, class {} as never, { random: new SimulatedRandom(1) } as never);
  const peer = 2n as MemberId;
  network.suspect(peer);
  expect(nativeNetwork.suspect).toHaveBeenCalledWith(peer);
  expect(await network.passesSmallPackets(peer, 3000)).toBe(true);
  expect(nativeNetwork.passesSmallPackets).toHaveBeenCalledWith(peer, 3000);
});
