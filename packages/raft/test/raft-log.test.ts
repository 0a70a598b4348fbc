import { expect, it } from "vitest";
import { entriesBytes } from "../src/entry.js";
import { MemoryLog } from "../src/memory-log.js";
import { RaftLog } from "../src/raft-log.js";
import { at, buildConfState, buildEntries, bytes, term } from "./support/small-cluster.js";

it("keeps a slice of stored and unstable entries within its byte limit, but returns at least one", () => {
  const entries = buildEntries([1, 1, 1, 1, 1, 1]);
  const stored = new MemoryLog({ entries: entries.slice(0, 3) });
  const log = new RaftLog(stored, { applyingBytesMax: 1000, mayApplyUnstable: true });
  log.append(entries.slice(3));
  for (let bytesMax = 0; bytesMax <= entriesBytes(entries); bytesMax++) {
    const fitting = entries.filter((_, last) => last === 0 || entriesBytes(entries.slice(0, last + 1)) <= bytesMax);
    expect(log.slice(at(1), at(7), bytesMax)).toEqual(fitting);
  }
});

/** Three stored entries of term 1, and three of term 2 that have been handed out for storage. */
function buildLog(applyingBytesMax = 1000) {
  const entries = buildEntries([1, 1, 1, 2, 2, 2]);
  const log = new RaftLog(new MemoryLog({ entries: entries.slice(0, 3) }), {
    applyingBytesMax,
    mayApplyUnstable: true,
  });
  log.append(entries.slice(3));
  log.unstable.accept();
  return { log, entries };
}

it("returns every slice of stored and unstable entries", () => {
  const { log, entries } = buildLog();
  for (const bytesMax of [1000, Number.POSITIVE_INFINITY])
    for (let from = 1; from <= 7; from++)
      for (let end = from; end <= 7; end++)
        expect(log.slice(at(from), at(end), bytesMax)).toEqual(entries.slice(from - 1, end - 1));
});

it.each([2, 4, 5, 6])("hands out and sends the entries that replace those from index %i on", (from) => {
  const { log, entries } = buildLog();
  const replacing = buildEntries([3, 3, 3, 3, 3, 3]).slice(from - 1);
  log.entriesToSend(at(1), 1000);
  log.append([]);
  log.append(replacing);
  log.unstable.confirm({ index: at(6), term: term(2) });
  expect(log.unstable.nextEntries()).toEqual(replacing);
  expect(log.entriesToSend(at(1), 1000)).toEqual([...entries.slice(0, from - 1), ...replacing]);
  log.unstable.confirm({ index: at(6), term: term(3) });
  expect([log.unstable.hasNextEntries, log.unstable.nextEntries()]).toEqual([false, []]);
});

it("shows a received snapshot in the place of the stored entries, until exactly that one is stored", () => {
  const { log } = buildLog();
  for (const index of [8, 9]) {
    const snapshot = { index: at(index), term: term(4), confState: buildConfState(), data: bytes("") };
    log.restore(snapshot);
    expect(log.unstable.nextSnapshot).toBe(snapshot);
    log.unstable.accept();
    log.unstable.confirmSnapshot(at(index - 1));
    expect([log.unstable.nextSnapshot, log.snapshotToSend()]).toEqual([undefined, snapshot]);
    expect(log).toMatchObject({ firstIndex: index + 1, lastIndex: index, committed: index, hasEntriesToApply: false });
    expect([3, index, index + 1].map((one) => log.term(at(one)))).toEqual([undefined, 4, undefined]);
    expect(log.findConflict(at(index), term(3))).toEqual({ index: index - 1, term: undefined });
  }
});

it("finds no agreement with a log whose terms are all lower", () => {
  expect(buildLog().log.findConflict(at(6), term(0))).toEqual({ index: 0, term: undefined });
});

it.each([38, 45])("hands out no more entries while %i bytes of them are not applied", (applyingBytesMax) => {
  const { log } = buildLog(applyingBytesMax);
  const handOut = () => {
    const entries = log.entriesToApply();
    log.acceptApplying(entries);
    return entries.map(({ index }) => index);
  };
  // Each entry has 19 bytes, of which 3 are its payload.
  log.commitTo(at(1));
  expect(handOut()).toEqual([1]);
  log.commitTo(at(applyingBytesMax === 38 ? 2 : 6));
  expect(handOut()).toEqual([2]);
  log.commitTo(at(6));
  expect(handOut()).toEqual([]);
  expect([log.confirmApplied(at(0)), log.hasEntriesToApply]).toEqual([0, applyingBytesMax > 38]);
  expect([log.confirmApplied(at(1)), handOut()]).toEqual([3, [3]]);
  expect([log.confirmApplied(at(3)), handOut()]).toEqual([6, [4, 5]]);
});
