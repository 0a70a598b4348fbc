import { describe, expect, it } from "vitest";
import { deleteTimeline, type Retention, readCatalog } from "../../src/index.js";
import { History, MemoryStore } from "./model.js";

const dayMs = 86_400_000;
const unset: Retention = { ageMs: 3 * dayMs, days: 0, defaulted: ["ageMs", "days"] };
const withDays = (days: number): Retention => ({ ...unset, days, defaulted: ["ageMs"] });
const withAge = (ageMs: number): Retention => ({ ...unset, ageMs, defaulted: ["days"] });

/** A cluster that uploads one entry and one base a day. */
async function dailyCluster(store = new MemoryStore(), label = "a") {
  const history = new History(store, label);
  history.mark = (index) => ({ index, revision: index, timeMs: index * dayMs });
  let day = 0;
  /** A new leader runs for some days. @returns the days of the daily bases, and the first day of the log. */
  const lead = async (days: number, retention: Retention) => {
    const writer = await history.open();
    for (const last = day + days; day < last;) {
      await history.append(writer, ++day, day);
      await history.base(writer, day);
      history.nowMs = history.monotonicMs = day * dayMs;
      await writer.prune(retention);
    }
    const timeline = (await readCatalog({ store })).find(({ id }) => id === writer.timeline);
    return [timeline?.earlierPoints.map(({ from }) => from.index), timeline?.ranges[0]?.from.index];
  };
  return { store, lead };
}

describe("the retention that an archive remembers", () => {
  it("keeps daily bases under a leader without the setting, until a setting shortens it", async () => {
    const { lead } = await dailyCluster();
    expect(await lead(6, withDays(7))).toEqual([[1, 2], 3]);
    expect(await lead(4, unset)).toEqual([[4, 5, 6], 7]);
    expect(await lead(4, withDays(5))).toEqual([[10], 11]);
    expect(await lead(4, unset)).toEqual([[14], 15]);
    expect(await lead(4, withDays(0))).toEqual([[], 19]);
    expect(await lead(4, unset)).toEqual([[], 23]);
  });

  it.each([
    [8 * dayMs, 4],
    [0, 1],
    // A remembered value never shortens the default.
    [dayMs, 9],
  ])("gives a leader without the setting the longer of its default and an age of %i ms", async (ageMs, first) => {
    const { lead } = await dailyCluster();
    await lead(2, withAge(ageMs));
    expect(await lead(10, unset)).toEqual([[], first]);
    expect(await lead(4, withAge(3 * dayMs))).toEqual([[], 13]);
  });

  it("keeps the daily bases of release 0.7.0, which did not record their number", async () => {
    const { store, lead } = await dailyCluster();
    await lead(6, withDays(7));
    for (const name of store.objects.keys()) if (name.includes("/retention/")) store.objects.delete(name);
    expect(await lead(5, unset)).toEqual([[1, 2], 8]);
    expect(await lead(4, withDays(0))).toEqual([[], 12]);
  });

  it("passes to a later timeline, which cannot shorten that of the earlier one", async () => {
    const first = await dailyCluster();
    const { store } = first;
    await first.lead(1, withDays(30));
    const [original] = await readCatalog({ store });
    const second = await dailyCluster(store, "b");
    await second.lead(1, unset);
    await (await dailyCluster(store, "c")).lead(1, withDays(0));
    expect(await first.lead(5, unset)).toEqual([[1, 2], 3]);
    await deleteTimeline({ store, key: undefined }, original?.id as string);
    expect([...store.objects.keys()].filter((name) => name.includes(original?.id as string))).toEqual([]);
    expect(await second.lead(5, unset)).toEqual([[1, 2], 3]);
  });

  it("does not return from a replaced timeline after its successor has shortened it", async () => {
    const store = new MemoryStore();
    const history = new History(store);
    const ages = [];
    for (const [n, retention] of [withAge(0), withAge(5 * dayMs), unset].entries()) {
      const writer = await history.open({ startsTimeline: true });
      await history.append(writer, n + 1, n + 1);
      await history.base(writer, n + 1);
      await writer.prune(retention);
      ages.push(writer.retention?.ageMs);
    }
    expect(ages).toEqual([0, 5 * dayMs, 5 * dayMs]);
  });

  it("can be lifted without the permission to delete", async () => {
    const { store, lead } = await dailyCluster();
    await lead(1, unset);
    store.fault = ({ operation }) => (operation === "delete" ? "denied" : undefined);
    await lead(1, withAge(0));
    expect(await lead(5, unset)).toEqual([[], 1]);
  });
});
