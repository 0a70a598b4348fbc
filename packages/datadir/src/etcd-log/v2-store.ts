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

/** Reads the tree in a snapshot file. @throws DatadirError "datadir/corrupt". */
export function readV2Tree(directory: string, snapshot: EntryId): V2Node {
  const path = snapshotPath(directory, snapshot);
  try {
    const { crc = 0, data = new Uint8Array(0) } = SnappbSnapshot.decode(readFileSync(path));
    if (crc32c(data) !== crc >>> 0) throw new Error("its checksum does not fit");
    const tree = Buffer.from(RaftpbSnapshot.decode(data).data ?? []).toString();
    return (JSON.parse(tree || "{}") as { Root?: V2Node }).Root ?? {};
  } catch (error) {
    const reason = `it names the members, and cannot be read: ${(error as Error).message}`;
    throw new DatadirError({ code: "datadir/corrupt", path, reason }, { cause: error });
  }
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
  const keys = new Set(base === undefined ? [] : leaves(readV2Tree(directory, base), ""));
  for (const { Index, Type, Data = new Uint8Array(0) } of log.aboutMembers) {
    if (Number(Index) <= (base?.index ?? 0) || Type !== RaftpbEntryType.EntryNormal) continue;
    const write = readV2Write(Data);
    if (write?.kind === "set") keys.add(write.path);
    if (write?.kind === "delete" || write?.kind === "delete-tree") keys.delete(write.path);
    if (write?.kind !== "delete-tree") continue;
    for (const key of keys) if (key.startsWith(`${write.path}/`)) keys.delete(key);
  }
  return [...keys]
    .filter((path) => clientPath.test(path))
    .sort()
    .map((path) => (path.startsWith("/1/") ? path.slice(2) : `(authentication)${path.slice(2)}`));
}

function* leaves({ Children }: V2Node, path: string): Generator<string> {
  if (Children === undefined || Children === null) yield path;
  else for (const [name, child] of Object.entries(Children)) yield* leaves(child, `${path}/${name}`);
}
