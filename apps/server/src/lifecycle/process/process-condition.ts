import { readFileSync } from "node:fs";
import type { MaintenanceOptions } from "@quorate/core/contract";
import type { Directories } from "@quorate/datadir";
import type { MemberCondition } from "@quorate/proto/internal";
import type { Config } from "../../config/config.js";
import { sharedSettingsOf } from "../../config/shared-settings.js";
import type { DirectorySpace } from "../../metrics/collect-disks.js";
import type { DiskSpaceMonitor } from "./disk-space-monitor.js";
import type { MemberListeners } from "./member-listeners.js";

export function directorySpaces(monitor: DiskSpaceMonitor, { member, log }: Directories): DirectorySpace[] {
  return Object.entries({ data: member, wal: log }).flatMap(([directory, path]) => {
    const space = monitor.spaceOf(path);
    return space === undefined ? [] : [{ directory, ...space }];
  });
}

/** What a member's process contributes to a diagnosis. */
export function processCondition(
  config: Config,
  { certificates, refusedPeers }: Pick<MemberListeners, "certificates" | "refusedPeers">,
  spaces: readonly DirectorySpace[],
  { autoCompaction }: Pick<MaintenanceOptions, "autoCompaction"> = config.maintenance,
): Partial<MemberCondition> {
  const effective = { ...config, maintenance: { ...config.maintenance, autoCompaction } };
  const refusedConnection = refusedPeers.latest();
  return {
    disks: spaces.map(({ directory, freeBytes, sizeBytes }) => ({
      directory,
      freeBytes: toInt64(freeBytes),
      sizeBytes: toInt64(sizeBytes),
    })),
    settings: Object.entries(sharedSettingsOf(effective, readFileSync)).map(([name, value]) => ({ name, value })),
    authorityUses: certificates.authorityUses(),
    ...(refusedConnection && { refusedConnection }),
  };
}

/** Some network file systems report a size of 2^63 bytes or more. */
function toInt64(bytes: number): bigint {
  return BigInt(Math.min(bytes, Number.MAX_SAFE_INTEGER));
}
