import type { ClusterId, MemberId } from "@quorate/common";
import type { Directories } from "@quorate/datadir";
import type { Config } from "../../config/config.js";
import { serverVersion } from "../../config/usage.js";
import type { MemberSettings } from "../../member/member-options.js";
import { memoryOptionsOf } from "./member-memory.js";

export const storageVersion = "3.7.0";

/** The quota that status and metrics report. If the quota is disabled, it is the negative value that was configured. */
function reportedQuota(config: Config): number {
  const { quotaBytes, configuredQuotaBytes } = config.store;
  return quotaBytes ?? configuredQuotaBytes;
}

const defaultPeerUrl = "http://localhost:2380";

/** Replaced during the start, which derives the IDs of a new member or reads them from the WAL. */
const placeholderIdentity = { identity: { member: 0n as MemberId, cluster: 0n as ClusterId }, initialMembers: [] };

/**
 * The heap that is reserved for each watcher or lease. One takes less than half of it, which leaves space for
 * everything else.
 */
const heapBytesPerItem = 2048;

/** Converts the daemon's configuration to the settings of a member. Most groups are passed on unchanged. */
export function memberSettings(
  config: Config,
  directories: Directories,
  heapBytesMax: number | undefined,
): MemberSettings {
  const { name, raft, store, limits, bootstrap, maintenance } = config;
  const countMax = Math.floor((heapBytesMax ?? Number.POSITIVE_INFINITY) / heapBytesPerItem);
  const peerURLs = bootstrap.advertisedPeerUrls.map(({ text }) => text);
  return {
    name,
    // The default must not replace an address at which other machines can reach the member.
    peerURLs: peerURLs.join() === defaultPeerUrl ? undefined : peerURLs,
    ...placeholderIdentity,
    clientURLs: config.advertisedClientUrls,
    apiThreads: config.apiThreads,
    walDirectory: directories.log,
    databasePath: directories.database,
    hasLogThread: true,
    hasStoreThread: true,
    version: serverVersion,
    storageVersion,
    reportedQuotaBytes: reportedQuota(config),
    raft,
    store,
    memory: memoryOptionsOf(config, directories.member),
    limits: {
      ...limits,
      watchersMax: countMax,
      leasesMax: countMax,
      get heapShareBytes() {
        return config.memory.heapBytes;
      },
    },
    bootstrap,
    auth: config.auth,
    maintenance,
    integrity: config.integrity,
  };
}
