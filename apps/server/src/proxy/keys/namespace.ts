import { prefixEnd } from "@quorate/common/internal";

const nothing = new Uint8Array(0);

/** Puts all keys of some clients behind a prefix that they do not see. */
export class Namespace {
  readonly #prefix: Uint8Array;
  /** The first key behind all that begin with the prefix. */
  readonly #end: Uint8Array;

  /** @param prefix at least one byte. */
  constructor(prefix: Uint8Array) {
    this.#prefix = prefix;
    this.#end = prefixEnd(prefix);
  }

  /**
   * A client's key as the store has it. An empty key stays empty: members refuse it, and so nobody gets out of the namespace by
   * naming none.
   */
  inside(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.prefixed(key);
  }

  /** The prefix and what a client names, which may be nothing. */
  prefixed(name: Uint8Array): Uint8Array {
    return joined(this.#prefix, name);
  }

  /** The end of a client's range as the store has it. What has no end ends with the namespace. */
  endInside(rangeEnd: Uint8Array): Uint8Array {
    if (rangeEnd.length === 1 && rangeEnd[0] === 0) return this.#end;
    return rangeEnd.length === 0 ? rangeEnd : joined(this.#prefix, rangeEnd);
  }

  /** A key of the store as its client knows it. */
  outside(key: Uint8Array): Uint8Array {
    return this.has(key) ? key.subarray(this.#prefix.length) : nothing;
  }

  /** Whether a key of the store belongs to the namespace. */
  has(key: Uint8Array): boolean {
    return key.length >= this.#prefix.length && this.#prefix.every((byte, at) => key[at] === byte);
  }
}

function joined(start: Uint8Array, rest: Uint8Array): Uint8Array {
  const whole = new Uint8Array(start.length + rest.length);
  whole.set(start);
  whole.set(rest, start.length);
  return whole;
}
