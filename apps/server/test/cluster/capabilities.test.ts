import type { MemberId, PeerStatus } from "@quorate/common";
import { Capabilities, OtherMembers } from "@quorate/core/peers";
import { expect, it } from "vitest";
import { ClusterHarness } from "../support/cluster-harness.js";

const [self, peer] = [1n, 2n] as [MemberId, MemberId];

function build(status: Partial<PeerStatus>) {
  const network = { status: () => status as PeerStatus };
  return new Capabilities({ member: self, otherMembers: { ids: [peer] } }, { network });
}

it("declares all that 0.7.0 looks for", () => {
  expect(build({}).own).toEqual(["leader-lease", "load-reports", "witness", "named-values"]);
});

it.each<[string, Partial<PeerStatus>, string]>([
  ["declares it among unknown names", { capabilities: ["of-a-later-release", "leader-lease"] }, "yes"],
  ["declares others", { capabilities: ["load-reports"] }, "no"],
  ["is being repaired", { capabilities: [] }, "no"],
  ["runs etcd", { isConnected: true, etcdVersion: "3.6.0" }, "no"],
  ["is not connected", { isConnected: false, etcdVersion: "3.6.0" }, "unknown"],
])("finds the support of a member that %s", (_, status, support) => {
  expect(build(status).of(peer, "leader-lease")).toBe(support);
});

it("names the member that lacks a capability", () => {
  expect(build({ capabilities: [] }).ofAll("witness")).toEqual({ support: "no", lacking: [peer], unknown: [] });
});

it("counts a learner, and forgets a declaration when its process ends", async () => {
  const harness = await ClusterHarness.started({ members: 2 });
  const learner = await harness.join(self, { isLearner: true });
  const ports = { clock: harness.cluster.clock, network: harness.networks.get(self) };
  const otherMembers = new OtherMembers(harness.member(self).state, ports);
  const capabilities = new Capabilities({ member: self, otherMembers }, ports);
  expect(capabilities.ofAll("leader-lease")).toEqual({ support: "yes", lacking: [], unknown: [] });

  harness.cluster.crash(learner, "process");
  expect(capabilities.ofAll("leader-lease")).toEqual({ support: "unknown", lacking: [], unknown: [learner] });

  await harness.start(learner);
  expect(capabilities.of(learner, "leader-lease")).toBe("yes");
  await harness.dispose();
});
