import { ByteSlab, varintLength, writeVarint } from "@quorate/common/internal";
import type { Entry } from "../entry.js";
import { entryKinds, formatVersion } from "./format.js";

/** Bytes that `encodeEntry` makes of an entry. */
export function encodedEntryBytes(entry: Entry): number {
  return 2 + varintLength(entry.term) + varintLength(entry.index) + entry.data.length;
}

/** Writes an entry at `offset`. The caller ensures that it fits. @returns the offset after the entry. */
export function putEntry(bytes: Uint8Array, offset: number, entry: Entry): number {
  const dataOffset = putEntryHeader(bytes, offset, entry);
  bytes.set(entry.data, dataOffset);
  return dataOffset + entry.data.length;
}

function putEntryHeader(bytes: Uint8Array, offset: number, entry: Entry): number {
  bytes[offset] = formatVersion;
  bytes[offset + 1] = entryKinds.indexOf(entry.kind);
  return writeVarint(bytes, writeVarint(bytes, offset + 2, entry.term), entry.index);
}

/**
 * Encodes only the header of an entry, so that a caller can write header and data separately without copying the data.
 */
export function encodeEntryHeader(entry: Entry): Uint8Array {
  const header = new Uint8Array(encodedEntryBytes(entry) - entry.data.length);
  putEntryHeader(header, 0, entry);
  return header;
}

/**
 * Encodes entries as `encodeEntry` does, but into a slab (one large buffer that many results share), because
 * allocating a buffer costs more than filling it. Use it only for short-lived results: retaining one keeps the whole
 * slab alive, and posting one to another thread copies the whole slab.
 */
export class EntryEncoder {
  readonly #slab = new ByteSlab();

  encode(entry: Entry): Uint8Array {
    const bytes = this.#slab.take(encodedEntryBytes(entry));
    putEntry(bytes, 0, entry);
    return bytes;
  }
}
