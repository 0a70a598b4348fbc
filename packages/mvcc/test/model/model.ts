import { hashRecords, keepSet, type ModelRecord } from "./hash.js";

export type { ModelRecord };

/** A span of keys; `end` undefined: to the end of all keys. */
export type ModelSpan = Readonly<{ start: string; end: string | undefined }>;

export type ModelQuery = Readonly<{
  span: ModelSpan;
  revision?: number | undefined;
  limit?: number | undefined;
  order?: "none" | "ascend" | "descend";
  target?: "key" | "version" | "create" | "mod" | "value";
  keysOnly?: boolean;
  countOnly?: boolean;
  minMod?: number | undefined;
  maxMod?: number | undefined;
  minCreate?: number | undefined;
  maxCreate?: number | undefined;
}>;

export type ModelResult = Readonly<{ count: number; more: boolean; records: readonly ModelRecord[] }>;
/** All that a database file holds. A transaction replaces `records` and `bucket`, so a shallow copy stays as it is. */
export type ModelState = Pick<Model, "revision" | "compacted" | "records" | "bucket">;
export type ModelHash = Readonly<{ hash: number; compacted: number; revision: number }>;

const inSpan = (span: ModelSpan, key: string): boolean =>
  key >= span.start && (span.end === undefined || key < span.end);

/**
 * etcd's key-value semantics in a few lines: a list of all changes ever made, searched from one end to the other. Slow, obvious, and
 * kept apart from the real store so that neither can inherit the other's mistakes.
 */
export class Model {
  revision = 1;
  compacted = -1;
  /** What compaction has left. */
  records: ModelRecord[] = [];
  /** One side table. */
  bucket = new Map<string, string>();
  readonly #hashes: ModelHash[] = [];

  /** Keys alive at a revision, in byte order. */
  aliveAt(revision: number, span: ModelSpan = { start: "", end: undefined }): ModelRecord[] {
    const newest = new Map<string, ModelRecord>();
    for (const record of this.records)
      if (record.main <= revision && inSpan(span, record.key)) newest.set(record.key, record);
    return [...newest.values()].filter((record) => record.kind === "put").sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  find(key: string, revision: number): ModelRecord | undefined {
    const newest = this.records.findLast((record) => record.main <= revision && record.key === key);
    return newest?.kind === "put" ? newest : undefined;
  }

  /** "compacted", "future" or undefined: may be read. */
  rejection(revision: number): "compacted" | "future" | undefined {
    if (revision > this.revision) return "future";
    return revision < this.compacted ? "compacted" : undefined;
  }

  /** Reads a range as etcd 3.7.1 does. The newest state includes what an open transaction has written. */
  range(query: ModelQuery): ModelResult {
    const all = this.aliveAt(query.revision ?? Number.POSITIVE_INFINITY, query.span);
    if (query.countOnly === true) return { count: all.length, more: false, records: [] };
    const { order = "none", target = "key", limit = Number.POSITIVE_INFINITY } = query;
    let records = all.filter(
      (record) =>
        record.main <= (query.maxMod ?? Number.POSITIVE_INFINITY) &&
        record.main >= (query.minMod ?? 0) &&
        record.create <= (query.maxCreate ?? Number.POSITIVE_INFINITY) &&
        record.create >= (query.minCreate ?? 0),
    );
    const isFiltered = [query.maxMod, query.minMod, query.maxCreate, query.minCreate].some(
      (bound) => bound !== undefined,
    );
    if (order === "none" && !isFiltered) records = records.slice(0, limit + 1);
    const field = target === "mod" ? "main" : target;
    const sign = order === "descend" ? -1 : 1;
    records.sort((a, b) => sign * (a[field] < b[field] ? -1 : a[field] > b[field] ? 1 : 0));
    const more = records.length > limit;
    records = records.slice(0, limit);
    if (query.keysOnly === true) {
      records = records.map((record) => ({ ...record, value: "" }));
    }
    return { count: all.length, more, records };
  }

  /** Changes from a revision on. */
  history(from: number, span: ModelSpan): ModelRecord[] {
    return this.records.filter(
      (record) => record.main >= from && record.main <= this.revision && inSpan(span, record.key),
    );
  }

  begin(): ModelTransaction {
    return new ModelTransaction(this);
  }

  /** Logical and physical at once. @returns why not. */
  compact(to: number, options: { takesHash: boolean }): "compacted" | "future" | undefined {
    if (to <= this.compacted) return "compacted";
    if (to > this.revision) return "future";
    const keep = keepSet(this.records, to);
    if (options.takesHash) {
      const newest = new Map<string, ModelRecord>();
      for (const record of this.records) if (record.main <= to) newest.set(record.key, record);
      const deletions = [...newest.values()].filter((record) => record.kind === "delete" && record.main === to);
      const hash = hashRecords(this.records, {
        revision: to,
        compacted: this.compacted,
        keep: new Set([...keep, ...deletions]),
      });
      this.#hashes.push({ hash, compacted: this.compacted, revision: to });
      if (this.#hashes.length > 10) this.#hashes.shift();
    }
    this.records = this.records.filter(
      (record) => record.main > to || keep.has(record) || (record.main === to && record.kind === "delete"),
    );
    this.compacted = to;
    return undefined;
  }

  /** A restart forgets the hashes that compactions took. It may be on another file, which has `state`. */
  restart(state?: ModelState): void {
    Object.assign(this, state);
    this.#hashes.length = 0;
  }

  hashKv(revision: number): ModelHash {
    const stored = this.#hashes.find((hash) => hash.revision === revision);
    if (stored !== undefined) return stored;
    const at = { revision, compacted: this.compacted, keep: keepSet(this.records, revision) };
    return { hash: hashRecords(this.records, at), compacted: this.compacted, revision };
  }
}

/** Writes into the model; `abort` takes it all back. */
export class ModelTransaction {
  readonly #model: Model;
  readonly #before: ModelState;
  readonly #alive: Map<string, ModelRecord>;
  #main: number;
  #sub = 0;

  constructor(model: Model) {
    this.#model = model;
    this.#before = { ...model };
    this.#alive = new Map(model.aliveAt(model.revision).map((record) => [record.key, record]));
    this.#main = model.revision + 1;
    model.records = [...model.records];
    model.bucket = new Map(model.bucket);
  }

  /** Undefined stands for "keep". False: nothing to keep, nothing done. */
  put(key: string, value: string | undefined, lease: bigint | undefined): boolean {
    const old = this.#alive.get(key);
    if (old === undefined && (value === undefined || lease === undefined)) return false;
    const record: ModelRecord = {
      main: this.#main,
      sub: this.#sub++,
      kind: "put",
      key,
      value: value ?? (old as ModelRecord).value,
      create: old === undefined ? this.#main : old.create,
      version: old === undefined ? 1 : old.version + 1,
      lease: lease ?? (old as ModelRecord).lease,
    };
    this.#model.records.push(record);
    this.#alive.set(key, record);
    return true;
  }

  /** With `lease`, only the keys that are attached to it. @returns what was deleted. */
  deleteRange(span: ModelSpan, lease?: bigint): ModelRecord[] {
    const inRange = this.#model.aliveAt(Number.POSITIVE_INFINITY, span);
    const doomed = inRange.filter((record) => lease === undefined || record.lease === lease);
    for (const { key } of doomed) {
      const deletion = {
        main: this.#main,
        sub: this.#sub++,
        kind: "delete",
        key,
        value: "",
        create: 0,
        version: 0,
        lease: 0n,
      } as const;
      this.#model.records.push(deletion);
      this.#alive.delete(key);
    }
    return doomed;
  }

  setBucket(key: string, value: string | undefined): void {
    if (value === undefined) this.#model.bucket.delete(key);
    else this.#model.bucket.set(key, value);
  }

  nextRevision(): void {
    if (this.#sub === 0) return;
    this.#main++;
    this.#sub = 0;
  }

  commit(): void {
    this.#model.revision = this.#sub > 0 ? this.#main : this.#main - 1;
  }

  abort(): void {
    Object.assign(this.#model, this.#before);
  }
}
