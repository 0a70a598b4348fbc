import { statSync } from "node:fs";
import type { Logger } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";

/** Distinguishes a member from one that runs on a copy of its data directory, which has the same IDs and log. */
export type DataLocation = Readonly<{
  /** True if the data was copied or moved, or the member has other peer URLs, since `confirm`. */
  hasChanged: boolean;
  /** True if `confirm` has ever been called for this data. */
  isRecorded: boolean;
  /** Records the present location. It is called once the data has its own history (timeline) in the backup archive. */
  confirm(): void;
}>;

/** A copy of the files has another inode, and a clone of the whole disk has other peer URLs. */
export function readDataLocation(files: MemberFiles, peerUrls: readonly string[], logger: Logger): DataLocation {
  const inode = String(statSync(files.places.snapshots, { bigint: true }).ino);
  const present = `${JSON.stringify({ inode, peerUrls: peerUrls.toSorted() })}\n`;
  const confirm = (): void => {
    files.write("location", present).catch(({ message: error }: Error) => {
      logger.warn("cannot record the location of the data for the backup", { path: files.path("location"), error });
    });
  };
  const recorded = files.read("location") ?? "";
  const hasChanged = recorded !== "" && recorded !== present;
  if (hasChanged)
    logger.warn("the data directory was copied or moved, or the peer URLs have changed", {
      effect: "unless another member uploads first, the backup starts a new timeline",
    });
  return { hasChanged, isRecorded: recorded !== "", confirm };
}
