import { describe, expect, it } from "vitest";
import { Inflights } from "../src/inflights.js";
import { Progress } from "../src/progress.js";
import { at } from "./support/small-cluster.js";

/** A member that is known to have entry 3, and is being probed after entry 9. */
const probed = () => new Progress({ match: at(3), next: at(10), isActive: true }, { messagesMax: 2, bytesMax: 100 });
const send = (progress: Progress, entries: number, commit = 0) =>
  progress.recordSentAppend({ entries, bytes: entries, commit: at(commit) });

/** That member, with entries 4 to 8 on their way. */
function streamed(): Progress {
  const progress = probed();
  progress.becomeReplicate();
  send(progress, 5, 8);
  return progress;
}

describe("Progress", () => {
  it("starts without a pause, which only a probe with entries or its repetition begins", () => {
    const progress = probed();
    expect(progress).toMatchObject({ state: "probe", isPaused: false, isProbeInFlight: false });
    send(progress, 0);
    expect(progress).toMatchObject({ isPaused: false, isProbeInFlight: false });
    send(progress, 1);
    expect(progress).toMatchObject({ next: 10, isPaused: true, isProbeInFlight: true });
    progress.resume();
    send(progress, 0);
    expect(progress.isPaused).toBe(true);
  });

  it.each([
    [3, false, 3, 10],
    [4, true, 4, 10],
    [10, true, 10, 11],
    [12, true, 12, 13],
  ])("takes an acknowledgement of %i as new: %s", (index, isNew, match, next) => {
    const progress = probed();
    progress.pause();
    expect(progress.acknowledge(at(index))).toBe(isNew);
    expect(progress).toMatchObject({ match, next, isPaused: !isNew });
  });

  it.each([
    [8, 5, false, 10],
    [9, 5, true, 6],
    [9, 20, true, 9],
    [9, 1, true, 4],
  ])("while probing, takes a rejection of %i with the hint %i as new: %s", (rejected, hint, isNew, next) => {
    const progress = probed();
    send(progress, 1, 9);
    expect(progress.maybeDecrementTo(at(rejected), at(hint))).toBe(isNew);
    expect(progress).toMatchObject({ next, sentCommit: next - 1, isPaused: !isNew, isProbeInFlight: !isNew });
  });

  it.each([
    [3, false, 9],
    [4, true, 4],
  ])("while streaming, takes a rejection of %i as new: %s", (rejected, isNew, next) => {
    const progress = streamed();
    expect(progress.maybeDecrementTo(at(rejected), at(1))).toBe(isNew);
    expect(progress).toMatchObject({ next, sentCommit: next - 1 });
  });

  it("counts only appends with entries as in flight, and forgets them when it probes again", () => {
    const progress = streamed();
    send(progress, 0, 8);
    progress.inflights.freeUpTo(at(7));
    expect(progress).toMatchObject({ isPaused: false, inflights: { count: 1 } });
    send(progress, 1, 2);
    expect(progress).toMatchObject({ isPaused: true, next: 10 });
    progress.becomeProbe();
    expect(progress).toMatchObject({ isPaused: false, next: 4, sentCommit: 2, inflights: { count: 0 } });
  });

  it("takes a commit index as news only if it is higher and covers more of what was sent", () => {
    const progress = streamed();
    expect(progress.canBumpCommit(at(9))).toBe(false);
    progress.recordSentHeartbeat(at(7));
    expect([7, 8].map((commit) => progress.canBumpCommit(at(commit)))).toEqual([false, true]);
    progress.becomeProbe();
    expect(progress.sentCommit).toBe(3);
  });

  it.each([
    [false, 21],
    [true, 4],
  ])("after a snapshot that was lost: %s, probes at %i", (isLost, next) => {
    const progress = probed();
    send(progress, 1);
    progress.becomeSnapshot(at(20));
    expect(progress).toMatchObject({ isPaused: true, next: 21, pendingSnapshot: 20, isProbeInFlight: false });
    if (isLost) progress.forgetSnapshot();
    progress.becomeProbe();
    expect(progress).toMatchObject({ state: "probe", next, sentCommit: next - 1, pendingSnapshot: undefined });
  });
});

describe("Inflights", () => {
  it("is full at exactly its byte limit, however many appends have passed", () => {
    const inflights = new Inflights({ messagesMax: 100, bytesMax: 30 });
    for (const last of [1, 2]) inflights.add(at(last), 10);
    for (let last = 3; last < 200; last++) {
      inflights.add(at(last), 10);
      expect([inflights.count, inflights.isFull]).toEqual([3, true]);
      inflights.freeUpTo(at(last - 2));
      expect([inflights.count, inflights.isFull]).toEqual([2, false]);
    }
    inflights.clear();
    inflights.add(at(1), 29);
    expect([inflights.count, inflights.isFull]).toEqual([1, false]);
  });
});
