import { type ClusterId, type MemberId, RealClock, RealRandom, silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import { enroll } from "../../../src/lifecycle/join/enroll.js";
import { type JoinPorts, JoinRefused } from "../../../src/lifecycle/join/join-ports.js";

it("refuses a cluster of etcd members before it asks them whether its former member is gone", async () => {
  const members = [1, 2, 3].map((n) => ({
    id: BigInt(n) as MemberId,
    name: `e${n}`,
    peerURLs: [`http://e${n}:2380`],
    clientURLs: [],
    isLearner: false,
  }));
  const unexpected = (): never => {
    throw new Error("only the member list may be read");
  };
  const refusal = new JoinRefused("the cluster runs etcd", "");
  const ports: JoinPorts = {
    clock: new RealClock(),
    random: new RealRandom(),
    logger: silentLogger,
    files: { setMemberAside: unexpected, write: unexpected },
    connect: () => ({
      list: async () => ({ cluster: 1n as ClusterId, members }),
      isInContact: unexpected,
      notReaching: unexpected,
      addLearner: unexpected,
      remove: unexpected,
      promote: unexpected,
      close: () => {},
    }),
    occupantOf: async () => "this-process",
    checkPeers: () => Promise.reject(refusal),
  };
  await expect(
    enroll({ urls: ["http://e1:2379"], peerUrls: ["http://e3:2380"], learnersMax: 1, former: {} }, ports),
  ).rejects.toBe(refusal);
});
