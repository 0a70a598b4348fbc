import { prefixEnd } from "@quorate/common/internal";
import { type Codec, encodeCopy, toBytes } from "./codec.js";

type Shape<K> =
  | { readonly kind: "prefix"; readonly prefix: K }
  | { readonly kind: "between"; readonly first: K; readonly end: K }
  | { readonly kind: "from"; readonly first: K }
  | { readonly kind: "everything" };

/** Several keys next to each other in byte order. Made by `prefix`, `between`, `from` and `everything`. */
export class Span<K> {
  /** @internal */
  readonly shape: Shape<K>;

  constructor(shape: Shape<K>) {
    this.shape = shape;
  }
}

/** All keys that begin with this one, itself included. The empty prefix is every key (of the codec's prefix, if it has one). */
export function prefix<K>(key: K): Span<K> {
  return new Span({ kind: "prefix", prefix: key });
}

/** Keys from `first` up to and without `end`, compared byte by byte. As in etcd, an end that encodes to one zero byte is no end. */
export function between<K>(first: K, end: K): Span<K> {
  return new Span({ kind: "between", first, end });
}

/** This key and all behind it, to the end of the codec's prefix, or of the store if it has none. */
export function from<K>(first: K): Span<K> {
  return new Span({ kind: "from", first });
}

/** Every key with the codec's prefix, or of the store if it has none. */
export const everything: Span<never> = new Span({ kind: "everything" });

/** A key and a range end as etcd's messages carry them. */
export type WireRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

const none = new Uint8Array(0);
const zero = new Uint8Array([0]);

/** The range of a single key or a span. An empty first key means the first key there is. */
export function wireRange<K>(target: K | Span<K>, codec: Codec<K>): WireRange {
  if (!(target instanceof Span)) return { key: encodeCopy(codec, target), rangeEnd: none };
  const shape = target.shape;
  const keyPrefix = toBytes(codec.keyPrefix ?? none);
  switch (shape.kind) {
    case "prefix": {
      const key = encodeCopy(codec, shape.prefix);
      return { key: firstKey(key), rangeEnd: prefixEnd(key) };
    }
    case "between": {
      const range = { key: firstKey(encodeCopy(codec, shape.first)), rangeEnd: encodeCopy(codec, shape.end) };
      // No key is below the empty one, but on the wire an empty end selects the first key.
      return range.rangeEnd.length > 0 ? range : { key: Uint8Array.of(1), rangeEnd: Uint8Array.of(1) };
    }
    case "from":
      return { key: firstKey(encodeCopy(codec, shape.first)), rangeEnd: prefixEnd(keyPrefix) };
    case "everything":
      return { key: firstKey(keyPrefix), rangeEnd: prefixEnd(keyPrefix) };
  }
}

function firstKey(key: Uint8Array): Uint8Array {
  return key.length === 0 ? zero : key;
}
