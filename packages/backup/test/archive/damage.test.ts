// Several damages at once, damage to earlier timelines, and the ways in which a failed verification ends.
import { buffer } from "node:stream/consumers";
import { describe, expect, it } from "vitest";
import { encodeMetadata } from "../../src/format/content.js";
import { seal, unseal } from "../../src/format/envelope.js";
import { type ArchiveWriter, deleteTimeline, parseKey, StoreError, type WriterOptions } from "../../src/index.js";
import { History, MemoryStore, restore, verifyAll } from "./model.js";

const failuresOf = async (store: MemoryStore) => (await verifyAll(store)).failures;
const accept = (store: MemoryStore) => verifyAll(store, undefined, undefined, true);
const corrupt = (store: MemoryStore, name: string) => store.objects.set(name, Buffer.from("corrupt"));
const namesOf = (store: MemoryStore, part: string) => [...store.objects.keys()].filter((name) => name.includes(part));

/** Entries 1 to 5 in a segment each, with a base at 2. */
async function started(store = new MemoryStore()) {
  const history = new History(store);
  const writer = await history.open();
  const segments = [await history.append(writer, 1, 1), await history.append(writer, 2, 2)];
  const base = await history.base(writer, 2);
  for (const index of [3, 4, 5]) segments.push(await history.append(writer, index, index));
  return { store, history, writer, base, segments };
}

/** The base at 2 is lost. Entry 6 is uploaded after the loss, and a restarted uploader replaces the base there. */
async function withReplacedBase() {
  const { store, history, base, segments } = await started();
  store.objects.delete(base);
  segments.push(await history.append(await history.open(), 6, 6));
  const writer = await history.open();
  await history.base(writer, 6);
  return { store, history, writer, base, segments };
}

/** Rewrites all objects as release 0.7.0 wrote them. */
async function dropFirstBase(store: MemoryStore): Promise<void> {
  for (const name of [...store.objects.keys()]) {
    const content = await buffer(unseal(name, store.get(name), undefined));
    const end = 4 + content.readUInt32BE();
    const metadata = encodeMetadata({ ...JSON.parse(content.subarray(4, end).toString()), firstBase: undefined });
    await store.put(name, seal(name, [metadata, content.subarray(end)], undefined));
  }
}

describe("the loss of a first base", () => {
  it.each(["this release", "0.7.0"])("is hidden by no set of corrupt segments in an archive of %s", async (release) => {
    const { store, base, segments } = await withReplacedBase();
    if (release === "0.7.0") await dropFirstBase(store);
    const message = release === "0.7.0" ? / is (missing|corrupt)/ : `${base} is missing`;
    for (let set = 0; set < 2 ** segments.length; set++) {
      const copy = new MemoryStore().copyFrom(store);
      for (const name of segments.filter((_, n) => set & (1 << n))) corrupt(copy, name);
      expect(await failuresOf(copy), `set ${set}`).toEqual([expect.stringMatching(message)]);
    }
  });

  it("is not suspected because of corrupt segments that no restore needs", async () => {
    const { store, segments } = await started();
    for (const name of segments.slice(0, 2)) corrupt(store, name);
    expect(await failuresOf(store)).toEqual([]);
  });

  it("is suspected if the segment before it is missing, whether or not earlier points are lost with it", async () => {
    for (const hasEarlierPoints of [true, false]) {
      const store = new MemoryStore();
      const history = hasEarlierPoints ? (await started(store)).history : new History(store);
      const writer = await history.open();
      const segment = await history.append(writer, 10, 10);
      const base = await history.base(writer, 10);
      for (const name of [...namesOf(store, "/log/"), ...namesOf(store, "/base/")])
        if (name !== base) store.objects.delete(name);
      expect(await failuresOf(store)).toEqual([expect.stringContaining(`${segment} is missing`)]);
      await accept(store);
      expect(await failuresOf(store)).toEqual([]);
    }
  });

  describe("with everything else before a gap, while the segments after the gap are corrupt,", () => {
    const successors = {
      "the same writer": (_: History, writer: ArchiveWriter) => writer,
      "a restarted writer": (history: History) => history.open(),
      "a new leader": (history: History, writer: ArchiveWriter) =>
        history.open({ resume: JSON.parse(JSON.stringify(writer.checkpoint)) }),
    };

    it.each(Object.entries(successors))("is noticed if %s continues", async (_, successorOf) => {
      for (const indexes of [[10], [10, 11], [10, 20]]) {
        for (const isLostEarly of [true, false]) {
          const { store, history, base, segments, writer: first } = await started();
          const lose = () => [base, ...segments].forEach((name) => void store.objects.delete(name));
          let writer = first;
          for (const index of indexes) {
            await history.append(writer, index, index);
            if (isLostEarly) lose();
            writer = await successorOf(history, writer);
          }
          await history.base(writer, indexes.at(-1) as number);
          lose();
          for (const name of namesOf(store, "/log/")) corrupt(store, name);
          expect(await failuresOf(store), `${indexes} ${isLostEarly}`).toEqual([
            expect.stringContaining(`${base} is missing`),
          ]);
          await accept(store);
          expect(await failuresOf(store)).toEqual([]);
        }
      }
    });

    /** Leaves only the base that closes the last gap, and the segment after that gap, which is corrupt. @returns the failures. */
    async function loseAllBefore(store: MemoryStore, segment: string, closing: string): Promise<readonly string[]> {
      for (const name of [...namesOf(store, "/log/"), ...namesOf(store, "/base/")])
        if (name !== closing) store.objects.delete(name);
      corrupt(store, segment);
      return failuresOf(store);
    }

    it("is noticed if the lost base was completed after the gap", async () => {
      const store = new MemoryStore();
      const history = new History(store);
      const writer = await history.open();
      await history.append(writer, 1, 5);
      const segment = await history.append(writer, 10, 10);
      const base = await history.base(writer, 2);
      const failures = await loseAllBefore(store, segment, await history.base(writer, 10));
      expect(failures).toEqual([expect.stringContaining(`${base} is missing`)]);
    });

    it("is noticed if a leader of 0.8.0 has left the gap", async () => {
      const { store, history, writer: first, base } = await started();
      const segment = await history.append(first, 10, 10);
      const resume = JSON.parse(JSON.stringify({ ...first.checkpoint, baseBeforeGap: undefined }));
      const failures = await loseAllBefore(store, segment, await history.base(await history.open({ resume }), 10));
      expect(failures).toEqual([expect.stringContaining(`${base} is missing`)]);
    });

    it("is reported by the earliest base if there are two gaps", async () => {
      const { store, history, writer, base } = await started();
      await history.append(writer, 10, 10);
      await history.base(writer, 10);
      const segment = await history.append(writer, 20, 20);
      const failures = await loseAllBefore(store, segment, await history.base(writer, 20));
      expect(failures).toEqual([expect.stringContaining(`${base} is missing`)]);
    });

    it("is no loss once it has expired", async () => {
      const { store, history, writer, base } = await started();
      const segment = await history.append(writer, 10, 10);
      await history.base(writer, 10);
      await writer.prune({ count: 1 });
      expect(store.objects.has(base)).toBe(false);
      corrupt(store, segment);
      expect(await failuresOf(store)).toEqual([]);
    });
  });

  it("is noticed after a gap, and after its replacement is lost too", async () => {
    const { store, history, writer } = await started();
    await history.append(writer, 10, 10);
    const lost = [await history.base(writer, 10)];
    corrupt(store, await history.append(writer, 11, 11));
    lost.push(await history.base(writer, 11));
    for (const name of lost) store.objects.delete(name);
    await history.base(writer, 11);
    expect(await failuresOf(store)).toEqual([expect.stringContaining(`${lost[0]} is missing`)]);
  });

  it("is noticed at the floor, where no readable object names the base", async () => {
    const { store, history, writer } = await started();
    const lost = await history.base(writer, 5);
    await writer.prune({ count: 1 });
    corrupt(store, await history.append(writer, 6, 6));
    store.objects.delete(lost);
    writer.discardBase(lost);
    await history.base(writer, 6);
    expect(await failuresOf(store)).toEqual([expect.stringContaining("the base at entry 5 of timeline")]);
  });

  it("stops failing when its points have expired, also without further writes", async () => {
    const { store, history } = await withReplacedBase();
    const writer = await history.open();
    for (const [nowMs, failureCount] of [
      [6000, 1],
      [65_000, 1],
      [66_000, 0],
    ] as const) {
      history.nowMs = history.monotonicMs = nowMs;
      await writer.prune({ ageMs: 60_000 });
      expect(await failuresOf(store), `at ${nowMs} ms`).toHaveLength(failureCount);
    }
    expect([await restore(store), (await history.open()).timeline]).toEqual([history.stateAt(6), writer.timeline]);
  });

  it("is no loss if a base at the same entry replaces a corrupt one", async () => {
    const { store, history, writer, base } = await started();
    corrupt(store, base);
    writer.discardBase(base);
    history.mark = (index) => ({ index, revision: index, timeMs: 3000 });
    await history.base(writer, 2);
    expect(await failuresOf(store)).toEqual([]);
  });
});

describe("accepted damage", () => {
  it("lets a timeline with a corrupt end pass and keep its good points, until more is lost", async () => {
    const { store, history, writer: first, segments } = await started();
    corrupt(store, segments[4] as string);
    const second = await history.open();
    await history.append(second, 6, 6);
    await history.base(second, 6);
    expect(await verifyAll(store)).toMatchObject({ failures: [expect.any(String)], isAcceptable: true });
    const before = [...store.objects.keys()];
    await accept(store);
    expect(await verifyAll(store)).toMatchObject({
      failures: [],
      accepted: [expect.stringContaining(`${segments[4]} is corrupt`)],
      record: { failure: undefined },
    });
    expect([...store.objects.keys()]).toEqual(expect.arrayContaining(before));
    expect(await restore(store, { kind: "index", value: 4 }, first.timeline)).toEqual(history.stateAt(4));
    corrupt(store, segments[3] as string);
    expect(await failuresOf(store)).toEqual([expect.stringContaining(`${segments[3]} is corrupt`)]);
    await deleteTimeline({ store, key: undefined }, first.timeline);
    expect(namesOf(store, first.timeline)).toEqual([]);
  });

  it("never covers the latest point, nor a loss that has grown", async () => {
    const { store, history, writer, segments } = await started();
    corrupt(store, segments[3] as string);
    expect(await accept(store)).toMatchObject({ failures: [expect.any(String)], isAcceptable: false });
    const closing = await history.base(writer, 5);
    await history.append(writer, 6, 6);
    await history.base(writer, 6);
    expect(await failuresOf(store)).toHaveLength(1);
    expect((await accept(store)).failures).toEqual([]);
    store.objects.delete(closing);
    expect(await failuresOf(store)).toEqual([expect.stringContaining(`${segments[3]} is corrupt`)]);
  });

  it("does not cover the loss of the segment before a missing one", async () => {
    const { store, history, writer, segments } = await started();
    await history.base(writer, 5);
    await history.append(writer, 6, 6);
    store.objects.delete(segments[4] as string);
    expect(await accept(store)).toMatchObject({ failures: [], accepted: [expect.stringContaining("is missing")] });
    store.objects.delete(segments[3] as string);
    expect(await failuresOf(store)).toEqual([expect.stringContaining("the last good point before it is revision 3")]);
  });
});

describe("an earlier timeline", () => {
  /** Makes reads of a timeline's objects fail. */
  function refuse(store: MemoryStore, timeline: string, isLasting?: true, part = `-${timeline}/`): void {
    const { get } = store;
    async function* refusing(name: string) {
      const fault = { code: "store/failed", operation: "read", name, reason: "refused" } as const;
      if (name.includes(part)) throw new StoreError({ ...fault, ...(isLasting && { isLasting }) });
      yield* get(name);
    }
    Object.assign(store, { get: refusing });
  }

  /** Changes one byte of the header of the last segment. */
  const alter = (at: number, byte: number) => (store: MemoryStore, timeline: string) => {
    const name = namesOf(store, `log/c1-${timeline}`).at(-1) as string;
    store.objects.set(name, (store.objects.get(name) as Uint8Array).with(at, byte));
  };

  const damages = {
    "is in a cold storage class": (store: MemoryStore, timeline: string) => refuse(store, timeline, true),
    "seems to be encrypted": alter(5, 1),
    "seems to have a newer format": alter(4, 9),
  };

  /** A restored cluster whose log is shorter than that of the first timeline. */
  async function succeed(store: MemoryStore, options: Partial<WriterOptions> = {}) {
    const history = new History(store, "b", 100);
    history.mark = (index) => ({ index, revision: 100 + index, timeMs: 100_000 });
    const writer = await history.open({ restoredFrom: Buffer.from("c1"), ...options });
    await history.append(writer, 1, 2);
    await history.base(writer, 2);
    return { history, writer };
  }

  it.each(Object.entries(damages))("that %s stops neither a new cluster nor its restart", async (_, damage) => {
    const { store, writer: first } = await started();
    damage(store, first.timeline);
    const { history, writer } = await succeed(store);
    const restarted = await history.open();
    expect([restarted.timeline, restarted.competitor]).toEqual([writer.timeline, undefined]);
    expect((await history.open({ startsTimeline: true })).isNew).toBe(true);
    await restarted.prune({ count: 1 });
    expect(await deleteTimeline({ store, key: undefined }, first.timeline)).toBe(true);
  });

  it("that has been replaced may fail in any way", async () => {
    const { store, writer: first } = await started();
    const { history, writer } = await succeed(store);
    refuse(store, first.timeline);
    expect((await history.open()).timeline).toBe(writer.timeline);
  });

  it("that is withheld fails a verification of the others only until that is accepted", async () => {
    const { store, history, writer: first } = await started();
    const second = await history.open({ startsTimeline: true });
    await history.append(second, 6, 6);
    await history.base(second, 6);
    refuse(store, first.timeline, true);
    expect(await failuresOf(store)).toContainEqual(expect.stringMatching(`${first.timeline}/.* cannot be read`));
    await expect(restore(store, { kind: "index", value: 9 })).rejects.toThrow("outside the retained range");
    await accept(store);
    expect(await failuresOf(store)).toEqual([]);
    corrupt(store, namesOf(store, `base/c1-${second.timeline}`)[0] as string);
    expect(await failuresOf(store)).not.toEqual([]);
  });

  it("of which one object is withheld is still verified for the points that can be restored", async () => {
    const { store, history, writer: first, segments } = await started();
    const second = await history.open({ startsTimeline: true });
    await history.append(second, 6, 6);
    await history.base(second, 6);
    refuse(store, first.timeline, true, segments[3]);
    expect((await accept(store)).failures).toEqual([]);
    refuse(store, first.timeline, true, segments[2]);
    expect(await failuresOf(store)).toEqual([expect.stringContaining(`${segments[2]} cannot be read`)]);
  });

  it("does not hide a wrong key if it is the only one that can be read", async () => {
    const { store } = await started();
    const { history, writer } = await succeed(store);
    refuse(store, writer.timeline, true);
    await expect(history.open({ key: parseKey(Buffer.alloc(32)) })).rejects.toThrow("is not encrypted");
  });

  it("is no reason to abandon the cluster's own timeline while that cannot be read", async () => {
    for (const isLasting of [undefined, true] as const) {
      const { store } = await started();
      const { history, writer } = await succeed(store);
      refuse(store, writer.timeline, isLasting);
      const known = isLasting && { knownEnd: writer.checkpoint?.tail.name };
      await expect(history.open({ ...known })).rejects.toThrow("refused");
    }
  });
});
