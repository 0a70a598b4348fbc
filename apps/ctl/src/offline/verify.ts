import { memberPaths, verifyMember } from "@quorate/datadir/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../cli/command.js";
import { failureText, withFileFailures } from "./file-failure.js";
import { requireFlags, lockTimeoutMs } from "./offline-flags.js";
import { withDatabaseLock } from "./database-lock.js";

export const verify = defineCommand({
  name: "verify",
  short: "Checks the integrity of a stopped member's WAL and database",
  long: `Reads the whole WAL and database of a stopped Quorate or etcd member, and reports whether they are intact and consistent with each other. Nothing is changed.

The exit code is 1 when something is wrong.`,
  flags: {
    "data-dir": { kind: "string", help: "data directory of the member (required)" },
    "wal-dir": { kind: "string", help: "WAL directory of the member, if it uses --wal-dir" },
  },
  async run(context) {
    requireFlags(context, "data-dir");
    const { flags, io } = context;
    const paths = memberPaths(flags["data-dir"], flags["wal-dir"] === "" ? undefined : flags["wal-dir"]);
    const lockOptions = { io, timeoutMs: lockTimeoutMs(context) };
    const findings = await withFileFailures(() =>
      withDatabaseLock(paths.database, lockOptions, () => verifyMember(paths, failureText)),
    );
    context.print({
      simple: (page) => {
        for (const { text } of findings) page.line(text);
      },
      json: () => ({ findings: findings.map(({ isOk, text }) => ({ sound: isOk, text })) }),
    });
    const problemCount = findings.filter(({ isOk }) => !isOk).length;
    if (problemCount > 0)
      throw new CommandFailure(ExitCode.Error, `${flags["data-dir"] || "this directory"} is not sound`);
    return undefined;
  },
});
