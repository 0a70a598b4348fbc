import { runSteps } from "@quorate/common";
import { afterEach, expect, it } from "vitest";
import { openKeyValueStore } from "../../src/index.js";
import { RequestSpans } from "../../src/jobs/request-spans.js";
import { buildPorts, bytes, mustOpen, nextEntry, removeScratch, scratchDirectory } from "../support/open.js";
import { everything, oneKey, put, revision } from "../support/write.js";
import { buildJobs, buildRecorder, parent } from "./support.js";

afterEach(removeScratch);

it("declares each metric with its unit, labels and buckets, and a description", () => {
  const { definitions } = buildJobs();
  const shown = definitions.map(({ name, unit, labels = [], buckets = [] }) =>
    [name, unit, ...labels, ...buckets.slice(0, 1), ...buckets.slice(-1)].join(" "),
  );
  const [short, long] = ["s 0.001 8.192", "s 0.01 655.36"];
  expect(shown.map((line) => line.replace("mvcc.", ""))).toEqual([
    ...[
      "work s kind",
      "pages.used 1",
      "pages.free 1",
      "log By",
      `flush.duration ${short}`,
      "flush.changes 1",
      "flush.bytes By",
    ],
    ...[
      `checkpoint.duration ${short}`,
      `backup.duration ${long}`,
      `compaction.slice.duration ${short}`,
      `compaction.duration ${long}`,
    ],
    ...["compaction.last s", "compaction.rows 1", "puts 1", "deletes 1"],
  ]);
  for (const { description } of definitions) expect(description).toMatch(/\w\.$/);
});

it("counts work in seconds and pages in use, and no change that did not happen", () => {
  const { parts, values, size } = buildJobs({ freePages: 30, walBytes: 7 });
  parts.telemetry.countJob({ size, workMs: 250 }, "trim");
  parts.telemetry.countChanges(2, 0);
  parts.telemetry.countChanges(0, 3);
  expect(values).toEqual({
    "work trim": [0.25],
    "pages.used": [70],
    "pages.free": [30],
    log: [7],
    puts: [2],
    deletes: [3],
  });
});

it("traces reads in steps, cursors, hashes and large writes below their parent, with refusals", async () => {
  const { ports, spans, values } = buildRecorder();
  const store = mustOpen({ transactionBytes: 0 }, buildPorts(ports));
  for (const key of "abc") put(store, key, "1");
  await store.flush();
  const snapshot = store.openSnapshot({ oldest: revision(3) });
  runSteps(snapshot.range({ range: everything, limit: 1, revision: revision(3) }, () => {}, parent));
  expect(() => runSteps(snapshot.range({ range: oneKey("a"), revision: revision(9) }, () => {}, parent))).toThrow(
    "future-revision",
  );
  snapshot.close();
  const cursor = store.openRange({ range: everything }, parent);
  for (const _ of [1, 2]) cursor.next({ maxRecords: 1, maxBytes: 99 });
  for (const _ of [1, 2]) cursor.close();
  store.begin(nextEntry(store), parent).abort();
  await store.hashKv(revision(2), parent);
  const writes = [
    { kind: "put", key: bytes("d"), value: bytes(""), lease: undefined },
    { kind: "delete", range: everything },
  ] as const;
  for (const wait of store.write(nextEntry(store), writes, { link: parent }))
    if (wait) await new Promise<void>((resolve) => wait(resolve));
  await store.close();
  const range = (revision: number, count: number, rows: number) => ({
    "mvcc.revision": revision,
    "mvcc.count": count,
    "db.response.returned_rows": rows,
  });
  expect(
    spans()
      .filter((span) => span.parentSpanContext !== undefined)
      .map(({ attributes }) => attributes),
  ).toMatchObject([
    {
      "db.system.name": "etcd",
      "db.operation.name": "range",
      "mvcc.single_key": false,
      "mvcc.limit": 1,
      ...range(3, 2, 1),
    },
    { "mvcc.single_key": true, "error.type": "mvcc/future-revision" },
    range(4, 3, 2),
    { "db.operation.name": "txn", "raft.index": 4, "mvcc.aborted": true },
    // The hash has a span for its wait, which has no attributes.
    {},
    { "mvcc.revision": 2 },
    // The write is first tried in memory.
    { "mvcc.aborted": true },
    { "mvcc.revision": 5, "mvcc.changes": 5 },
  ]);
  expect([values.puts?.at(-1), values.deletes]).toEqual([1, [4]]);
});

it("fails the span of a read only for an error that is no refusal", () => {
  const { ports, spans } = buildRecorder();
  const failing = { range: (): never => expect.unreachable() };
  expect(() => new RequestSpans(ports.tracer).range(failing, { range: everything }, parent)).toThrow();
  expect(spans()).toMatchObject([{ status: { code: 2, message: expect.stringContaining("AssertionError") } }]);
});

it("traces each operation of a key-value store", async () => {
  const { ports, spans } = buildRecorder();
  await using store = openKeyValueStore(`${scratchDirectory()}/db`, { storeThread: false }, ports);
  await Promise.all([store.put("a", "1"), store.transaction((writer) => writer.put("b", "2"))]);
  expect([store.get("a"), store.list().length]).toEqual(["1", 2]);
  for (const write of [() => store.delete("a"), () => store.deletePrefix(""), () => store.compact(5)]) await write();
  const own = spans().filter(({ name, attributes }) => !("mvcc.work_ms" in attributes) && name !== "mvcc.flush");
  expect(own.map(({ name, attributes }) => `${name} ${Object.entries(attributes).flat().join(" ")}`)).toEqual([
    ...["mvcc.put mvcc.revision 2", "mvcc.txn mvcc.revision 3", "mvcc.get ", "mvcc.list db.response.returned_rows 2"],
    ...["mvcc.delete mvcc.revision 4", "mvcc.delete mvcc.revision 5", "mvcc.compact mvcc.revision 5"],
  ]);
});
