import { join } from "node:path";
import { openDatabaseFile } from "@quorate/datadir";
import { checkIntegrity, copyKeyHistory, readablePath } from "@quorate/datadir/internal";
import { type HistoryPoint, timeLookupFailure } from "../../commands/history/history-point.js";
import type { KeyHistory } from "../../commands/history/key-history.js";
import { openTemporary } from "./stored-history.js";
import type { Workspace } from "./workspace.js";

/** Verifies a snapshot of etcd or Quorate, and copies the history of the selected keys into a temporary database. */
export async function readSnapshot(path: string, workspace: Workspace): Promise<KeyHistory> {
  const { progress, selection } = workspace;
  progress.show(() => "reading the snapshot");
  const readable = readablePath(path, workspace.newDirectory);
  checkIntegrity(path, readable);
  const copy = join(workspace.newDirectory(), "db");
  const options = { includes: selection.includes, pause: workspace.throwIfInterrupted };
  const database = openDatabaseFile(readable);
  try {
    await copyKeyHistory(database, { from: path, to: copy }, options);
  } finally {
    database.close();
    progress.end();
  }
  const stored = openTemporary(copy, workspace);
  return {
    revisionOf: async (point) => revisionOf(point),
    stateAt: async (point) => stored.stateAt(point === undefined ? stored.revision : revisionOf(point)),
    readLog: (query) => stored.readLog(query),
  };
}

function revisionOf(point: HistoryPoint): bigint {
  if (point.kind === "time") throw timeLookupFailure("a snapshot does not record when revisions were made");
  return point.revision;
}
