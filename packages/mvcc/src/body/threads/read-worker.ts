import { parentPort, workerData } from "node:worker_threads";
import { assert } from "@quorate/common";
import { FileGuard } from "../file/file-guard.js";
import { PieceReader } from "../query/piece-reader.js";
import { measureBlocked } from "./blocked-time.js";
import type { FromReader, ReaderData, ToReader } from "./read-thread.js";
import { type Connection, openForReading } from "../format/schema.js";
import { TransactionCount } from "./transaction-count.js";

/** Each record is read once, so only the upper pages of the tables are worth keeping. */
const cacheBytes = 1024 * 1024;

// A reader thread. Each request is a short transaction, which a checkpoint waits for.
assert(parentPort !== null, "a reader thread is started as a worker");
const port = parentPort;
const db = open(workerData as ReaderData);
const transactions = new TransactionCount((workerData as ReaderData).transactions);
const reader = new PieceReader(db);
const read = db.transaction(reader.read.bind(reader));

port.on("message", (message: ToReader) => {
  if (message === "close") {
    db.close();
    return port.close();
  }
  let answer: FromReader;
  try {
    const blockedMs = measureBlocked();
    answer = { piece: transactions.around(() => read(message.request, message)), blockedMs: blockedMs() };
  } catch {
    // The store repeats the read on its own connection, and reports the error from there.
  }
  port.postMessage(answer, answer?.piece.bytes === undefined ? [] : [answer.piece.bytes.buffer]);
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
