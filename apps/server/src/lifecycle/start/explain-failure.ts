import { dirname, join } from "node:path";
import { CodedError } from "@quorate/common";
import {
  describeFault,
  formatGoBytes,
  messageOf,
  quotaForConverted,
  type TlsFileFault,
} from "@quorate/common/internal";
import type { Directories } from "@quorate/datadir";
import { directoriesOf } from "@quorate/datadir/internal";
import type { MvccFault } from "@quorate/mvcc";
import type { RaftFault } from "@quorate/raft";
import type { MigrationFault } from "@quorate/state-machine";
import type { WalFault } from "@quorate/wal";
import {
  type AdvisedMember,
  addMemberAdvice,
  emptyDirectoriesAdvice,
  pathErrorAdvice,
  replaceMemberAdvice,
  replaceOrRestoreAdvice,
  replaceOrSalvageAdvice,
} from "../../failure/advice.js";
import { codeOf } from "../../failure/system-error.js";
import type { RecoverFault } from "../../member/recover-error.js";
import { hasLog } from "./prepare-start.js";

/** The details of every coded error that can end a start or a running member. */
export type FatalFault = WalFault | MvccFault | RecoverFault | MigrationFault | RaftFault | TlsFileFault;

/** The fields of the last log line: the error's code and fields followed by its cause in words, and the next step. */
export type Explanation = Readonly<{ error: string; advice: string }>;

type MemberPaths = Directories & Readonly<{ config: AdvisedMember }>;
/** `cause` is absent when the error's message is a sentence already. */
type CauseAndAdvice = Readonly<{ cause?: string; advice: string }>;
type Explain<Code> = (fault: Extract<FatalFault, { code: Code }>, paths: MemberPaths) => CauseAndAdvice;

/** Says in words why a member cannot start or go on, and what its operator can do. */
export function explainFailure(error: unknown, config: AdvisedMember): Explanation {
  const paths: MemberPaths = { ...directoriesOf(config.dataDir, config.walDir), config };
  const { cause, advice } = causeAndAdviceOf(error, paths);
  if (cause === undefined) return { error: messageOf(error), advice };
  // The sentence of a coded error would say the same as the cause.
  const facts = error instanceof CodedError ? describeFault(error.fault) : messageOf(error);
  return { error: `${facts}: ${cause}`, advice };
}

function causeAndAdviceOf(error: unknown, paths: MemberPaths): CauseAndAdvice {
  if (error instanceof CodedError && Object.hasOwn(explanations, error.fault.code)) {
    const fault = error.fault as FatalFault;
    return (explanations[fault.code] as Explain<FatalFault["code"]>)(fault, paths);
  }
  if (error instanceof Error && "syscall" in error && "path" in error) {
    return { advice: pathErrorAdvice(String(error.path), codeOf(error) ?? "") };
  }
  return { advice: internalError(undefined, paths).advice };
}

/** For errors that should never end a member: they are normally returned to clients, or indicate a bug. */
function internalError(_: unknown, { config }: MemberPaths): CauseAndAdvice {
  return {
    cause: `member ${config.name} met an internal error`,
    advice: `Start member ${config.name} again, and report this log as a bug. ${replaceOrRestoreAdvice(config, "the error returns")}`,
  };
}

function newerRelease(path: string, found: number, supported: number): CauseAndAdvice {
  return {
    cause: `${path} was written by a newer release of Quorate, in format ${found}; this release reads formats up to ${supported}`,
    advice: "Start the member with the release that wrote it, or a later one.",
  };
}

function locked(path: string): CauseAndAdvice {
  return {
    cause: `another program holds a lock on ${path}`,
    advice: `Stop that program ("fuser ${path}" shows it), then start the member again.`,
  };
}

function missingLog({ log, data, database, config }: MemberPaths): CauseAndAdvice {
  const usual = directoriesOf(data, undefined).log;
  const find =
    usual !== log && hasLog(usual)
      ? `The log is in ${usual}: move its files to ${log}, or start without --wal-dir.`
      : `Mount the log's volume, or set --wal-dir to the directory that holds this member's .wal files.`;
  return {
    cause: `the database ${database} holds data, but there is no log for it in ${log}`,
    advice: `${find} ${replaceOrSalvageAdvice(config, database, "the log is lost")}`,
  };
}

const importEtcdAdvice = (data: string): string =>
  `If ${data} is the data directory of an etcd, start with its --wal-dir and --migrate-from-etcd, or convert it with "quorateutl import ${data} --data-dir NEW" and start with --data-dir NEW.`;
/** etcd's text for the same state, which runbooks and log searches look for. */
const etcdMissingSnapshot = "failed to find database snapshot file (snap: snapshot file doesn't exist)";
const outdatedAdvice = (config: AdvisedMember): string =>
  `If all members are being rolled back or emptied, finish that and start them all. ${replaceOrRestoreAdvice(config, "the cluster is to keep its data")}`;
const sameBackupAdvice =
  "Check that --data-dir and --wal-dir belong to the same member and were copied at the same moment.";

/** The type is exhaustive, so a new error code does not compile until it has an entry here. */
const explanations: { readonly [Code in FatalFault["code"]]: Explain<Code> } = {
  "migration/stopped": (_, { config }) => ({
    cause: `member ${config.name} has stopped itself to protect the etcd cluster, and does not start on this data again`,
    advice: `Run "quoratectl migration check --compare" against an etcd member. Then ${replaceMemberAdvice(config)}, either as etcd or as Quorate with --migrate-from-etcd. If the remaining members have no quorum, restart one etcd member with --force-new-cluster, which removes all others; then ${emptyDirectoriesAdvice(config)}, ${addMemberAdvice(config)}.`,
  }),
  "migration/over-quota": ({ bytes, quotaBytes }, { config }) => ({
    cause: `the cluster's data takes ${formatGoBytes(bytes)} of this member's quota of ${formatGoBytes(quotaBytes)}, and a full member stops all writes`,
    advice: `Start member ${config.name} again with a --quota-backend-bytes of at least ${quotaForConverted(bytes)}. Its data is intact.`,
  }),
  "recover/log-behind-database": ({ applied, lastKept }, paths) => {
    if (lastKept === 0) return missingLog(paths);
    const { log, database, config } = paths;
    return {
      cause: `the log in ${log} ends at entry ${lastKept}, but the database ${database} has applied entry ${applied}: the log is an older copy, or its last files are missing`,
      advice: `${sameBackupAdvice} ${replaceOrSalvageAdvice(config, database)}`,
    };
  },
  "recover/database-behind-log": ({ applied }, { log, database, data, config }) => ({
    cause: `the database ${database} is ${applied === 0 ? "missing or empty" : "an older copy"}, and the log in ${log} no longer has the entries to rebuild it: ${etcdMissingSnapshot}`,
    advice: `Check that the volume of ${data} is mounted. ${sameBackupAdvice} ${replaceOrRestoreAdvice(config)}`,
  }),
  "recover/log-lost": (_, { log, snapshots, config }) => ({
    cause: `member ${config.name} must not vote with the log in ${log}: its data was deleted, or replaced by an older copy`,
    advice: `If its volume is not mounted, mount it, delete ${join(snapshots, "log-outdated")} if that is still there, and start the member again. ${outdatedAdvice(config)}`,
  }),
  "recover/second-store": (_, { data, snapshots, config }) => ({
    cause: `member ${config.name} has run as a cluster of its own, beside the cluster that it belongs to: its data was lost or rolled back, and whatever clients have written to it since is only in ${data}`,
    advice: `If its volume is not mounted, mount it, delete ${join(snapshots, "log-outdated")} if that is still there, and start the member again. If the new cluster is intended, start this member ${config.bootstrap.forcesNewCluster ? "once without, and then " : ""}once with --force-new-cluster. ${replaceOrRestoreAdvice(config, "the cluster is to keep its data")}`,
  }),
  "recover/log-of-other-database": (_, { log, database, config }) => ({
    cause: `the log in ${log} and the database ${database} have different histories`,
    advice: `${sameBackupAdvice} ${replaceOrRestoreAdvice(config)}`,
  }),
  "recover/database-damaged": ({ path }, { log, config }) => ({
    cause: `the database ${path} is corrupt, and the log in ${log} no longer has the entries to rebuild it`,
    advice: replaceOrRestoreAdvice(config),
  }),
  "recover/repeated-repairs": ({ repairs, days, history }, { data, config }) => ({
    cause: `member ${config.name} has repaired itself ${repairs} times within ${days} days and is corrupt again, so the disk of ${data} is probably failing`,
    advice: `Check the disk and the memory (see dmesg), and move the data directory to a healthy disk. Then delete ${history} and start the member again: it repairs itself.`,
  }),
  "recover/not-a-founder": ({ member }, { log, config }) => ({
    cause: `the empty log in ${log} is left from an unfinished start as member ${member.toString(16)}, which is not in --initial-cluster`,
    advice: `If this member was added to a running cluster, start it with --initial-cluster-state=existing. Otherwise ${emptyDirectoriesAdvice(config)} and start it again.`,
  }),
  "recover/other-member": ({ member, name, peerURLs }, { data, config }) => ({
    cause: `${data} holds the data of member ${name || member} at ${peerURLs}, not that of member ${config.name}, and a copy must not vote under the same ID`,
    advice: `Check --data-dir. If you have moved that member here, start it with ${name === "" ? "its previous name" : `--name=${name}`} and run "quoratectl member update ${member} --peer-urls=URL" with its new URL. ${replaceOrRestoreAdvice(config, "the directory is a copy")}`,
  }),
  "recover/not-a-member": ({ member }, { data, database }) => ({
    cause: `--force-new-cluster cannot use ${data}: member ${member.toString(16)} was removed from its cluster, or had not finished joining it`,
    advice: `Force the new cluster on another member. If no other is left, run "quorateutl snapshot restore ${database} --skip-hash-check" with a new --data-dir.`,
  }),

  "wal/corrupt": ({ file, offset }, { database, config }) => ({
    cause: `the log file ${file} is corrupt at byte ${offset}`,
    advice: `Check the disk (see dmesg). ${replaceOrSalvageAdvice(config, database)}`,
  }),
  "wal/missing-segment": ({ file, sequence }, { database, config }) => ({
    cause: `log file number ${sequence}, which comes before ${file}, is missing`,
    advice: `If the file was moved, put it back. ${replaceOrSalvageAdvice(config, database, "it is lost")}`,
  }),
  "wal/foreign": ({ file }, { data, database, config }) => ({
    cause: `${file} is not a log file of Quorate`,
    advice: `${importEtcdAdvice(data)} ${replaceOrSalvageAdvice(config, database, "the file was overwritten")}`,
  }),
  "wal/newer-version": ({ file, version, supported }) => newerRelease(file, version, supported),
  "wal/no-space": ({ file }, { log }) => ({
    cause: `there is no free space for ${file}`,
    advice: pathErrorAdvice(log, "ENOSPC"),
  }),
  "wal/io": ({ file, operation, reason }, { log }) => ({
    cause: `the log operation "${operation}" failed on ${file}`,
    advice: pathErrorAdvice(log, reason),
  }),
  "wal/removed": (_, { log, database, config }) => ({
    advice: `Mount or move ${log} back, then start the member again. ${replaceOrSalvageAdvice(config, database, "the log is lost")}`,
  }),
  "wal/lock-failed": ({ path }) => ({
    cause: `the lock file ${path} cannot be opened or locked`,
    advice: `Make the member's user the owner of ${dirname(path)} and of everything in it, on a file system that supports locks. The lock file holds no data: if no member is running there, delete it. Then start the member again.`,
  }),
  "wal/lock-aborted": ({ path }) => ({
    cause: `another process holds the lock ${path}`,
    advice: "Stop that process, or give this member its own --data-dir.",
  }),
  "wal/too-much-pending": (_, { log }) => ({
    cause: `the disk of ${log} does not keep up with the writes`,
    advice: "Check the latency of that disk, or move the log to a faster one, then start the member again.",
  }),
  "wal/thread-ended": internalError,
  "wal/closed": internalError,
  "wal/locked": internalError,
  "wal/gap": internalError,

  "mvcc/cannot-open": ({ path, reason }) =>
    reason === "database is locked"
      ? locked(path)
      : {
          cause: `the database ${path} cannot be opened`,
          advice: `${path} must be a regular file that the member's user can read and write, like the files beside it. ${pathErrorAdvice(dirname(path), reason)}`,
        },
  "mvcc/foreign-file": ({ path }, { data, config }) => ({
    cause: `${path} is not a database of Quorate`,
    advice: `${importEtcdAdvice(data)} If the file is a snapshot, move it out of ${data} and give it to "quorateutl snapshot restore". ${replaceOrRestoreAdvice(config, "the file was overwritten")}`,
  }),
  "mvcc/newer-format": ({ path, format, supported }) => newerRelease(path, format, supported),
  "mvcc/corrupt": ({ path }, { config }) => ({
    cause: `the database ${path} is corrupt`,
    advice: `Check the disk (see dmesg) and start the member again: it rebuilds the database if the log has every entry, or with --auto-repair copies it from another member. ${replaceOrRestoreAdvice(config, "that fails")}`,
  }),
  "mvcc/io": ({ path, reason }) => ({
    cause: `reading or writing ${path} failed`,
    advice: pathErrorAdvice(dirname(path), reason),
  }),
  "mvcc/no-space": ({ path }) => ({
    cause: `there is no free space for ${path}`,
    advice: pathErrorAdvice(dirname(path), "ENOSPC"),
  }),
  "mvcc/locked": ({ path }) => locked(path),
  "mvcc/compacted": internalError,
  "mvcc/future-revision": internalError,
  "mvcc/key-not-found": internalError,
  "mvcc/sort-too-large": internalError,
  "mvcc/closed": internalError,
  "mvcc/too-much-pending": internalError,
  "mvcc/replaced": internalError,
  "mvcc/bad-record": internalError,

  "raft/log-lost": ({ acknowledged, lastIndex }, { log, config }) => ({
    cause: `member ${config.name} once acknowledged entry ${acknowledged}, but its log in ${log} ends at entry ${lastIndex}: its data was deleted, or replaced by an older copy`,
    advice: `If its volume is not mounted, mount it and start the member again. ${outdatedAdvice(config)}`,
  }),
  "raft/proposal-dropped": internalError,
  "raft/conf-change-refused": internalError,
  "raft/read-dropped": internalError,
  "raft/not-leader": internalError,
  "raft/step-unknown-peer": internalError,
  "raft/step-local": internalError,
  "raft/invalid-conf-change": internalError,
  "raft/invalid-options": internalError,
  "raft/malformed": internalError,
  "raft/compacted": internalError,
  "raft/unavailable": internalError,
  "raft/snapshot-out-of-date": internalError,

  "tls/file": ({ file }) => ({ advice: `Correct or replace ${file}, then start the member again.` }),
};
