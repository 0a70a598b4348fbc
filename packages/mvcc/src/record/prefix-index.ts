import { bytesFromLatin1 } from "./key-range.js";

/** A prefix as a latin1 string, its value, and the longest other prefix that it begins with. */
export type PrefixNode<Value> = Readonly<{ prefix: string; value: Value; parent: PrefixNode<Value> | undefined }>;

/** Finds the prefixes of a key in a fixed set, by binary search. */
export class PrefixIndex<Value> {
  /** In byte order. */
  readonly nodes: readonly PrefixNode<Value>[];
  /** The prefixes in one piece of memory, because every write searches them and each string would be a cache miss. */
  readonly #joined: Uint8Array;
  readonly #starts: Uint32Array;

  constructor(values: Iterable<readonly [prefix: string, value: Value]>) {
    const nodes: PrefixNode<Value>[] = [];
    const starts = [0];
    for (const [prefix, value] of [...values].sort(([a], [b]) => (a < b ? -1 : 1))) {
      let parent = nodes.at(-1);
      while (parent !== undefined && !prefix.startsWith(parent.prefix)) parent = parent.parent;
      nodes.push({ prefix, value, parent });
      starts.push((starts.at(-1) as number) + prefix.length);
    }
    this.nodes = nodes;
    this.#joined = bytesFromLatin1(nodes.map(({ prefix }) => prefix).join(""));
    this.#starts = Uint32Array.from(starts);
  }

  /** The longest prefix of the key that lies in `bytes` from `start` to `end`. Its `parent` leads to the shorter ones. */
  find(bytes: Uint8Array, start = 0, end = bytes.length): PrefixNode<Value> | undefined {
    const joined = this.#joined;
    const starts = this.#starts;
    let low = 0;
    let high = starts.length - 1;
    // The number of bytes that the key shares with the prefixes just outside the two bounds.
    let sharedBelow = 0;
    let sharedAbove = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const first = starts[middle] as number;
      const length = (starts[middle + 1] as number) - first;
      const sharedMax = Math.min(length, end - start);
      let at = Math.min(sharedBelow, sharedAbove);
      while (at < sharedMax && joined[first + at] === bytes[start + at]) at++;
      if (at === length || (at < sharedMax && (joined[first + at] as number) < (bytes[start + at] as number))) {
        low = middle + 1;
        sharedBelow = at;
      } else {
        high = middle;
        sharedAbove = at;
      }
    }
    if (low === 0) return undefined;
    let node = this.nodes[low - 1];
    if (sharedBelow === (starts[low] as number) - (starts[low - 1] as number)) return node;
    // Every prefix of a key is also a prefix of the last node that sorts before the key.
    while (node !== undefined && node.prefix.length > sharedBelow) node = node.parent;
    return node;
  }
}
