import { memberPaths, verifyMember } from "@quorate/datadir/internal";
import { CommandFailure } from "../command-failure.js";
import { ExitCode } from "../exit-codes.js";
import { defineCommand } from "../frame/command.js";
import { failureText, withFileFailures } from "./file-failure.js";
import { requireFlags, waitMs } from "./offline-flags.js";
import { whenFree } from "./wait-for-file.js";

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
    const { flags, world } = context;
    const paths = memberPaths(flags["data-dir"], flags["wal-dir"] === "" ? undefined : flags["wal-dir"]);
    const waiting = { world, timeoutMs: waitMs(context) };
    const findings = await withFileFailures(() =>
      whenFree(paths.database, waiting, () => verifyMember(paths, failureText)),
    );
    context.print({
      simple: (page) => {
        for (const { text } of findings) page.line(text);
      },
      json: () => ({ findings: findings.map(({ isOk: isSound, text }) => ({ sound: isSound, text })) }),
    });
    const wrong = findings.filter(({ isOk: isSound }) => !isSound).length;
    if (wrong > 0) throw new CommandFailure(ExitCode.Error, `${flags["data-dir"] || "this directory"} is not sound`);
    return undefined;
  },
});
