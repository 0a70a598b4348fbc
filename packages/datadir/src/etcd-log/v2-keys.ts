import { existsSync } from "node:fs";
import { RaftpbEntryType } from "@quorate/proto";
import { V2MemberTable } from "./legacy-members.js";
import type { EtcdLog } from "./read-etcd-log.js";
import { V2Keyspace } from "./v2-keyspace.js";
import { readV2Snapshot, snapshotPath } from "./v2-store.js";

/**
 * The keys, users and roles that clients have stored through the v2 API: those of the last snapshot,
 * and what the log has changed since.
 * @param directory of the snapshots. The newest versions of etcd write none.
 * @throws DatadirError "datadir/corrupt".
 */
export function v2Keys(directory: string, log: EtcdLog): readonly string[] {
  const base = log.snapshots.findLast((one) => one.index > 0 && existsSync(snapshotPath(directory, one)));
  const { tree = {}, index = 0, learners = [] } = base === undefined ? {} : readV2Snapshot(directory, base);
  const keyspace = new V2Keyspace(tree, index);
  const members = new V2MemberTable(tree, learners);
  for (const entry of log.membershipAndV2Entries) {
    if (Number(entry.Index) <= (base?.index ?? 0)) continue;
    keyspace.advanceIndex(members.apply(entry));
    if (entry.Type !== RaftpbEntryType.EntryConfChange) keyspace.apply(entry.Data ?? new Uint8Array(0));
  }
  return keyspace.keys;
}
