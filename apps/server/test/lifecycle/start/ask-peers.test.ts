import { type OriginStatement, type PeerHistory, predatesPeerCluster } from "@quorate/core/origin";
import { expect, it } from "vitest";
import { verdictOf, type LocalEvidence } from "../../../src/lifecycle/start/ask-peers.js";

const claim = { kind: "log", isFresh: false, started: ["1", "2"] } as const;
const peer: PeerHistory = { cluster: "c", claim, members: ["1", "2"], lastIndex: 30, openedIndex: 10, uptimeMs: 100 };
const outdated = { reason: "", acknowledged: 20, foundAtMs: 1000 };
const request: LocalEvidence = {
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
])("finds out whether a lost entry is remembered by a peer that %s", (_, changes, response) => {
  expect(verdictOf({ ...peer, ...changes }, request, 2000)).toBe(response);
});

it.each<[string, Partial<OriginStatement>, string]>([
  ["waits for it in a new cluster", { generation: "a", started: ["2"], unstarted: ["1"] }, "yes"],
  ["replays its log", { generation: "a", started: ["2"] }, "unknown"],
  ["replays its first entries", { started: [] }, "unknown"],
  ["has a leader, and has applied no request", { started: [], unstarted: ["1", "2", "3"] }, "unknown"],
  ["has not published its own URLs", { generation: "a", started: ["3"], unstarted: ["1", "2"] }, "unknown"],
  ["has never had a leader", { isFresh: true, started: [], unstarted: ["1", "2"] }, "no"],
  ["is joining", { generation: "a", started: ["3"], unstarted: [] }, "no"],
  ["was stopped while it joined the same cluster", { started: ["3"], unstarted: ["1", "2"] }, "no"],
  ["lags in the same cluster", { started: ["2"], unstarted: ["1"] }, "no"],
  ["runs version 0.3.0", { isFresh: undefined, started: ["2"] }, "no"],
])("finds out whether a member without a generation predates a peer that %s", (_, changes, response) => {
  expect(predatesPeerCluster(1n, claim, 2n, { ...claim, ...changes })).toBe(response);
});
