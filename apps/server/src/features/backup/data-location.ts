import { readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { Logger } from "@quorate/common";

/** Tells a member from one that runs on a copy of its data directory, which has the same IDs and log. */
export type DataLocation = Readonly<{
  /** True if the data was copied or moved, or the member has other peer URLs, since `confirm`. */
  hasChanged: boolean;
  /** Records the present location. */
  confirm(): void;
}>;

/** A copy of the files has another inode, and a clone of the whole disk has other peer URLs. */
export function readDataLocation(databasePath: string, peerUrls: readonly string[], logger: Logger): DataLocation {
  const path = `${databasePath}.location`;
  const inode = String(statSync(dirname(databasePath), { bigint: true }).ino);
  const present = `${JSON.stringify({ inode, peerUrls: peerUrls.toSorted() })}\n`;
  const confirm = (): void => {
    try {
      writeFileSync(path, present, { mode: 0o600, flush: true });
    } catch (error) {
      logger.warn("cannot record the location of the data for the backup", { path, error: (error as Error).message });
    }
  };
  const recorded = readIfPresent(path);
  if (recorded === "") confirm();
  const hasChanged = recorded !== "" && recorded !== present;
  if (hasChanged)
    logger.warn("the data directory was copied or moved, or the peer URLs have changed", {
      effect: "unless another member uploads first, the backup starts a new timeline",
    });
  return { hasChanged, confirm };
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "";
    throw error;
  }
}
