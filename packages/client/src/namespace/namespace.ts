import { prefixEnd } from "@quorate/common/internal";
import type { WatchCreateRequest, WatchResponse } from "@quorate/proto";

const emptyBytes = new Uint8Array(0);

/** Adds a prefix to all keys of a client, and removes it from responses. The gRPC proxy's `--namespace` uses it too. */
export class Namespace {
  readonly #prefix: Uint8Array;
  /** The first key after all keys that begin with the prefix. */
  readonly #end: Uint8Array;

  /** @param prefix at least one byte. */
  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
    this.#end = prefixEnd(prefix);
  }

  /** Adds the prefix to a client's key. An empty key stays empty, so that members reject it as usual. */
  toStoreKey(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.prefixed(key);
  }

  /** Adds the prefix, also to an empty name. */
  prefixed(name: Uint8Array): Uint8Array {
    return concat(this.#prefix, name);
  }

  /** Adds the prefix to a client's `range_end`. An unbounded range ends at the end of the namespace. */
  toStoreRangeEnd(rangeEnd: Uint8Array): Uint8Array {
    if (rangeEnd.length === 1 && rangeEnd[0] === 0) return this.#end;
    return rangeEnd.length === 0 ? rangeEnd : concat(this.#prefix, rangeEnd);
  }

  /** Removes the prefix from a key of the store. A key outside the namespace becomes empty. */
  toClientKey(key: Uint8Array): Uint8Array {
    return this.has(key) ? key.subarray(this.#prefix.length) : emptyBytes;
  }

  /** Adds the prefix to the range of a watch, in place. An empty key means the smallest key, "\0". */
  addToWatch(request: WatchCreateRequest): void {
    request.key = this.prefixed(request.key.length === 0 ? Uint8Array.of(0) : request.key);
    request.rangeEnd = this.toStoreRangeEnd(request.rangeEnd);
  }

  /** Removes the prefix from the keys of events, in place. */
  removeFromEvents({ events }: WatchResponse): void {
    for (const { kv, prevKv } of events) {
      if (kv !== undefined) kv.key = this.toClientKey(kv.key);
      if (prevKv !== undefined) prevKv.key = this.toClientKey(prevKv.key);
    }
  }

  /** Whether a key of the store belongs to the namespace. */
  has(key: Uint8Array): boolean {
    return key.length >= this.#prefix.length && this.#prefix.every((byte, at) => key[at] === byte);
  }
}

function concat(start: Uint8Array, rest: Uint8Array): Uint8Array {
  const result = new Uint8Array(start.length + rest.length);
  result.set(start);
  result.set(rest, start.length);
  return result;
}
