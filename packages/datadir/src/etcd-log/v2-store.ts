import { readFileSync } from "node:fs";
import { parseJsonText, withCode } from "@quorate/common/internal";
import { crc32c } from "@quorate/common/internal/crc32c";
import type { EntryId } from "@quorate/mvcc";
import { RaftpbSnapshot, SnappbSnapshot } from "@quorate/proto";
import { DatadirError } from "../datadir-error.js";
import type { V2Node } from "./v2-keyspace.js";

/** Reads the tree in a snapshot file, its count of writes, and the learners in its Raft configuration. @throws DatadirError "datadir/corrupt". */
export function readV2Snapshot(
  directory: string,
  snapshot: EntryId,
): { tree: V2Node; index: number; learners: readonly bigint[] } {
  const path = snapshotPath(directory, snapshot);
  try {
    const { crc = 0, data = new Uint8Array(0) } = SnappbSnapshot.decode(readFileSync(path));
    if (crc32c(data) !== crc >>> 0) throw withCode("datadir/bad-checksum", new Error("its checksum does not fit"));
    const decoded = RaftpbSnapshot.decode(data);
    const { Root: tree = {}, CurrentIndex: index = 0 } = parseV2Store(decoded.data ?? new Uint8Array(0));
    return {
      tree,
      index,
      learners: decoded.metadata?.confState?.learners ?? [],
    };
  } catch (error) {
    const reason = `it names the members, and cannot be read: ${(error as Error).message}`;
    throw new DatadirError({ code: "datadir/corrupt", path, reason }, { cause: error });
  }
}

/** Reads the JSON of a v2 store, which may be empty. @throws SyntaxError. */
export function parseV2Tree(json: Uint8Array): V2Node {
  return parseV2Store(json).Root ?? {};
}

type V2Json = { Root?: V2Node; CurrentIndex?: number };

function parseV2Store(json: Uint8Array): V2Json {
  return parseJsonText(Buffer.from(json).toString() || "{}") as V2Json;
}

export function snapshotPath(directory: string, { index, term }: EntryId): string {
  const hex = (value: number): string => value.toString(16).padStart(16, "0");
  return `${directory}/${hex(term)}-${hex(index)}.snap`;
}
