// Attributes each object of a heap snapshot to the field or variable that keeps it alive.

export type HeapSnapshot = Readonly<{
  snapshot: {
    meta: {
      node_fields: string[];
      node_types: [string[], ...unknown[]];
      edge_fields: string[];
      edge_types: [string[], ...unknown[]];
    };
  };
  nodes: number[];
  edges: number[];
  strings: string[];
}>;

/** A collection has one more reference for each entry, whereas its bytes grow only when it runs out of capacity. */
export type Holding = { references: number; bytes: number };

export type Census = Readonly<{
  /** By `Class.field` or by the name of a captured variable: the last one on the shortest path from a root. */
  holders: ReadonlyMap<string, Holding>;
  /** Compiled code, object shapes and what only they refer to. These change whenever V8 optimizes a function. */
  codeBytes: number;
  timers: number;
}>;

export function takeCensus({ snapshot: { meta }, nodes, edges, strings }: HeapSnapshot): Census {
  const column = (values: number[], fields: string[], field: string) => {
    const offset = fields.indexOf(field);
    return (row: number): number => values[row * fields.length + offset] as number;
  };
  const ofNode = (field: string) => column(nodes, meta.node_fields, field);
  const ofEdge = (field: string) => column(edges, meta.edge_fields, field);
  const [nodeType, nodeName, bytesOf, edgeCount] = [
    ofNode("type"),
    ofNode("name"),
    ofNode("self_size"),
    ofNode("edge_count"),
  ];
  const [edgeType, edgeName, edgeTarget] = [ofEdge("type"), ofEdge("name_or_index"), ofEdge("to_node")];
  const typeOf = (node: number) => meta.node_types[0][nodeType(node)];

  const count = nodes.length / meta.node_fields.length;
  const firstEdges = new Uint32Array(count + 1);
  let codeBytes = 0;
  for (let node = 0; node < count; node++) {
    firstEdges[node + 1] = (firstEdges[node] as number) + edgeCount(node);
    codeBytes += bytesOf(node);
  }

  const holders = new Map<string, Holding>();
  const holderOf = new Array<string | undefined>(count);
  holderOf[0] = "(roots)";
  let timers = 0;
  const queue = [0];
  for (const node of queue) {
    const holder = holderOf[node] as string;
    const className = typeOf(node) === "object" ? strings[nodeName(node)] : undefined;
    // The names of a plain object's properties may be data.
    const isInstance = className !== undefined && !/^(Object$|\{)/.test(className);
    const holding = holders.get(holder) ?? { references: 0, bytes: 0 };
    holders.set(holder, holding);
    holding.bytes += bytesOf(node);
    codeBytes -= bytesOf(node);
    if (className === "Timeout") timers++;
    for (let edge = firstEdges[node] as number; edge < (firstEdges[node + 1] as number); edge++) {
      const kind = meta.edge_types[0][edgeType(edge)];
      const target = edgeTarget(edge) / meta.node_fields.length;
      const type = typeOf(target);
      if (kind === "weak" || type === "code" || type === "object shape") continue;
      holding.references++;
      if (holderOf[target] !== undefined) continue;
      if (kind === "context") holderOf[target] = `variable ${strings[edgeName(edge)]}`;
      else if (kind === "property" && isInstance) holderOf[target] = `${className}.${strings[edgeName(edge)]}`;
      else if (typeOf(node) === "synthetic" && type !== "string" && type !== "number")
        holderOf[target] = `root ${strings[nodeName(target)]?.slice(0, 60)}`;
      else holderOf[target] = holder;
      queue.push(target);
    }
  }
  // These are V8's own caches, and its lists of the optimized functions that depend on a property.
  for (const [holder, { bytes }] of holders) {
    if (!/^root (system \/ |global$)/.test(holder)) continue;
    codeBytes += bytes;
    holders.delete(holder);
  }
  return { holders, codeBytes, timers };
}
