import { setImmediate as settle } from "node:timers/promises";
import { silentLogger } from "@quorate/common";
import { SimulatedClock } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { CopyGate } from "../../../src/core/snapshot/copy-gate.js";
import { SnapshotCopies, type SnapshotFormat } from "../../../src/features/maintenance/snapshot-copies.js";

/** Over a store whose copies are finished by the test. */
function open(limitMiB: number) {
  const begun: { kind: string; finish(): void; fail(error: unknown): void }[] = [];
  const make = (kind: string) => () => {
    const { promise, resolve, reject } = Promise.withResolvers<never>();
    begun.push({ kind, finish: () => resolve({ sizeBytes: 1, close() {} } as never), fail: reject });
    return promise;
  };
  const mvcc = { stream: make("stream"), copy: make("copy"), backup: make("backup"), liveBackup: make("live") };
  const sizes = { size: () => ({ totalBytes: 1, inUseBytes: 1 }), headBytes: () => 0, uncompressedBytes: () => 1 };
  const state = { mvcc: { ...mvcc, ...sizes } };
  const gate = new CopyGate({ state }, { databasePath: "db" }, { clock: new SimulatedClock(), logger: silentLogger });
  const copies = new SnapshotCopies({ state, copies: gate }, { memory: { limitBytes: limitMiB * 2 ** 20 } });
  const ask = (format: SnapshotFormat = "etcd", signal = new AbortController().signal) => copies.open(format, signal);
  const kinds = () => settle().then(() => begun.map(({ kind }) => kind).join());
  return { copies, begun, ask, kinds };
}

describe("copies for clients' snapshots", () => {
  it.each([
    [192, "stream,copy"],
    [512, "stream,stream,copy"],
    [65_536, "stream,stream,stream,stream,copy"],
  ])("take few threads at %i MiB, however many are asked for", async (limitMiB, expected) => {
    const { ask, kinds } = open(limitMiB);
    for (let i = 0; i < 10; i++) ask();
    expect(await kinds()).toBe(expected);
  });

  it("are written one after the other, also after a failure or a cancellation", async () => {
    const { begun, ask, kinds } = open(192);
    const leaving = new AbortController();
    const [failing, cancelled] = [ask("sqlite"), ask("sqlite", leaving.signal)];
    ask();
    ask();
    ask("sqlite");
    leaving.abort(new Error("gone"));
    await expect(cancelled).rejects.toThrow("gone");
    expect(await kinds()).toBe("stream,backup");
    begun[1]?.fail(new Error("no space"));
    await expect(failing).rejects.toThrow("no space");
    expect(await kinds()).toBe("stream,backup,copy");
    begun[2]?.finish();
    expect(await kinds()).toBe("stream,backup,copy,backup");
  });

  it("are streamed again when a stream has failed or has been closed", async () => {
    const { begun, ask, kinds } = open(192);
    const failing = ask();
    begun[0]?.fail(new Error("corrupt"));
    await expect(failing).rejects.toThrow("corrupt");
    const second = ask();
    begun[1]?.finish();
    const copy = await second;
    copy.close();
    copy.close();
    ask();
    ask();
    expect(await kinds()).toBe("stream,stream,stream,copy");
  });

  it("are full when 64 wait", () => {
    const { copies, ask } = open(192);
    for (let i = 0; i < 64; i++) ask("sqlite");
    expect(copies.isFull).toBe(false);
    ask("sqlite");
    expect(copies.isFull).toBe(true);
  });
});
