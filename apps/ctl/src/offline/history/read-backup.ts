import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { ClientError } from "@quorate/client";
import { CommandFailure } from "../../command-failure.js";
import type { BackupReader } from "../../commands/history/source.js";
import { badArguments } from "../../commands/message-forms.js";
import { ExitCode } from "../../exit-codes.js";
import { Progress } from "../../output/progress.js";
import { ClosedPipe } from "../../process-io.js";
import { archiveAt, listArchive } from "../backup/open-archive.js";
import { failureText } from "../file-failure.js";
import { ArchiveHistory } from "./archive-history.js";
import { readSnapshot } from "./snapshot-history.js";
import type { Workspace } from "./workspace.js";

/** The temporary files hold the cluster's data without encryption, so they are removed after every ending signal. */
export const readBackup: BackupReader = async (context, { selection, archiveUrl }, work) => {
  const { flags, io } = context;
  // A cluster rejects this too.
  if (selection.cover.key.length === 0) throw badArguments("the key is empty: pass --prefix to select all keys");
  const interrupt = new AbortController();
  const { signal } = interrupt;
  const progress = new Progress(io);
  /** Run in reverse order at the end. */
  const cleanups: (() => void | Promise<void>)[] = [];
  try {
    const abort = () => interrupt.abort(new CommandFailure(ExitCode.Interrupted, "interrupted"));
    cleanups.push(io.onInterrupt(abort, ["SIGINT", "SIGTERM", "SIGHUP", "SIGQUIT"]));
    const root = mkdtempSync(join(flags["temp-dir"] || tmpdir(), "quorate-history-"));
    cleanups.push(() => rmSync(root, { recursive: true, force: true }));
    const workspace: Workspace = {
      selection,
      progress,
      newDirectory: () => mkdtempSync(`${root}/`),
      defer: (close) => cleanups.push(close),
      warn: (line) => context.warn(line),
      async throwIfInterrupted() {
        await setImmediate(); // Signal handlers run only between event loop iterations.
        signal.throwIfAborted();
      },
    };
    if (archiveUrl === undefined) {
      // Both phases together limit the garbage that V8 keeps, of which a snapshot leaves as much as an archive.
      for (const phase of ["listing", "replaying"] as const) io.tuneForArchive?.(phase);
      return await work(await readSnapshot(flags.snapshot, workspace));
    }
    const archive = archiveAt(archiveUrl, context, { signal });
    cleanups.push(() => archive.store.close?.());
    const catalog = await listArchive(archive);
    io.tuneForArchive?.("replaying");
    return await work(new ArchiveHistory({ archive, catalog, timelineName: flags.timeline || undefined }, workspace));
  } catch (error) {
    if (error instanceof CommandFailure || error instanceof ClientError || error instanceof ClosedPipe) throw error;
    signal.throwIfAborted();
    // The archive's errors recommend flags of `backup restore`.
    const message = failureText(error).replaceAll("--to-revision", "a revision").replaceAll("--to-index=", "at index ");
    throw new CommandFailure(ExitCode.Error, message, { cause: error });
  } finally {
    progress.end();
    for (const cleanup of cleanups.reverse()) await cleanup();
  }
};
