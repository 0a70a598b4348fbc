import { Worker } from "node:worker_threads";
import type { MemberId } from "@quorate/common";
import { isolatedThreadOptions, withCode } from "@quorate/common/internal";
import { DatadirError, type DatadirFault } from "../datadir-error.js";
import type { ConversionProgress, InPlaceTarget } from "./convert-in-place.js";
import type { EtcdSnapshot } from "./snapshot-from-etcd.js";
import type { QuorateSnapshot } from "./snapshot-to-etcd.js";

/** What a thread converts: an etcd data directory to Quorate's format, or a snapshot in either direction. */
export type Conversion =
  | (Readonly<{ kind: "directory" }> & InPlaceTarget)
  | (Readonly<{ kind: "from-etcd" }> & EtcdSnapshot)
  | (Readonly<{ kind: "to-etcd" }> & QuorateSnapshot);

/**
 * The result of each kind of conversion. `kept` lists the directories that hold etcd's old files, and
 * `mislistedLearners` the learners that etcd lists as voters.
 */
export type ConversionResults = Readonly<{
  directory: Readonly<{ kept: readonly string[]; tookMs: number }>;
  "from-etcd": Readonly<{ mislistedLearners: readonly MemberId[] }>;
  "to-etcd": Readonly<{ v2Store: Uint8Array }>;
}>;

/** A message from the conversion thread to its parent. */
export type ConversionMessage =
  | Readonly<{ progress: ConversionProgress }>
  | Readonly<{ fault: DatadirFault }>
  | Readonly<{ result: ConversionResults[keyof ConversionResults] }>;

const workerUrl = new URL(
  import.meta.url.endsWith(".ts") ? "../../dist/conversion/conversion-worker.js" : "./conversion-worker.js",
  import.meta.url,
);

/** A small young generation frees the buffers of pages soon after they are read. */
const resourceLimits = { maxYoungGenerationSizeMb: 8 };

/**
 * Converts a data directory or a snapshot in a thread of its own, whose memory is freed afterwards.
 * Settles when the thread has ended.
 * @throws DatadirError; the signal's reason.
 */
export async function convertInThread<C extends Conversion>(
  conversion: C,
  { signal, onProgress }: { signal?: AbortSignal; onProgress?: (progress: ConversionProgress) => void } = {},
): Promise<ConversionResults[C["kind"]]> {
  signal?.throwIfAborted();
  const worker = new Worker(workerUrl, {
    ...isolatedThreadOptions(),
    workerData: conversion,
    name: "conversion",
    resourceLimits,
  });
  const stop = (): void => void worker.terminate();
  signal?.addEventListener("abort", stop, { once: true });
  let outcome: Readonly<{ result: unknown } | { error: unknown }> | undefined;
  worker.on("message", (message: ConversionMessage) => {
    if ("progress" in message) onProgress?.(message.progress);
    else outcome = "fault" in message ? { error: new DatadirError(message.fault) } : message;
  });
  worker.on("error", (error) => {
    outcome = { error };
  });
  await new Promise((resolve) => worker.once("exit", resolve));
  signal?.removeEventListener("abort", stop);
  signal?.throwIfAborted();
  if (outcome === undefined)
    throw withCode("datadir/thread-ended", new Error("the conversion thread ended without a result"));
  if ("error" in outcome) throw outcome.error;
  return outcome.result as ConversionResults[C["kind"]];
}
