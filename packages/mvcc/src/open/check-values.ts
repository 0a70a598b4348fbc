// Run-time checks of the values that callers pass to a store. In a table of options, a number is the minimum value.
import { checkBytes, checkInteger, checkType } from "@quorate/common";
import { checkOneOf, checkOptions, checkPath, invalidArgument, withCode } from "@quorate/common/internal";
import type { BucketChange, EntryId, KeyPut, MvccOptions, RangeQuery, Write } from "../mvcc.js";
import type { KeyRange } from "../record/key-range.js";

export function checkStoreOptions(options: MvccOptions): void {
  checkOptions(options, "options", {
    storeThread: "boolean",
    headBytesMax: 1,
    transactionBytes: 0,
    flushBytes: 0,
    flushDelayMs: 0,
    cacheBytes: 0,
    threadYoungBytes: 0,
    preloadBytes: 0,
    readThreads: 0,
    readThreadsFromBytes: 0,
    readAheadBytes: 0,
    copyThreads: 1,
    pageBytes: 512,
    checkpointBytes: 0,
    checkpointIntervalMs: 0,
    compactionBatchLimit: 1,
    compactionSleepMs: 0,
    compactionRewriteBytes: 0,
    compactionBacklogBytes: 0,
    compactionHashBytes: 0,
    compactionVerifyBytes: 0,
    quotaBytes: 1,
  });
  const { path } = options;
  checkPath(path, "options.path");
  // The SQLite library trims a path, and gives each connection its own database for ":memory:".
  if (path === ":memory:" || path !== path.trim()) {
    throw withCode(
      "argument/invalid",
      new TypeError('options.path must name a file; ":memory:" and surrounding spaces are not supported'),
    );
  }
}

export function checkEntry(entry: EntryId): void {
  checkType(entry, "entry", "object");
  checkInteger(entry.index, "entry.index", 1);
  checkInteger(entry.term, "entry.term", 0);
}

export function checkRange(range: KeyRange, name = "range"): void {
  if (range?.kind === "key") return checkBytes(range.key, `${name}.key`);
  if (range?.kind !== "span") invalidArgument(name, "a KeyRange, such as the result of prefixRange", range);
  checkBytes(range.start, `${name}.start`);
  if (range.end !== undefined) checkBytes(range.end, `${name}.end`);
}

export function checkRevision(revision: unknown): void {
  checkInteger(revision, "revision");
}

export function checkOptionalRevision(revision: unknown): void {
  if (revision !== undefined) checkRevision(revision);
}

export function checkQuery(query: RangeQuery): void {
  checkOptions(query, "query", queryRules);
  checkRange(query.range, "query.range");
  checkOptionalRevision(query.revision);
  if (query.sort === undefined) return;
  checkOneOf(query.sort?.order, "query.sort.order", ["none", "ascend", "descend"]);
  checkOneOf(query.sort.target, "query.sort.target", ["key", "version", "create", "mod", "value"]);
}

const anyNumber = Number.NEGATIVE_INFINITY;
const queryRules = {
  limit: 0,
  bytesMax: 0,
  keysOnly: "boolean",
  countOnly: "boolean",
  minMod: anyNumber,
  maxMod: anyNumber,
  minCreate: anyNumber,
  maxCreate: anyNumber,
} as const;

export function checkKey(key: Uint8Array): void {
  checkBytes(key, "key");
}

export function checkLease(lease: bigint): void {
  checkType(lease, "lease", "bigint");
  if (BigInt.asIntN(64, lease) !== lease)
    throw withCode("argument/out-of-range", new RangeError(`lease must be a signed 64-bit ID, but is ${lease}`));
}

export function checkPut(put: KeyPut): void {
  checkType(put, "put", "object");
  checkKey(put.key);
  if (put.key.length === 0) throw withCode("argument/out-of-range", new RangeError("key must not be empty"));
  if (put.value !== "keep") checkBytes(put.value, "value");
  if (put.lease !== "keep" && put.lease !== undefined) checkLease(put.lease);
}

export function checkBucketChange({ bucket, key, value }: BucketChange): void {
  checkType(bucket, "bucket", "string");
  checkType(key, "key", "string");
  if (/[^\0-\xff]/.test(key))
    throw withCode("argument/out-of-range", new RangeError("the key in a bucket must consist of Latin-1 characters"));
  if (value !== undefined) checkBytes(value, "value");
}

export function checkWrite(write: Write): void {
  checkOneOf(write?.kind, "write.kind", ["put", "delete", "delete-leased", "next-revision", "bucket"]);
  if (write.kind === "put") checkPut(write);
  else if (write.kind === "delete") checkRange(write.range);
  else if (write.kind === "delete-leased") checkLease(write.lease);
  else if (write.kind === "bucket") checkBucketChange(write);
}
