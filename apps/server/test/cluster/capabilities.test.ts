import type { MemberId, PeerStatus } from "@quorate/common";
import { Capabilities, OtherMembers, PeerRequestKind, PeerRequests } from "@quorate/core/peers";
import { expect, it } from "vitest";
import { ClusterHarness } from "../support/cluster-harness.js";

const [self, peer] = [1n, 2n] as [MemberId, MemberId];

function build(status: Partial<PeerStatus>) {
  const requests = new PeerRequests();
  const network = { status: () => status as PeerStatus };
  const parts = { member: self, otherMembers: { ids: [peer] }, peerRequests: requests };
  return { capabilities: new Capabilities(parts, { store: {} }, { network }), questions: requests };
}

it("declares and answers all that 0.6.0 looks for", async () => {
  const { capabilities, questions: requests } = build({});
  expect(capabilities.own.join()).toBe(
    "leader-lease,load-reports,large-deletions,data-format-2,witness,witness-read-back",
  );
  expect(await requests.handle(peer, Uint8Array.of(PeerRequestKind.largeEntries))).toHaveLength(0);
});

it.each<[string, Partial<PeerStatus>, string]>([
  ["declares it among unknown names", { capabilities: ["of-a-later-release", "leader-lease"] }, "yes"],
  ["declares others", { capabilities: ["load-reports"] }, "no"],
  ["is being repaired", { capabilities: [] }, "no"],
  ["runs etcd", { isConnected: true, etcdVersion: "3.6.0" }, "no"],
  ["is not connected", { isConnected: false, etcdVersion: "3.6.0" }, "unknown"],
])("finds the support of a member that %s", (_, status, support) => {
  expect(build(status).capabilities.of(peer, "leader-lease")).toBe(support);
});

it("names the learner that lacks a capability, and forgets a declaration when its process ends", async () => {
  const learnerOptions = { dataFormatMax: 1 };
  const harness = await ClusterHarness.started({
    members: 2,
    options: (id) => (id > 2n ? learnerOptions : { dataFormatMax: 1 }),
  });
  const learner = await harness.join(self, { isLearner: true });
  const ports = { clock: harness.cluster.clock, network: harness.networks.get(self) };
  const otherMembers = new OtherMembers(harness.member(self).state, ports);
  const capabilities = new Capabilities(
    { member: self, otherMembers, peerRequests: new PeerRequests() },
    { store: {} },
    ports,
  );
  expect(capabilities.ofAll("leader-lease")).toEqual({ support: "yes", lacking: [], unknown: [] });
  expect(capabilities.ofAll("data-format-2")).toEqual({ support: "no", lacking: [peer, learner], unknown: [] });

  harness.cluster.crash(learner, "process");
  expect(capabilities.ofAll("leader-lease")).toEqual({ support: "unknown", lacking: [], unknown: [learner] });
  expect(capabilities.ofAll("data-format-2")).toEqual({ support: "no", lacking: [peer], unknown: [learner] });

  learnerOptions.dataFormatMax = 2;
  await harness.start(learner);
  expect(capabilities.of(learner, "data-format-2")).toBe("yes");
  await harness.dispose();
});
