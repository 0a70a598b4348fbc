import { compareBytes, free, type Revision, type Steps } from "@quorate/common";
import type { Mvcc, ReadMemory, Snapshot, Write } from "@quorate/mvcc";
import { keyRangeFromWire } from "@quorate/mvcc/internal";
import {
  type Compare,
  Compare_CompareTarget as CompareTarget,
  KeyValue,
  type RequestOp,
  type TxnRequest,
} from "@quorate/proto";
import { Compare_CompareResult as CompareResult } from "@quorate/proto";
import { putFromWire } from "../wire/from-wire.js";

/** A transaction whose branches are chosen, at every depth. `compared` counts its own comparisons that were evaluated. */
export type TxnPlan = Readonly<{ succeeded: boolean; compared: number; steps: readonly TxnStep[] }>;
/** One operation of the branch taken; a nested transaction has its own plan. */
export type TxnStep = Readonly<{ operation: RequestOp; nested: TxnPlan | undefined }>;

/** Opens a read view of the state before a transaction, including the older revisions that its ranges ask for. */
export function openTxnSnapshot(mvcc: Mvcc, request: TxnRequest, memory: ReadMemory | undefined): Snapshot {
  const oldest = Math.max(
    Math.min(oldestRequestedRevision(request), mvcc.revision),
    mvcc.compactedRevision ?? 0,
  ) as Revision;
  return mvcc.openSnapshot({ oldest, memory });
}

function oldestRequestedRevision({ success, failure }: TxnRequest): number {
  let oldest = Number.POSITIVE_INFINITY;
  for (const branch of [success, failure]) {
    for (const { request } of branch) {
      if (request?.kind === "requestTxn") oldest = Math.min(oldest, oldestRequestedRevision(request.value));
      else if (request?.kind === "requestRange" && request.value.revision > 0n) {
        oldest = Math.min(oldest, Number(request.value.revision));
      }
    }
  }
  return oldest;
}

/**
 * Evaluates all comparisons, those of nested transactions too, on the state before the first write,
 * and chooses the branches.
 */
export function* planTxn(request: TxnRequest, snapshot: Snapshot): Steps<TxnPlan> {
  let succeeded = true;
  let compared = 0;
  for (const compare of request.compare) {
    compared++;
    // Yields when the current slice of work is used up, so that other requests can run.
    if (snapshot.isStepOver()) yield;
    succeeded =
      compare.rangeEnd.length === 0 ? holdsForKey(compare, snapshot) : yield* holdsForRange(compare, snapshot);
    if (!succeeded) break;
  }
  const steps: TxnStep[] = [];
  for (const operation of succeeded ? request.success : request.failure) {
    const inner = operation.request?.kind === "requestTxn" ? operation.request.value : undefined;
    steps.push({ operation, nested: inner === undefined ? undefined : yield* planTxn(inner, snapshot) });
  }
  return { succeeded, compared, steps };
}

/** The operations and comparisons of a transaction, in both branches and at all depths. */
export function sizeOfTxn({ compare, success, failure }: TxnRequest): number {
  let size = compare.length + success.length + failure.length;
  for (const branch of [success, failure]) {
    for (const { request } of branch) if (request?.kind === "requestTxn") size += sizeOfTxn(request.value);
  }
  return size;
}

/** The puts and deletions of a plan, in order. */
export function writesOf({ steps }: TxnPlan, writes: Write[] = []): Write[] {
  for (const { operation, nested } of steps) {
    const { request } = operation;
    if (nested !== undefined) writesOf(nested, writes);
    else if (request?.kind === "requestPut") writes.push(putFromWire(request.value));
    else if (request?.kind === "requestDeleteRange") {
      writes.push({ kind: "delete", range: keyRangeFromWire(request.value.key, request.value.rangeEnd) });
    }
  }
  return writes;
}

function holdsForKey(compare: Compare, snapshot: Snapshot): boolean {
  if (compare.target === CompareTarget.VALUE) {
    const record = snapshot.get(compare.key);
    return record !== undefined && holdsFor(compare, KeyValue.decode(record));
  }
  const meta = snapshot.getMeta(compare.key);
  if (meta === undefined) return holdsFor(compare, absentKey);
  const { createRevision, modRevision, version, lease = 0n } = meta;
  return holdsFor(compare, { value: empty, createRevision, modRevision, version, lease });
}

/**
 * True when the comparison holds for every key of its range. A range without keys is compared with
 * zeros, and never holds for a value.
 */
function* holdsForRange(compare: Compare, snapshot: Snapshot): Steps<boolean> {
  const { target } = compare;
  const keysOnly = target !== CompareTarget.VALUE && target !== CompareTarget.LEASE;
  let holds: boolean | undefined;
  yield* snapshot.scan(keyRangeFromWire(compare.key, compare.rangeEnd), { keysOnly }, (records) => {
    holds = records.every((record) => holdsFor(compare, KeyValue.decode(record)));
    for (const record of records) free(record);
    return holds;
  });
  return holds ?? (target !== CompareTarget.VALUE && holdsFor(compare, absentKey));
}

/** What a comparison may look at. */
type ComparedFields = Readonly<
  { value: Uint8Array } & Record<"createRevision" | "modRevision" | "version" | "lease", bigint | number>
>;

const absentKey: KeyValue = KeyValue.create({});
const empty = new Uint8Array(0);

function holdsFor(compare: Compare, kv: ComparedFields): boolean {
  const difference = differenceOf(compare, kv);
  switch (compare.result) {
    case CompareResult.EQUAL:
      return difference === 0;
    case CompareResult.NOT_EQUAL:
      return difference !== 0;
    case CompareResult.GREATER:
      return difference > 0;
    case CompareResult.LESS:
      return difference < 0;
    default: // a result this version does not know holds, as in etcd
      return true;
  }
}

/**
 * Returns the sign of the key's field minus the comparison's operand. An operand of another kind than the target counts
 * as zero or empty.
 */
function differenceOf(compare: Compare, kv: ComparedFields): number {
  const operand = compare.targetUnion;
  switch (compare.target) {
    case CompareTarget.VALUE:
      return compareBytes(kv.value, operand?.kind === "value" ? operand.value : empty);
    case CompareTarget.CREATE:
      return signOf(kv.createRevision, operand?.kind === "createRevision" ? operand.value : 0n);
    case CompareTarget.MOD:
      return signOf(kv.modRevision, operand?.kind === "modRevision" ? operand.value : 0n);
    case CompareTarget.VERSION:
      return signOf(kv.version, operand?.kind === "version" ? operand.value : 0n);
    case CompareTarget.LEASE:
      return signOf(kv.lease, operand?.kind === "lease" ? operand.value : 0n);
    default: // a target this version does not know compares equal, as in etcd
      return 0;
  }
}

function signOf(a: bigint | number, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/** The revision in the header of a response inside a transaction. It is one higher after the first change. */
export function revisionInsideTxn(begin: Revision, hasChanged: boolean): Revision {
  return (hasChanged ? begin + 1 : begin) as Revision;
}
