import { type Item, type Level, listLevel, type ReadRanges } from "@quorate/proto/internal/keys";
import type { ByteString } from "@quorate/proto/internal/values";
import { type KeyRange, overlap, prefixEnd } from "../bytes/key-range.js";

/** One page of a folder's listing. */
export type ListingPage = Readonly<{
  items: readonly Item[];
  /** The key at which the next page begins. */
  next: ByteString;
  /** The number of remaining keys, or undefined if it is unknown. */
  left: number | undefined;
}>;

/** `wanted` is the number of items at which the page is complete. */
type PageRequest = Level & Readonly<{ wanted: number }>;

/** Reads a page, and yields all that is known of it whenever more has arrived. */
export async function* growingPage(read: ReadRanges, request: PageRequest): AsyncGenerator<ListingPage, void> {
  let items: readonly Item[] = [];
  for await (const { items: added, next, total } of listLevel(read, request, request.wanted)) {
    items = [...items, ...added];
    const beyond = items[request.wanted];
    items = items.slice(0, request.wanted);
    const rest = beyond?.key ?? next;
    if (rest === undefined) return yield { items, next: request.range.to, left: 0 };
    // The reads are not at one revision, so the page may have more keys than the first one has counted.
    const isCounted = total > items.length && items.every(({ kind }) => kind === "key");
    yield { items, next: rest, left: isCounted ? total - items.length : undefined };
    if (items.length === request.wanted) return;
  }
}

/** Reads a whole page. */
export async function readListing(read: ReadRanges, request: PageRequest): Promise<ListingPage> {
  let page: ListingPage | undefined;
  for await (page of growingPage(read, request));
  return page as ListingPage;
}

/** The key range of a folder, clipped to `within`. */
export function rangeOfFolder(folder: ByteString, within: KeyRange): KeyRange {
  return overlap({ from: folder, to: prefixEnd(folder) }, within) ?? { from: folder, to: folder };
}
