/** Compares byte strings lexicographically, as etcd does. Returns a negative number, zero or a positive number. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** True when both hold the same bytes. */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * The `range_end` that selects all keys with this prefix. If no key follows them, it is one zero byte, which etcd reads
 * as "no upper bound".
 */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  const last = prefix.findLastIndex((byte) => byte < 0xff);
  if (last < 0) return Uint8Array.of(0);
  const end = Uint8Array.from(prefix.subarray(0, last + 1)); // not `slice`: a Buffer's shares its bytes
  end[last] = (end[last] as number) + 1;
  return end;
}

/**
 * Joins bytes in memory of their own. A short result of `Buffer.concat` lies in a slab of Node's pool, and keeps all its
 * 64 KiB alive, so use this for bytes that live long.
 */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}

/** A copy of the same class, with its own memory. A Buffer's own `slice` returns a view. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  return Uint8Array.prototype.slice.call(bytes);
}
