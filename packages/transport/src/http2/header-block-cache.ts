import type { RequestHead } from "./request-head.js";

type Slot = { readonly version: number; readonly bytes: Uint8Array; readonly head: RequestHead };

const slotCount = 64;
const blockBytesMax = 1024;

/**
 * Caches parsed request headers by their encoded bytes, so that repeated header blocks skip HPACK decoding. Only blocks
 * that did not change the dynamic table are cached, and an entry is valid only for the table's `version` at that time.
 * The cache is direct-mapped: a new block replaces the one with the same hash.
 */
export class HeaderBlockCache {
  private readonly slots: (Slot | undefined)[] = new Array(slotCount).fill(undefined);

  find(bytes: Uint8Array, start: number, end: number, version: number): RequestHead | undefined {
    const slot = this.slots[slotOf(bytes, start, end)];
    if (slot === undefined || slot.version !== version || slot.bytes.length !== end - start) return undefined;
    const known = slot.bytes;
    for (let i = 0, at = start; at < end; i++, at++) if (known[i] !== bytes[at]) return undefined;
    return slot.head;
  }

  set(bytes: Uint8Array, start: number, end: number, version: number, head: RequestHead): void {
    if (end - start > blockBytesMax) return;
    this.slots[slotOf(bytes, start, end)] = {
      version,
      bytes: Uint8Array.prototype.slice.call(bytes, start, end),
      head,
    };
  }
}

/** Hashes the length and a sample of the bytes. A deliberate collision causes only a cache miss. */
function slotOf(bytes: Uint8Array, start: number, end: number): number {
  const length = end - start;
  let hash = length * 31;
  const step = (length >>> 3) + 1;
  for (let at = end - 1; at >= start; at -= step) hash = Math.imul(hash, 33) ^ (bytes[at] as number);
  return (hash ^ (hash >>> 6) ^ (hash >>> 12)) & (slotCount - 1);
}
