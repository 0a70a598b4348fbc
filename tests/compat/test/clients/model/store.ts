import type { PutOptions, ReadOptions } from "@quorate/client";
import type { Space } from "./spaces.js";

export type Row = Readonly<{
  key: string;
  value: string;
  createRevision: bigint;
  modRevision: bigint;
  version: bigint;
  lease: bigint;
}>;
export type Selector = (key: string) => boolean;
type Change = Readonly<{ key: string; revision: bigint; row: Row | undefined; before: Row | undefined }>;

const sortFields = {
  key: "key",
  value: "value",
  version: "version",
  create: "createRevision",
  mod: "modRevision",
} as const;
export const order = (a: string | bigint, b: string | bigint): number => (a < b ? -1 : a > b ? 1 : 0);

export function entryOf(space: Space, row: Row | undefined, keysOnly = false) {
  if (row === undefined) return undefined;
  const decoded = {
    key: space.key.of(row.key.slice(space.head.length)),
    value: space.value.of(keysOnly ? "" : row.value),
  };
  return { ...row, ...decoded };
}

/** A list of changes. It selects keys by predicates, and knows nothing of range ends. */
export class ModelStore {
  readonly changes: Change[] = [];
  revision = 1n;

  /** Ends a request: its changes, if any, share one revision. */
  commit(): void {
    this.revision = this.changes.at(-1)?.revision ?? 1n;
  }

  rows(selects: Selector, revision = this.revision + 1n): Row[] {
    const latest = new Map<string, Row | undefined>();
    for (const change of this.changes) if (change.revision <= revision) latest.set(change.key, change.row);
    return [...latest].flatMap(([key, row]) => (row && selects(key) ? [row] : [])).sort((a, b) => order(a.key, b.key));
  }

  read(space: Space, selects: Selector, options: ReadOptions) {
    const { sort, limit = Number.POSITIVE_INFINITY } = options;
    const all = this.rows(selects, options.revision);
    const within = (value: bigint, min = value, max = value) => min <= value && value <= max;
    const rows = all.filter(
      (row) =>
        !options.countOnly &&
        within(row.modRevision, options.minModRevision, options.maxModRevision) &&
        within(row.createRevision, options.minCreateRevision, options.maxCreateRevision),
    );
    const field = sortFields[sort?.by ?? "key"];
    rows.sort((a, b) => order(a[field], b[field]) * (sort?.order === "descend" ? -1 : 1));
    const entries = rows.slice(0, limit).map((row) => {
      const entry = entryOf(space, row, options.keysOnly);
      // The order of equal rows is not specified.
      return rows.some((other) => other !== row && other[field] === row[field]) ? { [field]: entry?.[field] } : entry;
    });
    return { entries, count: BigInt(all.length), more: rows.length > limit };
  }

  put(space: Space, key: string, value: string | undefined, options: PutOptions) {
    const [before] = this.rows((one) => one === key);
    const revision = this.revision + 1n;
    const row = {
      key,
      value: value ?? before?.value ?? "",
      createRevision: before?.createRevision ?? revision,
      modRevision: revision,
      version: (before?.version ?? 0n) + 1n,
      lease: (options.keepLease ? before?.lease : options.lease) ?? 0n,
    };
    this.changes.push({ key, revision, row, before });
    return { previous: options.previous ? entryOf(space, before) : undefined };
  }

  delete(space: Space, selects: Selector, previous = false) {
    const rows = this.rows(selects);
    for (const before of rows)
      this.changes.push({ key: before.key, revision: this.revision + 1n, row: undefined, before });
    return { deleted: BigInt(rows.length), previous: previous ? rows.map((row) => entryOf(space, row)) : [] };
  }
}
