import {
  type LogIndex,
  type MemberId,
  silentLogger,
  type SnapshotSource,
  type Revision,
  type Term,
} from "@quorate/common";
import type { Backup } from "@quorate/mvcc";
import { emptyConfState, type Envelope, MemoryLog, type RaftInput } from "@quorate/raft";
import { SimulatedClock, SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { decodeSnapshotHeader } from "../../src/snapshot/snapshot-header.js";
import { SnapshotSender } from "../../src/snapshot/snapshot-sender.js";

const [one, two, three] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];
const confState = { ...emptyConfState, voters: [one, two, three] };
const asked = { index: 5 as LogIndex, term: 2 as Term, confState, data: new Uint8Array(0) };
const envelope = (to: MemberId, term = 7): Envelope => ({
  from: one,
  to,
  message: { kind: "snapshot", term: term as Term, snapshot: asked },
});

/** A sender over a store whose copies are of `copyBytes`, or cannot be made. */
function buildSender(options: { copyBytes?: number; isBroken?: boolean; isLive?: boolean } = {}) {
  const clock = new SimulatedClock();
  const log = new MemoryLog();
  const made: { index: number; isClosed: boolean }[] = [];
  const sent: { to: MemberId; source: SnapshotSource; done(isDelivered: boolean): void }[] = [];
  const pushed: RaftInput[] = [];
  const store = { applied: { index: 10 as LogIndex, term: 3 as Term } };
  const backup = async (): Promise<Backup> => {
    const copy = { index: store.applied.index, isClosed: false };
    made.push(copy);
    if (options.isBroken === true) throw new Error("no space");
    const sizeBytes = options.copyBytes ?? 1000;
    return {
      sizeBytes,
      applied: store.applied,
      revision: 1 as Revision,
      bucket: () => new Map(),
      async *chunks(bytes: number, fromByte = 0) {
        const chunk = new Uint8Array(bytes);
        for (let at = fromByte; at < sizeBytes; at += bytes) yield chunk.subarray(0, Math.min(bytes, sizeBytes - at));
      },
      close: () => {
        copy.isClosed = true;
      },
    };
  };
  const liveBackup = async () => ({ ...(await backup()), verified: Promise.resolve(), readBytes: 0 });
  const sender = new SnapshotSender(
    {
      state: { member: one, mvcc: store },
      copies: { backup, backupForPeer: options.isLive === true ? liveBackup : backup },
      log,
      raft: { term: 7 as Term, confState },
      inputQueue: { push: (input) => void pushed.push(input) },
    },
    {
      clock,
      random: new SimulatedRandom(1),
      logger: silentLogger,
      network: { sendSnapshot: (to, source, done) => void sent.push({ to, source, done }) },
    },
  );
  return { sender, clock, log, store, made, sent, pushed };
}

describe("sending a snapshot", () => {
  it("sends the current database with its own index and term, and reports the outcome to the core", async () => {
    const { sender, clock, sent, pushed, made } = buildSender();
    sender.send(envelope(two));
    await clock.advance(1);
    const header = decodeSnapshotHeader(sent[0]?.source.header as Uint8Array);
    expect(header?.message).toMatchObject({ term: 7, snapshot: { index: 10, term: 3, confState } });
    sent[0]?.done(true);
    expect(pushed).toEqual([{ kind: "snapshot-status", peer: two, isDelivered: true, index: 10 }]);
    expect(made).toEqual([{ index: 10, isClosed: false }]);
    await clock.advance(31_000);
    expect(made[0]?.isClosed).toBe(true);
  });

  it("closes a live backup with its last receiver, and still holds the log", async () => {
    const { sender, clock, sent, made } = buildSender({ isLive: true });
    for (const to of [two, three]) sender.send(envelope(to));
    await clock.advance(1);
    sent[0]?.done(true);
    expect(made).toEqual([{ index: 10, isClosed: false }]);
    sent[1]?.done(false);
    expect([made[0]?.isClosed, sender.pinnedIndex]).toEqual([true, 10]);
    sender.send(envelope(three));
    expect(made).toHaveLength(2);
  });

  it("shares a copy while the log has the entries after it, and retains those entries", async () => {
    const { sender, clock, log, store, made, sent } = buildSender();
    log.append(
      Array.from({ length: 30 }, (_, i) => ({
        index: (i + 1) as LogIndex,
        term: 3 as Term,
        kind: "normal",
        data: new Uint8Array(1),
      })),
    );
    sender.send(envelope(two));
    expect(sender.pinnedIndex).toBe(10);
    await clock.advance(1);
    store.applied = { index: 20 as LogIndex, term: 3 as Term };
    sender.send(envelope(three));
    await clock.advance(1);
    expect([made.length, sent.map(({ to }) => to)]).toEqual([1, [two, three]]);
    log.compact(15 as LogIndex);
    sender.send(envelope(two));
    await clock.advance(1);
    expect(made.map(({ index }) => index)).toEqual([10, 20]);
    expect(sender.pinnedIndex).toBe(10);
    for (const { done } of sent) done(false);
    await clock.advance(31_000);
    expect([sender.pinnedIndex, made.map(({ isClosed }) => isClosed)]).toEqual([undefined, [true, true]]);
  });

  it("does not try again at once to make a copy that could not be made", async () => {
    const { sender, clock, made, pushed } = buildSender({ isBroken: true });
    for (let i = 0; i < 40; i++) {
      sender.send(envelope(two));
      await clock.advance(100);
    }
    expect([made.length, pushed.length]).toEqual([1, 40]);
    expect(pushed[39]).toMatchObject({ isDelivered: false });
    await clock.advance(5000);
    sender.send(envelope(two));
    expect(made.length).toBe(2);
    await clock.advance(10_000);
  });

  it("sends none for a past term or after a stop, and limits concurrent transfers", async () => {
    const { sender, clock, sent, pushed } = buildSender();
    sender.send(envelope(two, 6));
    await clock.advance(1);
    expect([sent.length, pushed]).toEqual([0, [{ kind: "snapshot-status", peer: two, isDelivered: false }]]);
    for (let i = 0; i < 20; i++) sender.send(envelope(BigInt(i + 10) as MemberId));
    await clock.advance(1);
    expect([sent.length, pushed.length]).toEqual([16, 5]);
    sender.stop();
    for (const { done } of sent) done(false);
    sender.send(envelope(two));
    await clock.advance(40_000);
    expect([sent.length, pushed.length]).toEqual([16, 5]);
  });
});
