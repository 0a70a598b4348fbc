import { actsAlone, type ClaimFacts } from "../../../src/witness/claims.js";
import type { Bounds, Breach } from "./model.js";
import { idOf } from "./world.js";

const plain = { terms: 2, writes: 1 };
const longer = { terms: 3, writes: 0 };
const detailed = { terms: 2, writes: 0, hasDetails: true };
const restores = { ...plain, restores: true };
const noChanges = { count: 0, outvotesSelf: false };
const told = (wrong: (facts: ClaimFacts) => Partial<ClaimFacts>): Breach => ({
  facts: (facts) => ({ ...facts, ...wrong(facts) }),
});

const aloneDespiteChanges: Breach = {
  actsAlone: ({ claims }, facts) => actsAlone(claims, { ...facts, pending: noChanges }),
};

/** Breaches of the conditions, and the bounds within which each does harm. */
export const breaches: Readonly<Record<string, readonly [Bounds, Breach]>> = {
  "a member claims although the record does not name it": [
    plain,
    { record: (latest, { self }) => ({ ...latest, members: [self] }) },
  ],
  "a member claims although the record has a later term": [
    restores,
    { record: (latest, _, goal) => (goal === "claim" ? { ...latest, term: 0 } : latest) },
  ],
  "a member claims although the record has a later position": [
    restores,
    { record: (latest) => ({ ...latest, position: { term: 0, index: 0 } }) },
  ],
  "a follower does not wait for the leader's lease": [detailed, told(() => ({ isBoundByLease: false }))],
  "a follower does not store its new term": [detailed, told(() => ({ isVoteStored: true }))],
  "a claim outlasts its term": [
    longer,
    { actsAlone: ({ claims, role }) => claims.stage === "alone" && role !== "follower" },
  ],
  "a leader acts alone again without a new record": [
    plain,
    {
      actsAlone: ({ role, claims }, { self }, { latest }) =>
        role === "leader" && claims.stage === "together" && latest.V?.members.join() === `${self}`,
    },
  ],
  "a leader acts alone while it releases": [
    plain,
    {
      actsAlone: ({ role, claims }) =>
        role === "leader" && claims.stage === "creating" && claims.record.members.length === 2,
    },
  ],
  "a leader releases before the peer has all committed entries": [plain, told(() => ({ commit: 0 }))],
  "a leader releases before the peer has an entry of its term": [
    { terms: 3, writes: 1, hasPromptWitness: true },
    told(({ storedByBoth, term }) => ({ storedByBoth: { ...storedByBoth, term } })),
  ],
  "a deposed leader releases": [
    plain,
    { record: (latest, _, goal) => (goal === "release" ? { ...latest, term: 0 } : latest) },
  ],
  "the peer's disk counts for a leader that acts alone": [{ ...detailed, writes: 1 }, { countsPeerDisk: true }],
  "the store overwrites a record": [plain, { storeOverwrites: true }],
  "a follower claims with a pending change of the witness": [
    { terms: 2, writes: 0, changes: ["-V", "+W"], hasPromptWitness: true },
    { ...told(({ role }) => (role === "leader" ? {} : { pending: noChanges })), ...aloneDespiteChanges },
  ],
  "a follower claims with a pending change of the voters": [
    { terms: 2, writes: 1, changes: ["-B"], hasPromptWitness: true },
    told(({ role }) => (role === "leader" ? {} : { pending: noChanges })),
  ],
  "a leader acts alone while its own removal is pending": [
    { terms: 2, writes: 1, changes: ["-A"], hasPromptWitness: true },
    aloneDespiteChanges,
  ],
  "a leader claims with several pending changes": [
    { terms: 3, writes: 0, changes: ["-V", "+W"], hasPromptWitness: true },
    { ...told(({ role }) => (role === "leader" ? { pending: noChanges } : {})), ...aloneDespiteChanges },
  ],
  "a leader acts alone while a third voter is pending": [
    { terms: 2, writes: 1, changes: ["+C"], hasPromptWitness: true },
    aloneDespiteChanges,
  ],
  "the witness is removed without a record that names nobody": [
    { terms: 2, writes: 0, changes: ["-V"], restores: true },
    { record: (latest) => (latest.members.length === 0 ? { ...latest, members: [idOf("A"), idOf("B")] } : latest) },
  ],
};
