import type { MemberId } from "@quorate/common";
import { encodeConfChange, entryKindOf } from "@quorate/raft/internal";
import { encodeMemberChange, type MemberChange } from "@quorate/state-machine";
import { expect, it } from "vitest";
import { claimFactsOf } from "../../src/witness/claim-facts.js";

const [self, peer, third] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const record = (isLearner: boolean) => ({ id: third, name: "", peerURLs: ["http://c"], clientURLs: [], isLearner });
const entryOf = (change: MemberChange) => {
  const encoded = encodeMemberChange(change);
  return { kind: entryKindOf(encoded), data: encodeConfChange(encoded) };
};

/** The log is applied up to index 10, and `entries` follow. */
function factsOf({ status = {}, raft = {}, entries = [] as unknown[], leaseMs = 0, witness = { id: "w" } as unknown }) {
  const confState = { voters: [self, peer] };
  return claimFactsOf({
    state: { membership: { witness, voters: () => confState.voters } },
    raft: {
      id: self,
      isOwnVoteStored: false,
      status: () => ({ role: "follower", term: 3, commit: 9, confState, progress: [], ...status }),
      ...raft,
    },
    log: {
      lastIndex: 10 + entries.length,
      at: (index: number) => entries[index - 11],
      term: (index: number) => (index === 0 ? undefined : 2),
    },
    progress: { applied: { index: 10 } },
    voteDelay: { remainingMs: leaseMs },
  } as never);
}

it("describes a follower with an empty log", () => {
  expect(factsOf({})).toEqual({
    self,
    role: "follower",
    term: 3,
    isVoteStored: true,
    isBoundByLease: false,
    stored: { term: 0, index: 0 },
    voters: [self, peer],
    witness: "w",
    pending: { count: 0, outvotesSelf: false },
    commit: 9,
    storedByBoth: { term: 0, index: 0 },
  });
  expect(factsOf({ witness: null }).witness).toBeUndefined();
  expect(factsOf({ status: { role: "pre-candidate" } }).role).toBe("follower");
});

it("knows whether a candidate's vote is stored, and whether a lease still runs", () => {
  const status = { role: "candidate" };
  expect(factsOf({ status })).toMatchObject({ role: "candidate", isVoteStored: false });
  expect(factsOf({ status, raft: { isOwnVoteStored: true } }).isVoteStored).toBe(true);
  expect(factsOf({ leaseMs: 1 }).isBoundByLease).toBe(true);
});

it("finds the last entry that both voters have stored, whatever a learner has", () => {
  const progress = [{ match: 9 }, { match: 7 }, { match: 1, isLearner: true }];
  const lastStored = { term: 3, index: 9 };
  expect(factsOf({ status: { role: "leader", progress }, raft: { lastStored } })).toMatchObject({
    stored: lastStored,
    storedByBoth: { term: 2, index: 7 },
  });
});

it.each<[MemberChange[], number, boolean]>([
  [[{ kind: "remove", id: peer }], 1, false],
  [[{ kind: "remove", id: self }], 1, true],
  [[{ kind: "add", record: record(true), learnersMax: 1 }], 0, false],
  [[{ kind: "add", record: record(false), learnersMax: 1 }], 1, true],
  [[{ kind: "update", record: record(false) }], 0, false],
  [
    [
      { kind: "witness", witness: undefined },
      { kind: "promote", id: third },
    ],
    2,
    true,
  ],
])("counts the unapplied changes of the quorum in %o", (changes, count, outvotesSelf) => {
  const entries = [{ kind: "normal" }, ...changes.map(entryOf)];
  expect(factsOf({ entries }).pending).toEqual({ count, outvotesSelf });
});

it("assumes the worst of entries that a snapshot replaces", () => {
  expect(factsOf({ entries: [undefined] }).pending).toEqual({ count: Number.POSITIVE_INFINITY, outvotesSelf: true });
});
