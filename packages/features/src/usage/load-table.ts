/** What a client or a prefix has used. */
export type LoadCounts = {
  requests: number;
  receivedBytes: number;
  sentBytes: number;
  timeMs: number;
  watchers: number;
  /** Connections that were seen for the first time. */
  connections: number;
};

export type CountsByKey = Map<string, LoadCounts>;

/** The key that takes over the counts of one that is dropped. */
export type ParentOf = (key: string) => string;

export function zeroCounts(): LoadCounts {
  return { requests: 0, receivedBytes: 0, sentBytes: 0, timeMs: 0, watchers: 0, connections: 0 };
}

export function addCounts(sum: LoadCounts, counts: LoadCounts): void {
  sum.requests += counts.requests;
  sum.receivedBytes += counts.receivedBytes;
  sum.sentBytes += counts.sentBytes;
  sum.timeMs += counts.timeMs;
  sum.watchers += counts.watchers;
  sum.connections += counts.connections;
}

/** Creates the entry if it is missing. */
export function getOrCreateCounts(table: CountsByKey, key: string): LoadCounts {
  let counts = table.get(key);
  if (counts === undefined) {
    counts = zeroCounts();
    table.set(key, counts);
  }
  return counts;
}

/** Rough costs in milliseconds, so that one ranking finds what is heavy in any column. */
const requestWeight = 0.005;
const byteWeight = 1 / 400_000;
const watcherWeight = 0.1;

/** The measured time, and an estimate for the socket writes and replication that are not measured. */
export function workMsOf({ requests, receivedBytes, sentBytes, timeMs }: LoadCounts): number {
  return timeMs + requests * requestWeight + (receivedBytes + sentBytes) * byteWeight;
}

/** The measure by which rows are ranked as heavy or light. */
export function weightOf(counts: LoadCounts): number {
  return workMsOf(counts) + counts.watchers * watcherWeight;
}

export function sortedByWeight(table: ReadonlyMap<string, LoadCounts>): [string, LoadCounts][] {
  return [...table].sort(([, one], [, other]) => weightOf(other) - weightOf(one));
}

/** The heaviest entries. Light ones are first merged into their parents, which may be heavy. It consumes `table`. */
export function keepHeaviest(table: CountsByKey, limit: number, parentOf?: ParentOf): CountsByKey {
  if (table.size <= limit) return table;
  const entries = sortedByWeight(table);
  const kept = new Map(entries.slice(0, limit));
  if (parentOf === undefined) return kept;
  for (const [key, counts] of entries.slice(limit)) addCounts(getOrCreateCounts(kept, parentOf(key)), counts);
  return keepHeaviest(kept, limit);
}

/** The counters of one key. A caller may cache the row and add to it until `isClosed` is set. */
export class Row implements LoadCounts {
  requests = 0;
  receivedBytes = 0;
  sentBytes = 0;
  timeMs = 0;
  watchers = 0;
  connections = 0;
  /** The number of times that load was added to this row. */
  events = 0;
  isClosed = false;
  /** The row of its parent that took over its counts when it was dropped. */
  mergedInto: Row | undefined = undefined;
  readonly key: string;
  /** An upper bound on the weight that this key had in rows that were dropped earlier. */
  readonly errorBound: number;

  constructor(key: string, errorBound: number) {
    this.key = key;
    this.errorBound = errorBound;
  }
}

/**
 * Counts load by key in bounded memory, with a variant of the Space-Saving algorithm. A full table drops its lighter
 * half. New rows rank above all dropped ones, so a heavy key that appears late still displaces the early ones. Counts
 * are never too high.
 * @see Metwally, Agrawal and El Abbadi, Efficient Computation of Frequent and Top-k Elements in Data Streams.
 */
export class LoadTable {
  readonly #rows = new Map<string, Row>();
  readonly #rowsMax: number;
  readonly #parentOf: ParentOf | undefined;
  /** The sum of the dropped rows that no parent has taken over. */
  #dropped = zeroCounts();
  #errorBound = 0;

  constructor(rowsMax: number, parentOf?: ParentOf) {
    this.#rowsMax = rowsMax;
    this.#parentOf = parentOf;
  }

  get rows(): ReadonlyMap<string, Row> {
    return this.#rows;
  }

  rowOf(key: string): Row {
    let row = this.#rows.get(key);
    if (row !== undefined) return row;
    if (this.#rows.size >= this.#rowsMax) {
      this.#dropLightRows();
      return this.rowOf(key);
    }
    row = new Row(key, this.#errorBound);
    this.#rows.set(key, row);
    return row;
  }

  close(row: Row): void {
    if (!row.isClosed) this.#rows.delete(row.key);
    row.isClosed = true;
  }

  /** Empties the table. `total` includes the rows that were dropped. */
  take(): { rows: CountsByKey; total: LoadCounts } {
    const taken = { rows: new Map(this.#rows), total: this.#dropped };
    for (const row of this.#rows.values()) {
      addCounts(taken.total, row);
      row.isClosed = true;
    }
    this.#rows.clear();
    this.#dropped = zeroCounts();
    this.#errorBound = 0;
    return taken;
  }

  #dropLightRows(): void {
    const rankOf = (row: Row): number => row.errorBound + weightOf(row);
    const light = [...this.#rows.values()].sort((one, other) => rankOf(other) - rankOf(one)).slice(this.#rowsMax / 2);
    const parents: CountsByKey = new Map();
    const children = new Map<Row, string>();
    this.#errorBound = rankOf(light[0] as Row);
    for (const row of light) {
      this.close(row);
      const parent = this.#parentOf?.(row.key) ?? row.key;
      if (parent !== row.key) children.set(row, parent);
      addCounts(parent === row.key ? this.#dropped : getOrCreateCounts(parents, parent), row);
    }
    const merged = new Map<string, Row>();
    for (const [at, [key, counts]] of sortedByWeight(parents).entries()) {
      if (at < this.#rowsMax / 8) merged.set(key, this.rowOf(key));
      addCounts(merged.get(key) ?? this.#dropped, counts);
    }
    for (const [row, parent] of children) row.mergedInto = merged.get(parent);
  }
}
