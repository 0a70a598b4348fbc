import { checkIntegrity } from "@quorate/datadir/internal";
import { badArguments } from "../commands/message-forms.js";
import { defineCommand } from "../cli/command.js";
import { writeSnapshotFile } from "./backup/snapshot-file.js";
import { clockOf } from "./console-log.js";
import { parseEtcdVersion } from "./etcd-version-flag.js";
import { withFileFailures } from "./file-failure.js";
import { requireArguments, requireFlags } from "./offline-flags.js";

export const snapshotConvert = defineCommand({
  name: "convert",
  usage: "<filename>",
  short: "Writes a copy of a snapshot for a given version of etcd",
  long: `Reads a snapshot in either format, and writes one that etcd 3.4, 3.5, 3.6 or 3.7 can restore and start on. Keys, revisions, leases and users
stay the same. The original is only read, and nothing is overwritten.`,
  flags: {
    "etcd-version": { kind: "string", help: "version of etcd that will restore it: 3.4 to 3.7 (required)" },
    output: { kind: "string", help: "snapshot file to create (required)" },
  },
  async run(context) {
    requireArguments(context, 1);
    requireFlags(context, "etcd-version", "output");
    const { flags, io } = context;
    const [path = ""] = context.args;
    const etcdMinor = parseEtcdVersion(flags["etcd-version"]);
    if (flags.output === "") throw badArguments("--output needs a file name");
    await withFileFailures(() => {
      // Check the source first, because the copy gets a new digest that would hide corruption.
      checkIntegrity(path, path);
      // The database to convert already exists, so `build` only returns its path.
      const work = { build: async () => path, throwIfInterrupted: async () => {}, etcdMinor };
      return writeSnapshotFile(flags.output, work, { io, clock: clockOf(io) });
    });
    return {
      simple: (page) => page.line(`Snapshot for etcd 3.${etcdMinor} saved at ${flags.output}`),
      json: () => ({ path: flags.output, etcd_version: `3.${etcdMinor}` }),
    };
  },
});
