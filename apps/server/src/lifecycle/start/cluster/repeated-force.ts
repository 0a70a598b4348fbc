import type { Logger } from "@quorate/common";
import type { MemberFiles } from "@quorate/datadir";
import type { ConfirmForce } from "../../../member/member-options.js";
import { type HttpGet, fetchCluster } from "./remote-cluster.js";

/**
 * Guards against a --force-new-cluster that was left in the settings after a recovery. At the next
 * restart it would remove the members that were added since, and drop the writes that only they
 * have. So a repeated flag is ignored while one of those members is running.
 */
export function guardRepeatedForce(files: MemberFiles, ports: { logger: Logger; httpGet: HttpGet }): ConfirmForce {
  return async ({ cluster, others }) => {
    // The marker file "forced" exists if the last start has used the flag too.
    const asked = files.has("forced") ? others : [];
    const responses = await Promise.all(asked.map(({ peerURLs }) => fetchCluster(peerURLs, ports.httpGet, [])));
    const running = asked.filter((_, at) => responses[at]?.cluster === cluster);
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
    await files.ensure("forced", "");
    ports.logger.warn("forcing a new cluster of this member alone", {
      advice: "Remove --force-new-cluster from the settings before you add members.",
    });
    return true;
  };
}
