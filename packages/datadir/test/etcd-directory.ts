import { createHash } from "node:crypto";
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import type { ClusterId, LogIndex, MemberId, Term } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import { InternalRaftRequest, RaftpbConfChange, type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import { type EtcdDatabase, type ImportOptions, writeEtcdFile } from "../src/index.js";
import { writeEtcdLog } from "../src/etcd-log/write-etcd-log.js";
import { golden } from "./golden.js";
import { scratchDirectory } from "./scratch.js";

export const member = 0xb368905cc7f4b74cn as MemberId;
export const cluster = 0x1234n as ClusterId;
/** The last entry of the recorded database. */
export const applied = 620;

export const request = (content: Partial<InternalRaftRequest>): Partial<RaftpbEntry> => ({
  Type: RaftpbEntryType.EntryNormal,
  Data: InternalRaftRequest.encode({ header: { ID: 1n, username: "", authRevision: 0n }, ...content }),
});
export const put = request({ put: { key: Buffer.from("k"), value: Buffer.from("v") } as never });
export const addLearner: Partial<RaftpbEntry> = {
  Type: RaftpbEntryType.EntryConfChange,
  Data: RaftpbConfChange.encode({ type: 3, nodeId: 9n, context: Buffer.from('{"id":9,"peerURLs":["http://x:1"]}') }),
};

export const confChange = (type: number, id: number, context?: object): Partial<RaftpbEntry> => ({
  Type: RaftpbEntryType.EntryConfChange,
  Data: RaftpbConfChange.encode({
    type,
    nodeId: BigInt(id),
    context: Buffer.from(context ? JSON.stringify(context) : ""),
  }),
});
export const urls = (host: string) => ({ peerURLs: [`http://${host}:1`] });
export const [add, remove, update, learn] = [0, 1, 2, 3];

/** A request of the v2 API. @param more further fields, encoded. */
export function v2(method: string, path: string, more: readonly number[] = []): Partial<RaftpbEntry> {
  const text = (tag: number, value: string) => [tag, value.length, ...Buffer.from(value)];
  return {
    Type: RaftpbEntryType.EntryNormal,
    Data: Uint8Array.from([0x08, 1, ...text(0x12, method), ...text(0x1a, path), ...more]),
  };
}
export const [isRecursive, ifPreviousIndex] = [
  [0x60, 1],
  [0x38, 5],
];

export type Changes = Readonly<{
  /** Entries of bucket `meta`, in hexadecimal; undefined takes one away. */
  meta?: Record<string, string | undefined>;
  clusterVersion?: string;
  first?: number;
  /** The first entries of the log; puts fill it up to the database. */
  begin?: readonly Partial<RaftpbEntry>[];
  later?: readonly Partial<RaftpbEntry>[];
  snapshot?: EntryId;
}>;

/** The directory of a stopped etcd: the recorded database, and a log that has a little more. */
export function buildEtcd({
  meta = {},
  clusterVersion = "3.7.0",
  first = applied - 5,
  begin = [],
  later = [put, addLearner],
  snapshot,
}: Changes = {}): ImportOptions {
  const dataDir = `${scratchDirectory()}/old`;
  mkdirSync(`${dataDir}/member/snap`, { recursive: true });
  const buckets = {
    ...golden.buckets,
    cluster: [[hex("clusterVersion"), hex(clusterVersion)]],
    meta: golden.buckets.meta?.flatMap(([key, value]) => {
      const changed = key in meta ? meta[key] : value;
      return changed === undefined ? [] : [[key, changed]];
    }),
  };
  const database: EtcdDatabase = {
    names: Object.keys(buckets).sort(),
    entries: (name) =>
      (buckets[name as "meta"] ?? []).map(([key = "", value = ""]) => [
        Buffer.from(key, "hex"),
        Buffer.from(value, "hex"),
      ]),
  };
  writeFileSync(`${dataDir}/member/snap/db`, "");
  writeEtcdFile(database, `${dataDir}/member/snap/db`);
  const earlier = Array.from({ length: Math.max(0, applied - first + 1) }, (_, at) => begin[at] ?? put);
  const entries = [...earlier, ...later].map((entry, i) => ({
    ...entry,
    Index: BigInt(Math.min(first, applied + 99) + i),
    Term: 2n,
  })) as RaftpbEntry[];
  const hardState = { term: 3 as Term, vote: member, commit: (applied + 1) as LogIndex };
  const log = { kind: "etcd", member, cluster, hardState, snapshot, entries, tornBytes: 0 } as const;
  writeEtcdLog(`${dataDir}/member/wal`, log);
  return { from: { dataDir, walDir: undefined }, to: { dataDir: `${scratchDirectory()}/new`, walDir: undefined } };
}

export const fingerprint = (directory: string): string =>
  readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map(
      (one) =>
        `${one.name} ${createHash("sha256")
          .update(readFileSync(`${one.parentPath}/${one.name}`))
          .digest("hex")}`,
    )
    .sort()
    .join("\n");

export function hex(text: string): string {
  return Buffer.from(text).toString("hex");
}
