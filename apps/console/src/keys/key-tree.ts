import { type FirstKeys, folderOf, type Item, type ReadRanges } from "@quorate/proto/internal/keys";
import type { ByteString } from "@quorate/proto/internal/values";
import { isEmptyRange, type KeyRange } from "../bytes/key-range.js";
import { type Alphabet, alphabetOf, findByRank } from "./find-by-rank.js";
import { growingPage, type ListingPage, rangeOfFolder, readListing } from "./read-listing.js";

/**
 * The content of an expanded folder. `pieces` holds its loaded segments and unloaded gaps in key order, and `rows` is
 * the number of rows that they take, including those of expanded subfolders.
 */
type Listing = { readonly prefix: ByteString; readonly range: KeyRange; pieces: Segment[]; rows: number };
type LoadedSegment = {
  readonly kind: "loaded";
  readonly range: KeyRange;
  readonly items: readonly Item[];
  /** The listings of the expanded subfolders, by their index in `items`. */
  readonly open: Map<number, Listing>;
  rows: number;
};
/**
 * A range that is not loaded, or was evicted. `keys` is its key count if each key is assumed to be one row, or else
 * undefined.
 */
type Gap = { readonly kind: "gap"; readonly range: KeyRange; readonly keys: number | undefined; readonly rows: number };
type Segment = LoadedSegment | Gap;

/** A row on the screen. An "unread" row is a placeholder in a gap, and `level` is the nesting depth. */
export type Row =
  | Readonly<{ kind: "item"; item: Item; level: number; prefix: ByteString; isOpen: boolean }>
  | Readonly<{ kind: "unread"; level: number }>;

/** `offset` is the index, within the gap, of the first row that is wanted. */
type GapToLoad = Readonly<{ listing: Listing; gap: Gap; offset: number }>;

const pageRows = 400;
/** The maximum number of cached rows. Rows far from the viewport are evicted, and loaded again on demand. */
const keptRowsMax = 40_000;

/**
 * Presents the keys as a tree of folders, flattened into rows that are loaded lazily. A folder of a million keys has a
 * million rows immediately, because etcd counts the keys that it does not return. Rows are loaded when they scroll into
 * view. In a folder with subfolders the row count is unknown until it is read, so its unloaded remainder is one
 * placeholder row.
 */
export class KeyTree {
  readonly #read: ReadRanges;
  readonly #separator: ByteString;
  #root: Listing;
  /** The bytes that occur in a sample of the keys. `findByRank` builds its guesses from them. */
  #alphabet: Alphabet = alphabetOf([]);

  constructor(read: ReadRanges, options: { separator: ByteString; prefix: ByteString; range: KeyRange }) {
    this.#read = read;
    this.#separator = options.separator;
    this.#root = emptyListing(options.prefix, options.range);
  }

  get rowCount(): number {
    return this.#root.rows;
  }

  /** Returns up to `count` rows, beginning at index `first`. */
  rows(first: number, count: number): readonly Row[] {
    const found: Row[] = [];
    collect(this.#root, { first, end: first + count, level: 1, at: 0 }, found);
    return found;
  }

  /** The row index of a key or folder, or undefined if it is not loaded. */
  indexOf(key: ByteString): number | undefined {
    return indexIn(this.#root, key);
  }

  /**
   * Loads a page for the first gap among the given rows.
   * @param onRows is called whenever a part of the page has arrived.
   * @returns false if there is no gap.
   */
  async fill(first: number, count: number, onRows?: () => void): Promise<boolean> {
    const wanted = gapIn(this.#root, first, first + count, 0);
    if (wanted === undefined) return false;
    const { listing, gap, offset } = wanted;
    const start = await this.#startIn(wanted);
    const range = { from: start.key, to: gap.range.to };
    const request = { prefix: listing.prefix, separator: this.#separator, range, wanted: pageRows };
    // The page's rows can be expanded while it grows.
    const open = new Map<number, Listing>();
    let shown: Segment[] = [gap];
    let items: readonly Item[] = [];
    for await (const part of growingPage(this.#read, request)) {
      const at = listing.pieces.indexOf(shown[0] as Segment);
      if (at < 0) return true; // The listing was reloaded meanwhile.
      const segments = [gapOf({ from: gap.range.from, to: start.key }, start.rank), ...segmentsOf(part, range, open)];
      const replaced = shown.length;
      shown = segments.filter(({ rows }) => rows > 0);
      listing.pieces.splice(at, replaced, ...shown);
      items = part.items;
      recount(this.#root);
      onRows?.();
    }
    const keys = items.filter(({ kind }) => kind === "key").map(({ key }) => key);
    if (this.#alphabet.length === 256 || offset === 0) this.#alphabet = alphabetOf(keys.slice(0, 100));
    this.#evictDistant(first);
    recount(this.#root);
    return true;
  }

  /** Reloads the loaded segments. Folders stay expanded, and rows shift only by the keys that were added or deleted. */
  async reload(): Promise<void> {
    await this.#reload(this.#root);
  }

  async #reload(listing: Listing): Promise<void> {
    const { prefix, pieces: old } = listing;
    const fresh: Segment[] = old.length === 0 ? emptyListing(prefix, listing.range).pieces : [];
    for (const [at, segment] of old.entries()) {
      // Extend each segment up to the next one, because a new key may lie between them.
      const range = {
        from: at === 0 ? listing.range.from : segment.range.from,
        to: old[at + 1]?.range.from ?? listing.range.to,
      };
      if (segment.kind === "loaded") {
        const wanted = segment.items.length + pageRows;
        const part = await readListing(this.#read, { prefix, separator: this.#separator, range, wanted });
        fresh.push(...segmentsOf(part, range));
      } else if (segment.keys === undefined) fresh.push({ ...segment, range });
      else fresh.push(gapOf(range, (await this.#firstKey(range)).count));
    }
    const open = new Map(innerListings(listing).map((inner) => [inner.prefix, inner]));
    for (const segment of fresh) {
      if (segment.kind === "gap") continue;
      for (const [at, { kind, key }] of segment.items.entries()) {
        const inner = open.get(key);
        if (kind === "folder" && inner !== undefined) segment.open.set(at, inner);
      }
    }
    listing.pieces = fresh.filter(({ rows }) => rows > 0);
    recount(this.#root);
    for (const inner of innerListings(listing)) await this.#reload(inner);
  }

  /** Expands or collapses a folder. */
  toggle(folder: ByteString): void {
    const found = locateFolder(this.#root, folder);
    if (found === undefined) return;
    const { segment, at, range } = found;
    if (!segment.open.delete(at)) segment.open.set(at, emptyListing(folder, rangeOfFolder(folder, range)));
    recount(this.#root);
  }

  /** The expanded folders, parents before their children. */
  openFolders(): readonly ByteString[] {
    return openFoldersIn(this.#root);
  }

  async #firstKey(range: KeyRange): Promise<FirstKeys> {
    const [result] = await this.#read([{ range, limit: 1 }]);
    return result as FirstKeys;
  }

  /** Chooses the key at which to start loading: the start of the gap, or a key shortly before the requested row. */
  async #startIn({ listing, gap, offset }: GapToLoad): Promise<{ key: ByteString; rank: number }> {
    const { keys, range } = gap;
    if (keys === undefined || offset < pageRows / 2) return { key: range.from, rank: 0 };
    const probe = async (from: ByteString) => {
      const { keys: found, count } = await this.#firstKey({ from, to: range.to });
      return { first: found[0], count };
    };
    const search = {
      range,
      total: keys,
      rank: Math.max(0, offset - 20),
      tolerance: pageRows / 2,
      alphabet: this.#alphabet,
    };
    const rankedKey = await findByRank(probe, search);
    const folder = folderOf(rankedKey.key, { prefix: listing.prefix, separator: this.#separator });
    if (folder === undefined || folder <= range.from) return rankedKey;
    // The key is inside a subfolder, which must be listed from its first key.
    return { key: folder, rank: keys - (await probe(folder)).count };
  }

  /** If more than `keptRowsMax` rows are cached, turns the most distant segments back into gaps until half remain. */
  #evictDistant(nearRow: number): void {
    let kept = this.#root.pieces.reduce(
      (sum, segment) => sum + (segment.kind === "loaded" ? segment.items.length : 0),
      0,
    );
    if (kept <= keptRowsMax) return;
    let row = 0;
    const far = this.#root.pieces.map((segment, at) => {
      const distance = Math.abs(row - nearRow);
      row += segment.rows;
      return { at, distance };
    });
    for (const { at } of far.sort((one, other) => other.distance - one.distance)) {
      const segment = this.#root.pieces[at];
      if (kept <= keptRowsMax / 2) break;
      if (segment?.kind !== "loaded" || segment.open.size > 0) continue;
      const isFlat = segment.items.every(({ kind }) => kind === "key");
      const { length } = segment.items;
      this.#root.pieces[at] = { kind: "gap", range: segment.range, keys: isFlat ? length : undefined, rows: length };
      kept -= length;
    }
    this.#root.pieces = mergeGaps(this.#root.pieces);
  }
}

function emptyListing(prefix: ByteString, range: KeyRange): Listing {
  return { prefix, range, pieces: [{ kind: "gap", range, keys: undefined, rows: 1 }], rows: 1 };
}

function gapOf(range: KeyRange, keys: number | undefined): Gap {
  return { kind: "gap", range, keys, rows: isEmptyRange(range) ? 0 : (keys ?? 1) };
}

/** Splits a range into the page that was loaded at its start and the gap from `next` on, which has `left` keys. */
function segmentsOf(
  { items, next, left }: ListingPage,
  { from, to }: KeyRange,
  open = new Map<number, Listing>(),
): Segment[] {
  const isFlat = items.every(({ kind }) => kind === "key");
  return [
    { kind: "loaded", range: { from, to: next }, items, open, rows: items.length },
    gapOf({ from: next, to }, left === 0 ? 0 : isFlat ? left : undefined),
  ];
}

function mergeGaps(segments: readonly Segment[]): Segment[] {
  const merged: Segment[] = [];
  for (const segment of segments) {
    const last = merged.at(-1);
    const canJoin =
      last?.kind === "gap" && segment.kind === "gap" && last.keys !== undefined && segment.keys !== undefined;
    if (!canJoin) merged.push(segment);
    else {
      const keys = (last.keys ?? 0) + (segment.keys ?? 0);
      merged[merged.length - 1] = {
        kind: "gap",
        range: { from: last.range.from, to: segment.range.to },
        keys,
        rows: keys,
      };
    }
  }
  return merged;
}

/** Recomputes the `rows` of a listing and of everything in it. @returns the listing's rows. */
function recount(listing: Listing): number {
  listing.rows = 0;
  for (const segment of listing.pieces) {
    if (segment.kind === "loaded") {
      segment.rows = segment.items.length;
      for (const inner of segment.open.values()) segment.rows += recount(inner);
    }
    listing.rows += segment.rows;
  }
  return listing.rows;
}

/** The rows from `first` up to but excluding `end`. `level` is the nesting depth of the listing that is visited. */
type Window = { first: number; end: number; level: number; at: number };

/** Adds the rows of a listing that are in the window. `at` is the row at which the listing begins. */
function collect(listing: Listing, { first, end, level, at }: Window, found: Row[]): void {
  let row = at;
  for (const segment of listing.pieces) {
    if (row >= end) return;
    if (row + segment.rows > first) {
      if (segment.kind === "loaded") collectItems(listing, segment, { first, end, level, at: row }, found);
      else
        for (let one = Math.max(row, first); one < Math.min(row + segment.rows, end); one += 1)
          found.push({ kind: "unread", level });
    }
    row += segment.rows;
  }
}

function collectItems(
  { prefix }: Listing,
  segment: LoadedSegment,
  { first, end, level, at }: Window,
  found: Row[],
): void {
  let row = at;
  for (const [index, item] of segment.items.entries()) {
    if (row >= end) return;
    const inner = segment.open.get(index);
    if (row >= first) found.push({ kind: "item", item, level, prefix, isOpen: inner !== undefined });
    row += 1;
    if (inner === undefined) continue;
    if (row + inner.rows > first) collect(inner, { first, end, level: level + 1, at: row }, found);
    row += inner.rows;
  }
}

/** Finds the first gap in the rows from `first` to `end`. `at` is the row at which the listing begins. */
function gapIn(listing: Listing, first: number, end: number, at: number): GapToLoad | undefined {
  let row = at;
  for (const segment of listing.pieces) {
    if (row >= end) return undefined;
    if (row + segment.rows > first) {
      if (segment.kind === "gap") return { listing, gap: segment, offset: Math.max(0, first - row) };
      let inside = row;
      // `inside` is the row after the first `last` items of the segment and their expanded subfolders.
      let last = 0;
      for (const [index, inner] of [...segment.open].sort(([one], [other]) => one - other)) {
        inside += index + 1 - last;
        last = index + 1;
        const found = inside < end && inside + inner.rows > first ? gapIn(inner, first, end, inside) : undefined;
        if (found !== undefined) return found;
        inside += inner.rows;
      }
    }
    row += segment.rows;
  }
  return undefined;
}

function indexIn(listing: Listing, key: ByteString): number | undefined {
  let row = 0;
  for (const segment of listing.pieces) {
    if (segment.kind === "loaded") {
      let inside = row;
      for (const [index, item] of segment.items.entries()) {
        if (item.key === key) return inside;
        inside += 1;
        const inner = segment.open.get(index);
        if (inner === undefined) continue;
        const found = key.startsWith(item.key) ? indexIn(inner, key) : undefined;
        if (found !== undefined) return inside + found;
        inside += inner.rows;
      }
    }
    row += segment.rows;
  }
  return undefined;
}

function locateFolder(
  listing: Listing,
  folder: ByteString,
): { segment: LoadedSegment; at: number; range: KeyRange } | undefined {
  for (const segment of listing.pieces) {
    if (segment.kind !== "loaded") continue;
    const at = segment.items.findIndex((item) => item.kind === "folder" && folder.startsWith(item.key));
    if (at < 0) continue;
    const inner = segment.open.get(at);
    if (segment.items[at]?.key === folder) return { segment, at, range: listing.range };
    return inner === undefined ? undefined : locateFolder(inner, folder);
  }
  return undefined;
}

function innerListings(listing: Listing): Listing[] {
  return listing.pieces.flatMap((segment) => (segment.kind === "gap" ? [] : [...segment.open.values()]));
}

function openFoldersIn(listing: Listing): ByteString[] {
  return innerListings(listing).flatMap((inner) => [inner.prefix, ...openFoldersIn(inner)]);
}
