import type { LogIndex, Revision, Term } from "@quorate/common";
import { describe, expect, it, vi } from "vitest";
import type { BackendJob, BackendState } from "../../src/backend/jobs.js";
import { WriteBuffer } from "../../src/write-buffer/write-buffer.js";
import { Flusher, type FlushSettings } from "../../src/jobs/flusher.js";
import { noPreviousRecords } from "../../src/record/previous-record.js";
import { buildJobs, errorWith, follow, parent } from "./support.js";

const mib = 1 << 20;
const index = (value: number) => value as LogIndex;
const stateAt = (at: number) => ({
  applied: { index: index(at), term: 1 as Term },
  revision: 1 as Revision,
  compacted: undefined,
  lastRowId: 0,
});

function build(given: Partial<FlushSettings> = {}, opened = { appliedIndex: 0, isSynced: true }) {
  const jobs = buildJobs();
  const { parts, scheduler, size } = jobs;
  const limits = { headBytesMax: 100 * mib, flushBytes: 50 * mib, flushDelayMs: 250, checkpointBytes: 96 * mib };
  const settings = { ...limits, checkpointIntervalMs: undefined, writesBack: false, ...given };
  const writeBuffer = new WriteBuffer(stateAt(opened.appliedIndex), {
    ...settings,
    source: noPreviousRecords,
  });
  const [listener, holds] = [
    { flushed: vi.fn(), maintained: vi.fn(), localChanges: () => [] },
    { isCopying: false, isFileHeld: false },
  ];
  const checks = {
    wake: () => scheduler.dispatch(),
    isCopying: () => holds.isCopying,
    isFileHeld: () => holds.isFileHeld,
  };
  const state = { appliedIndex: opened.appliedIndex, appliedTerm: 1, lastRowId: 0 } as BackendState;
  const flusher = new Flusher({ ...parts, writeBuffer, settings, listener, ...checks }, state, opened.isSynced);
  jobs.urgent.mockImplementation(() => flusher.nextWork());
  const pump = (): string | undefined => {
    scheduler.dispatch();
    return jobs.job()?.kind;
  };
  /** Applies an entry that takes this much of the write buffer. */
  function apply(bytes = 200): string | undefined {
    writeBuffer.active.changeBucket({ bucket: "b", key: "", value: new Uint8Array(bytes - 200) });
    writeBuffer.active.state = stateAt(writeBuffer.active.state.applied.index + 1);
    return flusher.onApplied() ? pump() : undefined;
  }
  function logReaches(walBytes: number, kind: BackendJob["kind"] = "flush"): string | undefined {
    flusher.onSizeChanged({ ...size, walBytes }, kind);
    return pump();
  }
  return { ...jobs, flusher, head: writeBuffer, listener, holds, pump, apply, logReaches };
}

describe("a flush", () => {
  it("comes after 100 ms of quiet, after the longest delay, or at its size", () => {
    const { apply, after, finish } = build({ flushBytes: 1000 });
    expect([apply(), after(99), after(1), finish(), after(9000)]).toEqual([
      undefined,
      undefined,
      "flush",
      undefined,
      undefined,
    ]);
    expect([100, 100, 49, 1].map((ms, step) => (step === 0 && apply()) || apply() || after(ms)).indexOf("flush")).toBe(
      3,
    );
    expect([finish(), apply(999), apply(201), finish(), after(9000), apply(1000)]).toEqual([
      undefined,
      undefined,
      "flush",
      undefined,
      undefined,
      "flush",
    ]);
  });

  it("is traced and counted, and tried again after a full disk", () => {
    const { apply, after, finish, head, spans, values, flusher } = build();
    head.active.link(parent);
    apply();
    expect([after(100), finish(errorWith("SQLITE_FULL")), after(1000), finish({ workMs: 4 })]).toEqual([
      "flush",
      undefined,
      "flush",
      undefined,
    ]);
    const attributes = { "mvcc.revision": 1, "mvcc.changes": 0, "mvcc.run.bytes": 0 };
    expect(spans()).toMatchObject([
      { status: { code: 2 } },
      { name: "mvcc.flush", links: [{ context: parent }], attributes: { ...attributes, "mvcc.work_ms": 4 } },
    ]);
    expect([values["flush.duration"], flusher.flushed.index]).toEqual([[0.004], 1]);
  });

  it("goes on for those who wait for room until the buffer is half empty, and for one who waits until it is empty", () => {
    const { flusher, apply, pump, finish } = build({ headBytesMax: 800 });
    const [drained, empty] = [vi.fn(), vi.fn()];
    apply(400);
    flusher.onHeadDrained(drained);
    apply(399);
    expect([flusher.isHeadFull, drained.mock.calls.length]).toEqual([false, 1]);
    flusher.onHeadDrained(drained);
    flusher.onWriteBufferEmpty(empty);
    expect(pump()).toBe("flush");
    apply(401);
    expect([flusher.isHeadFull, finish(), drained.mock.calls.length, empty.mock.calls]).toEqual([true, "flush", 1, []]);
    apply();
    expect([finish(), drained.mock.calls.length, finish(), empty.mock.calls.length]).toEqual([
      "flush",
      2,
      undefined,
      1,
    ]);
    expect([apply(800), flusher.isHeadFull, pump()]).toEqual([undefined, true, undefined]);
  });

  it("settles only the waiters that it covers, and a failure rejects the others", async () => {
    const { flusher, apply, pump, finish, after } = build();
    apply();
    const waiters = [
      flusher.whenFlushed(index(1)),
      flusher.whenFlushed(index(2)),
      flusher.whenDurable(index(0)),
      flusher.whenDurable(index(2)),
    ].map(follow);
    pump();
    apply();
    finish();
    const error = new Error("failed");
    flusher.fail(error);
    expect(await Promise.all(waiters.map((outcome) => outcome()))).toEqual([undefined, error, undefined, error]);
    finish();
    apply();
    flusher.stop();
    expect(after(9000)).toBeUndefined();
  });
});

describe("a checkpoint", () => {
  it.each([
    [7, false, "checkpoint", 0],
    [7, true, undefined, 7],
    [0, false, undefined, 0],
  ])("after a start at entry %i (synced: %s) is %s", (appliedIndex, isSynced, kind, durable) => {
    const { pump, flusher } = build({}, { appliedIndex, isSynced });
    expect([pump(), flusher.durable.index]).toEqual([kind, durable]);
  });

  it.each([
    ["flush", 96 * mib, []],
    ["compact", 8 * mib, [[3]]],
    ["convert", 8 * mib, [[3]]],
  ] as const)("follows a %s at a log of %i bytes", (kind, bytes, rests) => {
    const { logReaches, finish, listener, flusher, pump } = build();
    expect([logReaches(bytes - 1, kind), logReaches(bytes, kind), finish({ isComplete: true, workMs: 3 })]).toEqual([
      undefined,
      "checkpoint",
      undefined,
    ]);
    flusher.onLogFull();
    expect([pump(), finish({ isComplete: true }), listener.maintained.mock.calls]).toEqual([
      "checkpoint",
      undefined,
      rests,
    ]);
  });

  it("that is required waits for a held file, and is repeated until it is complete", () => {
    const { flusher, holds, pump, finish, after, spans } = build();
    holds.isFileHeld = true;
    flusher.onLogFull();
    expect(pump()).toBeUndefined();
    holds.isFileHeld = false;
    expect([pump(), finish(), after(49), after(1)]).toEqual(["checkpoint", undefined, undefined, "checkpoint"]);
    expect([finish(errorWith("SQLITE_FULL")), after(1000), finish({ isComplete: true }), after(9000)]).toEqual([
      undefined,
      "checkpoint",
      undefined,
      undefined,
    ]);
    expect(spans().map(({ name, status }) => `${name} ${status.code}`)).toEqual(
      [0, 2, 0].map((code) => `mvcc.checkpoint ${code}`),
    );
  });

  it("that is periodic takes what is buffered along, and waits a whole interval after a copy or a failure", () => {
    const { apply, after, finish, holds, flusher } = build({ checkpointIntervalMs: 3000, flushDelayMs: 5000 });
    const complete = { isComplete: true };
    apply();
    expect([after(100), finish(), after(0), finish(complete), flusher.durable.index]).toEqual([
      "flush",
      undefined,
      "checkpoint",
      undefined,
      1,
    ]);
    after(1500);
    apply();
    holds.isCopying = true;
    expect([after(4999), after(1), finish()]).toEqual([undefined, "flush", undefined]);
    holds.isCopying = false;
    expect(after(2499)).toBeUndefined();
    apply();
    expect([after(1), finish(), finish(), after(2999), after(1)]).toEqual([
      "flush",
      "checkpoint",
      undefined,
      undefined,
      "checkpoint",
    ]);
    expect([finish(errorWith("SQLITE_FULL")), after(2999), after(1), finish(complete), after(9000)]).toEqual([
      undefined,
      undefined,
      "checkpoint",
      undefined,
      undefined,
    ]);
    flusher.stop();
    flusher.onWrittenDirectly(stateAt(4).applied, 0);
    expect([after(9000), flusher.flushed.index]).toEqual([undefined, 4]);
  });

  it("of a paced store is preceded by write-backs from 2 MiB of log and 256 KiB of pages on", () => {
    const { logReaches, finish, flusher, job, values } = build({ writesBack: true });
    const complete = { isComplete: true, workMs: 2 };
    const checkpointAt = (bytes: number) => {
      flusher.onLogFull();
      return logReaches(bytes);
    };
    expect([logReaches(2 * mib - 1), logReaches(2 * mib), job(), finish({ workMs: 9 })]).toEqual([
      undefined,
      "write-back",
      { kind: "write-back", isBeforeCheckpoint: false },
      undefined,
    ]);
    expect([logReaches(4 * mib - 1), checkpointAt(3 * mib), finish({ workMs: 5 }), finish(complete)]).toEqual([
      undefined,
      "write-back",
      "checkpoint",
      undefined,
    ]);
    expect([checkpointAt(3.25 * mib - 1), finish(complete), logReaches(0)]).toEqual([
      "checkpoint",
      undefined,
      undefined,
    ]);
    expect([checkpointAt(mib / 4), finish(errorWith("SQLITE_FULL")), finish(complete)]).toEqual([
      "write-back",
      "checkpoint",
      undefined,
    ]);
    expect([values["checkpoint.duration"], logReaches(2.25 * mib)]).toEqual([[0.007, 0.002, 0.002], "write-back"]);
  });
});
