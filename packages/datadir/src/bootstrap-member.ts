import { existsSync, readdirSync, rmSync } from "node:fs";
import type { Clock, Logger } from "@quorate/common";
import { lockDirectory, WalError } from "@quorate/wal";
import { DatadirError } from "./datadir-error.js";
import { makeMember } from "./make-member.js";
import { type NewLog, writeLog } from "./member-directory.js";
import { directoriesOf, stateFiles } from "./member-files/layout.js";
import { lockFile } from "./member-locks.js";
import type { MemberTarget } from "./member-target.js";
import { processUsing } from "./process-using.js";

type Ports = Readonly<{ clock: Clock; logger: Logger }>;

/**
 * Creates a log that holds nothing but a member's IDs. A first start leaves the same log before it writes its bootstrap
 * entries, so the member continues from there, even if it has --join.
 * @throws DatadirError.
 */
export function bootstrapMember(
  { member, cluster, ...target }: MemberTarget & Pick<NewLog, "member" | "cluster">,
  ports: Ports,
): Promise<void> {
  const empty = { member, cluster, snapshotRecord: undefined, entries: [], hardState: undefined };
  return makeMember(target, ports, ({ log }) => writeLog(log, empty, ports));
}

/**
 * Removes the lock file and the reserved space of a member that has only waited to join, so that its directory counts
 * as empty again.
 * @throws DatadirError "datadir/in-use" while a member runs there.
 */
export async function clearUnusedMember({ dataDir, walDir }: MemberTarget, ports: Ports): Promise<void> {
  const { member, snapshots, log } = directoriesOf(dataDir, walDir);
  const path = `${member}/lock`;
  if (!existsSync(path)) return;
  const lock = await lockDirectory(member, { ...ports, lockFile }, { wait: false }).catch((error: unknown) => {
    if (!(error instanceof WalError) || error.fault.code !== "wal/locked") throw error;
    throw new DatadirError({ code: "datadir/in-use", path: dataDir, process: processUsing([path]) ?? 0 });
  });
  try {
    const names = [snapshots, log].filter(existsSync).flatMap((directory) => readdirSync(directory));
    if (names.some((name) => name !== "lost+found")) return;
    rmSync(`${member}/${stateFiles.spare.name}`, { force: true });
    rmSync(path);
  } finally {
    lock.release();
  }
}
