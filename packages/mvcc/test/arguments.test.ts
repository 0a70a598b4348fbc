import { afterAll, expect, it } from "vitest";
import { DatabaseBuilder, openKeyValueStore, prefixRange } from "../src/index.js";
import { bytes, mustOpen, nextEntry, removeScratch, scratchDirectory } from "./support/open.js";
import { everything } from "./support/write.js";

const store = mustOpen();
const simple = openKeyValueStore(`${scratchDirectory()}/db`, { storeThread: false });
afterAll(async () => {
  await Promise.all([store.close(), simple.close()]);
  removeScratch();
});

const key = bytes("a");
const entry = { index: 1, term: 0 };
const on = (target: object, name: string, ...given: unknown[]) => Reflect.get(target, name).apply(target, given);
const ofStore =
  (name: string, ...given: unknown[]) =>
  () =>
    on(store, name, ...given);
const ofSimple =
  (name: string, ...given: unknown[]) =>
  () =>
    on(simple, name, ...given);
const ofQuery = (fields: object) => ofStore("range", { range: everything, ...fields });
const ofWrite = (write: unknown) => ofStore("write", entry, [write]);
const ofSearch = (limits: unknown) => ofStore("searchHistory", everything, 1, limits);
const ofUsage = (fields: object) => ofStore("usage", { prefix: key, depth: 1, limit: 1, largestKeys: 0, ...fields });
const within =
  (open: () => object, end: string) =>
  (name: string, ...given: unknown[]) =>
  () => {
    const opened = open();
    try {
      return on(opened, name, ...given);
    } finally {
      on(opened, end);
    }
  };
const ofTransaction = within(() => store.begin(nextEntry(store)), "abort");
const ofSnapshot = within(() => store.openSnapshot(), "close");
const ofCursor = within(() => store.openRange({ range: everything }), "close");
type Case = [message: string, run: () => unknown];

it.each<Case>([
  ["options must be an object", () => on({ openKeyValueStore }, "openKeyValueStore", "db", 1)],
  ["path must be a path", () => openKeyValueStore("")],
  ['options.values must be one of "text", "bytes"', () => openKeyValueStore("db", { values: 1 as never })],
  ["options.storeThread must be a boolean", () => mustOpen({ storeThread: 1 as never })],
  ["options.path must be a path", () => mustOpen({ path: "" })],
  ...[":memory:", " db"].map((path): Case => ["options.path must name a file", () => mustOpen({ path })]),
  ["prefix must be", () => prefixRange(1 as never)],
  ["entry must be an object", ofStore("begin")],
  ["entry.index must be at least 1", ofStore("markApplied", { index: 0 })],
  ["entry.term must be at least 0", ofStore("write", { index: 1, term: -1 })],
  ["writes must be an array", ofStore("write", entry)],
  ['write.kind must be one of "put", "delete", "delete-leased", "next-revision", "bucket"', ofWrite(undefined)],
  ["key must not be empty", ofWrite({ kind: "put", key: bytes("") })],
  ["value must be a Uint8Array", ofWrite({ kind: "put", key })],
  ["lease must be a signed 64-bit ID", ofWrite({ kind: "put", key, value: key, lease: 1n << 63n })],
  ["range must be a KeyRange", ofWrite({ kind: "delete" })],
  ["lease must be a bigint", ofWrite({ kind: "delete-leased" })],
  ["bucket must be a string", ofWrite({ kind: "bucket" })],
  ["key must be a string", ofTransaction("setBucket", "b")],
  ["the key in a bucket must consist of Latin-1", ofTransaction("setBucket", "b", "\u0100")],
  ["value must be a Uint8Array", ofTransaction("setBucket", "b", "\xff", "")],
  ["query must be an object", ofStore("openRange")],
  ["query.range.key must be", ofQuery({ range: { kind: "key" } })],
  ["query.range.start must be", ofQuery({ range: { kind: "span" } })],
  ["query.range.end must be", ofQuery({ range: { kind: "span", start: key, end: "" } })],
  ["revision must be an integer", ofQuery({ revision: "" })],
  ...["keysOnly", "countOnly"].map((name): Case => [`query.${name} must be a boolean`, ofQuery({ [name]: 1 })]),
  ['query.sort.order must be one of "none", "ascend", "descend"', ofQuery({ sort: null })],
  ['query.sort.target must be one of "key", "version", "create", "mod", "value"', ofQuery({ sort: { order: "none" } })],
  ...[
    ofStore("openSnapshot", { oldest: "" }),
    ofStore("openRevision"),
    ofStore("count", everything, ""),
    ofStore("history"),
    ofStore("recordAt", key),
    ofStore("hashKv", ""),
    ofStore("searchHistory", everything),
    ofSimple("compact"),
  ].map((run): Case => ["revision must be an integer", run]),
  ...[
    ofStore("keyVolume"),
    ofStore("count"),
    ofStore("searchHistory"),
    ofTransaction("deleteRange"),
    ofSnapshot("scan"),
    ofSnapshot("deleteRange"),
  ].map((run): Case => ["range must be a KeyRange", run]),
  ...[ofStore("recordAt"), ofStore("leasedKeys", 1n, ""), ofTransaction("get"), ofSnapshot("getMeta")].map(
    (run): Case => ["key must be a Uint8Array", run],
  ),
  ["lease must be a bigint", ofStore("leasedKeys")],
  ["lease must be a signed", ofStore("keyVolume", 1n << 63n)],
  ...[ofStore("history", 1), ofSearch(1), ofCursor("next")].map((run): Case => ["limits must be an object", run]),
  ["limits.revisionsMax must be", ofStore("history", 1, {})],
  ["limits.bytesMax must be", ofStore("history", 1, { revisionsMax: 1 })],
  ["limits.range must be", ofStore("history", 1, { revisionsMax: 1, bytesMax: 1, range: 1 })],
  ["limits.stepRows must be at least 1", ofSearch({ stepRows: 0 })],
  ["limits.changesMax must be at least 1", ofSearch({ stepRows: 1, changesMax: 0 })],
  ["limits.workMax must be a function", ofSearch({ stepRows: 1, changesMax: 1 })],
  ["limits.maxRecords must be", ofCursor("next", {})],
  ["limits.maxBytes must be", ofCursor("next", { maxRecords: 1 })],
  ...["bucket", "bucketUnchangedSince"].map((name): Case => ["name must be a string", ofStore(name)]),
  ["run must be a function", ofStore("onHeadDrained")],
  ["path must be a path", ofStore("install")],
  ["query must be an object", ofStore("usage")],
  ...["prefix", "depth", "limit", "largestKeys"].map(
    (name): Case => [`query.${name} must be`, ofUsage({ [name]: -1 })],
  ),
  ...[ofTransaction("put"), ofSnapshot("put")].map((run): Case => ["put must be an object", run]),
  ["options must be an object", ofTransaction("deleteRange", everything)],
  ["revision must be at least 0", ofTransaction("compact", -1)],
  ...["get", "put", "delete"].map((name): Case => ["key must be a string", ofSimple(name)]),
  ["value must be a string", ofSimple("put", "a")],
  ["prefix must be a string", ofSimple("deletePrefix")],
  ["options.revision must be at least 1", ofSimple("get", "a", { revision: 0 })],
  ["options.limit must be at least 1", ofSimple("list", "", { limit: 0 })],
  ["options.after must be a string", ofSimple("list", "", { after: 1 })],
  ["options.startRevision must be at least 1", ofSimple("watch", "", { startRevision: 0 })],
  ["options.signal.addEventListener must be a function", ofSimple("watch", "", { signal: null })],
  ["the argument of transaction must be a function", ofSimple("transaction")],
  [
    "the function of a transaction must be synchronous",
    ofSimple("transaction", () => Promise.reject(new Error("late"))),
  ],
  ["inside a transaction, write through its argument", ofSimple("transaction", () => void simple.put("a", "b"))],
])("refuses an argument with '%s' (%#)", async (message, run) => {
  const rejection = {
    code: expect.stringMatching(/^argument\//),
    message: expect.stringMatching(new RegExp(`^${message}`)),
  };
  await expect(async () => run()).rejects.toMatchObject(rejection);
});

it.each<[string, [main: number, sub: number, record: number[]][]]>([
  [
    "it comes after revision 2, change 1",
    [
      [2, 1, []],
      [2, 1, []],
    ],
  ],
  [
    "it comes after revision 3, change 0",
    [
      [3, 0, []],
      [2, 1, []],
    ],
  ],
  ["it is no key with a value", [[2, 1, [0x0a, 1, 97, 0x78, 1]]]],
  ["its own revision or version is another", [[2, 1, [0x0a, 1, 97, 0x18, 3, 0x20, 1]]]],
  ["its own revision or version is another", [[2, 1, [0x0a, 1, 97, 0x18, 2]]]],
  ["its own revision or version is another", [[2, 1, [0x18, 2, 0x20, 1]]]],
])("a builder refuses a record because %s (%#)", (reason, records) => {
  const builder = new DatabaseBuilder(`${scratchDirectory()}/db`, { cacheBytes: 800 });
  const add = () =>
    records.map(([main, sub, record]) =>
      builder.add({ main, sub, isDeletion: false, record: Uint8Array.from(record) }),
    );
  expect(add).toThrow(expect.objectContaining({ fault: { code: "mvcc/bad-record", revision: 2, change: 1, reason } }));
  builder.abort();
});
