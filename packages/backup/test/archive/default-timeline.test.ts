import { describe, expect, it } from "vitest";
import {
  deleteTimeline,
  readCatalog,
  restartRevision,
  setDefaultTimeline,
  type WriterOptions,
} from "../../src/index.js";
import { History, MemoryStore, restore, verifyAll } from "./model.js";

const latest = { kind: "latest" } as const;
const revision = (value: number) => ({ kind: "revision", value }) as const;
const current = async () => true;
const inDoubt = "histories of which none continues the others";

/** A cluster whose timeline has the entries from `first` to `last`, with a base at the first. */
async function begin(own: History, [first, last]: [number, number], options: Partial<WriterOptions> = {}) {
  const writer = await own.open({ applied: () => own.mark(first), ...options });
  await own.append(writer, first, first);
  await own.base(writer, first);
  await own.append(writer, first + 1, last);
  return { own, writer, id: writer.timeline, state: own.stateAt(last) };
}

async function withOriginal() {
  const store = new MemoryStore();
  const archive = { store, key: undefined };
  const choose = async (id: string) => setDefaultTimeline(archive, await readCatalog(archive), id);
  return { store, archive, choose, original: await begin(new History(store), [2, 12]) };
}

const restored = { restoredFrom: Buffer.from("c1") };

describe("the default timeline", () => {
  it("is that of a cluster that was restored above the revisions of the archive", async () => {
    const { store, original } = await withOriginal();
    const next = await begin(new History(store, "b", 100), [20, 24], restored);
    expect([await restore(store), await next.writer.meetOthers(current)]).toEqual([next.state, undefined]);
    expect(await restore(store, revision(11))).toEqual(original.own.stateAt(11));
    expect((await verifyAll(store)).failures).toEqual([]);
  });

  it("is that of a moved member which has all the archived writes, however often it moves", async () => {
    const { store, archive, original } = await withOriginal();
    const first = await begin(original.own, [12, 14], { startsTimeline: true });
    const entryAt = (index: number) => (index >= 14 ? original.own.entry(index) : undefined);
    const second = await begin(original.own, [14, 16], { startsTimeline: true, entryAt });
    expect(await restore(store)).toEqual(second.state);
    await deleteTimeline(archive, first.id);
    expect(await restore(store)).toEqual(second.state);
  });

  it.each<[string, string, [number, number], Partial<WriterOptions>]>([
    ["an empty disk", "b", [1, 4], {}],
    ["an empty disk that has passed the old revision before its first upload", "b", [20, 24], {}],
    ["a restore without a bump", "b", [4, 30], restored],
    [
      "such a restore that has passed the old revision before its first upload",
      "b",
      [20, 24],
      { ...restored, restoredRevision: Buffer.from("4") },
    ],
    ["an old disk image of a restored cluster", "b", [20, 24], { ...restored, isEstablished: true }],
    ["a forced survivor that lacks archived writes", "a", [8, 10], { startsTimeline: true, isEstablished: true }],
  ])("is in doubt after %s, until the operator chooses", async (_, label, indexes, options) => {
    const { store, choose, original } = await withOriginal();
    const next = await begin(new History(store, label, 100), indexes, options);
    await next.writer.prune({});
    expect([next.writer.competitor, await next.writer.meetOthers(current)]).toEqual([original.id, original.id]);
    const choices = new RegExp(`${inDoubt}.*--timeline=${original.id} has .*--timeline=${next.id} has `);
    for (const target of [latest, revision(indexes[1])]) await expect(restore(store, target)).rejects.toThrow(choices);
    expect((await verifyAll(store)).failures).toEqual([expect.stringMatching(choices)]);
    expect((await verifyAll(store, original.id)).failures).toEqual([]);
    expect(await restore(store, latest, original.id)).toEqual(original.state);
    for (const [chosen, other] of [
      [next, original],
      [original, next],
    ] as const) {
      await choose(chosen.id);
      expect([await chosen.writer.meetOthers(current), await other.writer.meetOthers(current)]).toEqual([
        undefined,
        chosen.id,
      ]);
      expect([await restore(store), await restore(store, latest, other.id)]).toEqual([chosen.state, other.state]);
    }
  });

  it("is the restored cluster again once the lost data has been restored", async () => {
    const { store } = await withOriginal();
    await begin(new History(store, "b", 100), [1, 4]);
    const next = await begin(new History(store, "c", 200), [40, 44], restored);
    expect(await restore(store)).toEqual(next.state);
  });

  it("does not give a point of the empty cluster by default once the lost data has been restored", async () => {
    const { store, original } = await withOriginal();
    const empty = await begin(new History(store, "b", 100), [1, 16]);
    await begin(new History(store, "c", 200), [40, 44], restored);
    for (const target of [revision(14), { kind: "timeMs", value: 114_000 } as const]) {
      await expect(restore(store, target)).rejects.toThrow(`--timeline=${empty.id} has `);
      expect(await restore(store, target, empty.id)).toEqual(empty.own.stateAt(14));
    }
    expect(await restore(store, { kind: "timeMs", value: 11_000 })).toEqual(original.own.stateAt(11));
  });

  it("is in doubt while a later timeline has writes but no base", async () => {
    const { store, original } = await withOriginal();
    const own = new History(store, "b", 100);
    await own.append(await own.open(restored), 20, 24);
    await expect(restore(store)).rejects.toThrow("has no complete base");
    await original.writer.prune({});
    expect([await original.writer.meetOthers(current), await restore(store)]).toEqual([undefined, original.state]);
  });

  it("is in doubt if the earlier cluster has written after the later one began", async () => {
    const { store, original } = await withOriginal();
    await begin(new History(store, "b", -10), [20, 24], restored);
    await expect(restore(store)).rejects.toThrow(inDoubt);
    await original.writer.meetOthers(current);
    expect(await restore(store)).toEqual(original.state);
  });

  it("is in doubt if a replaced cluster is started again", async () => {
    const { store, original } = await withOriginal();
    const next = await begin(new History(store, "b", 100), [20, 24], restored);
    const returned = await original.own.open();
    expect([await returned.meetOthers(current), await next.writer.meetOthers(current)]).toEqual([next.id, original.id]);
    await expect(restore(store)).rejects.toThrow(inDoubt);
  });

  it("is not a copy that the original has seen", async () => {
    const { store, archive, original } = await withOriginal();
    const copy = await begin(new History(store, "b", 100), [20, 24], restored);
    await original.writer.meetOthers(async () => false);
    expect(await copy.writer.meetOthers(current)).toBeUndefined();
    expect(await original.writer.meetOthers(current)).toBeUndefined();
    expect(await copy.writer.meetOthers(current)).toBe(original.id);
    expect(await restore(store)).toEqual(original.state);
    expect(await restore(store, revision(22), copy.id)).toEqual(copy.own.stateAt(22));

    // The original is lost and restored, while the copy runs on.
    const successor = await begin(new History(store, "c", 50), [40, 44], restored);
    await copy.writer.meetOthers(current);
    expect(await restore(store)).toEqual(successor.state);

    // The copy stays one when the replaced timeline is deleted.
    await deleteTimeline(archive, original.id);
    expect(await copy.writer.meetOthers(current)).toBe(successor.id);
    expect(await successor.writer.meetOthers(current)).toBeUndefined();
    expect(await restore(store)).toEqual(successor.state);
  });

  it("is in doubt if two timelines without notes are both in use", async () => {
    const { store, original } = await withOriginal();
    const other = await begin(new History(store, "b", 100), [20, 24], restored);
    for (const name of [...store.objects.keys()]) if (name.includes("/note/")) store.objects.delete(name);
    for (const one of [other, original]) await one.writer.meetOthers(current);
    expect([await other.writer.meetOthers(current), await original.writer.meetOthers(current)]).toEqual([
      original.id,
      other.id,
    ]);
    await expect(restore(store)).rejects.toThrow(inDoubt);
  });

  it.each([
    [[1, 4], true],
    [[20, 24], false],
  ] as const)(
    "goes by the revisions in an archive of 0.6.0, whose later timeline has %j",
    async (indexes, isInDoubt) => {
      const { store } = await withOriginal();
      const next = await begin(new History(store, "b", 100), [...indexes]);
      for (const name of [...store.objects.keys()]) if (name.includes("-apart-")) store.objects.delete(name);
      expect(await restore(store).catch(({ message }) => message.includes(inDoubt))).toEqual(isInDoubt || next.state);
    },
  );
});

describe("a timeline that two clusters have continued", () => {
  /** The clone shares entries 1 to 12. Each list has the last entries of one cluster's segments. */
  async function forked(ends: readonly (readonly number[])[]) {
    const { store, choose, original } = await withOriginal();
    const clone = new History(store, "b");
    const { entry, stateAt } = clone;
    clone.entry = (index) => (index <= 12 ? original.own.entry(index) : entry(index));
    clone.stateAt = (index) => [...original.state, ...stateAt(index).slice(12)];
    const sides = [
      { own: original.own, writer: original.writer },
      { own: clone, writer: await clone.open() },
    ];
    const names: string[] = [];
    for (const [n, { own, writer }] of sides.entries())
      for (const end of ends[n] ?? []) names.push(await own.append(writer, (writer.last?.index ?? 0) + 1, end));
    return { store, choose, original, sides, names };
  }

  it.each([
    [
      [15, 18],
      [14, 20],
    ],
    [[14, 16, 30], [19]],
    [[13], [13, 14, 15]],
  ])("can be restored only by branch, with segments up to %j and %j", async (...ends) => {
    const { store, original, sides } = await forked(ends);
    for (const target of [latest, revision(13)])
      await expect(restore(store, target)).rejects.toThrow(`choose one: --timeline=${original.id}/1 `);
    expect((await verifyAll(store)).failures).toEqual([expect.stringContaining("two clusters have written")]);
    expect(await restore(store, revision(12))).toEqual(original.state);
    const branches = [
      await restore(store, latest, `${original.id}/1`),
      await restore(store, latest, `${original.id}/2`),
    ];
    expect(new Set(branches)).toEqual(new Set(sides.map(({ own }, n) => own.stateAt(ends[n]?.at(-1) ?? 0))));
  });

  it("passes a verification once the operator has chosen another timeline", async () => {
    const { store, choose, original } = await forked([[15], [14]]);
    await choose((await begin(original.own, [15, 17])).id);
    expect((await verifyAll(store)).failures).toEqual([]);
  });

  it("does not restore a branch that has lost a segment, or a revision that only the other has", async () => {
    const { store, original, names } = await forked([
      [14, 16, 18],
      [15, 30],
    ]);
    await expect(restore(store, revision(25), `${original.id}/1`)).rejects.toThrow("is not in this history");
    store.objects.delete(names[1] as string);
    await expect(restore(store, latest, `${original.id}/1`)).rejects.toThrow(`${names[1]} is missing`);
  });

  it("is left by both without any deletion, and neither becomes the default", async () => {
    const { store, choose, sides } = await forked([
      [15, 18],
      [14, 20],
    ]);
    const moved = [];
    for (const { own, writer } of sides) {
      await own.base(writer, writer.last?.index ?? 0);
      expect([await writer.prune({ count: 1 }), writer.isOvertaken]).toEqual([{ removed: 0 }, true]);
      moved.push(await begin(own, [21, 24], { isEstablished: true, knownTimeline: writer.timeline }));
    }
    for (const { writer } of moved) expect(await writer.meetOthers(current)).toBeDefined();
    await expect(restore(store)).rejects.toThrow(inDoubt);
    await choose(moved[0]?.id as string);
    expect(await restore(store)).toEqual(moved[0]?.state);
  });

  it("is noticed by an original that has not written since", async () => {
    const { store, original, sides } = await forked([[], [14, 20]]);
    await original.writer.prune({});
    expect(original.writer.isOvertaken).toBe(true);
    const entryAt = (index: number) => (index <= 12 ? original.own.entry(index) : undefined);
    await begin(original.own, [12, 13], { entryAt, isEstablished: true, knownTimeline: original.id });
    expect(await sides[1]?.writer.meetOthers(current)).toBeDefined();
    await expect(restore(store)).rejects.toThrow(inDoubt);
  });
});

describe("restartRevision", () => {
  it("lies a billion above every timeline, and does not change with a few more writes", async () => {
    const { store, original } = await withOriginal();
    const revisions = [restartRevision(await readCatalog({ store }))];
    await original.own.append(original.writer, 13, 20);
    revisions.push(restartRevision(await readCatalog({ store })));
    const own = new History(store, "b", 100);
    own.mark = (index) => ({ index, revision: 2e9 + index, timeMs: 0 });
    await own.append(await own.open(restored), 1, 2);
    expect([...revisions, restartRevision(await readCatalog({ store }))]).toEqual([2e9, 2e9, 4e9]);
  });
});
