import { type ClusterId, type MemberId, RealClock, RealRandom, silentLogger } from "@quorate/common";
import { expect, it } from "vitest";
import { clientEndpoint } from "../../../src/lifecycle/join/client-endpoint.js";
import { joinAsLearner } from "../../../src/lifecycle/join/enroll.js";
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
  const rejection = new JoinRefused("the cluster runs etcd", "");
  const ports: JoinPorts = {
    clock: new RealClock(),
    random: new RealRandom(),
    logger: silentLogger,
    files: { setMemberAside: unexpected, write: unexpected },
    connect: () => ({
      list: async () => ({ cluster: 1n as ClusterId, members }),
      isInContact: unexpected,
      votersNotConnectedTo: unexpected,
      checkReleases: unexpected,
      addLearner: unexpected,
      remove: unexpected,
      promote: unexpected,
      close: () => {},
    }),
    ownerOf: async () => "this-process",
    checkPeers: () => Promise.reject(rejection),
  };
  await expect(
    joinAsLearner({ urls: ["http://e1:2379"], peerUrls: ["http://e3:2380"], learnersMax: 1, former: {} }, ports),
  ).rejects.toBe(rejection);
});

it.each([
  { version: "0.6.0+c2dd8d67", silent: false, isRefused: true },
  { version: "", silent: false, isRefused: true },
  { version: "", silent: true, isRefused: false },
  { version: "0.7.0", silent: false, isRefused: false },
  { version: "0.10.0", silent: false, isRefused: false },
])("joins only members of 0.7.0 or later: %j", async ({ isRefused, ...member }) => {
  const client = { call: async () => ({ members: [{ memberName: "m2", ...member }] }) };
  const advice = await clientEndpoint(client as never)
    .checkReleases()
    .catch((error: JoinRefused) => error.advice);
  expect(advice).toEqual(isRefused ? expect.stringContaining("Upgrade every member to 0.7.0 first") : undefined);
});
