import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { CommandContext } from "../cli/command.js";
import type { FlagTable } from "../cli/flag-table.js";

/** The definition of `snapshot status`, shared by `quoratectl` and `quorateutl`. */
export const statusSpec = {
  name: "status",
  usage: "<filename>",
  short: "Gets backend snapshot status of a given file",
  long: `Reads a whole snapshot, of etcd or Quorate, verifies it, and prints its hash, last revision, number of keys, size and storage version.`,
} as const;

export const restoreServiceHelp = `With an --environment-file that sets ETCD_JOIN, restore only one member. It becomes a cluster of one with a new ID, and the others rejoin it when they
start without data. Run by root, the command gives the files to the owner of the data directory, or else of the member's key or environment file.`;

/** The definition of `snapshot restore`, shared by `quoratectl` and `quorateutl`. */
export const restoreSpec = {
  name: "restore",
  usage: "<filename>",
  short: "Restores an etcd member snapshot to a data directory",
  long: `Creates the data directory for a member of a new cluster from a snapshot of etcd or Quorate. Keys, revisions, leases, users and alarms are kept.

${restoreServiceHelp}

Otherwise restore each member of the new cluster from the same snapshot, with its own --name and the same --initial-cluster. Members restored from different
snapshots refuse to form a cluster.

The directory must be empty or absent; lost+found may be in it. Nothing is overwritten. After an interruption, run the same command again.`,
  flags: {
    "bump-revision": {
      kind: "uint",
      help: "increase the revision by this amount, so that clients never see a revision twice",
    },
    "data-dir": { kind: "string", help: "data directory to create (default <name>.etcd)" },
    "environment-file": {
      kind: "strings",
      help: "take the defaults of the other flags from the member's environment file, as systemd reads it",
    },
    "initial-advertise-peer-urls": {
      kind: "string",
      default: "http://localhost:2380",
      help: "peer URLs that this member advertises to the cluster",
    },
    "initial-cluster": {
      kind: "string",
      default: "default=http://localhost:2380",
      help: "initial cluster configuration: name=url,name=url",
    },
    "initial-cluster-token": {
      kind: "string",
      default: "etcd-cluster",
      help: "token that distinguishes the new cluster from others",
    },
    "initial-memory-map-size": { kind: "uint", help: "ignored; accepted for compatibility with etcd" },
    "mark-compacted": {
      kind: "bool",
      help: "mark the bumped revision as compacted, so that older watches are canceled",
    },
    name: { kind: "string", default: "default", help: "name of this member" },
    "skip-hash-check": {
      kind: "bool",
      help: "accept a file without an integrity hash, such as one copied from a data directory",
    },
    "wal-dir": { kind: "string", help: "WAL directory (default <data-dir>/member/wal)" },
  },
} as const;

/**
 * Delegates a command to `quorateutl`, the tool for database files, because etcdctl had these commands itself up to
 * 3.5. Connection flags and variables are not passed on.
 * @param commandPath the command's path in `quorateutl`.
 * @param flags the flags to pass on if they were given.
 * @throws CommandFailure if `quorateutl` is not installed.
 */
export async function runOffline(
  context: Pick<CommandContext<FlagTable>, "args" | "flags" | "isGiven" | "io">,
  { commandPath, flags }: Readonly<{ commandPath: readonly string[]; flags: readonly string[] }>,
): Promise<number> {
  const given = [...flags, "write-out"].filter((name) => context.isGiven(name));
  const argv = [...commandPath, ...given.map((name) => `--${name}=${context.flags[name]}`), "--", ...context.args];
  const exitCode = await context.io.runOffline?.(argv);
  if (exitCode !== undefined) return exitCode;
  const command = commandPath.join(" ");
  const reason = `this build of ${context.io.programName} cannot work on database files`;
  throw new CommandFailure(ExitCode.Error, `${reason}: run "quorateutl ${command}" with the same arguments`);
}
