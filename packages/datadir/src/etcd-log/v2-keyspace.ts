import { createHash } from "node:crypto";
import { readV2Operation, type V2Operation } from "./v2-request.js";

/** A node of the tree in which etcd's v2 API keeps its values. A key has no children. */
export type V2Node = Readonly<{
  Value?: string;
  ModifiedIndex?: number;
  ExpireTime?: string;
  Children?: Readonly<Record<string, V2Node>> | null;
}>;

type Node = {
  readonly parent: Node | undefined;
  readonly name: string;
  readonly children: Map<string, Node> | undefined;
  /** A hash of the value, which is only ever compared. */
  digest: string;
  modifiedIndex: number;
};

/** Below `/0` etcd keeps its members, below `/1` the keys of clients, below `/2` v2 users and roles. */
const clientPath = /^\/[12]\//;
/** It stays after v2 authentication is disabled, and no request deletes it. */
const authEnabledPath = "/2/enabled";
/** etcd treats an earlier expiry time as no expiry. */
const firstExpiryMs = Date.UTC(2000, 0);
/**
 * A POST appends a key that is named after the store's index. While that index is unknown, the name begins with this.
 */
const unknownName = "*";

/**
 * The clients' part of etcd's v2 store. It replays requests with their conditions and expiry, to
 * tell which keys are left.
 * @see etcd 3.5, v2store.store and applierV2store.
 */
export class V2Keyspace {
  readonly #root: Node;
  readonly #expiries = new Map<Node, number>();
  readonly #isIndexKnown: boolean;
  #firstExpiryMs = Number.POSITIVE_INFINITY;
  #index: number;

  /**
   * @param index the store's count of writes. Without it, a condition on an index is taken to hold,
   *   and deleting an unknown key from a directory deletes a key that was appended to it.
   */
  constructor(tree: V2Node = {}, index?: number) {
    this.#isIndexKnown = index !== undefined;
    this.#index = index ?? 0;
    this.#root = this.#load({ Children: tree.Children ?? {} }, undefined, "");
  }

  /** The keys, users and roles of clients, sorted. */
  get keys(): readonly string[] {
    return [...leaves(this.#root, "")]
      .filter((path) => clientPath.test(path) && path !== authEnabledPath)
      .sort()
      .map((path) => (path.startsWith("/1/") ? path.slice(2) : `(authentication)${path.slice(2)}`));
  }

  /** Counts writes to etcd's own part of the store, which share the index. */
  advanceIndex(writes: number): void {
    this.#index += writes;
  }

  /** Applies the data of a log entry. Anything but a write of a v2 client or a SYNC is ignored. */
  apply(data: Uint8Array): void {
    const request = readV2Operation(data);
    const { method, path } = request;
    if (method === "SYNC") this.#expire(request.timeMs);
    if (!clientPath.test(method === "POST" ? `${path}/` : path)) return;
    // The components of the path. The private methods locate a node by these `names`.
    const names = path.split("/").filter((name) => name !== "");
    if (method === "POST") this.#create([...names, this.#nextName()], request);
    else if (method === "PUT" && names.length > 1) this.#put(names, request);
    else if (method === "DELETE" && names.length > 1) this.#delete(names, request);
  }

  #put(names: readonly string[], request: V2Operation): void {
    const node = this.#find(names);
    const isKey = node !== undefined && node.children === undefined;
    if (request.prevExist === false) {
      if (node === undefined) this.#create(names, request);
    } else if (hasCondition(request)) {
      if (isKey && this.#matchesCondition(node, request)) this.#update(node, request);
    } else if (isKey && (request.prevExist || !request.isDirectory)) {
      this.#update(node, request);
    } else if (request.prevExist) {
      // Of a directory only the TTL can change.
      if (node !== undefined && request.value === "") this.#update(node, request);
    } else if (isKey || (node === undefined && !request.isRefresh)) {
      this.#create(names, request);
    }
  }

  #delete(names: readonly string[], request: V2Operation): void {
    const node = this.#find(names) ?? this.#findAppended(names);
    if (node === undefined) return;
    const { children } = node;
    const isAllowed = hasCondition(request)
      ? children === undefined && this.#matchesCondition(node, request)
      : children === undefined || request.isRecursive || (request.isDirectory && children.size === 0);
    if (!isAllowed) return;
    this.#remove(node);
    this.#index++;
  }

  #create(names: readonly string[], request: V2Operation): void {
    let parent = this.#root;
    for (const name of names.slice(0, -1)) {
      parent = parent.children?.get(name) ?? this.#add(parent, name, true);
      if (parent.children === undefined) return;
    }
    this.#update(this.#add(parent, names.at(-1) ?? "", request.isDirectory), request);
  }

  #update(node: Node, { value, isRefresh, expiresMs }: V2Operation): void {
    if (!isRefresh) node.digest = digestOf(value);
    node.modifiedIndex = ++this.#index;
    this.#setExpiry(node, expiresMs);
  }

  #expire(timeMs: number): void {
    if (timeMs < this.#firstExpiryMs) return;
    const byTime = [...this.#expiries].sort(([, a], [, b]) => a - b);
    for (const [node, expiresMs] of byTime) {
      // A node may have gone with its directory.
      if (expiresMs > timeMs || !this.#expiries.has(node)) continue;
      this.#remove(node);
      this.#index++;
    }
    this.#firstExpiryMs = byTime.find(([, expiresMs]) => expiresMs > timeMs)?.[1] ?? Number.POSITIVE_INFINITY;
  }

  #matchesCondition(node: Node, { prevValue, prevIndex }: V2Operation): boolean {
    const isIndexEqual = prevIndex === 0 || !this.#isIndexKnown || prevIndex === node.modifiedIndex;
    return isIndexEqual && (prevValue === "" || digestOf(prevValue) === node.digest);
  }

  #nextName(): string {
    const index = String(this.#index + 1);
    return this.#isIndexKnown ? index.padStart(20, "0") : unknownName + index;
  }

  #find(names: readonly string[]): Node | undefined {
    return names.reduce<Node | undefined>((node, name) => node?.children?.get(name), this.#root);
  }

  #findAppended(names: readonly string[]): Node | undefined {
    if (this.#isIndexKnown) return undefined;
    const siblings = this.#find(names.slice(0, -1))?.children?.values() ?? [];
    return [...siblings].find(({ name }) => name.startsWith(unknownName));
  }

  #add(parent: Node | undefined, name: string, isDirectory: boolean): Node {
    const replaced = parent?.children?.get(name);
    if (replaced !== undefined) this.#remove(replaced);
    const node: Node = { parent, name, children: isDirectory ? new Map() : undefined, digest: "", modifiedIndex: 0 };
    parent?.children?.set(name, node);
    return node;
  }

  #remove(node: Node): void {
    for (const child of node.children?.values() ?? []) this.#remove(child);
    node.parent?.children?.delete(node.name);
    this.#expiries.delete(node);
  }

  #setExpiry(node: Node, expiresMs: number): void {
    this.#expiries.delete(node);
    if (expiresMs < firstExpiryMs) return;
    this.#expiries.set(node, expiresMs);
    this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiresMs);
  }

  #load(
    { Value = "", ModifiedIndex = 0, ExpireTime = "", Children }: V2Node,
    parent: Node | undefined,
    name: string,
  ): Node {
    const node = this.#add(parent, name, Children !== undefined && Children !== null);
    node.digest = digestOf(Value);
    node.modifiedIndex = ModifiedIndex;
    this.#setExpiry(node, Date.parse(ExpireTime) || 0);
    for (const [childName, child] of Object.entries(Children ?? {})) this.#load(child, node, childName);
    return node;
  }
}

const digestOf = (value: string): string => createHash("sha256").update(value).digest("base64");

const hasCondition = ({ prevValue, prevIndex }: V2Operation): boolean => prevValue !== "" || prevIndex > 0;

function* leaves({ children }: Node, path: string): Generator<string> {
  if (children === undefined) yield path;
  else for (const [name, child] of children) yield* leaves(child, `${path}/${name}`);
}
