import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock, ClusterId, Logger, LogIndex, MemberId, Revision, Term } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import { RaftpbConfChange, RaftpbConfChangeType, type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { buildOwnDatabase } from "./build-own-database.js";
import { confStateOf } from "./conf-state-json.js";
import { writeOrigin } from "./data-origin.js";
import { DatadirError } from "./datadir-error.js";
import { checkStorageVersion, type EtcdDatabase, type MetaFacts, readMeta } from "./etcd-database.js";
import { formerLearnersMax, formerMembers } from "./etcd-log/former-members.js";
import { ownEntry } from "./etcd-log/own-entry.js";
import { type EtcdLog, readEtcdLog, segmentNames } from "./etcd-log/read-etcd-log.js";
import { v2Keys } from "./etcd-log/v2-store.js";
import { processUsing } from "./file-locks.js";
import { makeMember } from "./make-member.js";
import { type MemberPaths, memberPaths, writeLog } from "./member-directory.js";
import type { MemberRecord } from "./member-json.js";

/** Where a stopped member of etcd is, and where ours is made. */
export type ImportOptions = Readonly<{
  from: Readonly<{ dataDir: string; walDir: string | undefined }>;
  to: Readonly<{ dataDir: string; walDir: string | undefined }>;
  /** True: data of the v2 API is left behind with a warning. Otherwise it is a reason to refuse. */
  skipsV2Keys?: boolean | undefined;
  /** Hears now and then how many changes have been copied. */
  onProgress?: ((changes: number) => void) | undefined;
}>;

/** What was taken over. */
export type ImportResult = Readonly<{
  member: MemberId;
  cluster: ClusterId;
  /** Of the database; entries that only the log has come on top at the first start. */
  revision: Revision;
  entriesInLog: number;
}>;

/**
 * Makes a member of ours from the data directory of a stopped member of etcd, 3.4 to 3.7: the same
 * ids, revisions, leases, users and place in the log. What its log has beyond its database goes
 * into the new log and is applied at the first start. Nothing in the old directory changes.
 * @throws DatadirError, MvccError, WalError; there is no new member then.
 */
export async function importEtcd(
  options: ImportOptions,
  ports: { clock: Clock; logger: Logger },
): Promise<ImportResult> {
  const paths = memberPaths(options.from.dataDir, options.from.walDir);
  checkStopped([paths.database], paths.database);
  const source = new BoltFileDatabase(paths.database);
  try {
    const files = [paths.database, ...segmentNames(paths.log).map((name) => join(paths.log, name))];
    // The locks on the log also show when etcd runs in another container.
    checkStopped(files, paths.database);
    const before = modificationsOf(files);
    const meta = readMeta(source);
    checkStorageVersion(meta, paths.database);
    const appliedIndex = meta.appliedIndex ?? 0;
    const log = readEtcdLog(paths.log, appliedIndex);
    const applied = { index: appliedIndex as LogIndex, term: termAt(appliedIndex, log, meta, paths) };
    const isFormer = isOfFormerVersion(source, meta, applied.term);
    // etcd writes a storage version from 3.6 on, where the limit is a setting.
    const learnersMax = meta.storageVersion === undefined || isFormer ? formerLearnersMax : undefined;
    const entries = entriesAfter(applied, log, { path: paths.log, learnersMax });
    checkV2Keys(v2Keys(dirname(paths.database), log), options, ports);
    const membership = isFormer ? formerMembers(dirname(paths.database), log, appliedIndex) : undefined;
    return await makeMember(options.to, ports, async (target) => {
      const { members, revision } = buildOwnDatabase(
        source,
        { from: paths.database, to: target.database },
        { applied, membership, onProgress: options.onProgress },
      );
      if (learnersMax === undefined)
        checkLearners(
          members,
          log.entries.filter(({ Index }) => Number(Index) > appliedIndex),
          paths.log,
        );
      if (modificationsOf(files) !== before) {
        throw new DatadirError({ code: "datadir/changed", path: options.from.dataDir });
      }
      writeOrigin(target.database, {});
      const { member, cluster, hardState } = log;
      const commit = Math.max(hardState?.commit ?? 0, appliedIndex) as LogIndex;
      const mark = appliedIndex === 0 ? undefined : { ...applied, confState: confStateOf(members) };
      await writeLog(
        target.log,
        { member, cluster, mark, entries, hardState: hardState && { ...hardState, commit } },
        ports,
      );
      return { member, cluster, revision, entriesInLog: entries.length };
    });
  } finally {
    source.close();
  }
}

function checkStopped(files: readonly string[], path: string): void {
  const process = processUsing(files);
  if (process !== undefined) throw new DatadirError({ code: "datadir/in-use", path, process });
}

/** Changes when one of the files is written to. Locks do not show on every system. */
function modificationsOf(files: readonly string[]): string {
  return files.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs).join();
}

const v2ExamplesMax = 3;

function checkV2Keys(keys: readonly string[], { from, skipsV2Keys }: ImportOptions, ports: { logger: Logger }): void {
  if (keys.length === 0) return;
  const found = { path: from.dataDir, count: keys.length, examples: keys.slice(0, v2ExamplesMax) };
  if (skipsV2Keys !== true) throw new DatadirError({ code: "datadir/v2-keys", ...found });
  ports.logger.warn("keys of the v2 API are not imported", found);
}

/** Whether etcd accepts a second learner depends on its `--max-learners`, which is not on disk. */
function checkLearners(members: readonly MemberRecord[], later: readonly RaftpbEntry[], path: string): void {
  const added = later.filter(
    ({ Type, Data = new Uint8Array(0) }) =>
      Type === RaftpbEntryType.EntryConfChange &&
      RaftpbConfChange.decode(Data).type === RaftpbConfChangeType.ConfChangeAddLearnerNode,
  );
  if (added.length === 0 || added.length + members.filter(({ isLearner }) => isLearner).length <= 1) return;
  const reason = `entry ${added.at(-1)?.Index} adds a further learner, which etcd may have refused; ${settleAdvice}`;
  throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
}

const settleAdvice = "start this etcd member, let it catch up, stop it cleanly and import again";

/**
 * The term of the last entry that the database has. etcd 3.4 does not write it down there, but its
 * log has the entry, or a snapshot of it.
 */
function termAt(index: number, log: EtcdLog, meta: MetaFacts, paths: MemberPaths): Term {
  if (index === 0) return 0 as Term;
  const entry = log.entries.find(({ Index }) => Number(Index) === index);
  const snapshot = log.snapshots.findLast((one) => one.index === index);
  const term = entry === undefined ? (snapshot?.term ?? meta.appliedTerm) : Number(entry.Term ?? 0n);
  if (term !== undefined) return term as Term;
  const reason = `the database has entry ${index}, the log has neither it nor a snapshot of it`;
  throw new DatadirError({ code: "datadir/log-mismatch", path: paths.log, reason });
}

/**
 * Whether an etcd 3.4 kept this directory: from 3.5 on etcd reads its members in the database. Only
 * those later versions write a term there, but 3.4 leaves the one it finds in a snapshot that a
 * later version has made. Then the term is an old one, or the version of the cluster is 3.4.
 */
function isOfFormerVersion(source: EtcdDatabase, { appliedTerm }: MetaFacts, termInLog: Term): boolean {
  if (appliedTerm !== termInLog) return true;
  const stored = [...source.entries("cluster")].find(([key]) => Buffer.from(key).toString() === "clusterVersion");
  const version = Buffer.from(stored?.[1] ?? "3.5").toString();
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return major === 3 && minor < 5;
}

function entriesAfter(
  applied: EntryId,
  log: EtcdLog,
  { path, learnersMax }: Readonly<{ path: string; learnersMax: number | undefined }>,
): readonly Entry[] {
  const later = log.entries.filter(({ Index }) => Number(Index) > applied.index);
  const first = Number(later[0]?.Index ?? applied.index + 1);
  if (first !== applied.index + 1) {
    const reason = `the database ends with entry ${applied.index}, the log goes on with entry ${first}`;
    throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
  }
  const commit = log.hardState?.commit ?? 0;
  if (commit > applied.index + later.length) {
    // It was stopped while it installed a snapshot from its leader.
    const reason = `entry ${commit} is committed, but neither has it; ${settleAdvice}`;
    throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
  }
  return later.map((entry) => {
    const own = ownEntry(entry, learnersMax);
    if (typeof own === "string") throw new DatadirError({ code: "datadir/corrupt", path, reason: own });
    return own;
  });
}
