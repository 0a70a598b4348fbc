// Every version of every key, as rows of numbers in the order in which they were written.
import { KeyValue } from "@quorate/proto";
import { digestOf } from "./outline.ts";
import type { Span } from "./requests.ts";
import { keyOf, type Shape, valueFor } from "./shapes.ts";

/** A deletion has version 0. `previous` is the key's preceding row, or 0. */
const columns = { key: 0, create: 1, mod: 2, version: 3, stamp: 4, lease: 5, previous: 6, checksum: 7 } as const;
export type Column = keyof typeof columns;
type Fields = Readonly<Record<"key" | "create" | "mod" | "version" | "stamp" | "lease", number>>;
const width = 8;

/** How much of a record a response has. */
export type Detail = "whole" | "no value";

export class History {
  readonly #shape: Shape;
  /** The newest row of each key. */
  readonly #newest: Uint32Array;
  #cells = new Uint32Array(1024 * width);
  /** Rows are numbered from 1, so that 0 means none. */
  lastRow = 0;

  constructor(shape: Shape) {
    this.#shape = shape;
    this.#newest = new Uint32Array(shape.keyCount);
  }

  get(row: number, column: Column): number {
    return this.#cells[row * width + columns[column]] as number;
  }

  append({ key, create, mod, version, stamp, lease }: Fields): void {
    const row = ++this.lastRow;
    if ((row + 1) * width > this.#cells.length) {
      const cells = new Uint32Array(this.#cells.length * 2);
      cells.set(this.#cells);
      this.#cells = cells;
    }
    this.#cells.set([key, create, mod, version, stamp, lease, this.#newest[key] as number], row * width);
    this.#newest[key] = row;
  }

  /** The row of a key at a revision, or 0 if the key does not exist then. */
  rowAt(key: number, revision: number): number {
    let row = this.#newest[key] ?? 0;
    while (this.get(row, "mod") > revision) row = this.get(row, "previous");
    return this.get(row, "version") === 0 ? 0 : row;
  }

  /** The rows of the keys that exist at a revision, in key order. */
  rowsAt(span: Span, revision: number): number[] {
    const [from, to] = span ?? [0, this.#shape.keyCount];
    const rows: number[] = [];
    for (let key = from; key < to; key++) {
      const row = this.rowAt(key, revision);
      if (row !== 0) rows.push(row);
    }
    return rows;
  }

  digest(row: number, detail: Detail = "whole"): number {
    if (detail !== "whole") return digestOf(this.#encode(row, detail));
    const cell = row * width + columns.checksum;
    this.#cells[cell] ||= digestOf(this.#encode(row, detail)) % 2 ** 32;
    return this.get(row, "key") * 2 ** 32 + this.get(row, "checksum");
  }

  #encode(row: number, detail: Detail): Uint8Array {
    const key = this.get(row, "key");
    const version = this.get(row, "version");
    const hasValue = detail === "whole" && version > 0;
    return KeyValue.encodePooled({
      key: keyOf(this.#shape, key),
      createRevision: BigInt(this.get(row, "create")),
      modRevision: BigInt(this.get(row, "mod")),
      version: BigInt(version),
      value: hasValue ? valueFor(this.#shape, key, this.get(row, "stamp")) : noBytes,
      lease: BigInt(this.get(row, "lease")),
    });
  }
}

const noBytes = new Uint8Array(0);
