import { getEventListeners } from "node:events";
import { afterEach, expect, it } from "vitest";
import { openKeyValueStore } from "../src/index.js";
import { removeScratch, scratchDirectory } from "./support/open.js";

afterEach(removeScratch);
const open = () => openKeyValueStore(`${scratchDirectory()}/db`);

it.each(["not started", "waiting", "busy"])("a watch that is %s loses nothing to a compaction", async (state) => {
  await using store = open();
  const watch = store.watch("jobs/");
  const first = state === "not started" ? undefined : watch.next();
  const writes = [store.put("jobs/1", "sweep")];
  if (state === "busy") await first;
  for (let count = 0; count < 1100; count++) writes.push(store.put("other", `${count}`));
  await Promise.all([...writes, store.delete("jobs/1"), store.compact(store.revision), store.put("jobs/2", "mop")]);
  const results = await Promise.all([first ?? watch.next(), watch.next(), watch.next()]);
  expect(results.map(({ value }) => value)).toMatchObject([
    { value: "sweep" },
    { kind: "delete", previous: "sweep" },
    { value: "mop" },
  ]);
});

it("a watch that overflows its buffer delivers a gapless prefix, and then reports the compaction", async () => {
  await using store = open();
  const [slow, other] = [store.watch("a"), store.watch("b")];
  const value = Array.from({ length: 40_000 }, (_, at) => at).join();
  const revisions = await Promise.all(Array.from({ length: 20 }, () => store.put("a", value)));
  await store.compact(store.revision);
  const seen: number[] = [];
  await expect(async () => {
    for await (const { revision } of slow) if (seen.push(revision) === revisions.length) break;
  }).rejects.toThrow("mvcc/compacted");
  expect(seen).toEqual(revisions.slice(0, Math.max(1, seen.length)));
  await store.put("b", "1");
  expect((await other.next()).value).toMatchObject({ key: "b" });
});

it("return and throw end an idle watch, and release its signal", async () => {
  await using store = open();
  const { signal } = new AbortController();
  const [returned, thrown] = [store.watch("", { signal }), store.watch("", { signal })];
  const pending = [returned.next(), thrown.next()];
  await store.watch("", { signal }).return?.();
  await returned.return?.();
  await expect(thrown.throw?.(new Error("stop"))).rejects.toThrow("stop");
  expect(await Promise.all(pending)).toEqual([{ done: true }, { done: true }]);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});
