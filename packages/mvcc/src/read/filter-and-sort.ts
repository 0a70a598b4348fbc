import { ByteSlab } from "@quorate/common/internal";
import type { RangeQuery, RangeSort } from "../mvcc.js";
import { type ParsedRecord, parseRecord, withoutValue } from "../record/record.js";
import { sortValueOf } from "./top-k-selection.js";

/**
 * The number of records, in key order, that determine a query's result: `Infinity` if filters or a sort must see all of
 * them, and otherwise one more than the limit.
 */
export function recordsNeeded(query: RangeQuery): number {
  const sort = query.sort ?? byKey;
  const needsAll = hasFilters(query) || !(sort.order === "none" || (sort.order === "ascend" && sort.target === "key"));
  return needsAll ? Number.POSITIVE_INFINITY : (query.limit ?? Number.POSITIVE_INFINITY) + 1;
}

/**
 * Filters, sorts and limits records that are in key order, and removes values for `keysOnly`. For callers that use a
 * cursor.
 */
export function arrangeRecords(
  query: RangeQuery,
  found: readonly Uint8Array[],
): { readonly records: readonly Uint8Array[]; readonly more: boolean } {
  const sort = query.sort ?? byKey;
  const limit = query.limit ?? Number.POSITIVE_INFINITY;
  let records = found;
  if (hasFilters(query)) records = records.filter((record) => matchesFilters(parseRecord(record), query));
  if (!isInKeyOrder(query)) records = sortRecords(records, sort);
  const more = records.length > limit;
  if (more) records = records.slice(0, limit);
  if (query.keysOnly === true) records = records.map(keysOnlyRecord);
  return { records, more };
}

/** The record as a keys-only read returns it. */
export function keysOnlyRecord(record: Uint8Array): Uint8Array {
  return withoutValue(slab, record);
}

const slab = new ByteSlab();
const byKey: RangeSort = { order: "none", target: "key" };

/** True when the result is in ascending order of the keys. */
export function isInKeyOrder({ sort = byKey }: RangeQuery): boolean {
  return sort.target === "key" && sort.order !== "descend";
}

export function hasFilters(query: RangeQuery): boolean {
  const { minMod, maxMod, minCreate, maxCreate } = query;
  return minMod !== undefined || maxMod !== undefined || minCreate !== undefined || maxCreate !== undefined;
}

export function matchesFilters(record: ParsedRecord, query: RangeQuery): boolean {
  const { modRevision: mod, createRevision: create } = record;
  if (query.maxMod !== undefined && mod > query.maxMod) return false;
  if (query.minMod !== undefined && mod < query.minMod) return false;
  if (query.maxCreate !== undefined && create > query.maxCreate) return false;
  return query.minCreate === undefined || create >= query.minCreate;
}

/** The sort is stable in both directions; etcd leaves ties unspecified. Order "none" with a target means ascending. */
function sortRecords(records: readonly Uint8Array[], sort: RangeSort): Uint8Array[] {
  const sign = sort.order === "descend" ? -1 : 1;
  const valued = records.map((record, position) => ({ record, value: sortValueOf(record, position, sort) }));
  return valued
    .sort((a, b) => (a.value === b.value ? 0 : a.value < b.value ? -sign : sign))
    .map(({ record }) => record);
}
