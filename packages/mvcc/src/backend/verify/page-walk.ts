import { withCode } from "@quorate/common/internal";
import { readBlocking } from "../file/database-file.js";
import type { Connection } from "../format/schema.js";

/** The page types in SQLite's pointer map. */
const role = { root: 1, free: 2, firstOverflow: 3, laterOverflow: 4, child: 5 } as const;
const pageType = { indexInterior: 2, tableInterior: 5, indexLeaf: 10, tableLeaf: 13 } as const;
/** Positions in the file's header. */
const header = { firstTrunk: 32, freePages: 36, largestRoot: 52, end: 100 } as const;
/** SQLite leaves the page with this byte unused. */
const lockByte = 2 ** 30;
/** The size of a value by its SQLite serial type. Type 0 is null, and 7 is a float. */
const numberBytes = [0, 1, 2, 3, 4, 6, 8, 8, 0, 0];
const depthMax = 20;
/** SQLite's limit on the size of a row. */
const rowBytesMax = 2 ** 31;
const pagesPerSlice = 256;

type File = Readonly<{ descriptor: number; sizeBytes: number }>;
type Cursor = { readonly page: Buffer; at: number };
type Column = Readonly<{ type: string; isRequired: number }>;
/** `isTable`: its keys are rowids. An index has no `columns`. */
type Tree = {
  readonly name: string;
  readonly root: number;
  readonly columns: readonly Column[];
  readonly isTable: boolean;
  leafDepth?: number;
  lastRowid: number;
};

/** Texts and blobs are views, which the next row overwrites. */
export type RowValue = number | null | Uint8Array;

/** Checks the content of a file while its pages are walked. An exception counts as a failed check. */
export type ContentCheck = Readonly<{
  /** Is called once for each page of the file, in any order. */
  page(position: number, bytes: Uint8Array): void;
  /** A table with rowids. */
  table: string;
  isRowValid(rowid: number, values: readonly RowValue[]): boolean;
}>;

/**
 * Checks SQLite's B-tree pages and column types like `integrity_check`, but in slices. That statement reads the whole
 * file and cannot be interrupted or paced. SQLite's log must be empty for `db`.
 * @param pause is called after each slice.
 * @returns false also when a page is unreadable, or the file has a layout that the store does not write.
 * @see https://sqlite.org/fileformat2.html
 */
export function arePagesValid(db: Connection, file: File, pause: () => void, content?: ContentCheck): boolean {
  const trees = treesOf(db);
  const walk = new PageWalk(file, db.pragma("page_size", { simple: true }) as number, pause, content);
  try {
    walk.run(trees);
    return true;
  } catch {
    return false;
  }
}

function treesOf(db: Connection): Tree[] {
  const listed = db
    .prepare("SELECT name, rootpage, wr FROM sqlite_schema LEFT JOIN pragma_table_list USING (name) WHERE rootpage > 0")
    .raw()
    .all() as [name: string, root: number, withoutRowid: number | null][];
  // In the store's tables the primary key comes first, so this is also the stored order.
  const columns = db.prepare('SELECT type, "notnull" AS isRequired FROM pragma_table_info(?)');
  return [["", 1, 0] as const, ...listed].map(([name, root, withoutRowid]) => ({
    name,
    root,
    columns: columns.all(name) as Column[],
    isTable: withoutRowid === 0,
    lastRowid: -1,
  }));
}

function check(isValid: boolean): void {
  if (!isValid) throw withCode("mvcc/corrupt", new Error("a page is unsound"));
}

/** Each page must be reached exactly once, and from the parent that the pointer map names. */
class PageWalk {
  readonly #descriptor: number;
  readonly #pageBytes: number;
  readonly #pages: number;
  readonly #pause: () => void;
  /** One bit for each page. */
  readonly #reached: Uint8Array;
  readonly #content: ContentCheck | undefined;
  /** The same for the pages that `#content` has been given. */
  readonly #contentChecked: Uint8Array;
  readonly #map: Buffer;
  /** Only a check of the content needs more of an overflow page than the number of the next. */
  readonly #overflow: Buffer;
  /** A row with overflow pages, put together. */
  #row = Buffer.alloc(0);
  /** A page buffer for each depth of the tree. */
  readonly #levels: Buffer[] = [];
  /** The number of the pointer map page that `#map` holds. */
  #mapNumber = 0;
  /** The number of pages visited so far. */
  #count = 0;

  constructor(
    { descriptor, sizeBytes }: File,
    pageBytes: number,
    pause: () => void,
    content: ContentCheck | undefined,
  ) {
    this.#descriptor = descriptor;
    this.#pageBytes = pageBytes;
    this.#pages = sizeBytes / pageBytes;
    this.#pause = pause;
    this.#reached = new Uint8Array((this.#pages >>> 3) + 1);
    this.#content = content;
    this.#contentChecked = new Uint8Array(content === undefined ? 0 : this.#reached.length);
    this.#map = Buffer.alloc(pageBytes);
    this.#overflow = Buffer.alloc(content === undefined ? 4 : pageBytes);
  }

  run(trees: readonly Tree[]): void {
    const first = this.#read(1, Buffer.alloc(header.end));
    check(first.readUInt32BE(header.largestRoot) === Math.max(...trees.map(({ root }) => root)));
    this.#walkFreeList(first.readUInt32BE(header.firstTrunk));
    check(this.#count === first.readUInt32BE(header.freePages));
    for (const tree of trees) {
      this.#reach(tree.root, role.root, 0);
      this.#walkTree(tree.root, 0, tree);
    }
    for (let number = 1; number <= this.#pages; number++) {
      const isReserved = number === this.#lockPage || number === this.#mapPageOf(number);
      check(hasBit(this.#reached, number) !== isReserved);
      if (this.#content === undefined || hasBit(this.#contentChecked, number)) continue;
      this.#read(number, this.#overflow);
      if (++this.#count % pagesPerSlice === 0) this.#pause();
    }
  }

  #walkFreeList(firstTrunk: number): void {
    const page = Buffer.alloc(this.#pageBytes);
    for (let trunk = firstTrunk; trunk !== 0; trunk = page.readUInt32BE(0)) {
      this.#reach(trunk, role.free, 0);
      const leaves = this.#read(trunk, page).readUInt32BE(4);
      for (let i = 0; i < leaves; i++) this.#reach(page.readUInt32BE(8 + 4 * i), role.free, 0);
    }
  }

  #walkTree(number: number, depth: number, tree: Tree): void {
    this.#levels[depth] ??= Buffer.alloc(this.#pageBytes);
    const page = this.#read(number, this.#levels[depth]);
    const start = number === 1 ? header.end : 0;
    const [type, cells] = [page.readUInt8(start), page.readUInt16BE(start + 3)];
    const isLeaf = type === pageType.tableLeaf || type === pageType.indexLeaf;
    const isTable = type === pageType.tableLeaf || type === pageType.tableInterior;
    check((isLeaf || isTable || type === pageType.indexInterior) && isTable === tree.isTable && depth < depthMax);
    if (isLeaf) tree.leafDepth ??= depth;
    check(isLeaf === (depth === tree.leafDepth));
    const descend = (child: number): void => {
      this.#reach(child, role.child, number);
      this.#walkTree(child, depth + 1, tree);
    };
    const pointersAt = start + (isLeaf ? 8 : 12);
    const used: Extent[] = [];
    for (let i = 0; i < cells; i++) {
      const from = page.readUInt16BE(pointersAt + 2 * i);
      if (!isLeaf) descend(page.readUInt32BE(from));
      const cursor = { page, at: isLeaf ? from : from + 4 };
      const bytes = type === pageType.tableInterior ? 0 : takeVarint(cursor);
      if (isTable) {
        const rowid = takeVarint(cursor);
        check(isLeaf ? rowid > tree.lastRowid : rowid >= tree.lastRowid);
        tree.lastRowid = rowid;
      }
      if (type !== pageType.tableInterior) checkRow({ page, at: cursor.at }, bytes, tree.columns);
      const local = localBytesOf(bytes, page.length, tree);
      const content = isLeaf && tree.name === this.#content?.table ? this.#content : undefined;
      let row = content && page.subarray(cursor.at, cursor.at + local);
      if (local < bytes) {
        row &&= this.#beginRow(row, bytes);
        this.#walkOverflow(page.readUInt32BE(cursor.at + local), number, bytes - local, row);
      }
      if (content && row) check(content.isRowValid(tree.lastRowid, valuesOf(row)));
      used.push([from, Math.max(from + 4, cursor.at + local + (local < bytes ? 4 : 0))]);
    }
    checkSpace(page, [start, pointersAt + 2 * cells], used);
    if (!isLeaf) descend(page.readUInt32BE(start + 8));
  }

  #beginRow(local: Buffer, bytes: number): Buffer {
    check(bytes <= Math.min(rowBytesMax, this.#pages * this.#pageBytes));
    if (bytes > this.#row.length) this.#row = Buffer.allocUnsafeSlow(Math.ceil(1.25 * bytes));
    this.#row.set(local);
    return this.#row.subarray(0, bytes);
  }

  /** @param row takes the content of the pages as its last `bytes`. */
  #walkOverflow(first: number, owner: number, bytes: number, row: Buffer | undefined): void {
    let [number, parent] = [first, owner];
    for (let left = bytes; left > 0; left -= this.#pageBytes - 4) {
      this.#reach(number, parent === owner ? role.firstOverflow : role.laterOverflow, parent);
      [number, parent] = [this.#read(number, this.#overflow).readUInt32BE(), number];
      if (row !== undefined) this.#overflow.copy(row, row.length - left, 4);
    }
    check(number === 0);
  }

  /** Marks a page as reached for the first time, and checks its role and parent against the pointer map. */
  #reach(number: number, expectedRole: number, parent: number): void {
    check(number >= 1 && number <= this.#pages && !hasBit(this.#reached, number));
    setBit(this.#reached, number);
    if (++this.#count % pagesPerSlice === 0) this.#pause();
    if (number === 1) return;
    const mapNumber = this.#mapPageOf(number);
    if (mapNumber !== this.#mapNumber) this.#read(mapNumber, this.#map);
    this.#mapNumber = mapNumber;
    const at = 5 * (number - mapNumber - 1);
    check(this.#map[at] === expectedRole && this.#map.readUInt32BE(at + 1) === parent);
  }

  get #lockPage(): number {
    return lockByte / this.#pageBytes + 1;
  }

  #mapPageOf(number: number): number {
    const first = number - ((number - 2) % (Math.floor(this.#pageBytes / 5) + 1));
    return first === this.#lockPage ? first + 1 : first;
  }

  #read(number: number, into: Buffer): Buffer {
    check(readBlocking(this.#descriptor, into, (number - 1) * this.#pageBytes) === into.length);
    if (this.#content !== undefined && into.length === this.#pageBytes && !hasBit(this.#contentChecked, number)) {
      setBit(this.#contentChecked, number);
      this.#content.page((number - 1) * this.#pageBytes, into);
    }
    return into;
  }
}

function hasBit(bits: Uint8Array, number: number): boolean {
  return ((bits[number >>> 3] as number) & (1 << (number & 7))) !== 0;
}

function setBit(bits: Uint8Array, number: number): void {
  bits[number >>> 3] = (bits[number >>> 3] as number) | (1 << (number & 7));
}

/** The values of a row that has passed `checkRow`, in a table without floats. */
function valuesOf(row: Buffer): RowValue[] {
  const cursor = { page: row, at: 0 };
  const headerBytes = takeVarint(cursor);
  const values: RowValue[] = [];
  for (let at = headerBytes; cursor.at < headerBytes;) {
    const code = takeVarint(cursor);
    const length = code >= 12 ? (code - 12) >>> 1 : (numberBytes[code] as number);
    if (code >= 12) values.push(row.subarray(at, at + length));
    else if (length === 0) values.push(code === 0 ? null : code - 8);
    else values.push(length === 8 ? Number(row.readBigInt64BE(at)) : row.readIntBE(at, length));
    at += length;
  }
  return values;
}

/** A row begins with a code for the type and length of each value. Checksums cover values, but not their types. */
function checkRow(cursor: Cursor, bytes: number, columns: readonly Column[]): void {
  const start = cursor.at;
  const headerBytes = takeVarint(cursor);
  let valueBytes = 0;
  for (let i = 0; cursor.at < start + headerBytes; i++) {
    const [code, column] = [takeVarint(cursor), columns[i]];
    valueBytes += code >= 12 ? (code - 12) >>> 1 : (numberBytes[code] ?? Number.NaN);
    const type = code < 12 ? (code === 7 ? "REAL" : "INTEGER") : code % 2 === 0 ? "BLOB" : "TEXT";
    if (column?.type) check(code === 0 ? column.isRequired === 0 : column.type === type);
  }
  check(headerBytes >= 2 && cursor.at === start + headerBytes && headerBytes + valueBytes === bytes);
}

type Extent = readonly [from: number, to: number];

/**
 * Cells and free blocks must not overlap, and the page's header counts the bytes between them. `used` has the extents
 * of the cells.
 */
function checkSpace(page: Buffer, [start, pointersEnd]: Extent, used: Extent[]): void {
  for (let [from, least] = [page.readUInt16BE(start + 1), 0]; from !== 0; from = page.readUInt16BE(from)) {
    const to = from + page.readUInt16BE(from + 2);
    check(from >= least && to >= from + 4);
    used.push([from, to]);
    least = to + 4;
  }
  let [end, gaps] = [page.readUInt16BE(start + 5) || 65_536, 0];
  check(end >= pointersEnd);
  for (const [from, to] of used.sort((a, b) => a[0] - b[0])) {
    check(from >= end);
    gaps += from - end;
    end = to;
  }
  check(end <= page.length && gaps + page.length - end === page[start + 7]);
}

/** The part of a payload that is not in overflow pages. */
function localBytesOf(bytes: number, pageBytes: number, { isTable }: Tree): number {
  const most = isTable ? pageBytes - 35 : Math.floor(((pageBytes - 12) * 64) / 255) - 23;
  if (bytes <= most) return bytes;
  const least = Math.floor(((pageBytes - 12) * 32) / 255) - 23;
  const fitted = least + ((bytes - least) % (pageBytes - 4));
  return fitted <= most ? fitted : least;
}

/** The store writes no number that needs the ninth byte. */
function takeVarint(cursor: Cursor): number {
  for (let [value, length] = [0, 1]; ; length++) {
    check(length < 9);
    const byte = cursor.page.readUInt8(cursor.at++);
    value = value * 128 + (byte & 127);
    if (byte < 128) return value;
  }
}
