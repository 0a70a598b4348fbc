import { closeSync, openSync, readdirSync, readSync } from "node:fs";
import { type ClusterId, type Logger, type MemberId, silentLogger } from "@quorate/common";
import { parseJsonText } from "@quorate/common/internal";
import type { EntryId } from "@quorate/mvcc";
import { Metadata, RaftpbConfChange, RaftpbConfChangeType, type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import {
  type ConfChange,
  decodeConfChange,
  decodeEntry,
  decodeHardState,
  type Entry,
  type HardState,
  type MemberChange,
} from "@quorate/raft";
import { type LogReadResult, readLog, RealDisk } from "@quorate/wal/internal";
import { asDatadirError, DatadirError } from "./datadir-error.js";
import { readEtcdLog } from "./etcd-log/read-etcd-log.js";
import { splitContext } from "./etcd-log/translate-entry.js";
import { decodeSnapshotRecord } from "./snapshot-record.js";
import { memberFromJson, memberToEtcdJson } from "./member-json.js";

/** The log of a stopped Quorate or etcd member, with its entries in etcd's format. */
export type MemberLog = Readonly<{
  kind: "quorate" | "etcd";
  member: MemberId;
  cluster: ClusterId;
  hardState: HardState | undefined;
  /**
   * The last snapshot, whose entries may still be in `entries`. If undefined, the log is complete from its first entry.
   */
  snapshot: EntryId | undefined;
  entries: readonly RaftpbEntry[];
  /** The size of a torn write at the end. The next start truncates it. */
  tornBytes: number;
}>;

const quorateWalMagic = "QUOR-WAL";

/** Reads a log without changing it. @throws DatadirError, WalError, each with the path. */
export function readMemberLog(directory: string, logger: Logger = silentLogger): MemberLog {
  if (!isQuorateLog(directory)) {
    const log = readEtcdLog(directory, 0);
    const snapshot = log.snapshots.findLast(({ index }) => index > 0);
    return { ...log, kind: "etcd", snapshot, tornBytes: 0 };
  }
  // `includesCovered` also returns the entries before the last snapshot. `tail` holds the latest metadata, hard state
  // and snapshot record.
  const reading = readLog({ directory, includesCovered: true }, { disk: new RealDisk(), logger }) as LogReadResult;
  const { tail, entries, torn } = reading;
  const { NodeID, ClusterID } = Metadata.decode(tail.metadata);
  return {
    kind: "quorate",
    member: (NodeID ?? 0n) as MemberId,
    cluster: (ClusterID ?? 0n) as ClusterId,
    hardState: tail.state && decodeHardState(tail.state),
    snapshot: tail.snapshot && decodeSnapshotRecord(tail.snapshot),
    entries: entries.map(({ data }) => toEtcdEntry(decodeEntry(data))),
    tornBytes: torn?.bytes ?? 0,
  };
}

function isQuorateLog(directory: string): boolean {
  try {
    const name = readdirSync(directory).find((one) => one.endsWith(".wal"));
    if (name === undefined) throw new DatadirError({ code: "datadir/missing", path: `${directory}/*.wal` });
    const file = openSync(`${directory}/${name}`, "r");
    const magic = Buffer.alloc(quorateWalMagic.length);
    readSync(file, magic, 0, magic.length, 0);
    closeSync(file);
    return magic.toString("latin1") === quorateWalMagic;
  } catch (error) {
    throw asDatadirError(error, directory);
  }
}

/** Converts a Quorate entry to etcd's format. Requests keep their bytes. */
function toEtcdEntry({ index, term, kind, data }: Entry): RaftpbEntry {
  const entryId = { Index: BigInt(index), Term: BigInt(term) };
  if (kind === "normal") return { ...entryId, Type: RaftpbEntryType.EntryNormal, Data: data };
  const change = decodeConfChange(kind, data);
  const Data = RaftpbConfChange.encode(etcdConfChange(change));
  return { ...entryId, Type: RaftpbEntryType.EntryConfChange, Data };
}

const changeTypes = {
  "add-voter": RaftpbConfChangeType.ConfChangeAddNode,
  "add-learner": RaftpbConfChangeType.ConfChangeAddLearnerNode,
  remove: RaftpbConfChangeType.ConfChangeRemoveNode,
  update: RaftpbConfChangeType.ConfChangeUpdateNode,
} satisfies Record<MemberChange["kind"], number>;

/** Converts only the first change, since members propose one at a time. */
function etcdConfChange(change: ConfChange): Partial<RaftpbConfChange> {
  const one = change.version === 1 ? change.change : change.changes[0];
  if (one === undefined) return {};
  return { type: changeTypes[one.kind], nodeId: one.member, context: etcdContext(one.member, change.context) };
}

function etcdContext(member: MemberId, context: Uint8Array): Uint8Array {
  const { json } = splitContext(context);
  if (json === "") return new Uint8Array(0);
  const { isPromote } = parseJsonText(json) as { isPromote?: boolean };
  if (isPromote === true) return Buffer.from(`{"id":${member},"peerURLs":null,"isPromote":true}`);
  return Buffer.from(memberToEtcdJson(memberFromJson(json)));
}
