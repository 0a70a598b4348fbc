import { dirname } from "node:path";
import {
  checkInteger,
  checkOneOf,
  checkPath,
  checkType,
  type LogIndex,
  type Revision,
  withCode,
} from "@quorate/common";
import {
  bytesCodec,
  type Codec,
  checkOptionNames,
  rangeOfPrefix,
  readerOf,
  textCodec,
  transactionOf,
} from "./key-value-access.js";
import type { KeyValueOptions, KeyValueStore } from "./key-value-types.js";
import { KeyValueWatches } from "./key-value-watches.js";
import { makeDirectory } from "./make-directory.js";
import type { MvccOptions, MvccPorts, WriteTransaction } from "./mvcc.js";
import { MvccError } from "./mvcc-error.js";
import { openMvcc } from "./open-mvcc.js";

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

function open<Value>(options: MvccOptions, codec: Codec<Value>, ports: Partial<MvccPorts>): KeyValueStore<Value> {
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

  function checkUsable(): void {
    if (isClosed) throw new MvccError({ code: "mvcc/closed" });
    if (failure !== undefined) throw failure;
  }

  /** Commits synchronously, and then waits for the disk. */
  function write(change: (transaction: WriteTransaction) => void): Promise<number> {
    // This is thrown instead of rejected, so that it aborts the enclosing transaction.
    if (isInTransaction)
      throw withCode(
        "argument/invalid",
        new TypeError("inside a transaction, write through its argument, not through the store"),
      );
    return (async () => {
      const revision = commit(change);
      watches.wake();
      await store.checkpoint();
      return revision;
    })();
  }

  function commit(change: (transaction: WriteTransaction) => void): Revision {
    checkUsable();
    if (store.isHeadFull()) throw new MvccError({ code: "mvcc/too-much-pending", pendingBytes: store.headBytes() });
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

  const transaction: KeyValueStore<Value>["transaction"] = (run) =>
    write((underlying) => {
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

  const close = (): Promise<void> => {
    isClosed = true;
    watches.end();
    return store.close();
  };

  const range: typeof store.range = (query) => {
    checkUsable();
    return store.range(query);
  };

  return {
    ...readerOf({ range }, codec),
    get revision() {
      return store.revision;
    },
    put: (key, value) => transaction((writer) => writer.put(key, value)),
    delete: (key) => transaction((writer) => writer.delete(key)),
    deletePrefix: (prefix) => transaction((writer) => writer.deletePrefix(prefix)),
    transaction,
    compact: (revision) => write((underlying) => underlying.compact(revision as Revision)),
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
