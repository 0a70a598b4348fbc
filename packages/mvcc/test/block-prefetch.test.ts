import { describe, expect, it } from "vitest";
import type { Block } from "../src/record/block.js";
import type { BlockCache } from "../src/cache/block-cache.js";
import { BlockPrefetch } from "../src/jobs/block-prefetch.js";
import { keyLatin1Of } from "../src/record/record.js";
import { ManualClock } from "./support/open.js";

const size = {
  pageBytes: 4096,
  pages: 1,
  freePages: 0,
  unusedPages: 0,
  lastRowId: 0,
  walBytes: 0,
  historyRows: 0,
  savedBytes: 0,
  extremeSavedBytes: 0,
  format: 2,
  isConverted: true,
} as const;
/** A record with a key of one letter and no value. */
const recordOf = (letter: string) => ({
  bytes: Uint8Array.of(0x0a, 1, letter.charCodeAt(0)),
  starts: Uint32Array.of(0, 3),
});

/** Fences whose spans begin with their places; those above 100 have their blocks already. */
function build() {
  const clock = new ManualClock();
  const kept = new Map<number, string | undefined>();
  const blocks = {
    spanToPrefetch: (partitionIndex: number) =>
      partitionIndex > 100 ? undefined : { start: String(partitionIndex), end: undefined },
    keep: (partitionIndex: number, block: Block | undefined) =>
      void kept.set(partitionIndex, block === undefined ? undefined : keyLatin1Of(block.record(0))),
  } as unknown as BlockCache;
  const state = { isWriting: false };
  const gathering = new BlockPrefetch({
    blocks,
    isWriting: () => state.isWriting,
    wakeAfter: (delayMs, run) => void clock.after(delayMs, run),
  });
  const startsOf = () => {
    const job = gathering.nextJob();
    return job?.kind === "gather" ? job.spans.map(({ start }) => start) : undefined;
  };
  return { clock, kept, state, gathering, startsOf };
}

describe("BlockPrefetch", () => {
  it("asks for each fence once, in slices, and keeps what it is given", () => {
    const { kept, gathering, startsOf } = build();
    expect(startsOf()).toBeUndefined();
    for (const at of [3, 101, 1, 3]) gathering.request(at);
    expect(startsOf()).toEqual(["3", "1"]);
    gathering.handleResult({ size, workMs: 1, blocks: [recordOf("c"), undefined] });
    expect([...kept]).toEqual([
      [3, "c"],
      [1, undefined],
    ]);
    for (let at = 0; at < 40; at++) gathering.request(at);
    const slices = [startsOf(), startsOf(), startsOf(), startsOf()];
    expect(slices.map((slice) => slice?.length)).toEqual([16, 16, 8, undefined]);
  });

  it("waits while much is written, and forgets what has moved", () => {
    const { state, gathering, startsOf } = build();
    gathering.request(1);
    state.isWriting = true;
    expect(startsOf()).toBeUndefined();
    state.isWriting = false;
    expect(startsOf()).toEqual(["1"]);
    gathering.request(2);
    gathering.clearRequests();
    expect(startsOf()).toBeUndefined();
  });

  it("says once when nothing was wanted for a while", () => {
    const { clock, gathering, startsOf } = build();
    gathering.request(1);
    startsOf();
    gathering.handleResult({ size, workMs: 1, blocks: [recordOf("a")] });
    clock.advance(900);
    expect(startsOf()).toBeUndefined();
    clock.advance(200);
    expect([startsOf(), startsOf()]).toEqual([[], undefined]);
  });
});
