import { DatadirError, importEtcd } from "@quorate/datadir";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { Progress } from "../output/progress.js";
import { clockOf, consoleLog } from "./console-log.js";
import { failureText, withFileFailures } from "./file-failure.js";
import { requireArguments, requireFlags } from "./offline-flags.js";

export const importCommand = defineCommand({
  name: "import",
  usage: "<data-dir of etcd>",
  short: "Imports the data directory of a stopped etcd member",
  long: `Imports a stopped member of etcd 3.4 to 3.7: its keys with all revisions, leases, users, alarms, IDs and log position. Start the new member with the
flags of the old one and the new --data-dir. In a cluster, stop and import every member before the first one is started again.

The old directory is only read. The new one must be empty or absent; lost+found may be in it. A directory with keys of the v2 API is refused, since they cannot
be imported.`,
  flags: {
    "data-dir": { kind: "string", help: "data directory to create (required)" },
    "from-wal-dir": { kind: "string", help: "WAL directory of the etcd member, if it used --wal-dir" },
    "skip-v2-keys": { kind: "bool", help: "import without the keys of the v2 API" },
    "wal-dir": { kind: "string", help: "new WAL directory (default <data-dir>/member/wal)" },
  },
  async run(context) {
    requireArguments(context, 1);
    requireFlags(context, "data-dir");
    if (context.flags["data-dir"] === "") throw new CommandFailure(ExitCode.Error, "--data-dir names no directory");
    const { flags, io } = context;
    const progress = new Progress(io);
    const orNone = (path: string): string | undefined => (path === "" ? undefined : path);
    const { member, cluster, revision, entriesInLog } = await withFileFailures(() =>
      importEtcd(
        {
          from: { dataDir: context.args[0] ?? "", walDir: orNone(flags["from-wal-dir"]) },
          to: { dataDir: flags["data-dir"], walDir: orNone(flags["wal-dir"]) },
          skipsV2Keys: flags["skip-v2-keys"],
          onProgress: (changes) => progress.show(() => `${changes} changes taken over`),
        },
        { clock: clockOf(io), logger: consoleLog(io) },
      )
        .catch((error: unknown) => {
          throw flags["from-wal-dir"] === "" ? withWalAdvice(error) : error;
        })
        .finally(() => progress.end()),
    );
    const ids = { member: member.toString(16), cluster: cluster.toString(16) };
    return {
      simple: (page) => {
        page.line(
          `Member ${ids.member} of cluster ${ids.cluster} is now in ${flags["data-dir"]}, at revision ${revision}.`,
        );
        if (entriesInLog > 0) page.line(`Its first start will apply ${entriesInLog} more entries of the old log.`);
      },
      fields: (page) =>
        page
          .field("MemberID", member)
          .field("ClusterID", cluster)
          .field("Revision", revision)
          .field("EntriesInLog", entriesInLog),
      json: () => ({ member_id: member, cluster_id: cluster, revision, entries_in_log: entriesInLog }),
    };
  },
});

function withWalAdvice(error: unknown): unknown {
  const isMissing = error instanceof DatadirError && error.fault.code === "datadir/missing";
  if (!isMissing || !/member\/wal(\/\*\.wal)?$/.test(error.fault.path)) return error;
  const advice = "if etcd ran with --wal-dir, name that directory with --from-wal-dir";
  return new CommandFailure(ExitCode.Error, `${failureText(error)}; ${advice}`, { cause: error });
}
