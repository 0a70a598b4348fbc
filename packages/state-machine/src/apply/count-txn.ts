import type { PutRequest } from "@quorate/proto";
import type { OperationCounts } from "../state/operation-counts.js";
import type { TxnPlan } from "./txn-plan.js";

/** `checks` counts the reads that etcd makes for comparisons and for validating puts. */
type Tally = { checks: number; ranges: number; puts: number; deletes: number };

/** How often etcd reads the key of a put. */
export const rangesOfPut = (put: PutRequest): number => (put.prevKv || put.ignoreValue || put.ignoreLease ? 1 : 0);

/**
 * Counts a transaction for the metrics as etcd does. etcd compares and validates in one store transaction, and opens a
 * second one if any branch writes.
 */
export function countTxn(counts: OperationCounts, plan: TxnPlan, kind: "read" | "write"): void {
  const { checks, ranges, puts, deletes } = tally(plan, { checks: 0, ranges: 0, puts: 0, deletes: 0 });
  if (kind === "read") counts.add(checks + ranges, 0, 0);
  else {
    counts.add(checks, 0, 0);
    counts.add(ranges, puts, deletes);
  }
}

function tally({ compared, steps }: TxnPlan, sum: Tally): Tally {
  sum.checks += compared;
  for (const { operation, nested } of steps) {
    const { request } = operation;
    if (nested !== undefined) tally(nested, sum);
    else if (request?.kind === "requestRange") sum.ranges++;
    else if (request?.kind === "requestPut") {
      sum.puts++;
      sum.checks += rangesOfPut(request.value);
      sum.ranges += rangesOfPut(request.value);
    } else if (request?.kind === "requestDeleteRange") {
      sum.deletes++;
      if (request.value.prevKv) sum.ranges++;
    }
  }
  return sum;
}
