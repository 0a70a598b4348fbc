// Single steps of the protocol. claims.test.ts searches their combinations, which takes too long for `npm test`.
import type { MemberId } from "@quorate/common";
import { describe, expect, it } from "vitest";
import {
  actsAlone,
  type ClaimFacts,
  type ClaimState,
  finalRecord,
  findObstacle,
  stepClaims,
  sharedQuorumState,
  type WitnessRecord,
} from "../../src/witness/claims.js";

const [self, peer, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const latest: WitnessRecord = {
  witness: "w",
  number: 4,
  term: 3,
  position: { term: 3, index: 20 },
  members: [self, peer],
};
const leader: ClaimFacts = {
  self,
  role: "leader",
  term: 3,
  isVoteStored: true,
  isBoundByLease: false,
  stored: { term: 3, index: 30 },
  voters: [self, peer],
  witness: "w",
  pending: { count: 0, outvotesSelf: false },
  commit: 25,
  storedByBoth: { term: 3, index: 25 },
};
const follower: ClaimFacts = { ...leader, role: "follower" };
const candidate: ClaimFacts = { ...leader, role: "candidate", term: 4 };
const claim = { witness: "w", number: 5, term: 3, position: leader.stored, members: [self] };
const release = { ...claim, position: leader.storedByBoth, members: [self, peer] };
const alone: ClaimState = { stage: "alone", term: 3, witness: "w" };
const campaigning: ClaimState = { stage: "campaigning", record: { ...claim, term: 4 } };
const creates = (record: WitnessRecord) => ({
  state: { stage: "creating", record },
  action: { kind: "create", record },
});
const pending = (count: number, outvotesSelf = false) => ({ pending: { count, outvotesSelf } });

describe("a claim", () => {
  it("is created at once by a leader", () => {
    expect(stepClaims(sharedQuorumState, { kind: "claim", latest }, leader)).toEqual(creates(claim));
  });

  it("is created by a follower after its vote for a new term is stored and the lease has ended", () => {
    expect(stepClaims(sharedQuorumState, { kind: "claim", latest }, follower)).toEqual({
      state: campaigning,
      action: { kind: "campaign" },
    });
    const step = (facts: Partial<ClaimFacts>) =>
      stepClaims(campaigning, { kind: "vote-stored" }, { ...candidate, ...facts });
    expect(step({ isVoteStored: false })).toEqual({ state: campaigning });
    expect(step({ isBoundByLease: true })).toEqual({ state: campaigning });
    expect(step({})).toEqual(creates({ ...claim, term: 4 }));
    expect(step({ role: "follower" })).toEqual({ state: { stage: "together" } });
    expect(step({ term: 5 })).toEqual({ state: sharedQuorumState });
    expect(stepClaims(alone, { kind: "vote-stored" }, candidate)).toEqual({ state: alone });
  });

  it("is repeated only once the earlier one has lapsed", () => {
    for (const state of [alone, campaigning, creates(claim).state as ClaimState])
      expect(stepClaims(state, { kind: "claim", latest }, leader)).toEqual({ state });
    expect(stepClaims({ ...alone, term: 2 }, { kind: "claim", latest }, leader)).toEqual(creates(claim));
  });

  it.each<[Partial<WitnessRecord>, Partial<ClaimFacts>, string | undefined]>([
    [{ members: [peer] }, {}, "not-current"],
    [{ position: { term: 3, index: 31 } }, {}, "behind-record"],
    [{ position: { term: 3, index: 30 } }, {}, undefined],
    [{}, { stored: { term: 2, index: 99 } }, "behind-record"],
    [{ position: { term: 2, index: 99 } }, {}, undefined],
    [{ term: 4 }, {}, "behind-record"],
    [{}, pending(1), undefined],
    [{}, pending(2), "pending-change"],
    [{}, pending(1, true), "pending-change"],
    [{}, { ...pending(1), role: "follower" }, "pending-change"],
    [{ members: [self] }, { ...pending(1), role: "follower" }, undefined],
  ])("after a record with %o, by a member with %o, meets the obstacle %s", (record, facts, obstacle) => {
    const [given, known] = [
      { ...latest, ...record },
      { ...leader, ...facts },
    ];
    expect(findObstacle(given, known)).toBe(obstacle);
    expect(stepClaims(sharedQuorumState, { kind: "claim", latest: given }, known).action === undefined).toBe(
      obstacle !== undefined,
    );
  });
});

describe("a release", () => {
  it("names both voters, and what both have stored", () => {
    expect(stepClaims(sharedQuorumState, { kind: "release", latest }, leader)).toEqual(creates(release));
  });

  it.each<[Partial<WitnessRecord>, Partial<ClaimFacts>]>([
    [{}, { role: "follower" }],
    [{}, { commit: 26 }],
    [{}, { storedByBoth: { term: 2, index: 25 } }],
    [{}, { witness: "other" }],
    [{}, { voters: [self] }],
    [{}, { voters: [self, peer, third] }],
    [{}, { voters: [peer, third] }],
    [{ term: 4 }, {}],
    [{ members: [] }, {}],
  ])("does not follow a record with %o at a member with %o", (record, facts) => {
    const input = { kind: "release", latest: { ...latest, ...record } } as const;
    expect(stepClaims(sharedQuorumState, input, { ...leader, ...facts })).toEqual({ state: sharedQuorumState });
  });

  it("begins with the end of acting alone", () => {
    expect(stepClaims(alone, { kind: "rejoin" }, leader)).toEqual({ state: sharedQuorumState });
    expect(stepClaims(campaigning, { kind: "rejoin" }, leader)).toEqual({ state: campaigning });
  });
});

it("takes only the outcome of the creation that it awaits", () => {
  const after = (kind: "created" | "failed", awaited: WitnessRecord, record = awaited) =>
    stepClaims({ stage: "creating", record: awaited }, { kind, record }, leader).state;
  expect(after("created", claim)).toEqual(alone);
  expect(after("created", release)).toEqual(sharedQuorumState);
  expect(after("failed", claim)).toEqual(sharedQuorumState);
  for (const kind of ["created", "failed"] as const) {
    expect(after(kind, claim, { ...claim })).toEqual({ stage: "creating", record: claim });
    expect(stepClaims(campaigning, { kind, record: campaigning.record }, leader)).toEqual({ state: campaigning });
  }
});

it.each<[Partial<ClaimFacts>, boolean]>([
  [{}, true],
  [{ role: "candidate" }, true],
  [pending(1), true],
  [pending(2), false],
  [pending(1, true), false],
  [{ voters: [peer] }, false],
  [{ term: 4 }, false],
  [{ witness: "other" }, false],
  [{ role: "follower" }, false],
])("whether a claim holds for a member with %o is %s", (facts, holds) => {
  expect(actsAlone(alone, { ...leader, ...facts })).toBe(holds);
  expect(actsAlone(sharedQuorumState, { ...leader, ...facts })).toBe(false);
});

it("follows any record but a final one with a final one", () => {
  expect(finalRecord(latest)).toEqual({ ...latest, number: 5, members: [] });
  expect(finalRecord({ ...latest, members: [] })).toBeUndefined();
});
