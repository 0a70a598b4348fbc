import { prefixEnd, toBytes } from "@quorate/common/internal";
import { type KeyRange, keyRangeFromWire } from "../record/key-range.js";

/** The range of all keys that begin with `prefix`. A string is encoded as UTF-8, and an empty prefix selects every key. */
export function prefixRange(prefix: string | Uint8Array): KeyRange {
  const start = toBytes(prefix, "prefix");
  return keyRangeFromWire(start, prefixEnd(start));
}
