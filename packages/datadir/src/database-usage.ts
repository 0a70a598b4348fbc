import { DatabaseReader, type UsageQuery, type UsageReport } from "@quorate/mvcc";
import { UsageTally } from "@quorate/mvcc/internal";
import { KeyValue } from "@quorate/proto";
import type { DiskUsageReport, PrefixUsage } from "@quorate/proto/internal";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { isQuorateDatabase } from "./database-file.js";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import { compactionOf, parseRecordKey, readMeta } from "./etcd-database.js";
import { LiveKeys } from "./live-keys.js";
import { keyOf } from "./record-key.js";

/** The header of an entry in a leaf page of bbolt. */
const entryOverheadBytes = 16;
const progressEveryRecords = 1024;

type OnProgress = (fraction: number) => void;

/**
 * Adds up a database or a snapshot of either product by key prefix. etcd's format has no key index,
 * so for it the live keys under the prefix are held in memory.
 * @throws DatadirError, MvccError, each with the path.
 */
export function usageOf(path: string, query: UsageQuery, onProgress: OnProgress = () => {}): UsageReport {
  let file: DatabaseReader | BoltFileDatabase | undefined;
  try {
    file = isQuorateDatabase(path) ? DatabaseReader.open(path) : new BoltFileDatabase(path);
    return file instanceof DatabaseReader ? file.usage(query, onProgress) : etcdUsage(file, path, query, onProgress);
  } catch (error) {
    throw asDatadirError(error, path);
  } finally {
    file?.close();
  }
}

function etcdUsage(file: BoltFileDatabase, path: string, query: UsageQuery, onProgress: OnProgress): UsageReport {
  const tally = new UsageTally(query);
  let revision = compactionOf(readMeta(file)) ?? 1;
  const keys = new LiveKeys();
  let position = 0;
  for (const [id, record] of file.entries("key")) {
    if (++position % progressEveryRecords === 0) onProgress(file.fractionRead / 2);
    const change = parseRecordKey(id);
    if (change === undefined) throw new DatadirError({ code: "datadir/corrupt", path, reason: "a malformed revision" });
    revision = Math.max(revision, change.main);
    const key = keyOf(record);
    if (tally.covers(key)) keys.set(key, 0, key.length, change.isDeletion ? undefined : position);
  }
  const live = keys.positions();
  // The tally may need several passes over the records. It returns the report after the last one.
  for (;;) {
    position = 0;
    let nextLive = 0;
    for (const [id, record] of file.entries("key")) {
      if (++position % progressEveryRecords === 0) onProgress((1 + tally.progress(file.fractionRead)) / 2);
      const { key, value } = KeyValue.decode(record);
      const isLive = live[nextLive] === position;
      if (isLive) nextLive++;
      if (!tally.covers(key)) continue;
      const storedBytes = entryOverheadBytes + id.length + record.length;
      tally.add({ key, valueBytes: value.length, storedBytes, isLive });
    }
    const report = tally.endPass(revision);
    if (report !== undefined) return report;
  }
}

/** Converts the report to its protobuf message. `quotaBytes` is 0 without a quota. */
export function usageMessageOf(
  report: UsageReport,
  { databaseBytes, quotaBytes }: Readonly<{ databaseBytes: number; quotaBytes: number }>,
): DiskUsageReport {
  const sumsOf = ({ prefix, keys, liveBytes, historyBytes, storedBytes }: UsageReport["total"]): PrefixUsage => ({
    prefix,
    keys: BigInt(keys),
    liveBytes: BigInt(liveBytes),
    historyBytes: BigInt(historyBytes),
    storedBytes: BigInt(storedBytes),
  });
  return {
    revision: BigInt(report.revision),
    total: sumsOf(report.total),
    prefixes: report.prefixes.map(sumsOf),
    more: report.more,
    missedBytesMax: BigInt(report.missedBytesMax),
    largestKeys: report.largestKeys.map((one) => ({ ...one, liveBytes: BigInt(one.liveBytes) })),
    databaseBytes: BigInt(databaseBytes),
    quotaBytes: BigInt(quotaBytes),
  };
}
