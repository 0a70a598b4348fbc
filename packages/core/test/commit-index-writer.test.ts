import type { LogIndex, Term } from "@quorate/common";
import { decodeHardState, type HardState } from "@quorate/raft";
import { SimulatedClock } from "@quorate/testkit";
import type { WalBatch } from "@quorate/wal";
import { describe, expect, it } from "vitest";
import { CommitIndexWriter } from "../src/commit-index-writer.js";

const state = (commit: number): HardState => ({ term: 1 as Term, vote: undefined, commit: commit as LogIndex });

function buildRecord() {
  const written: number[] = [];
  const clock = new SimulatedClock();
  const append = ({ state: bytes, entries, mustSync }: WalBatch): void => {
    expect([entries, mustSync]).toEqual([[], false]);
    written.push(decodeHardState(bytes as Uint8Array).commit);
  };
  return { record: new CommitIndexWriter({ append }, { clock }), written, clock };
}

describe("CommitIndexWriter", () => {
  it("writes the last commit index alone when no entry comes", async () => {
    const { record, written, clock } = buildRecord();
    for (const commit of [5, 6, 7]) record.postpone(state(commit));
    await clock.advance(199);
    expect(written).toEqual([]);
    await clock.advance(1);
    expect(written).toEqual([7]);
    await clock.advance(1000);
    expect(written).toEqual([7]);
  });

  it("writes nothing more once an entry's write has included the commit index", async () => {
    const { record, written, clock } = buildRecord();
    record.postpone(state(5));
    expect(record.takePending(undefined)).toEqual(state(5));
    record.postpone(state(6));
    expect(record.takePending(state(7))).toEqual(state(7));
    expect(record.takePending(undefined)).toBeUndefined();
    await clock.advance(1000);
    expect(written).toEqual([]);
  });

  it("writes a pending commit index when the member stops, and nothing after that", async () => {
    const { record, written, clock } = buildRecord();
    record.postpone(state(5));
    record.stop();
    record.postpone(state(6));
    await clock.advance(1000);
    expect(written).toEqual([5]);
  });

  it("makes no separate write while entries keep arriving, and writes the last index after its delay", async () => {
    const { record, written, clock } = buildRecord();
    for (let commit = 1; commit <= 30; commit++) {
      record.takePending(undefined);
      record.postpone(state(commit));
      await clock.advance(40);
    }
    await clock.advance(159);
    expect(written).toEqual([]);
    await clock.advance(1);
    expect(written).toEqual([30]);
  });
});

it("waits longer without peers, and syncs a change of members at once", async () => {
  const clock = new SimulatedClock();
  const synced: unknown[] = [];
  const record = new CommitIndexWriter({ append: ({ mustSync }) => void synced.push(mustSync) }, { clock });
  record.postpone(state(5), { isAlone: true });
  await clock.advance(499);
  expect(synced).toEqual([]);
  await clock.advance(1);
  record.postpone(state(6));
  record.sync();
  expect(synced).toEqual([false, true]);
});
