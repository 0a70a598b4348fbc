import { expect, it } from "vitest";
import { type PeerHistory, predates } from "../../src/features/maintenance/origin-claim.js";
import { answerOf, type Question } from "../../src/start/ask-peers.js";

const claim = { kind: "log", isFresh: false, started: ["1", "2"] } as const;
const peer: PeerHistory = { cluster: "c", claim, members: ["1", "2"], lastIndex: 30, openedIndex: 10, uptimeMs: 100 };
const outdated = { reason: "", acknowledged: 20, foundAtMs: 1000 };
const question: Question = {
  member: "1",
  cluster: "c",
  members: ["1", "2"],
  isFresh: false,
  outdated,
  origin: () => claim,
};

it.each<[string, Partial<PeerHistory>, string]>([
  ["has restarted without it", {}, "no"],
  ["has restarted with it", { openedIndex: 20 }, "yes"],
  ["has run all the time", { uptimeMs: 5000 }, "yes"],
  ["lists a newer member", { members: ["1", "2", "3"] }, "yes"],
  ["has an empty volume", { claim: { kind: "log", isFresh: true } }, "unknown"],
  ["was bootstrapped again", { claim: { ...claim, started: ["2"], unstarted: ["1"] } }, "unknown"],
  ["belongs to another cluster", { cluster: "d" }, "unknown"],
])("finds out whether a lost entry is remembered by a peer that %s", (_, changes, answer) => {
  expect(answerOf({ ...peer, ...changes }, question, 2000)).toBe(answer);
});

it("does not take a peer that replays its log for one of the same cluster", () => {
  const answers = [undefined, ["1"], []].map((unstarted) =>
    predates(1n, claim, { ...claim, generation: "a", started: ["2"], unstarted }),
  );
  expect(answers).toEqual(["unknown", "yes", "no"]);
});
