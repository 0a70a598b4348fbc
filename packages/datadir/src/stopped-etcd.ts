import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock, ClusterId, Logger, LogIndex, MemberId, Revision, Term } from "@quorate/common";
import type { EntryId } from "@quorate/mvcc";
import { RaftpbConfChange, RaftpbConfChangeType, type RaftpbEntry, RaftpbEntryType } from "@quorate/proto";
import type { Entry } from "@quorate/raft";
import { BoltFileDatabase } from "./bolt-file-database.js";
import { buildOwnDatabase, membershipOf } from "./build-database.js";
import { confStateOf } from "./conf-state-json.js";
import { DatadirError } from "./datadir-error.js";
import { checkStorageVersion, type EtcdDatabase, type EtcdMeta, readMeta } from "./etcd-database.js";
import { legacyLearnersMax, readLegacyMembers } from "./etcd-log/legacy-members.js";
import { type EtcdMembers, readVotersAndLearners, withLearners } from "./etcd-log/mislisted-learners.js";
import { importEntry } from "./etcd-log/import-entry.js";
import { type EtcdLog, readEtcdLog, segmentNames } from "./etcd-log/read-etcd-log.js";
import { entryFromEtcd } from "./etcd-log/translate-entry.js";
import { v2Keys } from "./etcd-log/v2-keys.js";
import { clusterVersionOf, isDowngrading, minorOf } from "./etcd-version.js";
import { lockEtcd } from "./member-locks.js";
import { type MemberPaths, memberPaths, writeLog } from "./member-directory.js";
import type { MemberRecord } from "./member-json.js";
import type { MemberTarget } from "./member-target.js";
import type { MigrationRecord } from "./migration-record.js";

type Ports = Readonly<{ clock: Clock; logger: Logger }>;
type Options = Readonly<{
  /** The new member stays in etcd's cluster, so its log entries must be convertible back to etcd's exactly. */
  isMigration: boolean;
  skipsV2Keys?: boolean | undefined;
}>;

/** The data directory of a stopped etcd member, 3.4 to 3.7, locked, checked and open for reading. */
export class StoppedEtcd {
  readonly database: BoltFileDatabase;
  readonly #dataDir: string;
  readonly #paths: MemberPaths;
  readonly #ports: Ports;
  readonly #unlock: () => void;
  readonly #files: readonly string[];
  readonly #modificationTimes: string;
  readonly #log: EtcdLog;
  readonly #applied: EntryId;
  /** The translated log entries that the database has not applied. */
  readonly #entries: readonly Entry[];
  readonly #members: EtcdMembers;
  /** etcd's `--max-learners` is not on disk, so an unapplied entry that adds a learner may have been rejected. */
  readonly #isLearnerLimitUnknown: boolean;

  /** @throws DatadirError. */
  constructor(from: MemberTarget, options: Options, ports: Ports) {
    const paths = memberPaths(from.dataDir, from.walDir);
    const snapshots = dirname(paths.database);
    this.#dataDir = from.dataDir;
    this.#paths = paths;
    this.#ports = ports;
    this.#unlock = lockEtcd(paths);
    try {
      this.database = new BoltFileDatabase(paths.database);
    } catch (error) {
      this.#unlock();
      throw error;
    }
    try {
      this.#files = [paths.database, ...segmentNames(paths.log).map((name) => join(paths.log, name))];
      this.#modificationTimes = modificationTimesOf(this.#files);
      const meta = readMeta(this.database);
      checkStorageVersion(meta, paths.database);
      const index = (meta.appliedIndex ?? 0) as LogIndex;
      this.#log = readEtcdLog(paths.log, index);
      this.#applied = { index, term: termAt(index, this.#log, meta, paths) };
      const isEtcd34 = isWrittenByEtcd34(this.database, meta, this.#applied.term);
      // etcd writes a storage version from 3.6 on, where the limit is a setting.
      const isBefore36 = meta.storageVersion === undefined || isEtcd34;
      this.#isLearnerLimitUnknown = !isBefore36 && !options.isMigration;
      const translate = options.isMigration
        ? entryFromEtcd
        : (entry: RaftpbEntry) => importEntry(entry, isBefore36 ? legacyLearnersMax : undefined);
      this.#entries = entriesAfter(this.#applied, this.#log, { path: paths.log, translate });
      checkV2Keys(v2Keys(snapshots, this.#log), { path: from.dataDir, skipsV2Keys: options.skipsV2Keys }, ports);
      const roles = isEtcd34 ? undefined : readVotersAndLearners(this.database);
      this.#members = isBefore36
        ? readLegacyMembers(snapshots, this.#log, index, roles)
        : withLearners(membershipOf(this.database, paths.database), roles?.learners ?? []);
      if (options.isMigration) checkMigratable(this.database);
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /** The size of the entries that the database has not applied. */
  get logBytes(): number {
    return this.#entries.reduce((sum, { data }) => sum + data.length, 0);
  }

  /**
   * The initial state of a member that stays in etcd's cluster. It lists no etcd releases, because the directory does
   * not record them. `mislisted` and `updated` are learners that etcd does or may list as voters.
   */
  get migrationRecord(): MigrationRecord {
    const since = (ids: readonly MemberId[]) =>
      ids.length === 0 ? undefined : Object.fromEntries(ids.map((id) => [id.toString(16), this.#applied.index]));
    const { mislisted, updated } = this.#members;
    return { etcdReleases: [], mislistedLearners: since(mislisted), updatedLearners: since(updated) };
  }

  /**
   * Writes the database and the log of a Quorate member.
   * @throws DatadirError, MvccError, WalError.
   */
  async writeTo(
    target: MemberPaths,
    onProgress: (changes: number, fraction: number) => void,
    cacheBytes?: number,
  ): Promise<Readonly<{ member: MemberId; cluster: ClusterId; revision: Revision; entriesInLog: number }>> {
    const [applied, entries] = [this.#applied, this.#entries];
    const { members, revision } = buildOwnDatabase(
      this.database,
      { from: this.#paths.database, to: target.database },
      {
        format: 1,
        applied,
        membership: this.#members.membership,
        cacheBytes,
        onProgress: (changes) => onProgress(changes, this.database.fractionRead),
      },
    );
    if (this.#isLearnerLimitUnknown) {
      const later = this.#log.entries.filter(({ Index }) => Number(Index) > applied.index);
      checkLearners(members, later, this.#paths.log);
    }
    this.checkUntouched();
    const { member, cluster, hardState } = this.#log;
    const commit = Math.max(hardState?.commit ?? 0, applied.index) as LogIndex;
    const snapshotRecord = applied.index === 0 ? undefined : { ...applied, confState: confStateOf(members) };
    const log = { member, cluster, snapshotRecord, entries, hardState: hardState && { ...hardState, commit } };
    await writeLog(target.log, log, this.#ports);
    return { member, cluster, revision, entriesInLog: entries.length };
  }

  /** @throws DatadirError when a file has changed since the directory was opened. */
  checkUntouched(): void {
    if (modificationTimesOf(this.#files) !== this.#modificationTimes) {
      throw new DatadirError({ code: "datadir/changed", path: this.#dataDir });
    }
  }

  close(): void {
    this.database.close();
    this.#unlock();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function checkMigratable(database: EtcdDatabase): void {
  const version = clusterVersionOf(database);
  // A cluster is at 3.0 until its first leader has heard from all members.
  if (version !== undefined && [1, 2, 3].includes(minorOf(version) ?? 0)) {
    const reason = `the cluster version is ${version}; upgrade all etcd members to 3.4 or later first`;
    throw new DatadirError({ code: "datadir/untranslatable", reason });
  }
  if (isDowngrading(database)) {
    const reason = 'a downgrade is in progress; complete it, or end it with "etcdctl downgrade cancel"';
    throw new DatadirError({ code: "datadir/untranslatable", reason });
  }
}

/** Detects writes that the locks did not prevent, since a network file system may enforce them on one host only. */
function modificationTimesOf(files: readonly string[]): string {
  return files.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs).join();
}

const v2ExamplesMax = 3;

function checkV2Keys(
  keys: readonly string[],
  { path, skipsV2Keys }: Readonly<{ path: string; skipsV2Keys: boolean | undefined }>,
  ports: { logger: Logger },
): void {
  if (keys.length === 0) return;
  const found = { path, count: keys.length, examples: keys.slice(0, v2ExamplesMax) };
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
  const reason = `entry ${added.at(-1)?.Index} adds a further learner, which etcd may have refused; ${catchUpAdvice}`;
  throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
}

const catchUpAdvice = "start this etcd member, let it catch up, stop it cleanly and import again";

/**
 * The term of the last applied entry. etcd 3.4 does not store it in the database, but its log has the entry or a
 * snapshot record for it.
 */
function termAt(index: number, log: EtcdLog, meta: EtcdMeta, paths: MemberPaths): Term {
  if (index === 0) return 0 as Term;
  const entry = log.entries.find(({ Index }) => Number(Index) === index);
  const snapshot = log.snapshots.findLast((one) => one.index === index);
  const term = entry === undefined ? (snapshot?.term ?? meta.appliedTerm) : Number(entry.Term ?? 0n);
  if (term !== undefined) return term as Term;
  const reason = `the database has entry ${index}, the log has neither it nor a snapshot of it`;
  throw new DatadirError({ code: "datadir/log-mismatch", path: paths.log, reason });
}

/**
 * Whether etcd 3.4 last used this directory. Only later versions store the applied term, but 3.4 keeps one that came
 * with a later version's snapshot. In that case the term is outdated, or the cluster version is 3.4.
 */
function isWrittenByEtcd34(source: EtcdDatabase, { appliedTerm }: EtcdMeta, termInLog: Term): boolean {
  if (appliedTerm !== termInLog) return true;
  return (minorOf(clusterVersionOf(source)) ?? 5) < 5;
}

function entriesAfter(
  applied: EntryId,
  log: EtcdLog,
  { path, translate }: Readonly<{ path: string; translate: (entry: RaftpbEntry) => Entry | string }>,
): readonly Entry[] {
  const later = log.entries.filter(({ Index }) => Number(Index) > applied.index);
  const first = Number(later[0]?.Index ?? applied.index + 1);
  if (first !== applied.index + 1) {
    const reason = `the database ends with entry ${applied.index}, the log goes on with entry ${first}`;
    throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
  }
  const commit = log.hardState?.commit ?? 0;
  if (commit > applied.index + later.length) {
    // etcd was stopped while it installed a snapshot from its leader.
    const reason = `entry ${commit} is committed, but neither has it; ${catchUpAdvice}`;
    throw new DatadirError({ code: "datadir/log-mismatch", path, reason });
  }
  return later.map((entry) => {
    const translated = translate(entry);
    if (typeof translated === "string") throw new DatadirError({ code: "datadir/corrupt", path, reason: translated });
    return translated;
  });
}
