import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import type { CommandContext } from "../frame/command.js";
import type { FlagTable } from "../frame/flag-table.js";

/** `snapshot status`, as both programs describe it. */
export const statusSpec = {
  name: "status",
  usage: "<filename>",
  short: "Gets backend snapshot status of a given file",
  long: `Reads a whole snapshot, of etcd or Quorate, checks it, and tells its hash, last revision, number of keys, size and storage version.`,
} as const;

/** `snapshot restore`, as both programs describe it. */
export const restoreSpec = {
  name: "restore",
  usage: "<filename>",
  short: "Restores an etcd member snapshot to a data directory",
  long: `Makes a member of a new cluster from a snapshot of etcd or Quorate. Keys, revisions, leases, users and alarms are kept.

Each member of the new cluster is made from the same snapshot, with its own --name and the same --initial-cluster. Members restored from different
snapshots refuse to form a cluster.

The directory must be empty or absent; lost+found may be in it. Nothing is overwritten. After an interruption, run the same command again.`,
  flags: {
    "bump-revision": { kind: "uint", help: "raise the revision by so much, so that no revision is seen twice" },
    "data-dir": { kind: "string", help: "directory to make (default <name>.etcd)" },
    "initial-advertise-peer-urls": {
      kind: "string",
      default: "http://localhost:2380",
      help: "where the other members will reach this one",
    },
    "initial-cluster": {
      kind: "string",
      default: "default=http://localhost:2380",
      help: "all members: name=url,name=url",
    },
    "initial-cluster-token": { kind: "string", default: "etcd-cluster", help: "tells clusters apart" },
    "initial-memory-map-size": { kind: "uint", help: "taken for the sake of scripts; it has no effect here" },
    "mark-compacted": { kind: "bool", help: "compact at the raised revision, so that old watches are refused" },
    name: { kind: "string", default: "default", help: "name of this member" },
    "skip-hash-check": { kind: "bool", help: "take a file without a digest, as one copied from a data directory" },
    "wal-dir": { kind: "string", help: "directory for the log (default <data-dir>/member/wal)" },
  },
} as const;

/**
 * Hands a command over to the program for files, as etcdctl had these commands itself up to 3.5.
 * Connection flags and variables mean nothing to it and are left out.
 * @param words the command's name in that program.
 * @param flags those to pass on where they were given.
 * @throws CommandFailure when that program is not part of this installation.
 */
export async function runOffline(
  context: Pick<CommandContext<FlagTable>, "args" | "flags" | "isGiven" | "world">,
  { words, flags }: Readonly<{ words: readonly string[]; flags: readonly string[] }>,
): Promise<number> {
  const given = [...flags, "write-out"].filter((name) => context.isGiven(name));
  const argv = [...words, ...given.map((name) => `--${name}=${context.flags[name]}`), "--", ...context.args];
  const exitCode = await context.world.runOffline?.(argv);
  if (exitCode !== undefined) return exitCode;
  const command = words.join(" ");
  const reason = `this build of ${context.world.programName} cannot work on database files`;
  throw new CommandFailure(ExitCode.Error, `${reason}: run "quorateutl ${command}" with the same arguments`);
}
