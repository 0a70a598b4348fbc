import { EntryField, encodeEntry } from "@quorate/state-machine";
import { SimulatedClock } from "@quorate/testkit";
import { expect, it } from "vitest";
import { type ClientProposal, ForwardedProposals } from "../../src/propose/forwarded-proposals.js";

/** A follower has sent a request in term 1, which it checked without a read index. */
function sendChecked() {
  const data = encodeEntry(EntryField.leaseGrant, new Uint8Array(0), { proposer: 1, serial: 9 });
  const proposal = { kind: "propose", data, proposalId: 9, checkedAt: { term: 1, index: 5 } } as ClientProposal;
  const attempts: string[] = [];
  const attempt = (name: string) => () => {
    proposal.checkedAt = undefined;
    attempts.push(name);
  };
  const parts = {
    raft: { id: 2n, term: 1, isLeader: false },
    policy: { isMigrating: false },
    lost: attempt("lost"),
    proposeAgain: attempt("proposed again"),
    checkAgain: attempt("checked again"),
  };
  const forwarded = new ForwardedProposals(parts as never, { raft: {} } as never, { clock: new SimulatedClock() });
  forwarded.register(proposal);
  expect(forwarded.bindChecked(proposal, { to: 1n, parts: [] } as never)).toBe(true);
  const events = {
    return: () => forwarded.returned({ kind: "propose", entries: [{ kind: "normal", data }] }),
    "later term": () => forwarded.applied(2 as never),
    "unsent frame": () => forwarded.markUnsent(proposal),
  };
  return { events, attempts };
}

it.each([
  ["return", "return", ["checked again"]],
  ["return", "later term", ["checked again"]],
  ["later term", "return", ["proposed again"]],
  // It waits among the held proposals, which begin its next attempt.
  ["unsent frame", "later term", []],
] as const)("begins no second attempt after a %s and then a %s", (first, second, expected) => {
  const { events, attempts } = sendChecked();
  events[first]();
  events[second]();
  expect(attempts).toEqual(expected);
});
