import { alarm } from "./commands/alarm.js";
import { auth } from "./commands/auth/auth.js";
import { certificates } from "./commands/certificates.js";
import { check } from "./commands/check/check.js";
import { compaction } from "./commands/compaction.js";
import { completionCommand } from "./commands/completion.js";
import { elect } from "./commands/concurrency/elect.js";
import { lock } from "./commands/concurrency/lock.js";
import { backup } from "./commands/backup.js";
import { defrag } from "./commands/defrag.js";
import { del } from "./commands/del.js";
import { config } from "./commands/config.js";
import { diagnose } from "./commands/diagnose.js";
import { downgrade } from "./commands/downgrade.js";
import { du } from "./commands/du.js";
import { endpoint } from "./commands/endpoint/endpoint.js";
import { get } from "./commands/get.js";
import { helpCommand } from "./commands/help.js";
import { diff } from "./commands/history/diff.js";
import { log } from "./commands/history/log.js";
import { restore } from "./commands/history/restore.js";
import { dump } from "./commands/keys/dump.js";
import { load } from "./commands/keys/load.js";
import { ls } from "./commands/keys/ls.js";
import { lease } from "./commands/lease/lease.js";
import { makeMirror } from "./commands/make-mirror.js";
import { member } from "./commands/member/member.js";
import { migration } from "./commands/migration/migration.js";
import { moveLeader } from "./commands/move-leader.js";
import { options } from "./commands/options.js";
import { put } from "./commands/put.js";
import { quota } from "./commands/quota.js";
import { role } from "./commands/role/role.js";
import { scrub } from "./commands/scrub.js";
import { snapshot } from "./commands/snapshot.js";
import { top } from "./commands/top.js";
import { trace } from "./commands/trace.js";
import { txn } from "./commands/txn.js";
import { user } from "./commands/user/user.js";
import { version } from "./commands/version.js";
import { watch } from "./commands/watch.js";
import { witness } from "./commands/witness.js";
import type { Command } from "./cli/command.js";

/** Builds the command tree of `quoratectl`. Suggestions for a misspelled command follow the order of this list. */
export function rootCommand(programName: string): Command {
  const root: Command = {
    name: programName,
    short: "A command line client for Quorate and etcd v3.",
    long: `A command line client for Quorate and etcd v3.

Examples (add --endpoints=<host>:2379 for a remote member):
  ${programName} put greeting hello
  ${programName} get greeting
  ${programName} watch --prefix ''        (shows every change until Ctrl-C)
  ${programName} endpoint status -w table`,
    commands: [
      get,
      put,
      del,
      txn,
      compaction,
      alarm,
      defrag,
      endpoint,
      moveLeader,
      watch,
      version,
      lease,
      member,
      snapshot,
      makeMirror,
      lock,
      elect,
      auth,
      user,
      role,
      check,
      completionCommand(programName, () => root),
      downgrade,
      backup,
      diagnose,
      certificates,
      migration,
      witness,
      config,
      trace,
      log,
      diff,
      restore,
      scrub,
      du,
      top,
      ls,
      dump,
      load,
      quota,
      options,
      helpCommand(() => root),
    ],
  };
  return root;
}
