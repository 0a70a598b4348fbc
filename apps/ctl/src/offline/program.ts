import { completionCommand } from "../commands/completion.js";
import { helpCommand } from "../commands/help.js";
import type { Command } from "../cli/command.js";
import { backup } from "./backup/backup.js";
import { defrag } from "./defrag.js";
import { certificate } from "./deploy/certificate.js";
import { deploy } from "./deploy/deploy.js";
import { du } from "./du.js";
import { hashKv } from "./hash-kv.js";
import { importCommand } from "./import.js";
import { log } from "./log.js";
import { migrate } from "./migrate.js";
import { offlineFlags } from "./offline-flags.js";
import { bootstrap } from "./service/bootstrap.js";
import { snapshot } from "./snapshot.js";
import { verify } from "./verify.js";
import { version } from "./version.js";

/** Builds the command tree of `quorateutl`, which works on data directories and snapshots. */
export function offlineProgram(programName: string): Command {
  const short = "An offline administration tool for data directories and snapshots of Quorate and etcd.";
  const root: Command = {
    name: programName,
    short,
    long: `${short}\n\n"${programName} history" runs log, diff and restore of quoratectl, whose single-file build cannot read backups.`,
    memoryBytes: 32 * 1024 * 1024,
    globals: offlineFlags,
    commands: [
      defrag,
      snapshot,
      hashKv,
      version,
      completion(programName, () => root),
      migrate,
      verify,
      log,
      importCommand,
      backup,
      du,
      deploy,
      certificate,
      bootstrap,
      helpCommand(() => root),
    ].map((command) => ({ ...command, group: "Utility commands" as const })),
  };
  return root;
}

/**
 * The `completion` command. If no shell is named, it prints a shell comment in addition to the error, so that sourcing
 * the output is harmless.
 */
function completion(programName: string, root: () => Command): Command {
  const command = completionCommand(programName, root);
  return {
    ...command,
    async run(context) {
      if (context.args.length === 0)
        context.printText((page) => page.line(`# ${programName} completion: name a shell`));
      return command.run?.(context);
    },
  };
}
