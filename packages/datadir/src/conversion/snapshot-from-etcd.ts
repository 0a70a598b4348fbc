import { dirname } from "node:path";
import type { MemberId } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import { BoltFileDatabase } from "../bolt-file-database.js";
import { buildOwnDatabase, membershipOf } from "../build-database.js";
import { DatadirError } from "../datadir-error.js";
import { checkStorageVersion, readMeta } from "../etcd-database.js";
import { membersOfV2Tree } from "../etcd-log/legacy-members.js";
import type { Membership } from "../etcd-log/membership.js";
import { type EtcdMembers, withLearners } from "../etcd-log/mislisted-learners.js";
import { minorOf } from "../etcd-version.js";
import { V2Keyspace } from "../etcd-log/v2-keyspace.js";
import { parseV2Tree } from "../etcd-log/v2-store.js";
import { checkSpaceForConversion } from "./converted-size.js";

/** A snapshot from an etcd leader: its file, and the metadata from its Raft message. */
export type EtcdSnapshot = Readonly<{
  from: string;
  /** Must not exist. */
  to: string;
  /** The index and term of the last log entry that the snapshot includes. */
  applied: EntryId;
  voters: readonly MemberId[];
  learners: readonly MemberId[];
  /** The JSON of the v2 store; may be empty. */
  v2Store: Uint8Array;
  /** Sizes the buffers of the conversion. */
  cacheBytes?: number;
}>;

/** From this minor version on, etcd takes members and cluster version from the database. */
const firstMinorWithoutV2 = 6;

/**
 * Converts a snapshot from etcd into a Quorate database. The upload has neither a size nor a digest,
 * so all its pages are checked first.
 * @returns the learners that etcd lists as voters.
 * @throws DatadirError, MvccError. The caller removes both files.
 */
export function snapshotFromEtcd(snapshot: EtcdSnapshot): readonly MemberId[] {
  const { from, to, applied, cacheBytes } = snapshot;
  using source = new BoltFileDatabase(from);
  source.check();
  const meta = readMeta(source);
  checkStorageVersion(meta, from);
  // Up to 3.5, the file's applied index may lag, because entries that change no key do not update it.
  if (!source.names.includes("key") || (meta.appliedIndex ?? 0) > applied.index) {
    throw corrupt(from, `it is not a database as of entry ${applied.index}`);
  }
  const { membership, mislisted } = membershipIn(snapshot, membershipOf(source, from));
  checkSpaceForConversion(source, dirname(to));
  buildOwnDatabase(source, { from, to }, { applied, membership, cacheBytes, format: 1 });
  return mislisted;
}

/**
 * Raft's configuration says who is a member and who votes. The v2 store and the database (`stored`) only add names and
 * URLs.
 */
function membershipIn({ from, v2Store, voters, learners }: EtcdSnapshot, stored: Membership): EtcdMembers {
  const { keys, v2 } = readV2Store(v2Store, from);
  if (keys.length > 0) {
    throw new DatadirError({ code: "datadir/v2-keys", path: from, count: keys.length, examples: keys.slice(0, 3) });
  }
  const isV2Authoritative = v2.members.length > 0 && (minorOf(v2.clusterVersion) ?? 0) < firstMinorWithoutV2;
  const [first, second] = isV2Authoritative ? [v2, stored] : [stored, v2];
  const members = [...voters, ...learners].map((id) => {
    const member = [...first.members, ...second.members].find((one) => one.id === id);
    if (member === undefined) throw corrupt(from, `it has no record of member ${id.toString(16)}`);
    return { ...member, isLearner: member.isLearner && learners.includes(id) };
  });
  return withLearners({ ...first, members }, learners);
}

function readV2Store(json: Uint8Array, path: string): { keys: readonly string[]; v2: Membership } {
  try {
    const tree = parseV2Tree(json);
    return { keys: new V2Keyspace(tree).keys, v2: membersOfV2Tree(tree) };
  } catch (error) {
    throw corrupt(path, `the v2 store in its message cannot be read: ${(error as Error).message}`);
  }
}

const corrupt = (path: string, reason: string): Error => new DatadirError({ code: "datadir/corrupt", path, reason });
