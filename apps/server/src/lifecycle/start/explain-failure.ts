import { dirname, join } from "node:path";
import { CodedError } from "@quorate/common";
import { formatGoBytes, messageOf, quotaForConverted, type TlsFileErrorDetail } from "@quorate/common/internal";
import type { Directories } from "@quorate/datadir";
import { directoriesOf } from "@quorate/datadir/internal";
import type { MvccFault } from "@quorate/mvcc";
import type { RaftFault } from "@quorate/raft";
import type { MigrationErrorDetail } from "@quorate/state-machine";
import type { WalFault } from "@quorate/wal";
import {
  type AdvisedMember,
  addMember,
  emptyDirectories,
  repairPath,
  replaceMember,
  replaceOrRestore,
  replaceOrSalvage,
} from "../../failure/advice.js";
import { codeOf } from "../../failure/system-error.js";
import type { RecoverFault } from "../member/recover-error.js";
import { hasLog } from "./prepare-start.js";

/** The details of every coded error that can end a start or a running member. */
export type FatalFault = WalFault | MvccFault | RecoverFault | MigrationErrorDetail | RaftFault | TlsFileErrorDetail;

/** The fields of the last log line: the error's own message followed by its cause in words, and the next step. */
export type Explanation = Readonly<{ error: string; advice: string }>;

type Place = Directories & Readonly<{ config: AdvisedMember }>;
/** `cause` is absent when the error's message is a sentence already. */
type Sentences = Readonly<{ cause?: string; advice: string }>;
type Explain<Code> = (fault: Extract<FatalFault, { code: Code }>, place: Place) => Sentences;

/** Says in words why a member cannot start or go on, and what its operator can do. */
export function explainFailure(error: unknown, config: AdvisedMember): Explanation {
  const place: Place = { ...directoriesOf(config.dataDir, config.walDir), config };
  const { cause, advice } = sentencesOf(error, place);
  const message = messageOf(error);
  return { error: cause === undefined ? message : `${message}: ${cause}`, advice };
}

function sentencesOf(error: unknown, place: Place): Sentences {
  if (error instanceof CodedError && Object.hasOwn(explanations, error.fault.code)) {
    const fault = error.fault as FatalFault;
    return (explanations[fault.code] as Explain<FatalFault["code"]>)(fault, place);
  }
  if (error instanceof Error && "syscall" in error && "path" in error) {
    return { advice: repairPath(String(error.path), codeOf(error) ?? "") };
  }
  return { advice: internal(undefined, place).advice };
}

/** For errors that should never end a member: they are normally returned to clients, or indicate a bug. */
function internal(_: unknown, { config }: Place): Sentences {
  return {
    cause: `member ${config.name} met an internal error`,
    advice: `Start member ${config.name} again, and report this log as a bug. ${replaceOrRestore(config, "the error returns")}`,
  };
}

function newerRelease(path: string, found: number, supported: number): Sentences {
  return {
    cause: `${path} was written by a newer release of Quorate, in format ${found}; this release reads formats up to ${supported}`,
    advice: "Start the member with the release that wrote it, or a later one.",
  };
}

function locked(path: string): Sentences {
  return {
    cause: `another program holds a lock on ${path}`,
    advice: `Stop that program ("fuser ${path}" shows it), then start the member again.`,
  };
}

function missingLog({ log, data, database, config }: Place): Sentences {
  const usual = directoriesOf(data, undefined).log;
  const find =
    usual !== log && hasLog(usual)
      ? `The log is in ${usual}: move its files to ${log}, or start without --wal-dir.`
      : `Mount the log's volume, or set --wal-dir to the directory that holds this member's .wal files.`;
  return {
    cause: `the database ${database} holds data, but there is no log for it in ${log}`,
    advice: `${find} ${replaceOrSalvage(config, database, "the log is lost")}`,
  };
}

const importEtcd = (data: string): string =>
  `If ${data} is the data directory of an etcd, start with its --wal-dir and --migrate-from-etcd, or convert it with "quorateutl import ${data} --data-dir NEW" and start with --data-dir NEW.`;
/** etcd's text for the same state, which runbooks and log searches look for. */
const etcdMissingSnapshot = "failed to find database snapshot file (snap: snapshot file doesn't exist)";
const outdated = (config: AdvisedMember): string =>
  `If all members are being rolled back or emptied, finish that and start them all. ${replaceOrRestore(config, "the cluster is to keep its data")}`;
const sameBackup = "Check that --data-dir and --wal-dir belong to the same member and were copied at the same moment.";

/** The type is exhaustive, so a new error code does not compile until it has an entry here. */
const explanations: { readonly [Code in FatalFault["code"]]: Explain<Code> } = {
  "migration/stopped": (_, { config }) => ({
    cause: `member ${config.name} has stopped itself to protect the etcd cluster, and does not start on this data again`,
    advice: `Run "quoratectl migration check --compare" against an etcd member. Then ${replaceMember(config)}, either as etcd or as Quorate with --migrate-from-etcd. If the remaining members have no quorum, restart one etcd member with --force-new-cluster, which removes all others; then ${emptyDirectories(config)}, ${addMember(config)}.`,
  }),
  "migration/over-quota": ({ bytes, quotaBytes }, { config }) => ({
    cause: `the cluster's data takes ${formatGoBytes(bytes)} of this member's quota of ${formatGoBytes(quotaBytes)}, and a full member stops all writes`,
    advice: `Start member ${config.name} again with a --quota-backend-bytes of at least ${quotaForConverted(bytes)}. Its data is intact.`,
  }),
  "recover/log-behind-database": ({ applied, lastKept }, place) => {
    if (lastKept === 0) return missingLog(place);
    const { log, database, config } = place;
    return {
      cause: `the log in ${log} ends at entry ${lastKept}, but the database ${database} has applied entry ${applied}: the log is an older copy, or its last files are missing`,
      advice: `${sameBackup} ${replaceOrSalvage(config, database)}`,
    };
  },
  "recover/database-behind-log": ({ applied }, { log, database, data, config }) => ({
    cause: `the database ${database} is ${applied === 0 ? "missing or empty" : "an older copy"}, and the log in ${log} no longer has the entries to rebuild it: ${etcdMissingSnapshot}`,
    advice: `Check that the volume of ${data} is mounted. ${sameBackup} ${replaceOrRestore(config)}`,
  }),
  "recover/log-lost": (_, { log, snapshots, config }) => ({
    cause: `member ${config.name} must not vote with the log in ${log}: its data was deleted, or replaced by an older copy`,
    advice: `If its volume is not mounted, mount it, delete ${join(snapshots, "log-outdated")} if that is still there, and start the member again. ${outdated(config)}`,
  }),
  "recover/second-store": (_, { data, snapshots, config }) => ({
    cause: `member ${config.name} has run as a cluster of its own, beside the cluster that it belongs to: its data was lost or rolled back, and whatever clients have written to it since is only in ${data}`,
    advice: `If its volume is not mounted, mount it, delete ${join(snapshots, "log-outdated")} if that is still there, and start the member again. If the new cluster is intended, start this member ${config.bootstrap.forcesNewCluster ? "once without, and then " : ""}once with --force-new-cluster. ${replaceOrRestore(config, "the cluster is to keep its data")}`,
  }),
  "recover/log-of-other-database": (_, { log, database, config }) => ({
    cause: `the log in ${log} and the database ${database} have different histories`,
    advice: `${sameBackup} ${replaceOrRestore(config)}`,
  }),
  "recover/database-damaged": ({ path }, { log, config }) => ({
    cause: `the database ${path} is corrupt, and the log in ${log} no longer has the entries to rebuild it`,
    advice: replaceOrRestore(config),
  }),
  "recover/repeated-repairs": ({ repairs, days, history }, { data, config }) => ({
    cause: `member ${config.name} has repaired itself ${repairs} times within ${days} days and is corrupt again, so the disk of ${data} is probably failing`,
    advice: `Check the disk and the memory (see dmesg), and move the data directory to a healthy disk. Then delete ${history} and start the member again: it repairs itself.`,
  }),
  "recover/not-a-founder": ({ member }, { log, config }) => ({
    cause: `the empty log in ${log} is left from an unfinished start as member ${member.toString(16)}, which is not in --initial-cluster`,
    advice: `If this member was added to a running cluster, start it with --initial-cluster-state=existing. Otherwise ${emptyDirectories(config)} and start it again.`,
  }),
  "recover/other-member": ({ member, name, peerURLs }, { data, config }) => ({
    cause: `${data} holds the data of member ${name || member} at ${peerURLs}, not that of member ${config.name}, and a copy must not vote under the same ID`,
    advice: `Check --data-dir. If you have moved that member here, start it with ${name === "" ? "its previous name" : `--name=${name}`} and run "quoratectl member update ${member} --peer-urls=URL" with its new URL. ${replaceOrRestore(config, "the directory is a copy")}`,
  }),
  "recover/not-a-member": ({ member }, { data, database }) => ({
    cause: `--force-new-cluster cannot use ${data}: member ${member.toString(16)} was removed from its cluster, or had not finished joining it`,
    advice: `Force the new cluster on another member. If no other is left, run "quorateutl snapshot restore ${database} --skip-hash-check" with a new --data-dir.`,
  }),

  "wal/corrupt": ({ file, offset }, { database, config }) => ({
    cause: `the log file ${file} is corrupt at byte ${offset}`,
    advice: `Check the disk (see dmesg). ${replaceOrSalvage(config, database)}`,
  }),
  "wal/missing-segment": ({ file, sequence }, { database, config }) => ({
    cause: `log file number ${sequence}, which comes before ${file}, is missing`,
    advice: `If the file was moved, put it back. ${replaceOrSalvage(config, database, "it is lost")}`,
  }),
  "wal/foreign": ({ file }, { data, database, config }) => ({
    cause: `${file} is not a log file of Quorate`,
    advice: `${importEtcd(data)} ${replaceOrSalvage(config, database, "the file was overwritten")}`,
  }),
  "wal/newer-version": ({ file, version, supported }) => newerRelease(file, version, supported),
  "wal/no-space": ({ file }, { log }) => ({
    cause: `there is no free space for ${file}`,
    advice: repairPath(log, "ENOSPC"),
  }),
  "wal/io": ({ file, operation, reason }, { log }) => ({
    cause: `the log operation "${operation}" failed on ${file}`,
    advice: repairPath(log, reason),
  }),
  "wal/removed": (_, { log, database, config }) => ({
    advice: `Mount or move ${log} back, then start the member again. ${replaceOrSalvage(config, database, "the log is lost")}`,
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
  "wal/thread-ended": internal,
  "wal/closed": internal,
  "wal/locked": internal,
  "wal/gap": internal,

  "mvcc/cannot-open": ({ path, reason }) =>
    reason === "database is locked"
      ? locked(path)
      : {
          cause: `the database ${path} cannot be opened`,
          advice: `${path} must be a regular file that the member's user can read and write, like the files beside it. ${repairPath(dirname(path), reason)}`,
        },
  "mvcc/foreign-file": ({ path }, { data, config }) => ({
    cause: `${path} is not a database of Quorate`,
    advice: `${importEtcd(data)} If the file is a snapshot, move it out of ${data} and give it to "quorateutl snapshot restore". ${replaceOrRestore(config, "the file was overwritten")}`,
  }),
  "mvcc/newer-format": ({ path, format, supported }) => newerRelease(path, format, supported),
  "mvcc/corrupt": ({ path }, { config }) => ({
    cause: `the database ${path} is corrupt`,
    advice: `Check the disk (see dmesg) and start the member again: it rebuilds the database if the log has every entry, or with --auto-repair copies it from another member. ${replaceOrRestore(config, "that fails")}`,
  }),
  "mvcc/io": ({ path, reason }) => ({
    cause: `reading or writing ${path} failed`,
    advice: repairPath(dirname(path), reason),
  }),
  "mvcc/no-space": ({ path }) => ({
    cause: `there is no free space for ${path}`,
    advice: repairPath(dirname(path), "ENOSPC"),
  }),
  "mvcc/locked": ({ path }) => locked(path),
  "mvcc/compacted": internal,
  "mvcc/future-revision": internal,
  "mvcc/key-not-found": internal,
  "mvcc/sort-too-large": internal,
  "mvcc/closed": internal,
  "mvcc/too-much-pending": internal,
  "mvcc/replaced": internal,
  "mvcc/bad-record": internal,

  "raft/log-lost": ({ acknowledged, lastIndex }, { log, config }) => ({
    cause: `member ${config.name} once acknowledged entry ${acknowledged}, but its log in ${log} ends at entry ${lastIndex}: its data was deleted, or replaced by an older copy`,
    advice: `If its volume is not mounted, mount it and start the member again. ${outdated(config)}`,
  }),
  "raft/proposal-dropped": internal,
  "raft/conf-change-refused": internal,
  "raft/read-dropped": internal,
  "raft/not-leader": internal,
  "raft/step-unknown-peer": internal,
  "raft/step-local": internal,
  "raft/invalid-conf-change": internal,
  "raft/invalid-options": internal,
  "raft/malformed": internal,
  "raft/compacted": internal,
  "raft/unavailable": internal,
  "raft/snapshot-out-of-date": internal,

  "tls/file": ({ file }) => ({ advice: `Correct or replace ${file}, then start the member again.` }),
};
