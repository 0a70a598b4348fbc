import { countBefore } from "./count-before.js";

/** A prefix as a latin1 string, its value, and the longest other prefix that it begins with. */
export type PrefixNode<Value> = Readonly<{ prefix: string; value: Value; parent: PrefixNode<Value> | undefined }>;

/** Finds the prefixes of a key in a fixed set, by binary search. */
export class PrefixIndex<Value> {
  /** In byte order. */
  readonly nodes: readonly PrefixNode<Value>[];

  constructor(values: Iterable<readonly [prefix: string, value: Value]>) {
    const nodes: PrefixNode<Value>[] = [];
    for (const [prefix, value] of [...values].sort(([a], [b]) => (a < b ? -1 : 1))) {
      nodes.push({ prefix, value, parent: enclosing(nodes.at(-1), prefix) });
    }
    this.nodes = nodes;
  }

  /** The longest prefix of a key. Its `parent` leads to the shorter ones. */
  find(key: string): PrefixNode<Value> | undefined {
    const { nodes } = this;
    const before = countBefore(nodes, ({ prefix }) => prefix <= key);
    return before === 0 ? undefined : enclosing(nodes[before - 1], key);
  }
}

/** Every prefix of a key is also a prefix of the last node that sorts before the key. */
function enclosing<Value>(last: PrefixNode<Value> | undefined, key: string): PrefixNode<Value> | undefined {
  let node = last;
  while (node !== undefined && !key.startsWith(node.prefix)) node = node.parent;
  return node;
}
