import type { Command } from "../../cli/command.js";
import { diff } from "../../commands/history/diff.js";
import { log } from "../../commands/history/log.js";
import { restore } from "../../commands/history/restore.js";
import { options } from "../../commands/options.js";
import { tuneForArchive } from "../../process/archive-runtime.js";
import { runProcess } from "../../process/run-process.js";
import { readBackup } from "./read-backup.js";

/** Runs a `quoratectl` command that reads an archive or a snapshot. */
export function runHistoryProgram(): void {
  const program = (name: string): Command => ({
    name,
    short: "Reads the history of keys from a backup.",
    memoryBytes: 32 * 1024 * 1024,
    commands: [log, diff, restore, options],
  });
  runProcess(program, "quoratectl", { tuneForArchive, loadBackupReader: async () => readBackup });
}
