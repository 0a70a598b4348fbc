// Puts argument checks in front of the methods of a store. They are added to the object, not to its
// class, so that a store opened with `checks: false` pays nothing for them.
import { assert, checkInteger, checkType } from "@quorate/common";
import { checkArray, checkNumber, checkPath } from "@quorate/common/internal";
import {
  checkBucketChange,
  checkEntry,
  checkKey,
  checkLease,
  checkOptionalRevision,
  checkPut,
  checkQuery,
  checkRange,
  checkRevision,
  checkWrite,
} from "./check-values.js";
import type { Mvcc, RangeCursor, Snapshot, WriteTransaction } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { checkUsageQuery } from "../record/usage-tally.js";

/** For some methods of `Target`, a function that throws if their arguments are wrong. */
type Checks<Target> = {
  readonly [Name in keyof Target]?: NonNullable<Target[Name]> extends (...args: infer Args) => unknown
    ? (...args: Args) => void
    : never;
};
type Methods = Record<string, (...args: unknown[]) => unknown>;

const noArguments = (): void => {};

const storeChecks: Checks<Mvcc> = {
  begin: checkEntry,
  markApplied: checkEntry,
  write(entry, writes) {
    checkEntry(entry);
    checkArray(writes, "writes");
    for (const write of writes) checkWrite(write);
  },
  range: checkQuery,
  openRange: checkQuery,
  openSnapshot: (options) => checkOptionalRevision(options?.oldest),
  openRevision: checkRevision,
  openHistory: noArguments,
  leasedKeys(lease, from) {
    checkLease(lease);
    if (from !== undefined) checkKey(from);
  },
  keyVolume: (selection) => (typeof selection === "bigint" ? checkLease(selection) : checkRange(selection)),
  count(range, revision) {
    checkRange(range);
    checkOptionalRevision(revision);
  },
  history(from, limits) {
    checkRevision(from);
    checkType(limits, "limits", "object");
    checkNumber(limits.revisionsMax, "limits.revisionsMax");
    checkNumber(limits.bytesMax, "limits.bytesMax");
    if (limits.range !== undefined) checkRange(limits.range, "limits.range");
  },
  searchHistory(range, from, limits) {
    checkRange(range);
    checkRevision(from);
    checkType(limits, "limits", "object");
    checkInteger(limits.stepRows, "limits.stepRows", 1);
    checkInteger(limits.changesMax, "limits.changesMax", 1);
    checkType(limits.workMax, "limits.workMax", "function");
  },
  recordAt(key, revision) {
    checkKey(key);
    checkRevision(revision);
  },
  keyCount: noArguments,
  attachments: noArguments,
  bucket: (name) => checkType(name, "name", "string"),
  bucketUnchangedSince: (name) => checkType(name, "name", "string"),
  onHeadDrained: (run) => checkType(run, "run", "function"),
};

/** These methods return promises, so they reject instead of throwing. */
const asyncStoreChecks: Checks<Mvcc> = {
  hashKv: checkOptionalRevision,
  hash: noArguments,
  usage: checkUsageQuery,
  install: (path) => checkPath(path, "path"),
};

const transactionReadChecks: Checks<WriteTransaction> = { get: checkKey, getMeta: checkKey, range: checkQuery };

const transactionWriteChecks: Checks<WriteTransaction> = {
  put: checkPut,
  deleteRange(range, options) {
    checkRange(range);
    checkType(options, "options", "object");
  },
  compact: (revision) => checkInteger(revision, "revision", 0),
  setBucket: (bucket, key, value) => checkBucketChange({ bucket, key, value }),
  commit: noArguments,
};

const snapshotChecks: Checks<Snapshot> = {
  get: checkKey,
  getMeta: checkKey,
  scan: (range) => checkRange(range),
  range: checkQuery,
  put: checkPut,
  deleteRange: (range) => checkRange(range),
};

const cursorChecks: Checks<RangeCursor> = {
  next(limits) {
    checkType(limits, "limits", "object");
    checkNumber(limits.maxRecords, "limits.maxRecords");
    checkNumber(limits.maxBytes, "limits.maxBytes");
  },
};

/** Makes a store, and the transactions and readers that it returns, refuse wrong arguments and any use after `close`. */
export function addChecks<Opened extends Mvcc>(store: Opened): Opened {
  let isClosed = false;
  const checkOpen = (): void => {
    if (isClosed) throw new MvccError({ code: "mvcc/closed" });
  };
  guard(store, storeChecks, checkOpen);
  guard(store, asyncStoreChecks, checkOpen, (error) => Promise.reject(error));

  const { begin, write, openSnapshot, openRange } = store;
  const close = store.close.bind(store);
  store.begin = (...args) => guardTransaction(begin(...args), checkOpen);
  store.openSnapshot = (...args) => guard(openSnapshot(...args), snapshotChecks, checkOpen);
  store.openRange = (...args) => guard(openRange(...args), cursorChecks, checkOpen);
  store.write = (...args) => {
    const steps = write(...args);
    // The store may be closed between this call and the first step.
    return (function* () {
      checkOpen();
      return yield* steps;
    })();
  };
  store.close = () => {
    isClosed = true;
    return close();
  };
  return store;
}

function guardTransaction(transaction: WriteTransaction, checkOpen: () => void): WriteTransaction {
  let hasEnded = false;
  for (const name of ["commit", "abort"] as const) {
    const end = transaction[name].bind(transaction) as () => never;
    transaction[name] = () => {
      hasEnded = true;
      return end();
    };
  }
  guard(transaction, transactionReadChecks, checkOpen);
  return guard(transaction, transactionWriteChecks, () => {
    checkOpen();
    assert(!hasEnded, "a transaction is not used after its commit or abort");
  });
}

/**
 * Wraps the methods that `checks` names, so that `checkState` and their argument check run first. With `reject`, a
 * method returns its result for the error instead of throwing.
 */
function guard<Target extends object>(
  target: Target,
  checks: Checks<Target>,
  checkState: () => void,
  reject?: (error: unknown) => unknown,
): Target {
  const methods = target as Methods;
  for (const name in checks) {
    const [check, method] = [(checks as Methods)[name], methods[name]] as [Methods[string], Methods[string]];
    methods[name as string] = (...args) => {
      try {
        checkState();
        check(...args);
      } catch (error) {
        if (reject === undefined) throw error;
        return reject(error);
      }
      return method.apply(target, args);
    };
  }
  return target;
}
