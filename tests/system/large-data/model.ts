// What etcd answers to KV requests. `--peer` checks this model against a real etcd.
import { type Column, type Detail, History } from "./history.ts";
import { type Expected, type Judge, keyOfDigest } from "./outline.ts";
import type { Comparison, Delete, Put, Range, Request, Txn } from "./requests.ts";
import { rankOf, type Shape } from "./shapes.ts";

const columnOf = {
  KEY: "key",
  VERSION: "version",
  CREATE: "create",
  MOD: "mod",
  VALUE: "stamp",
  LEASE: "lease",
} as const;
const responseFields = {
  range: "response_range",
  put: "response_put",
  delete: "response_delete_range",
  txn: "response_txn",
} as const;

export class Model {
  readonly history: History;
  /** The revision before the request that is being executed. */
  #base = 1;

  constructor(shape: Shape) {
    this.history = new History(shape);
  }

  get revision(): number {
    return Math.max(1, this.history.get(this.history.lastRow, "mod"));
  }

  /** Executes a request. @returns the response. */
  execute(request: Request): Expected {
    this.#base = this.revision;
    const response = this.#execute(request);
    return { ...response, header: { revision: this.revision } };
  }

  /** The rows of the keys that are attached to a lease. */
  rowsOf(lease: number): number[] {
    return this.history.rowsAt(undefined, this.revision).filter((row) => this.history.get(row, "lease") === lease);
  }

  revoke(lease: number): void {
    this.#base = this.revision;
    this.#remove(this.rowsOf(lease));
  }

  #execute(request: Request): Expected {
    switch (request.kind) {
      case "range":
        return { ...this.#range(request), header: { revision: this.revision } };
      case "put":
        return { ...this.#put(request), header: { revision: this.revision } };
      case "delete":
        return { ...this.#delete(request), header: { revision: this.revision } };
      case "txn":
        return { ...this.#txn(request), header: {} };
    }
  }

  #txn({ compare = [], success = [], failure = [] }: Txn): Expected {
    const succeeded = compare.every((comparison) => this.#holds(comparison));
    const branch = succeeded ? success : failure;
    return { succeeded, responses: branch.map((inner) => ({ [responseFields[inner.kind]]: this.#execute(inner) })) };
  }

  /** Even a nested comparison sees the state before the request. */
  #holds({ span, target, result, operand }: Comparison): boolean {
    const rows = this.history.rowsAt(span, this.#base);
    if (rows.length === 0 && target === "VALUE") return false;
    const wanted = target === "VALUE" ? rankOf(operand) - 0.5 : operand;
    // Without keys the comparison is with row 0, whose fields are all 0.
    return (rows.length === 0 ? [0] : rows).every((row) => {
      const sign = Math.sign(this.#ordinal(row, columnOf[target]) - wanted);
      return result === "NOT_EQUAL" ? sign !== 0 : sign === { LESS: -1, EQUAL: 0, GREATER: 1 }[result];
    });
  }

  #put({ key, stamp, lease, prevKv }: Put): Expected {
    const { history } = this;
    const mod = this.#base + 1;
    const old = history.rowAt(key, mod);
    history.append({
      key,
      mod,
      create: history.get(old, "create") || mod,
      version: history.get(old, "version") + 1,
      stamp: stamp === "keep" ? history.get(old, "stamp") : stamp,
      lease: lease === "keep" ? history.get(old, "lease") : lease,
    });
    return prevKv && old !== 0 ? { prev_kv: history.digest(old) } : {};
  }

  #delete({ span, prevKv }: Delete): Expected {
    const rows = this.history.rowsAt(span, this.revision);
    this.#remove(rows);
    return { deleted: rows.length, prev_kvs: prevKv ? rows.map((row) => this.history.digest(row)) : [] };
  }

  #remove(rows: readonly number[]): void {
    const mod = this.#base + 1;
    for (const row of rows) {
      this.history.append({ key: this.history.get(row, "key"), mod, create: 0, version: 0, stamp: 0, lease: 0 });
    }
  }

  #range(range: Range): Expected {
    const { history } = this;
    const { limit = 0, order = "NONE", target = "KEY", minMod, maxMod, minCreate, maxCreate } = range;
    let rows = history.rowsAt(range.span, range.revision ?? this.revision);
    const count = rows.length;
    if (range.countOnly) return { count };
    if ((minMod ?? maxMod ?? minCreate ?? maxCreate) !== undefined) {
      const isWithin = (value: number, min = 0, max = Infinity): boolean => value >= min && value <= max;
      rows = rows.filter(
        (row) =>
          isWithin(history.get(row, "mod"), minMod, maxMod) &&
          isWithin(history.get(row, "create"), minCreate, maxCreate),
      );
    } else if (order === "NONE" && limit > 0) {
      // Without an order, etcd reads one key more than the limit and sorts only those.
      rows = rows.slice(0, limit + 1);
    }
    const length = limit > 0 ? Math.min(limit, rows.length) : rows.length;
    const more = length < rows.length;
    const detail = range.keysOnly ? "no value" : "whole";
    const isDescending = order === "DESCEND";
    if (target !== "KEY") {
      return { count, more, kvs: this.#sorted(rows, { column: columnOf[target], isDescending, length, detail }) };
    }
    if (isDescending) rows.reverse();
    return { count, more, kvs: rows.slice(0, length).map((row) => history.digest(row, detail)) };
  }

  /** etcd leaves the order of ties open, so any of the tied keys is accepted in their positions. */
  #sorted(rows: number[], sort: { column: Column; isDescending: boolean; length: number; detail: Detail }): Judge {
    const { history } = this;
    return (actual) => {
      const digests = (actual ?? []) as number[];
      if (digests.length !== sort.length) return `has ${digests.length} items, not ${sort.length}`;
      const ordinals = new Float64Array(rows.map((row) => this.#ordinal(row, sort.column))).sort();
      if (sort.isDescending) ordinals.reverse();
      const unseen = new Uint32Array(history.get(rows.at(-1) ?? 0, "key") + 1);
      for (const row of rows) unseen[history.get(row, "key")] = row;
      for (const [at, digest] of digests.entries()) {
        const key = keyOfDigest(digest);
        const row = unseen[key];
        if (!row) return `key ${key} at ${at} is repeated or does not belong to the result`;
        if (this.#ordinal(row, sort.column) !== ordinals[at]) return `key ${key} at ${at} is out of order`;
        if (history.digest(row, sort.detail) !== digest) return `key ${key} at ${at} has wrong contents`;
        unseen[key] = 0;
      }
      return undefined;
    };
  }

  /** A number that sorts as the column does. */
  #ordinal(row: number, column: Column): number {
    const value = this.history.get(row, column);
    return column === "stamp" ? rankOf(value) : value;
  }
}
