import { setImmediate as settle } from "node:timers/promises";
import { describe, expect, it } from "vitest";
import { SnapshotCopies, type SnapshotFormat } from "../../src/maintenance/snapshot-copies.js";

/** Over a store whose copies are finished by the test. */
function open(limitMiB: number) {
  const begun: { kind: string; finish(): void; fail(error: unknown): void }[] = [];
  const make = (kind: string) => () => {
    const { promise, resolve, reject } = Promise.withResolvers<never>();
    begun.push({ kind, finish: () => resolve({ sizeBytes: 1, close() {} } as never), fail: reject });
    return promise;
  };
  const mvcc = { stream: make("stream"), copy: make("copy"), backup: make("backup") };
  const copies = new SnapshotCopies({ state: { mvcc } }, { memory: { limitBytes: limitMiB * 2 ** 20 } });
  const ask = (format: SnapshotFormat = "etcd", signal = new AbortController().signal) => copies.open(format, signal);
  const kinds = () => settle().then(() => begun.map(({ kind }) => kind).join());
  return { copies, begun, ask, kinds };
}

describe("copies for clients' snapshots", () => {
  it.each([
    [192, "stream,copy"],
    [512, "stream,stream,copy"],
    [65_536, "stream,stream,stream,stream,copy"],
  ])("are streamed only a few at a time at %i MiB, however many are asked for", async (limitMiB, expected) => {
    const { ask, kinds } = open(limitMiB);
    for (let i = 0; i < 10; i++) ask();
    expect((await kinds()).replace(/(,copy)+$/, ",copy")).toBe(expected);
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
