import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "@quorate/common";
import type { ConfirmForce } from "../member/member-options.js";
import { type AskUrl, fetchCluster } from "./remote-cluster.js";

/** Exists in the member directory while the last start was one with --force-new-cluster. */
const markerName = "forced";

/**
 * Guards against a --force-new-cluster that was left in the settings after a recovery. At the next
 * restart it would remove the members that were added since, and drop the writes that only they
 * have. So a repeated flag is ignored while one of those members is running.
 * @param directory the member directory, which is locked.
 */
export function guardRepeatedForce(
  directory: string,
  { isForced }: { isForced: boolean },
  ports: { logger: Logger; ask: AskUrl },
): ConfirmForce {
  const marker = join(directory, markerName);
  if (!isForced) rmSync(marker, { force: true });
  return async ({ cluster, others }) => {
    const asked = existsSync(marker) ? others : [];
    const answers = await Promise.all(asked.map(({ peerURLs }) => fetchCluster(peerURLs, ports.ask, [])));
    const running = asked.filter((_, at) => answers[at]?.cluster === cluster);
    if (running.length > 0) {
      ports.logger.warn(
        "ignoring --force-new-cluster: it was used at the last start, and members added since are running",
        {
          "running-member-ids": running.map(({ id }) => id.toString(16)),
          advice:
            "Remove --force-new-cluster from the settings. To force a new cluster again, stop those members first.",
        },
      );
      return false;
    }
    writeFileSync(marker, "", { mode: 0o600 });
    ports.logger.warn("forcing a new cluster of this member alone", {
      advice: "Remove --force-new-cluster from the settings before you add members.",
    });
    return true;
  };
}
