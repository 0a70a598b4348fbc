import { existsSync, readFileSync } from "node:fs";
import { crc32c } from "@node-rs/crc32";
import type { EntryId } from "@quorate/mvcc";
import { RaftpbEntryType, RaftpbSnapshot, SnappbSnapshot } from "@quorate/proto";
import { DatadirError } from "../datadir-error.js";
import { readV2Write } from "./former-request.js";
import type { EtcdLog } from "./read-etcd-log.js";

/** A node of the tree in which etcd's v2 API keeps its values. A key has no children. */
export type V2Node = Readonly<{ Value?: string; Children?: Readonly<Record<string, V2Node>> | null }>;

/** Below `/0` etcd keeps its members, below `/1` the keys of clients, below `/2` v2 users and roles. */
const clientPath = /^\/[12]\//;

/** Reads the tree in a snapshot file, and the learners in its Raft configuration. @throws DatadirError "datadir/corrupt". */
export function readV2Snapshot(directory: string, snapshot: EntryId): { tree: V2Node; learners: readonly bigint[] } {
  const path = snapshotPath(directory, snapshot);
  try {
    const { crc = 0, data = new Uint8Array(0) } = SnappbSnapshot.decode(readFileSync(path));
    if (crc32c(data) !== crc >>> 0) throw new Error("its checksum does not fit");
    const decoded = RaftpbSnapshot.decode(data);
    return {
      tree: parseV2Tree(decoded.data ?? new Uint8Array(0)),
      learners: decoded.metadata?.confState?.learners ?? [],
    };
  } catch (error) {
    const reason = `it names the members, and cannot be read: ${(error as Error).message}`;
    throw new DatadirError({ code: "datadir/corrupt", path, reason }, { cause: error });
  }
}

/** Reads the JSON of a v2 store, which may be empty. @throws SyntaxError. */
export function parseV2Tree(json: Uint8Array): V2Node {
  return (JSON.parse(Buffer.from(json).toString() || "{}") as { Root?: V2Node }).Root ?? {};
}

function snapshotPath(directory: string, { index, term }: EntryId): string {
  const hex = (value: number): string => value.toString(16).padStart(16, "0");
  return `${directory}/${hex(term)}-${hex(index)}.snap`;
}

/**
 * The keys, users and roles that clients have stored through the v2 API: those of the last snapshot,
 * and what the log has changed since. A key counts when in doubt, as after a conditional delete or
 * with a TTL.
 * @param directory of the snapshots. The newest versions of etcd write none.
 * @throws DatadirError "datadir/corrupt".
 */
export function v2Keys(directory: string, log: EtcdLog): readonly string[] {
  const base = log.snapshots.findLast((one) => one.index > 0 && existsSync(snapshotPath(directory, one)));
  const keys = new Set(base === undefined ? [] : leaves(readV2Snapshot(directory, base).tree, ""));
  for (const { Index, Type, Data = new Uint8Array(0) } of log.aboutMembers) {
    if (Number(Index) <= (base?.index ?? 0) || Type !== RaftpbEntryType.EntryNormal) continue;
    const write = readV2Write(Data);
    if (write?.kind === "set") keys.add(write.path);
    if (write?.kind === "delete" || write?.kind === "delete-tree") keys.delete(write.path);
    if (write?.kind !== "delete-tree") continue;
    for (const key of keys) if (key.startsWith(`${write.path}/`)) keys.delete(key);
  }
  return clientKeys(keys);
}

/** The keys, users and roles that clients have stored in a v2 store. */
export function v2KeysOfTree(tree: V2Node): readonly string[] {
  return clientKeys(leaves(tree, ""));
}

function clientKeys(paths: Iterable<string>): readonly string[] {
  return [...paths]
    .filter((path) => clientPath.test(path))
    .sort()
    .map((path) => (path.startsWith("/1/") ? path.slice(2) : `(authentication)${path.slice(2)}`));
}

function* leaves({ Children }: V2Node, path: string): Generator<string> {
  if (Children === undefined || Children === null) yield path;
  else for (const [name, child] of Object.entries(Children)) yield* leaves(child, `${path}/${name}`);
}
