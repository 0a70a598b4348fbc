// Creates a member's data for the service that an environment file describes.
import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, resolve } from "node:path";
import { inheritOwner } from "@quorate/common/internal";
import { clearUnusedMember, directoriesOf } from "@quorate/datadir/internal";
import type { CommandContext } from "../../cli/command.js";
import type { FlagTable } from "../../cli/flag-table.js";
import { badArguments } from "../../commands/message-forms.js";
import { clockOf, consoleLog } from "../console-log.js";
import { withFileFailures } from "../file-failure.js";
import type { ServiceSettings } from "./environment-file.js";

type Target = Readonly<{ dataDir: string; walDir: string | undefined }>;

/** @throws CommandFailure if the directory depends on the service's working directory, which the file does not name. */
export function checkAbsolute(settings: ServiceSettings, name: "data-dir" | "wal-dir"): void {
  const path = settings[name];
  if (path === undefined ? name === "wal-dir" : isAbsolute(path)) return;
  throw badArguments(
    `the environment file must set ETCD_${name === "wal-dir" ? "WAL" : "DATA"}_DIR to an absolute path`,
  );
}

/**
 * Runs `create`, which fills the directories. If root runs it, the service's user then gets them. That user is the
 * first owner other than root of the data directory, a private key or an environment file.
 * @throws CommandFailure
 */
export function createServiceData<T>(
  { settings, files, target }: Readonly<{ settings: ServiceSettings; files: readonly string[]; target: Target }>,
  context: Pick<CommandContext<FlagTable>, "io" | "warn">,
  create: () => Promise<T>,
): Promise<T> {
  return withFileFailures(async () => {
    await clearUnusedMember(target, { clock: clockOf(context.io), logger: consoleLog(context.io) });
    const { data, snapshots, log } = directoriesOf(target.dataDir, target.walDir);
    const roots = [log, snapshots, data].map((path) => highestMissing(resolve(path)));
    const result = await create();
    if (process.geteuid?.() !== 0) return result;
    const keys = [settings["peer-key-file"], settings["key-file"], settings["backup-key-file"]];
    const reference = [data, ...keys, ...files].find((path) => path && existsSync(path) && statSync(path).uid !== 0);
    if (reference === undefined)
      context.warn(`Warning: ${data} belongs to root. If the member runs as another user, give it to that user.`);
    else for (const root of new Set(roots)) giveAway(realpathSync(root), reference);
    return result;
  });
}

/** The path itself, or its highest ancestor that has to be created with it. */
function highestMissing(path: string): string {
  return existsSync(dirname(path)) ? path : highestMissing(dirname(path));
}

/** A directory comes after its content, so that its new owner cannot replace that with links meanwhile. */
function giveAway(directory: string, reference: string): void {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (!entry.isDirectory()) inheritOwner(path, reference);
    else if (entry.name !== "lost+found") giveAway(path, reference);
  }
  inheritOwner(directory, reference);
}
