import { Readable } from "node:stream";
import { SimulatedRandom } from "@quorate/testkit";
import { describe, expect, it } from "vitest";
import { overlapsMax } from "../../src/archive/log-summary.js";
import { segmentName } from "../../src/format/names.js";
import { type ObjectStore, readCatalog } from "../../src/index.js";
import { aheadBytesMax, aheadSegmentsMax } from "../../src/restore/read-ahead.js";
import { History, MemoryStore, restore, verifyAll } from "./model.js";

/** Delays each request of one kind by a turn of the event loop. @returns the most that have been open at once. */
function countOpen(store: MemoryStore, kind: "get" | "delete"): () => number {
  let [open, most] = [0, 0];
  store.delay = ({ operation }) => {
    if (operation !== kind) return undefined;
    most = Math.max(most, ++open);
    return new Promise((resolve) => setImmediate(resolve)).then(() => void open--);
  };
  return () => most;
}

async function withSegments(count: number, history = new History(new MemoryStore())) {
  const writer = await history.open();
  await history.append(writer, 1, 1);
  await history.base(writer, 1);
  for (let index = 2; index <= count; index++) await history.append(writer, index, index);
  return { store: history.store, history, writer };
}

describe("a large archive", () => {
  it("has a catalog of one mark a minute and a sample of the overlaps", async () => {
    const timeline = { cluster: "c1", timeline: "0123456789ab" };
    const count = 100_000;
    const store = {
      async *list(prefix: string) {
        for (let n = 1; prefix === "" && n <= count; n++) {
          const at = { index: 10 * n, revision: 10 * n, timeMs: 1000 * n };
          yield { name: segmentName(timeline, at, at.index - (n % 50 === 0 ? 12 : 9), "00000000"), bytes: 1 };
        }
      },
    } as unknown as ObjectStore;
    const [{ log, bytes } = { log: undefined, bytes: 0 }] = await readCatalog({ store });
    expect([bytes, log?.runs.length, log?.marks.at(-1)?.ordinal]).toEqual([count, 1, count]);
    expect(log?.marks.length).toBeLessThan(count / 59);
    expect(log?.overlaps.length).toBeLessThanOrEqual(overlapsMax);
    expect(log?.overlaps.at(-1)?.[1].at.index).toBe(10 * count);
  });

  it("is read and deleted with several requests at a time", async () => {
    const { store, history, writer } = await withSegments(150);
    const reads = countOpen(store, "get");
    expect([await restore(store), reads()]).toEqual([history.stateAt(150), aheadSegmentsMax]);
    const shares: number[] = [];
    await verifyAll(store, undefined, (share) => shares.push(share));
    expect([shares[0], shares.at(-1), shares]).toEqual([0, 1, shares.toSorted((a, b) => a - b)]);
    await history.base(writer, 150);
    const deletions = countOpen(store, "delete");
    let steps = 0;
    expect([await writer.prune({ count: 1 }, undefined, () => steps++), deletions()]).toEqual([{ removed: 150 }, 16]);
    expect(steps).toBeGreaterThanOrEqual(150);
  });

  it("lets each further request leave before the next segment is applied", async () => {
    const { store } = await withSegments(150);
    const requestsByIteration: number[] = [];
    let isSameIteration = false;
    store.delay = ({ operation }) => {
      if (operation !== "get") return undefined;
      requestsByIteration.push(isSameIteration ? (requestsByIteration.pop() ?? 0) + 1 : 1);
      isSameIteration = true;
      process.nextTick(() => {
        isSameIteration = false;
      });
      return undefined;
    };
    await restore(store);
    expect(requestsByIteration.slice(-80)).toEqual(Array(80).fill(1));
  });

  it("is read ahead by fewer segments if they are large", async () => {
    const history = new History(new MemoryStore());
    const { entry } = history;
    const random = new SimulatedRandom(1);
    const padding = Buffer.from(Array.from({ length: aheadBytesMax / 4 }, () => random.integer(0, 255)));
    history.entry = (index) => ({ ...entry(index), data: padding });
    const { store } = await withSegments(8, history);
    const reads = countOpen(store, "get");
    expect([(await restore(store)).length, reads()]).toEqual([8, 3]);
  });

  it("is refused at a target that lists it out of order", async () => {
    const { store } = await withSegments(3);
    const reversed = {
      async *list(prefix: string) {
        yield* (await Readable.from(store.list(prefix)).toArray()).reverse();
      },
    } as unknown as ObjectStore;
    await expect(readCatalog({ store: reversed })).rejects.toThrow("does not list objects in ascending order");
  });
});
