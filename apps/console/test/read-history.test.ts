import { describe, expect, it } from "vitest";
import { readBeforeCreation, readPast } from "../src/keys/read-history.js";
import { RejectionError } from "../src/member/gateway.js";
import type { WatchResponse, WireEvent } from "../src/member/messages.js";
import { entryOf } from "../src/member/store.js";

const put = (revision: number, value: string): WireEvent => ({
  kv: { key: btoa("k"), value: btoa(value), mod_revision: `${revision}` },
});
const removal = (revision: number): WireEvent => ({
  type: "DELETE",
  kv: { key: btoa("k"), mod_revision: `${revision}` },
});

/** A member that has compacted everything below `oldest`, and sends its answers in pieces of two events. */
function member(events: readonly WireEvent[], oldest: number) {
  const asked: number[] = [];
  async function* watch(from: number, stop: AbortSignal): AsyncGenerator<WatchResponse> {
    asked.push(from);
    yield { created: true };
    if (from < oldest) {
      yield { canceled: true, compact_revision: `${oldest}` };
      stop.throwIfAborted();
    }
    const left = events.filter(({ kv }) => Number(kv?.mod_revision) >= from);
    for (let at = 0; at < left.length; at += 2) {
      stop.throwIfAborted();
      yield { events: left.slice(at, at + 2) };
    }
    stop.throwIfAborted();
    throw new Error("read on after the key was created");
  }
  return { watch, asked };
}

const seen = (entries: readonly { modRevision: string; value: string; deletedIn?: string }[]) =>
  entries.map(({ modRevision, value, deletedIn }) => [modRevision, value, deletedIn]);

describe("readPast", () => {
  const entry = entryOf({ ...put(12, "now").kv, version: "1" });

  it("tells a key that was created from one whose past is compacted", async () => {
    expect(await readPast(async () => undefined, entry, 5)).toEqual({ entries: [], end: "created" });
    const compacted = async () => {
      throw new RejectionError(11, "etcdserver: mvcc: required revision has been compacted");
    };
    expect(await readPast(compacted, entry, 5)).toEqual({ entries: [], end: "compacted" });
  });
});

describe("readBeforeCreation", () => {
  const life = [put(3, "a"), put(5, "b"), removal(6), put(8, "c"), removal(9), put(12, "now"), put(13, "later")];

  it("finds what was deleted, the newest first, and stops where the present key begins", async () => {
    const { watch, asked } = member(life, 0);
    expect(seen(await readBeforeCreation(watch, "12"))).toEqual([
      ["8", "c", "9"],
      ["5", "b", "6"],
      ["3", "a", undefined],
    ]);
    expect(asked).toEqual([1]);
  });

  it("begins where the history begins", async () => {
    const { watch, asked } = member(life, 6);
    expect(seen(await readBeforeCreation(watch, "12"))).toEqual([["8", "c", "9"]]);
    expect(asked).toEqual([1, 6]);
  });

  it("finds a value that was written before the oldest revision, and deleted after it", async () => {
    const deleted = { ...removal(9), prev_kv: put(8, "c").kv ?? {} };
    const { watch } = member([deleted, put(12, "now")], 9);
    expect(seen(await readBeforeCreation(watch, "12"))).toEqual([["8", "c", "9"]]);
  });

  it("does not wait for a change when the key is older than the oldest revision", async () => {
    const { watch, asked } = member([], 20);
    expect(await readBeforeCreation(watch, "12")).toEqual([]);
    expect(asked).toEqual([1]);
  });

  it("reads a key that does not exist up to the progress notification", async () => {
    async function* watch(_: number, stop: AbortSignal): AsyncGenerator<WatchResponse> {
      yield* [{ created: true }, { events: [put(3, "a"), removal(6)] }, { header: { revision: "9" } }];
      stop.throwIfAborted();
      throw new Error("read on after the present");
    }
    expect(seen(await readBeforeCreation(watch, undefined))).toEqual([["3", "a", "6"]]);
  });

  it("says why it may not read", async () => {
    async function* watch(): AsyncGenerator<WatchResponse> {
      yield { created: true, canceled: true, cancel_reason: "permission denied" };
    }
    await expect(readBeforeCreation(watch, "12")).rejects.toThrow("permission denied");
  });
});
