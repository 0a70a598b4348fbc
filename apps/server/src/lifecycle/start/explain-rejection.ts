import { DivergedDataError } from "@quorate/core/origin";
import { memberPaths } from "@quorate/datadir/internal";
import type { Config } from "../../config/config.js";
import {
  addMemberAdvice,
  emptyDirectoriesAdvice,
  lostDataAdvice,
  replaceOrRestoreAdvice,
} from "../../failure/advice.js";
import {
  bootstrapFailed,
  exitCodes,
  StartFailureError,
  type StartFailure,
  withAdvice,
} from "../../failure/start-failure.js";
import { JoinRefused } from "../join/join-ports.js";
import { StartRefused } from "./host.js";
import { migrationSetting, type ExplainedError } from "./cluster/etcd-cluster.js";
import { explainFailure } from "./explain-failure.js";

/** The last lines and the exit status of a start that has thrown. */
export function failureOfStart(error: unknown, config: Config): StartFailure {
  if (error instanceof StartFailureError) return error.failure;
  const rejection = rejectionOf(error, config);
  const failure = withAdvice(bootstrapFailed(rejection.error), rejection.advice);
  // A supervisor must not start a removed member again.
  return error instanceof StartRefused && error.rejection === "removed"
    ? { ...failure, exitCode: exitCodes.ok }
    : failure;
}

function rejectionOf(error: unknown, config: Config): ExplainedError {
  if (error instanceof StartRefused) return explainRejection(error, config);
  if (error instanceof JoinRefused) return { error: `cannot join the cluster: ${error.message}`, advice: error.advice };
  if (error instanceof DivergedDataError) return { error: error.message, advice: error.advice };
  return explainFailure(error, config);
}

function explainRejection({ rejection, member }: StartRefused, config: Config): ExplainedError {
  const { dataDir, name } = config;
  const { database, log } = memberPaths(dataDir, config.walDir);
  switch (rejection) {
    case "etcd-member":
      return {
        error: `${dataDir} is the data directory of an etcd member, and --migrate-from-etcd is not set`,
        advice: `To convert it in place and stay in its cluster, start with ${migrationSetting}. To convert a copy while the whole cluster is stopped, run "quorateutl import ${dataDir} --data-dir NEW".`,
      };
    case "etcd-converting":
      return {
        error: `the conversion of ${dataDir} from etcd was interrupted, and --migrate-from-etcd is not set`,
        advice: `Start member ${name} with ${migrationSetting} to complete it.`,
      };
    case "etcd-database":
      return {
        error: `${database} is not a database of Quorate but of etcd, and there is no log for it in ${log}`,
        advice: `To convert an etcd member in place, start with its --wal-dir and ${migrationSetting}. If the file is a snapshot, move it out of ${dataDir} and give it to "quorateutl snapshot restore".`,
      };
    case "migrating":
      return {
        error: `member ${name} is migrating from etcd, and --migrate-from-etcd is not set`,
        advice: `Start it with ${migrationSetting}. The setting can be removed after "quoratectl migration finish".`,
      };
    // A replacement sets the member's old files aside and joins under a new ID.
    case "half-moved":
      return {
        error: `the replacement of member ${name} was interrupted, and --join ${config.bootstrap.join === undefined ? "is not set" : "cannot complete it with these settings"}`,
        advice:
          "Start the member with --join to complete it. It needs the URL of another member, and no --force-new-cluster.",
      };
    case "force-without-log":
      return {
        error: `--force-new-cluster needs a log, and member ${name} has none`,
        advice: "Check --data-dir and --wal-dir. To join a running cluster, remove --force-new-cluster.",
      };
    case "join-without-others":
      return {
        error: `member ${name} has no data, and --join lists only its own client URL`,
        advice: "Set --join to the client URLs of other members. To bootstrap a new cluster, remove --join.",
      };
    case "already-bootstrapped":
      return { error: `member ${member?.toString(16)} has already been bootstrapped`, advice: lostDataAdvice(config) };
    case "restored-again":
      return {
        error: `member ${name} was restored from the snapshot that its cluster began with, but has run since then, and must not vote without the log that it had`,
        advice: `To return the whole cluster to the snapshot, stop all members, restore each, and start them. ${replaceOrRestoreAdvice(config, "the cluster is to keep its data")}`,
      };
    case "perhaps-replaced":
      return {
        error:
          "the member has been removed from the cluster, and cannot find out whether this host has joined under another ID since",
        advice: `Start member ${name} again when a quorum is reachable at --join, and this host at its own peer URL. If it is no longer needed, leave it stopped.`,
      };
    case "removed":
      return {
        error: "the member has been permanently removed from the cluster",
        advice: `To join the cluster again, ${emptyDirectoriesAdvice(config)}, ${addMemberAdvice(config)}.`,
      };
  }
}
