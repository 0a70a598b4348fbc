import type { Logger } from "@quorate/common";
import { memberPaths, readMeta } from "@quorate/datadir/internal";
import { changeBuckets, setForeignLogAside } from "@quorate/mvcc/internal";
import { readDatabase } from "./readable-file.js";
import { CommandFailure } from "../command-failure.js";
import { badArguments } from "../commands/message-forms.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { consoleLog } from "./console-log.js";
import { withFileFailures } from "./file-failure.js";
import { requireFlags, lockTimeoutMs } from "./offline-flags.js";
import { withDatabaseLock } from "./database-lock.js";

const supportedVersions = ["3.4", "3.5", "3.6", "3.7"];

export const migrate = defineCommand({
  name: "migrate",
  short: "Migrates schema of etcd data dir files to make them compatible with different etcd version",
  long: `Sets the etcd version of the snapshots that a stopped member will produce. "snapshot convert" changes a saved snapshot instead.
The member's own file format is the same for all versions.

An etcd data directory is not modified: migrate it with etcd's etcdutl. "import" accepts every version from 3.4 on.`,
  flags: {
    "data-dir": { kind: "string", help: "data directory of the member (required)" },
    force: { kind: "bool", help: "ignored; accepted for compatibility with etcd" },
    "target-version": { kind: "string", help: "version to migrate to: 3.4 to 3.7 (required)" },
  },
  async run(context) {
    requireFlags(context, "data-dir", "target-version");
    const target = context.flags["target-version"];
    if (!/^\d+\.\d+$/.test(target)) {
      throw badArguments(`wrong target version format, expected "X.Y", got ${JSON.stringify(target)}`);
    }
    if (!supportedVersions.includes(target)) {
      const bound = Number(target.split(".")[1]) > 7 || Number(target.split(".")[0]) > 3 ? "Maximal" : "Minimal";
      const limit = bound === "Maximal" ? supportedVersions.at(-1) : supportedVersions[0];
      throw badArguments(`target version ${JSON.stringify(target)} not supported. ${bound} "${limit}"`);
    }
    const { database } = memberPaths(context.flags["data-dir"]);
    // On a lock timeout, `etcdPanic` imitates the log lines and the panic of etcdutl.
    const lockOptions = { io: context.io, timeoutMs: lockTimeoutMs(context), etcdPanic: "logged" } as const;
    const log = consoleLog(context.io);
    const change = await withFileFailures(() =>
      withDatabaseLock(database, lockOptions, () => setVersion(database, `${target}.0`, log)),
    );
    if (change === "none") log.info("storage version up-to-date", { "storage-version": target });
    else log.info("updated storage version", { "new-storage-version": `${target}.0` });
    return undefined;
  },
});

function setVersion(path: string, version: string, log: Logger): "none" | "changed" {
  const [kind, currentVersion = "3.5.0"] = readDatabase(
    path,
    (file) => [file.kind, readMeta(file).storageVersion] as const,
  );
  if (kind === "etcd") throw new CommandFailure(ExitCode.Error, `${path} is etcd's own: use the etcdutl of that etcd`);
  if (currentVersion === version) return "none";
  // A SQLite write-ahead log that belongs to another database file must not be replayed into this one.
  setForeignLogAside(path, log);
  changeBuckets(path, [{ bucket: "meta", key: "storageVersion", value: Buffer.from(version) }]);
  return "changed";
}
