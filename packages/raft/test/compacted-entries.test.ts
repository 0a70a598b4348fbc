import { expect, it } from "vitest";
import { type CompactedEntries, MemoryLog } from "../src/index.js";
import { at, buildEntries, drain, id, messagesOf, term } from "./support/small-cluster.js";
import { accept, buildLeader, receive } from "./support/test-leader.js";

const terms = [1, 1, 2, 2, 2];
const disk = new MemoryLog({ entries: buildEntries(terms) });

/** A leader that has compacted five entries, and has just learnt that member 3 has four entries of term 1. */
function buildCompacted(entries: CompactedEntries["entries"]) {
  const leader = buildLeader(terms, { messageBytesMax: 40 });
  accept(leader, 2, 6);
  drain(leader);
  leader.log.compact(at(5));
  leader.node.useCompactedEntries({ term: (index) => disk.term(index), entries });
  const rejection = { hint: at(4), hintTerm: term(1) };
  receive(leader, 3, { kind: "append-response", term: term(3), index: at(5), rejection });
  return leader;
}

it("sends compacted entries from where the logs agree, once they are loaded", () => {
  const requests: unknown[] = [];
  const leader = buildCompacted((member, from, maxBytes) =>
    requests.push([member, from, maxBytes]) === 1 ? "loading" : disk.entries(from, at(6), maxBytes),
  );
  leader.node.step({ kind: "entries-loaded", peer: id(9) });
  expect(drain(leader)).toEqual([]);
  leader.node.step({ kind: "entries-loaded", peer: id(3) });
  expect(messagesOf(drain(leader))).toMatchObject([
    { kind: "append", previous: { index: 2, term: 1 }, entries: [{ index: 3 }, { index: 4 }] },
  ]);
  expect(requests).toEqual(Array(2).fill([3n, 3, 40]));
  expect(leader.events.at(-1)).toEqual({ kind: "append-rejected", term: 3, peer: 3n, rejected: 5, hint: 2 });
});

it("ignores loaded entries after it has lost the leadership", () => {
  const leader = buildCompacted(() => "loading");
  leader.node.step({ kind: "step-down" });
  leader.node.step({ kind: "entries-loaded", peer: id(3) });
  expect(drain(leader)).toEqual([]);
});

it.each([
  [{ isDelivered: true }, 7],
  [{ isDelivered: true, index: at(5) }, 6],
  [{ isDelivered: false, index: at(5) }, 1],
])("sends a snapshot if the driver has no entries, and after the status %j probes at %i", (status, next) => {
  const leader = buildCompacted(() => undefined);
  const progress = () => leader.node.status().progress;
  expect(messagesOf(drain(leader))).toMatchObject([{ kind: "snapshot", snapshot: { index: 6 } }]);
  const before = progress();
  for (const peer of [id(2), id(9)]) leader.node.step({ kind: "snapshot-status", peer, ...status });
  for (const peer of [id(3), id(9)]) leader.node.step({ kind: "unreachable", peer });
  expect(progress()).toEqual(before);
  leader.node.step({ kind: "snapshot-status", peer: id(3), ...status });
  expect(progress()[2]).toMatchObject({ state: "probe", isPaused: true, next });
  expect(leader.node.takeReady()?.events).toEqual([{ kind: "peer-changed", term: 3, peer: 3n, state: "probe" }]);
});

it.each([
  [4, "snapshot"],
  [5, "replicate"],
])("takes a member that acknowledges entry %i during its snapshot to the state %s", (index, state) => {
  const leader = buildCompacted(() => undefined);
  accept(leader, 3, index);
  expect(leader.node.status().progress[2]).toMatchObject({ state, match: index, next: 7 });
});
