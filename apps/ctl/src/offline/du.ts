import { statSync } from "node:fs";
import { usageOf } from "@quorate/datadir";
import { memberPaths, usageMessageOf } from "@quorate/datadir/internal";
import { duFlags, duForms, duRequest } from "../commands/du-forms.js";
import { badArguments } from "../commands/message-forms.js";
import { defineCommand } from "../cli/command.js";
import { checkOutputFormat } from "../output/forms.js";
import { Progress } from "../output/progress.js";
import { withFileFailures } from "./file-failure.js";
import { lockTimeoutMs } from "./offline-flags.js";
import { readDatabase } from "./readable-file.js";
import { withDatabaseLock } from "./database-lock.js";

const quotaBytesDefault = 2n ** 31n;

export const du = defineCommand({
  name: "du",
  usage: "<data directory or snapshot> [prefix]",
  short: "Shows which prefixes and keys take the most space in a data directory or a snapshot",
  long: `Prints the report of "quoratectl du" for a snapshot, or for the database of a stopped Quorate or etcd member.

Nothing is modified. Changes that are only in the WAL are not counted.`,
  flags: {
    ...duFlags,
    "quota-backend-bytes": {
      kind: "int",
      default: quotaBytesDefault,
      help: "quota to show shares of (negative: none)",
    },
  },
  async run(context) {
    const { args, flags, io } = context;
    const [given = "", prefix = ""] = args;
    if (given === "" || args.length > 2) {
      throw badArguments("du command needs a data directory or a snapshot, and at most one prefix");
    }
    const query = duRequest(prefix, flags);
    checkOutputFormat(context.globals["write-out"]);
    const quotaBytes = Math.max(0, Number(flags["quota-backend-bytes"] || quotaBytesDefault));
    const progress = new Progress(io);
    const onProgress = (fraction: number): void => progress.show(() => `scanning, ${Math.floor(100 * fraction)}%`);
    const report = await withFileFailures(() => {
      const isDirectory = statSync(given, { throwIfNoEntry: false })?.isDirectory() === true;
      const path = isDirectory ? memberPaths(given, undefined).database : given;
      return withDatabaseLock(path, { io, timeoutMs: lockTimeoutMs(context) }, () =>
        readDatabase(path, ({ dataBytes }, openedPath) =>
          usageMessageOf(usageOf(openedPath, query, onProgress), { databaseBytes: dataBytes, quotaBytes }),
        ),
      );
    }).finally(() => progress.end());
    return duForms(report);
  },
});
