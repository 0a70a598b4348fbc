import { Worker } from "node:worker_threads";
import type { Clock } from "@quorate/common";
import { isolatedThreadOptions } from "@quorate/common/internal";
import type { Chunk, ChunkRequest } from "../query/chunk-reader.js";
import type { BackendReader } from "../query/reader.js";
import { TransactionCount } from "./transaction-count.js";

/** `guard` is a `FileGuard`'s memory. */
type ReaderStart = Readonly<{ path: string; guard: SharedArrayBuffer }>;
/** `transactions` is a `TransactionCount`'s memory. */
export type ReaderData = ReaderStart & Readonly<{ transactions: SharedArrayBuffer }>;
/** `acceptsUnchecked`: the file may still hold records without checksums. */
export type ToReader = Readonly<{ request: ChunkRequest; acceptsUnchecked: boolean }> | "close";
/** `blockedMs` is the time that the thread waited for the disk. The response is undefined if the read has failed. */
export type FromReader = Readonly<{ chunk: Chunk; blockedMs: number }> | undefined;

/** Reads chunks of records in the background, in the order of the requests. */
export interface ReadThread {
  /** The number of requests without a response. */
  readonly pending: number;
  readonly hasExited?: boolean;
  /** `done` is called exactly once, and never synchronously. */
  read(request: ChunkRequest, done: (response: FromReader) => void): void;
  /** @see TransactionCount.whenEnded */
  whenReadEnded?(): Promise<unknown> | undefined;
  /** Resolves when it no longer has the file open. */
  close(): Promise<void>;
}

const workerUrl = new URL(
  import.meta.url.endsWith(".ts") ? "../../../dist/backend/threads/read-worker.js" : "./read-worker.js",
  import.meta.url,
);

/** Starts a thread with a connection of its own. After `failed`, all its reads fail. */
export function startReadThread(start: ReaderStart, reader: BackendReader, failed: (error: Error) => void): ReadThread {
  const resourceLimits = { maxYoungGenerationSizeMb: 3 };
  const transactions = new TransactionCount();
  const workerData: ReaderData = { ...start, transactions: transactions.memory };
  const worker = new Worker(workerUrl, { ...isolatedThreadOptions(), workerData, name: "mvcc-read", resourceLimits });
  const waiting: ((response: FromReader) => void)[] = [];
  const exited = Promise.withResolvers<void>();
  let hasExited = false;
  worker.on("message", (response: FromReader) => waiting.shift()?.(response));
  worker.on("error", failed);
  worker.once("exit", () => {
    hasExited = true;
    exited.resolve();
    for (const done of waiting.splice(0)) done(undefined);
  });
  return {
    get pending() {
      return waiting.length;
    },
    get hasExited() {
      return hasExited;
    },
    read(request, done) {
      if (hasExited) return void exited.promise.then(() => done(undefined));
      waiting.push(done);
      worker.postMessage({ request, acceptsUnchecked: reader.acceptsUnchecked } satisfies ToReader);
    },
    whenReadEnded: () => (hasExited ? undefined : transactions.whenEnded()),
    close() {
      worker.postMessage("close" satisfies ToReader);
      return exited.promise;
    },
  };
}

/**
 * For a store without threads: performs the same reads on the store's own connection, in a later event loop iteration.
 */
export function localReadThread(reader: BackendReader, clock: Clock): ReadThread {
  const attempt = (request: ChunkRequest): FromReader => {
    try {
      return { chunk: reader.readChunk(request), blockedMs: 0 };
    } catch {
      return undefined; // The caller repeats the read, and gets the error.
    }
  };
  return {
    pending: 0,
    read: (request, done) => void clock.after(0, () => done(attempt(request))),
    close: async () => {},
  };
}
