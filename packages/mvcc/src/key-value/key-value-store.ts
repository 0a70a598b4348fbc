import { dirname } from "node:path";
import { checkInteger, checkType, type LogIndex, type Revision } from "@quorate/common";
import { checkOneOf, checkOptionNames, checkPath, withCode } from "@quorate/common/internal";
import { OperationSpans } from "@quorate/common/internal/tracing";
import { bytesCodec, type Codec, rangeOfPrefix, readerOf, textCodec, transactionOf } from "./key-value-access.js";
import type { KeyValueOptions, KeyValueStore, KeyValueTransaction } from "./key-value-types.js";
import { KeyValueWatches } from "./key-value-watches.js";
import { makeDirectory } from "../backend/file/files.js";
import type { MvccOptions, MvccPorts, WriteTransaction } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { openMvcc } from "../open/open-mvcc.js";

/**
 * Opens a store with string keys and durable writes. Creates the file and its directory if necessary.
 * A storage failure does not end the process: it rejects the waiting writes and all later calls.
 * @throws MvccError as `openMvcc` does.
 */
export function openKeyValueStore(
  path: string,
  options?: KeyValueOptions & Readonly<{ values?: "text" }>,
  ports?: Partial<MvccPorts>,
): KeyValueStore<string>;
export function openKeyValueStore(
  path: string,
  options: KeyValueOptions & Readonly<{ values: "bytes" }>,
  ports?: Partial<MvccPorts>,
): KeyValueStore<Uint8Array>;
export function openKeyValueStore(
  path: string,
  options: KeyValueOptions = {},
  ports: Partial<MvccPorts> = {},
): KeyValueStore<string> | KeyValueStore<Uint8Array> {
  checkPath(path, "path");
  checkType(options, "options", "object");
  const { values = "text", ...settings } = options;
  checkOneOf(values, "options.values", ["text", "bytes"]);
  try {
    makeDirectory(dirname(path));
  } catch (cause) {
    throw new MvccError({ code: "mvcc/cannot-open", path, reason: (cause as Error).message }, { cause });
  }
  return values === "text"
    ? open({ ...settings, path }, textCodec, ports)
    : open({ ...settings, path }, bytesCodec, ports);
}

function open<Value extends string | Uint8Array>(
  options: MvccOptions,
  codec: Codec<Value>,
  ports: Partial<MvccPorts>,
): KeyValueStore<Value> {
  let failure: Error | undefined;
  let isInTransaction = false;
  let isClosed = false;
  const fatal = (error: Error): void => {
    failure = error;
    watches.end(error);
    ports.fatal?.(error);
  };
  const store = openMvcc({ ...options, lock: true, checks: true }, { ...ports, fatal });
  const watches = new KeyValueWatches(store, codec);
  const spans = new OperationSpans("@quorate/mvcc", ports.tracer);

  function checkUsable(): void {
    if (isClosed) throw new MvccError({ code: "mvcc/closed" });
    if (failure !== undefined) throw failure;
  }

  /** Commits synchronously, and then waits for the disk. */
  function write(name: string, apply: () => Revision): Promise<number> {
    // This is thrown instead of rejected, so that it aborts the enclosing transaction.
    if (isInTransaction)
      throw withCode(
        "argument/invalid",
        new TypeError("inside a transaction, write through its argument, not through the store"),
      );
    return spans.run(name, async (span) => {
      checkUsable();
      const revision = apply();
      span?.setAttribute("mvcc.revision", revision);
      watches.wake();
      await store.checkpoint();
      return revision;
    });
  }

  function commit(change: (transaction: WriteTransaction) => void): Revision {
    // The "head" is the write buffer, which holds the changes that are not in the file yet.
    if (store.isHeadFull())
      throw new MvccError({ code: "mvcc/too-much-pending", pendingBytes: store.writeBufferBytes() });
    // There is no log, so the index only counts transactions.
    const transaction = store.begin({ index: (store.applied.index + 1) as LogIndex, term: store.applied.term });
    isInTransaction = true;
    try {
      change(transaction);
    } catch (error) {
      transaction.abort();
      throw error;
    } finally {
      isInTransaction = false;
    }
    return transaction.commit().revision;
  }

  const transact = (run: (transaction: KeyValueTransaction<Value>) => void): Revision =>
    commit((underlying) => {
      checkType(run, "the argument of transaction", "function");
      const result: unknown = run(transactionOf(underlying, codec));
      if (typeof (result as PromiseLike<unknown> | undefined)?.then !== "function") return;
      // The function fails at its next write. The error below reports the cause.
      (result as PromiseLike<unknown>).then(undefined, () => {});
      throw withCode(
        "argument/invalid",
        new TypeError("the function of a transaction must be synchronous; nothing was written"),
      );
    });

  function compact(revision: number): Revision {
    checkInteger(revision, "revision");
    // A timer repeats the same revision while the store is idle.
    if (revision <= (store.compactedRevision ?? 0)) return store.revision;
    watches.readAhead(revision);
    return commit((underlying) => underlying.compact(revision as Revision));
  }

  const close = (): Promise<void> => {
    isClosed = true;
    watches.end();
    return store.close();
  };

  const range: typeof store.range = (query) => {
    checkUsable();
    return store.range(query);
  };

  const reader = readerOf({ range }, codec);

  return {
    get: (key, given) => spans.run("mvcc.get", () => reader.get(key, given)),
    list: (prefix, given) =>
      spans.run("mvcc.list", (span) => {
        const entries = reader.list(prefix, given);
        span?.setAttribute("db.response.returned_rows", entries.length);
        return entries;
      }),
    get revision() {
      return store.revision;
    },
    put: (key, value) => write("mvcc.put", () => transact((writer) => writer.put(key, value))),
    delete: (key) => write("mvcc.delete", () => transact((writer) => writer.delete(key))),
    deletePrefix: (prefix) => write("mvcc.delete", () => transact((writer) => writer.deletePrefix(prefix))),
    transaction: (run) => write("mvcc.txn", () => transact(run)),
    compact: (revision) => write("mvcc.compact", () => compact(revision)),
    watch(prefix = "", given = {}) {
      checkUsable();
      checkOptionNames(given, ["startRevision", "signal"]);
      const { startRevision = store.revision + 1, signal } = given;
      checkInteger(startRevision, "options.startRevision", 1);
      if (signal !== undefined) checkType(signal?.addEventListener, "options.signal.addEventListener", "function");
      return watches.watch(rangeOfPrefix(prefix), startRevision as Revision, signal);
    },
    close,
    [Symbol.asyncDispose]: close,
  };
}
