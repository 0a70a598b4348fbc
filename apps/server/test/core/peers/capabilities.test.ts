import { type MemberId, PeerError, type PeerStatus } from "@quorate/common";
import { expect, it } from "vitest";
import { Capabilities, type Reply } from "../../../src/core/peers/capabilities.js";
import { OtherMembers } from "../../../src/core/peers/other-members.js";
import { PeerQuestions, unknownQuestion } from "../../../src/core/peers/peer-questions.js";
import { ClusterHarness } from "../../support/cluster-harness.js";

const [self, peer] = [1n, 2n] as [MemberId, MemberId];
const refusal = (reason: string) => ({ error: new PeerError({ code: "peer/refused", member: peer, reason }) });
const timeout = { error: new PeerError({ code: "peer/timeout", member: peer }) };

/** A member with one peer, whose every question fails. */
function build(status: Partial<PeerStatus>, { error } = timeout) {
  const asked: MemberId[] = [];
  const ask: OtherMembers["ask"] = async (_kind, _body, _codec, { members = [], failed } = {}) => {
    asked.push(...members);
    for (const member of members) failed?.(member, error);
    return [];
  };
  const parts = { member: self, others: { ids: [peer], ask }, questions: new PeerQuestions() };
  const network = { status: () => status as PeerStatus };
  return { capabilities: new Capabilities(parts, { store: {} }, { network }), asked };
}

it("declares only names that the handshake carries", () => {
  expect(build({}).capabilities.own.join()).toMatch(/^[a-z0-9-]{1,32}(,[a-z0-9-]{1,32}){0,63}$/);
});

it("takes a declaration as complete, whatever the reply, and ignores unknown names", () => {
  const { capabilities } = build({ capabilities: ["of-a-later-release", "leader-lease"] });
  expect(capabilities.of(peer, "leader-lease", refusal("the member stops"))).toBe("yes");
  expect(capabilities.of(peer, "load-reports", { answer: new Uint8Array(0) })).toBe("no");
});

it.each<[Parameters<Capabilities["of"]>[1], Reply | undefined, string]>([
  ["leader-lease", undefined, "unknown"],
  ["leader-lease", timeout, "unknown"],
  ["leader-lease", refusal(unknownQuestion), "no"],
  ["load-reports", refusal("etcd has no such request"), "no"],
  ["load-reports", { answer: new Uint8Array(0) }, "yes"],
  ["data-format-2", { answer: Uint8Array.of(1, 1) }, "no"],
  ["data-format-2", { answer: Uint8Array.of(2, 1) }, "yes"],
])("infers %s of a member that declares nothing, case %#", (capability, reply, support) => {
  expect(build({ capabilities: [] }).capabilities.of(peer, capability, reply)).toBe(support);
});

it.each([
  { who: "this release", declared: ["large-deletions"], reply: timeout, isAsked: false, lacks: false },
  { who: "a release that omits it", declared: ["other"], reply: timeout, isAsked: false, lacks: true },
  { who: "an early release", declared: [], reply: refusal(unknownQuestion), isAsked: true, lacks: true },
  { who: "etcd", declared: [], reply: refusal("etcd has no such request"), isAsked: true, lacks: false },
  { who: "a member that is down", declared: undefined, reply: timeout, isAsked: true, lacks: false },
])("finds that $who lacks large deletions: $lacks", async ({ declared, reply, isAsked, lacks }) => {
  const { capabilities, asked } = build({ capabilities: declared }, reply);
  expect([await capabilities.anyLacksLargeDeletions(), asked]).toEqual([lacks, isAsked ? [peer] : []]);
});

it("names the learner that lacks a capability, and forgets a declaration when its process ends", async () => {
  const learnerOptions = { dataFormatMax: 1 };
  const harness = await ClusterHarness.started({
    members: 2,
    options: (id) => (id > 2n ? learnerOptions : { dataFormatMax: 1 }),
  });
  const learner = await harness.join(self, { isLearner: true });
  const ports = { clock: harness.cluster.clock, network: harness.networks.get(self) };
  const others = new OtherMembers(harness.member(self).state, ports);
  const capabilities = new Capabilities({ member: self, others, questions: new PeerQuestions() }, { store: {} }, ports);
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
