import { parentPort, workerData } from "node:worker_threads";
import { assert } from "@quorate/common";
import { FileGuard } from "../file/file-guard.js";
import { ChunkReader } from "../query/chunk-reader.js";
import { measureBlocked } from "./blocked-time.js";
import type { FromReader, ReaderData, ToReader } from "./read-thread.js";
import { type Connection, openForReading } from "../format/schema.js";
import { TransactionCount } from "./transaction-count.js";

/** Each record is read once, so only the upper pages of the tables are worth keeping. */
const cacheBytes = 1024 * 1024;

// A reader thread, which fetches the records of long ranges. Each request is a short transaction, which a checkpoint
// waits for.
assert(parentPort !== null, "a reader thread is started as a worker");
const port = parentPort;
const db = open(workerData as ReaderData);
const transactions = new TransactionCount((workerData as ReaderData).transactions);
const reader = new ChunkReader(db);
const read = db.transaction(reader.read.bind(reader));

port.on("message", (message: ToReader) => {
  if (message === "close") {
    db.close();
    return port.close();
  }
  let response: FromReader;
  try {
    const blockedMs = measureBlocked();
    response = { chunk: transactions.around(() => read(message.request, message)), blockedMs: blockedMs() };
  } catch {
    // The store repeats the read on its own connection, and reports the error from there.
  }
  port.postMessage(response, response?.chunk.bytes === undefined ? [] : [response.chunk.bytes.buffer]);
});

function open({ path, guard: memory }: ReaderData): Connection {
  const guard = new FileGuard(memory);
  guard.hold();
  try {
    const opened = openForReading({ path, cacheBytes });
    opened.pragma("user_version"); // The first read opens SQLite's log.
    return opened;
  } finally {
    guard.release();
  }
}
