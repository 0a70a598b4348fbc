import { earlierEnd, type KeyRange, openEnd, prefixEnd } from "@quorate/proto/internal/keys";
import type { ByteString } from "@quorate/proto/internal/values";

export {
  allKeys,
  isEmptyRange,
  type KeyRange,
  nextKey,
  openEnd,
  overlap,
  prefixEnd,
  rangeOfKey,
  rangeOfPrefix,
} from "@quorate/proto/internal/keys";

/** True when all of `inner` is in `outer`. */
export function contains(outer: KeyRange, inner: KeyRange): boolean {
  return (
    inner.from >= outer.from &&
    earlierEnd(outer.to, inner.to) === inner.to &&
    !(inner.to === openEnd && outer.to !== openEnd)
  );
}

/** The inverse of `rangeOfPrefix`. Returns undefined if the range is not that of a prefix. */
export function prefixOfRange({ from, to }: KeyRange): ByteString | undefined {
  if (from === "\0" && to === openEnd) return "" as ByteString;
  return prefixEnd(from) === to ? from : undefined;
}
