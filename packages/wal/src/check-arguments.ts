// Run-time checks of what callers pass to a log. Each runs before the call has any effect.
import { checkBytes, checkInteger, checkType } from "@quorate/common";
import { checkArray, checkOptions, checkPath } from "@quorate/common/internal";
import type { WalBatch, WalOptions, WalSnapshot } from "./wal.js";

export function checkWalOptions(options: WalOptions): void {
  // A number is the option's minimum, and a string is its type.
  checkOptions(options, "options", {
    segmentBytesMax: 1,
    segmentsKept: 0,
    pendingBytesMax: 1,
    thread: "boolean",
    lock: "boolean",
    isWhole: "boolean",
    unsafeNoSync: "boolean",
  });
  checkPath(options.directory, "options.directory");
  checkBytes(options.metadata, "options.metadata");
  if (options.segmentBytesMax !== undefined) checkInteger(options.segmentBytesMax, "options.segmentBytesMax");
}

export function checkAppend(batch: WalBatch, done: () => void): void {
  checkType(batch, "batch", "object");
  checkArray(batch.entries, "batch.entries");
  for (const entry of batch.entries) {
    checkType(entry, "an entry", "object");
    checkInteger(entry.index, "entry.index");
    checkBytes(entry.data, "entry.data");
    if (entry.head !== undefined) checkBytes(entry.head, "entry.head");
  }
  if (batch.state !== undefined) checkBytes(batch.state, "batch.state");
  // `links` are the trace contexts of the requests in the batch.
  if (batch.links !== undefined) checkArray(batch.links, "batch.links");
  checkType(batch.mustSync, "batch.mustSync", "boolean");
  if (batch.reset !== undefined) checkSnapshot(batch.reset, done);
  else checkCallback(done);
}

export function checkSnapshot(snapshot: WalSnapshot, done: () => void): void {
  checkType(snapshot, "snapshot", "object");
  checkInteger(snapshot.index, "snapshot.index", 0);
  checkBytes(snapshot.data, "snapshot.data");
  checkCallback(done);
}

function checkCallback(done: () => void): void {
  checkType(done, "the callback (use openLog for promises)", "function");
}
