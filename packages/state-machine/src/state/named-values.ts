import type { LogIndex } from "@quorate/common";
import type { SideTable } from "@quorate/datadir/internal";
import { NamedValueChange, type NamedValueChanges } from "@quorate/proto/internal";
import type { AlarmStore, AlarmWriter } from "./alarm-table.js";

/** etcd and earlier releases ignore unknown rows of this bucket, and keep them in snapshots and restores. */
const bucket: SideTable = "cluster";
const rowPrefix = "quorate/values/";
const versionKey = "quorate/valuesVersion";

export type ValueKind = "setting" | "quota";

/** `author` is empty if authentication was off. */
export type NamedValue = Readonly<{ value: string; author: string; changedAtMs: number }>;

type Listener = (names: readonly string[]) => void;

const latin1 = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");
const keyOf = ({ kind, name }: NamedValueChange): string => `${rowPrefix}${kind}/${latin1(name)}`;

/**
 * The cluster's settings and quotas. A name is arbitrary bytes, as a latin1 string.
 *
 * A member misses the changes that it applies while it runs 0.7.0, until a peer replaces its table. The tables of
 * members can therefore differ, and the apply of other entries must never depend on them.
 * @see contributing/decisions/0095-cluster-settings.md
 */
export class NamedValues {
  /** The encoded rows by their keys in the bucket. */
  readonly #rows = new Map<string, Uint8Array>();
  readonly #byKind = new Map<string, Map<string, NamedValue>>();
  readonly #listeners: Readonly<{ kind: string; listener: Listener }>[] = [];
  /** The changes that listeners have not been told of. */
  #unannounced: NamedValueChange[] = [];
  #version = 0n;
  #bytes = 0;

  constructor(store: AlarmStore) {
    this.reload(store);
  }

  /** The sum of the indexes of all applied changes, which is lower in a member that has missed one. */
  get version(): bigint {
    return this.#version;
  }

  get size(): Readonly<{ rows: number; bytes: number }> {
    return { rows: this.#rows.size, bytes: this.#bytes };
  }

  get(kind: ValueKind, name: string): NamedValue | undefined {
    return this.all(kind).get(name);
  }

  /** The values of a kind by name, in no particular order. The map follows later changes. */
  all(kind: ValueKind): ReadonlyMap<string, NamedValue> {
    return this.#valuesOf(kind);
  }

  /**
   * Calls `listener` now with all names of a kind, and then with those that an entry or a snapshot has set or removed.
   * It must neither throw nor write to the store.
   */
  watch(kind: ValueKind, listener: Listener): void {
    this.#listeners.push({ kind, listener });
    listener([...this.all(kind).keys()]);
  }

  /** The request that gives this table to the members with a lower version. */
  whole(): NamedValueChanges {
    return {
      changes: [...this.#rows.values()].map((row) => NamedValueChange.decode(row)),
      wholeVersion: this.#version,
    };
  }

  /** Reads the table again: a snapshot has replaced the store. */
  reload(store: AlarmStore): void {
    const stored = store.bucket(bucket);
    const rows = [...stored].filter(([key]) => key.startsWith(rowPrefix));
    for (const change of this.#changesTo(rows.map(([, row]) => NamedValueChange.decode(row)))) this.#put(change);
    this.#version = BigInt(latin1(stored.get(versionKey) ?? new Uint8Array(0)));
    this.announce();
  }

  /** Call `announce` after the commit. */
  apply(writer: AlarmWriter, { changes, wholeVersion }: NamedValueChanges, index: LogIndex): void {
    const isWhole = wholeVersion > 0n;
    if (isWhole ? wholeVersion <= this.#version : changes.length === 0) return;
    for (const change of isWhole ? this.#changesTo(changes) : changes) {
      writer.setBucket(bucket, keyOf(change), this.#put(change));
    }
    this.#version = isWhole ? wholeVersion : BigInt.asUintN(64, this.#version + BigInt(index));
    writer.setBucket(bucket, versionKey, Buffer.from(String(this.#version)));
  }

  /** Tells the listeners what has changed. */
  announce(): void {
    const changed = Map.groupBy(this.#unannounced, ({ kind }) => kind);
    this.#unannounced = [];
    for (const { kind, listener } of this.#listeners) {
      const names = changed.get(kind)?.map(({ name }) => latin1(name));
      if (names !== undefined) listener(names);
    }
  }

  /** The changes after which the table has exactly these rows. */
  #changesTo(rows: readonly NamedValueChange[]): NamedValueChange[] {
    const kept = new Set(rows.map(keyOf));
    const removed = this.whole().changes.filter((row) => !kept.has(keyOf(row)));
    const differs = (row: NamedValueChange): boolean =>
      Buffer.compare(NamedValueChange.encode(row), this.#rows.get(keyOf(row)) ?? new Uint8Array(0)) !== 0;
    return [...removed.map((row) => ({ ...row, removed: true })), ...rows.filter(differs)];
  }

  /** @returns the encoded row, or undefined for a removal. */
  #put(change: NamedValueChange): Uint8Array | undefined {
    const { kind, name, value, author, changedAtMs, removed } = change;
    const key = keyOf(change);
    this.#unannounced.push(change);
    this.#bytes -= this.#rows.get(key)?.length ?? 0;
    if (removed) {
      this.#rows.delete(key);
      this.#valuesOf(kind).delete(latin1(name));
      return undefined;
    }
    const row = Uint8Array.from(NamedValueChange.encode(change));
    this.#bytes += row.length;
    this.#rows.set(key, row);
    this.#valuesOf(kind).set(latin1(name), { value, author, changedAtMs: Number(changedAtMs) });
    return row;
  }

  #valuesOf(kind: string): Map<string, NamedValue> {
    return this.#byKind.getOrInsertComputed(kind, () => new Map());
  }
}
