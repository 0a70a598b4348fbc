import { type Revision, runSteps } from "@quorate/common";
import type { RangeQuery, RangeResult } from "../mvcc.js";
import { MvccError } from "../mvcc-error.js";
import { RevisionSource } from "./range-source.js";
import { readInSteps, readOneKey } from "./range-steps.js";
import { ReadBudget, defaultReadMemory } from "./read-budget.js";
import type { ReadView } from "./read-view.js";
import { latin1SpanOf } from "../record/key-range.js";

/** The newest and oldest revisions that can be read. */
export type ReadBounds = Readonly<{ current: Revision; compacted: Revision | undefined }>;

/** @throws MvccError "mvcc/future-revision", "mvcc/compacted", in this order, as etcd checks. */
export function checkReadable(revision: Revision, bounds: ReadBounds): void {
  if (revision > bounds.current) {
    throw new MvccError({ code: "mvcc/future-revision", requested: revision, current: bounds.current });
  }
  if (bounds.compacted !== undefined && revision < bounds.compacted) {
    throw new MvccError({ code: "mvcc/compacted", requested: revision, compacted: bounds.compacted });
  }
}

/**
 * Executes a range read at `revision`. Undefined means the newest state, including the writes of an open transaction.
 * As in etcd 3.7.1, records are filtered, then sorted, then limited; but limited first when the order is "none".
 * @param storeRevision the revision to report in the result.
 */
export function readRange(
  view: ReadView,
  query: RangeQuery,
  revision: Revision | undefined,
  storeRevision: Revision,
): RangeResult {
  const { range, bytesMax = Number.POSITIVE_INFINITY } = query;
  if (range.kind === "key") {
    const { count, more, records } = readOneKey(view.get(range.key, revision), query);
    return { revision: storeRevision, count, more, records };
  }
  const source = new RevisionSource(view, () => revision, new ReadBudget(defaultReadMemory));
  const records: Uint8Array[] = [];
  let bytes = 0;
  let isTruncated = false;
  const steps = readInSteps(source, query, (found) => {
    for (const record of found) {
      isTruncated ||= bytes >= bytesMax;
      if (isTruncated) return;
      records.push(record);
      bytes += record.length;
    }
  });
  for (;;) {
    const step = steps.next();
    if (step.done === true) {
      return { revision: storeRevision, count: step.value.count, more: step.value.more || isTruncated, records };
    }
    if (isTruncated)
      return { revision: storeRevision, count: runSteps(source.count(latin1SpanOf(range))), more: true, records };
  }
}
